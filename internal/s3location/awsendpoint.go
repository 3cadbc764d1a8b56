package s3location

import (
	"cmp"
	"os"
	"strings"
)

// IsEnabled reads one of AWS's Boolean variables.
func IsEnabled(variable string) bool { return strings.EqualFold(os.Getenv(variable), "true") }

// EndpointVariable returns the name of the variable that has the URL of S3, or "".
func EndpointVariable() string {
	for _, name := range []string{"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"} {
		if os.Getenv(name) != "" && !IsEnabled("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") {
			return name
		}
	}
	return ""
}

// awsEndpoint returns the URL of S3 that AWS's SDKs would choose, or "" if that is the S3 client's default.
func awsEndpoint(region string) string {
	if variable := EndpointVariable(); variable != "" {
		return os.Getenv(variable)
	}
	region = cmp.Or(region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	host, domain, isFIPS := "s3", ".amazonaws.com", IsEnabled("AWS_USE_FIPS_ENDPOINT")
	switch {
	case strings.HasPrefix(region, "eusc-"): // the European Sovereign Cloud
		domain = ".amazonaws.eu"
	case !isFIPS, region == "":
		return ""
	}
	if isFIPS {
		host += "-fips"
	}
	if IsEnabled("AWS_USE_DUALSTACK_ENDPOINT") {
		host += ".dualstack"
	}
	return "https://" + host + "." + region + domain
}
