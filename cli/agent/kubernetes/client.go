// Package kubernetes keeps Secrets at a Kubernetes API server, and changes only those that carry its owner's mark.
//
// It needs four requests, so it does without client-go, which is large.
package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"warder/internal/sockets"
)

// AccountDir is where a pod finds its service account.
const AccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// Client sends requests to one API server. It is not safe for concurrent use.
type Client struct {
	network sockets.Network
	server  *url.URL
	dir     string // with the files token and ca.crt
	owner   string
	kept    map[Name]keptSecret
}

// NewClient returns a client that manages the Secrets of owner. With HTTPS, it uses the files token and ca.crt in accountDir.
// Plain HTTP is for "kubectl proxy", and so only for a loopback address.
func NewClient(network sockets.Network, server, accountDir, owner string) (*Client, error) {
	parsed, err := url.Parse(server)
	if err != nil || parsed.Host == "" || parsed.User != nil ||
		parsed.Scheme != "https" && (parsed.Scheme != "http" || !net.ParseIP(parsed.Hostname()).IsLoopback()) {
		return nil, errors.New("the API server needs an https URL, or an http URL with a loopback address")
	}
	return &Client{network, parsed, accountDir, owner, map[Name]keptSecret{}}, nil
}

// statusError is a refusal by the API server.
type statusError struct {
	code    int
	message string
}

func (e *statusError) Error() string {
	return fmt.Sprintf("the API server answers %d: %s", e.code, cmp.Or(e.message, http.StatusText(e.code)))
}

func hasStatus(err error, code int) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.code == code
}

// IsRefusal reports whether the API server has certainly not carried out a request.
func IsRefusal(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.code < http.StatusInternalServerError
}

// do sends body as JSON, unless it is nil, and returns the answer.
func (c *Client) do(ctx context.Context, method, path, query string, body any) ([]byte, error) {
	const timeout, maxAnswer = 15 * time.Second, 16 << 20
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var content bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&content).Encode(body); err != nil {
			return nil, err
		}
	}
	target := c.server.JoinPath(path)
	target.RawQuery = query
	request, err := http.NewRequestWithContext(ctx, method, target.String(), &content)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	transport := &http.Transport{DialContext: c.network.DialFunc, DisableKeepAlives: true} // it follows no redirect, and uses no proxy
	if c.server.Scheme == "https" {
		if err := c.useAccount(request, transport); err != nil {
			return nil, err
		}
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("reach the API server %s: %w", c.server.Host, err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err == nil && response.StatusCode/100 != 2 {
		var status struct{ Message string }
		_ = json.Unmarshal(answer, &status) // without a message, the code remains
		return nil, &statusError{response.StatusCode, status.Message}
	}
	return answer, err
}

// useAccount reads the files for each request, because the kubelet replaces them.
func (c *Client) useAccount(request *http.Request, transport *http.Transport) error {
	token, err := os.ReadFile(filepath.Join(c.dir, "token"))
	if err != nil {
		return fmt.Errorf("read the service account: %w", err)
	}
	certificates, err := os.ReadFile(filepath.Join(c.dir, "ca.crt"))
	if err != nil {
		return fmt.Errorf("read the service account: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(certificates) {
		return fmt.Errorf("%s has no certificate", filepath.Join(c.dir, "ca.crt"))
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	transport.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	return nil
}
