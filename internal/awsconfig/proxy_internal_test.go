package awsconfig

import (
	"net/http"
	"net/url"
	"testing"
)

// The test sends nothing. It must be the package's first use of a proxy, because net/http reads the variables only once.
func TestMetadataServicesAreReachedWithoutAProxy(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	t.Setenv("NO_PROXY", "")
	t.Setenv("no_proxy", "")
	for host, wantsProxy := range map[string]bool{
		"169.254.169.254": false, "169.254.170.23:80": false, "[fd00:ec2::254]": false, "sts.example": true, "192.0.2.1": true,
	} {
		proxy, err := chooseProxy(&http.Request{URL: &url.URL{Scheme: "http", Host: host}})
		if err != nil || (proxy != nil) != wantsProxy {
			t.Errorf("%s: got the proxy %v and the error %v", host, proxy, err)
		}
	}
}
