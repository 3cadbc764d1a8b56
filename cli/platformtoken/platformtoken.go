// Package platformtoken gets a workload's identity token from the platform on which the workload runs.
//
// Each function takes the token's audience, and a function that reads environment variables, which [AWS] does not use.
// No error contains a token.
package platformtoken

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"warder/internal/sockets"
)

// GitHubURLVariable is set in a job of GitHub Actions that may request tokens.
const GitHubURLVariable = "ACTIONS_ID_TOKEN_REQUEST_URL"

const (
	metadataAddress = "169.254.169.254" // of the metadata services of Google Cloud and Azure
	maxResponse     = 64 << 10          // bytes
)

// GitHub returns the token of a job of GitHub Actions.
func GitHub(ctx context.Context, network sockets.Network, audience string, getenv func(string) string) (string, error) {
	if getenv(GitHubURLVariable) == "" {
		return "", errors.New("$" + GitHubURLVariable + ` is not set: give the job the permission "id-token: write"`)
	}
	return request{
		address: getenv(GitHubURLVariable), query: url.Values{"audience": {audience}}, field: "value", proxy: http.ProxyFromEnvironment,
		header: http.Header{"Authorization": {"Bearer " + getenv("ACTIONS_ID_TOKEN_REQUEST_TOKEN")}},
	}.send(ctx, network)
}

// Google returns the token of the default service account in Google Cloud.
func Google(ctx context.Context, network sockets.Network, audience string, getenv func(string) string) (string, error) {
	return request{
		address: "http://" + cmp.Or(getenv("GCE_METADATA_HOST"), metadataAddress) + "/computeMetadata/v1/instance/service-accounts/default/identity",
		query:   url.Values{"audience": {audience}, "format": {"full"}}, header: http.Header{"Metadata-Flavor": {"Google"}},
	}.send(ctx, network)
}

// Azure returns the token of a virtual machine's managed identity. If the machine has several, $AZURE_CLIENT_ID chooses one.
func Azure(ctx context.Context, network sockets.Network, audience string, getenv func(string) string) (string, error) {
	query := url.Values{"api-version": {"2018-02-01"}, "resource": {audience}}
	if id := getenv("AZURE_CLIENT_ID"); id != "" {
		query.Set("client_id", id)
	}
	return request{
		address: cmp.Or(getenv("AZURE_POD_IDENTITY_AUTHORITY_HOST"), "http://"+metadataAddress) + "/metadata/identity/oauth2/token",
		query:   query, header: http.Header{"Metadata": {"true"}}, field: "access_token",
	}.send(ctx, network)
}

// request is a request for a token.
type request struct {
	address string
	query   url.Values // added to the query of address
	header  http.Header
	field   string                                // the token's field in the JSON response; empty if the response is the token itself
	proxy   func(*http.Request) (*url.URL, error) // nil for metadata services, because a proxy would get its own machine's token
}

func (r request) send(ctx context.Context, network sockets.Network) (string, error) {
	call, err := http.NewRequestWithContext(ctx, http.MethodGet, r.address, nil)
	if err != nil {
		return "", fmt.Errorf("invalid address of the token service: %w", err)
	}
	query := call.URL.Query()
	maps.Copy(query, r.query)
	call.URL.RawQuery, call.Header = query.Encode(), r.header
	status, body, err := roundTrip(network, call, r.proxy)
	if err != nil {
		return "", err
	}
	if status != http.StatusOK {
		return "", fmt.Errorf("%s answered the request for a token with status %d", call.URL.Host, status)
	}
	token := strings.TrimSpace(string(body))
	if r.field != "" {
		var fields map[string]any
		_ = json.Unmarshal(body, &fields) // after an error, the field is missing
		token, _ = fields[r.field].(string)
	}
	if token == "" {
		return "", fmt.Errorf("the response of %s contains no token", call.URL.Host)
	}
	return token, nil
}

func newTransport(network sockets.Network, proxy func(*http.Request) (*url.URL, error)) *http.Transport {
	return &http.Transport{DialContext: network.DialFunc, Proxy: proxy, DisableKeepAlives: true}
}

// roundTrip follows no redirects.
func roundTrip(network sockets.Network, call *http.Request, proxy func(*http.Request) (*url.URL, error)) (status int, body []byte, err error) {
	response, err := newTransport(network, proxy).RoundTrip(call)
	if err != nil {
		return 0, nil, fmt.Errorf("ask %s for a token: %w", call.URL.Host, err)
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponse)); err != nil {
		return 0, nil, fmt.Errorf("read the token from %s: %w", call.URL.Host, err)
	}
	return response.StatusCode, body, nil
}
