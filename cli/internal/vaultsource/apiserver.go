package vaultsource

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	discoveryTimeout = 5 * time.Second
	maxDiscovery     = 64 << 10 // bytes
)

// AskAPIServers completes the settings of the roles for Kubernetes. Vault lets the API server check each token, and so need not know
// the tokens' issuer. The request has no credentials. A server that does not answer it leaves the settings as they are.
func (c *Client) AskAPIServers(ctx context.Context, roles []Role) {
	issuers := map[string]string{} // by mount
	for i := range roles {
		method, mount := &roles[i].Method, roles[i].Mount
		if method.Kind != Kubernetes {
			continue
		}
		if _, isAsked := issuers[mount]; !isAsked {
			issuers[mount] = c.discoverIssuer(ctx, method)
		}
		if issuers[mount] != "" {
			method.Issuer, method.PublishesKeys = issuers[mount], true
		}
	}
}

// discoverIssuer returns "" after any failure.
func (c *Client) discoverIssuer(ctx context.Context, method *AuthMethod) string {
	// A name inside Kubernetes means nothing here, or is another cluster's.
	if !strings.HasPrefix(method.APIServer, "https://") || IsInCluster(method.APIServer) {
		return ""
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if method.APIServerCA != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(method.APIServerCA))
	}
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	address := strings.TrimSuffix(method.APIServer, "/") + "/.well-known/openid-configuration"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return ""
	}
	transport := &http.Transport{
		DialContext: c.network.DialFunc, TLSClientConfig: config, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true,
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	var document struct{ Issuer string }
	if response.StatusCode != http.StatusOK || json.NewDecoder(io.LimitReader(response.Body, maxDiscovery)).Decode(&document) != nil {
		return ""
	}
	return document.Issuer
}

// IsInCluster reports whether an address has the name by which pods reach their own API server.
func IsInCluster(address string) bool {
	return strings.HasPrefix(address, "https://kubernetes.default")
}
