// Package vaultsource reads a tree of secrets, the policies and the roles of a running Vault or OpenBao. Only [Client.ExportKey] and
// [Client.SignCA] change anything there.
package vaultsource

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/sockets"
	"warder/internal/usertext"
	"warder/internal/wait"
)

const (
	concurrentRequests = 16
	maxResponse        = 64 << 20  // bytes
	maxKeys            = 1_000_000 // in the pages of one list
	requestTimeout     = time.Minute
	// A busy server gets maxAttempts. The pause begins at firstPause and doubles, so they span more than the minute of a rate limit.
	maxAttempts = 11
	firstPause  = 100 * time.Millisecond
)

// Client sends requests to one server.
type Client struct {
	address, namespace, token string
	http                      *http.Client
	network                   sockets.Network
}

// New returns a client for the server that the variables of the vault or bao command name. The caller must close it.
func New(network sockets.Network, getenv func(string) string, home string) (*Client, error) {
	variable := func(name string) string {
		if getenv("BAO_ADDR") == "" { // the other variables of OpenBao are for another server then
			return getenv("VAULT_" + name)
		}
		return cmp.Or(getenv("BAO_"+name), getenv("VAULT_"+name))
	}
	c := &Client{address: strings.TrimRight(variable("ADDR"), "/"), namespace: strings.Trim(variable("NAMESPACE"), "/"), token: strings.TrimSpace(variable("TOKEN"))}
	if other := strings.TrimRight(getenv("VAULT_ADDR"), "/"); other != "" && other != c.address {
		return nil, failure.New("unset one of them", "VAULT_ADDR and BAO_ADDR name different servers")
	}
	if parsed, err := url.Parse(c.address); err != nil || parsed.Host == "" || parsed.User != nil || parsed.Scheme != "https" && parsed.Scheme != "http" {
		return nil, failure.New("set it as in VAULT_ADDR=https://vault.example.org:8200", "neither VAULT_ADDR nor BAO_ADDR has a server's address")
	}
	if c.token == "" && home != "" {
		text, _ := usertext.ReadFile(filepath.Join(home, ".vault-token")) // the next error covers that
		c.token = string(usertext.Trim(text))
	}
	if c.token == "" {
		return nil, failure.New(`run "vault login", or set VAULT_TOKEN`, "no token for %s", c.address)
	}
	config, err := tlsConfig(variable)
	if err != nil {
		return nil, err
	}
	c.network = network
	transport := &http.Transport{
		DialContext: network.DialFunc, TLSClientConfig: config, Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: concurrentRequests,
	}
	c.http = &http.Client{Transport: transport, Timeout: requestTimeout, CheckRedirect: followStandby}
	if isDisabled, err := strconv.ParseBool(cmp.Or(variable("DISABLE_REDIRECTS"), "false")); err != nil {
		return nil, failure.New("set it to true or false", "invalid VAULT_DISABLE_REDIRECTS")
	} else if isDisabled {
		c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return c, nil
}

func tlsConfig(variable func(string) string) (config *tls.Config, err error) {
	config = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: variable("TLS_SERVER_NAME")}
	if path := variable("CACERT"); path != "" {
		if config.RootCAs, err = certfile.ReadCAPool(path); err != nil {
			return nil, failure.New("correct VAULT_CACERT", "%w", err)
		}
	}
	if path := variable("CLIENT_CERT"); path != "" {
		pair, err := tls.LoadX509KeyPair(path, variable("CLIENT_KEY"))
		if err != nil {
			return nil, failure.New("correct VAULT_CLIENT_CERT and VAULT_CLIENT_KEY", "%w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// followStandby follows only the redirect with which a standby names the active server, and never from TLS to plain text.
func followStandby(next *http.Request, earlier []*http.Request) error {
	if len(earlier) > 1 || next.Response.StatusCode != http.StatusTemporaryRedirect || earlier[0].URL.Scheme == "https" && next.URL.Scheme != "https" {
		return http.ErrUseLastResponse
	}
	return nil
}

// Close closes the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// String returns the server's address, and the namespace if there is one.
func (c *Client) String() string {
	if c.namespace == "" {
		return c.address
	}
	return c.address + ", namespace " + c.namespace
}

// Namespace returns the namespace that the requests name, or "".
func (c *Client) Namespace() string { return c.namespace }

// statusError is an answer about one path, after which the others can still be read.
type statusError struct {
	status  int
	message string
}

func (e *statusError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("status %d: %.200s", e.status, e.message), ": ")
}

func statusOf(err error) int {
	if refusal, ok := errors.AsType[*statusError](err); ok {
		return refusal.status
	}
	return 0
}

// list returns the sorted keys of a folder. Under a policy with pagination_limit, OpenBao returns one page, and does not say that more
// follow. So list asks for what comes after the last key, until it gets no new one. Vault ignores "after", and repeats its answer.
func (c *Client) list(ctx context.Context, path string) ([]string, error) {
	keys, query := map[string]bool{}, url.Values{"list": {"true"}}
	for len(keys) <= maxKeys {
		var page struct{ Keys []string }
		switch err := c.get(ctx, path, "?"+query.Encode(), &page); {
		case statusOf(err) == http.StatusForbidden && !query.Has("limit"): // such a policy can also require this parameter
			query.Set("limit", "max")
			continue
		case statusOf(err) == http.StatusNotFound && len(keys) > 0:
		case err != nil:
			return nil, err
		}
		known := len(keys)
		for _, key := range page.Keys {
			keys[key] = true
			query.Set("after", key)
		}
		if len(keys) == known {
			return slices.Sorted(maps.Keys(keys)), nil
		}
	}
	return nil, failure.New("import a smaller folder", "%s lists more than %d keys in %q", c, maxKeys, path)
}

// get decodes the member "data" of the answer for a path, also if the status is 404. query is empty, or begins with a question mark.
func (c *Client) get(ctx context.Context, path, query string, data any) error {
	return c.send(ctx, http.MethodGet, path, query, nil, data)
}

// post is like get for a write. It may send the write more than once.
func (c *Client) post(ctx context.Context, path string, body map[string]any, data any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return c.send(ctx, http.MethodPost, path, "", text, data)
}

func (c *Client) send(ctx context.Context, method, path, query string, content []byte, data any) error {
	address := c.address + (&url.URL{Path: "/v1/" + path}).EscapedPath() + query
	backoff := wait.Backoff{First: firstPause, Max: time.Minute}
	for attempt := 1; ; attempt++ {
		err := c.sendOnce(ctx, method, address, content, data)
		switch status := statusOf(err); {
		case err == nil:
			return nil
		case status == http.StatusTooManyRequests && attempt < maxAttempts:
		case (status == 0 || status == http.StatusPreconditionFailed || status >= 500) && attempt < 3: // a broken connection, or a change of the leader
		case status == 0, status == http.StatusTooManyRequests, status > 500:
			return failure.New("check the server, VAULT_ADDR and VAULT_CACERT, and run the command again", "%s: %s", c, err.Error())
		default:
			return err
		}
		if err := wait.Sleep(ctx, backoff.Delay(attempt-1)); err != nil {
			return err
		}
	}
}

func (c *Client) sendOnce(ctx context.Context, method, address string, content []byte, data any) error {
	request, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(content))
	if err != nil {
		return err
	}
	request.Header.Set("X-Vault-Token", c.token)
	request.Header.Set("X-Vault-Request", "true") // Vault's own proxy can demand it
	if c.namespace != "" {
		request.Header.Set("X-Vault-Namespace", c.namespace)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return err
	}
	body := struct {
		Data   any
		Errors []string
	}{Data: data}
	err = json.Unmarshal(text, &body)
	switch {
	case method == http.MethodPost && response.StatusCode == http.StatusNoContent:
	case err != nil && (response.StatusCode == http.StatusOK || response.StatusCode == http.StatusNotFound): // the error could quote a secret
		return fmt.Errorf("the answer with status %d is not Vault's JSON", response.StatusCode)
	case response.StatusCode != http.StatusOK:
		message := strings.Join(strings.Fields(strings.Join(body.Errors, "; ")), " ")
		return &statusError{response.StatusCode, strings.TrimPrefix(message, "1 error occurred: * ")}
	}
	return nil
}
