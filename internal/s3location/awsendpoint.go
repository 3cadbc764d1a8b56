package s3location

import (
	"cmp"
	"os"
	"strings"
)

// IsEnabled reads one of AWS's Boolean variables.
func IsEnabled(variable string) bool { return strings.EqualFold(os.Getenv(variable), "true") }

// EndpointVariable returns the name of the variable that has the URL of "s3" or "sts", or "".
func EndpointVariable(service string) string {
	for _, name := range []string{"AWS_ENDPOINT_URL_" + strings.ToUpper(service), "AWS_ENDPOINT_URL"} {
		if os.Getenv(name) != "" && !IsEnabled("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") {
			return name
		}
	}
	return ""
}

// AWSEndpoint returns the URL of "s3" or "sts" that AWS's SDKs would choose, or "" if that is the S3 client's default.
func AWSEndpoint(service, region string) string {
	if variable := EndpointVariable(service); variable != "" {
		return os.Getenv(variable)
	}
	region = cmp.Or(region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	host, domain, isFIPS := service, ".amazonaws.com", IsEnabled("AWS_USE_FIPS_ENDPOINT")
	switch {
	case strings.HasPrefix(region, "eusc-"): // the European Sovereign Cloud
		domain = ".amazonaws.eu"
	case !isFIPS, region == "":
		return ""
	case service == "sts" && strings.HasPrefix(region, "us-gov-"): // there, the default complies with FIPS
		return ""
	}
	if isFIPS {
		host += "-fips"
	}
	if service == "s3" && IsEnabled("AWS_USE_DUALSTACK_ENDPOINT") {
		host += ".dualstack"
	}
	return "https://" + host + "." + region + domain
}
