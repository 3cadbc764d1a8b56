package s3location

import (
	"cmp"
	"os"
	"strings"
)

// IsEnabled reads one of AWS's Boolean variables.
func IsEnabled(variable string) bool { return strings.EqualFold(os.Getenv(variable), "true") }

// AWSEndpoint returns the URL of "s3" or "sts" that the variables of AWS's SDKs choose, or "" if they leave the default.
func AWSEndpoint(service, region string) string {
	custom := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_"+strings.ToUpper(service)), os.Getenv("AWS_ENDPOINT_URL"))
	region = cmp.Or(region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	switch {
	case custom != "" && !IsEnabled("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"):
		return custom
	case !IsEnabled("AWS_USE_FIPS_ENDPOINT"), region == "":
		return ""
	case service == "sts" && strings.HasPrefix(region, "us-gov-"): // there, the default complies with FIPS
		return ""
	case service == "s3" && IsEnabled("AWS_USE_DUALSTACK_ENDPOINT"):
		region = "dualstack." + region
	}
	return "https://" + service + "-fips." + region + ".amazonaws.com"
}
