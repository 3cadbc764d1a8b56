// Package s3location parses the location of a bucket, for packages that need no S3 client.
package s3location

import (
	"cmp"
	"errors"
	"net/url"
	"strings"

	"warder/internal/lazy"
)

var errS3Location = errors.New("invalid S3 location: write s3://BUCKET/PREFIX, " +
	"optionally with ?endpoint=https://HOST:PORT&region=REGION, and without credentials")

var isHost = lazy.Regexp(`^([0-9a-fA-F:.]+|[\pL\pN]([\pL\pN._-]*[\pL\pN.])?)$`)

// Parse parses s3://BUCKET/PREFIX?endpoint=URL&region=REGION.
func Parse(text string) (location, endpoint *url.URL, region string, err error) {
	location, err = url.Parse(text)
	if err != nil || !strings.HasPrefix(text, "s3:") || location.Host == "" || location.User != nil || location.Fragment != "" {
		return nil, nil, "", errS3Location // the parser's error would quote the location, which may contain a password
	}
	endpoint, region, err = parseS3Options(location.RawQuery)
	return location, endpoint, region, err
}

// parseS3Options rejects malformed options, because ignoring one could send the backups to the default endpoint.
func parseS3Options(query string) (endpoint *url.URL, region string, err error) {
	options, err := url.ParseQuery(query)
	if err != nil {
		return nil, "", errS3Location
	}
	for name, values := range options {
		if name != "endpoint" && name != "region" || len(values) != 1 || values[0] == "" {
			return nil, "", errS3Location
		}
	}
	address := cmp.Or(options.Get("endpoint"), awsEndpoint(options.Get("region")))
	if address == "" && IsEnabled("AWS_USE_FIPS_ENDPOINT") {
		return nil, "", errors.New("AWS_USE_FIPS_ENDPOINT needs a region: add ?region=REGION to the S3 location")
	}
	address = strings.TrimSuffix(cmp.Or(address, "https://s3.amazonaws.com"), "/")
	endpoint, err = url.Parse(address)
	if err != nil || !isHost().MatchString(endpoint.Hostname()) || address != "https://"+endpoint.Host && address != "http://"+endpoint.Host {
		return nil, "", errors.New("invalid S3 endpoint: write https://HOST:PORT, in the location or in AWS_ENDPOINT_URL")
	}
	return endpoint, options.Get("region"), nil
}
