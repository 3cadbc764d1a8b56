// Package platformtoken gets a workload's identity token from the platform on which the workload runs.
//
// Each function takes the token's audience, and a function that reads environment variables. No error contains a token.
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

// request is a GET request for a token.
type request struct {
	address string
	query   url.Values // added to the query of address
	header  http.Header
	field   string                                // the token's field in the JSON response; empty if the response is the token itself
	proxy   func(*http.Request) (*url.URL, error) // nil for metadata services, because a proxy would get its own machine's token
}

func (r request) send(ctx context.Context, network sockets.Network) (string, error) {
	get, err := http.NewRequestWithContext(ctx, http.MethodGet, r.address, nil)
	if err != nil {
		return "", fmt.Errorf("invalid address of the token service: %w", err)
	}
	query := get.URL.Query()
	maps.Copy(query, r.query)
	get.URL.RawQuery, get.Header = query.Encode(), r.header
	transport := &http.Transport{DialContext: network.DialFunc, Proxy: r.proxy, DisableKeepAlives: true}
	response, err := transport.RoundTrip(get) // follows no redirects
	if err != nil {
		return "", fmt.Errorf("ask %s for a token: %w", get.URL.Host, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s answered the request for a token with status %d", get.URL.Host, response.StatusCode)
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponse))
	if err != nil {
		return "", fmt.Errorf("read the token from %s: %w", get.URL.Host, err)
	}
	token := strings.TrimSpace(string(body))
	if r.field != "" {
		var fields map[string]any
		_ = json.Unmarshal(body, &fields) // after an error, the field is missing
		token, _ = fields[r.field].(string)
	}
	if token == "" {
		return "", fmt.Errorf("the response of %s contains no token", get.URL.Host)
	}
	return token, nil
}
