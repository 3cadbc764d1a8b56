package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// maxReadiness limits how much of a node's answer to /readyz is read, in bytes.
const maxReadiness = 256

// WhyNotReady asks one node whether it can serve requests; choose the node with [At]. It returns "" if the node can, and otherwise a
// short cause such as "sealed". A node answers this even if it does not accept the caller's certificate.
func (c *Client) WhyNotReady(ctx context.Context) (string, error) {
	requested, err := c.requestedEndpoint(ctx)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, c.config.AttemptTimeout)
	defer cancel()
	ctx, a := withAttempt(WithoutToken(ctx), c.endpoints[c.firstEndpoint(requested)])
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "/readyz", nil)
	if err != nil {
		return "", err
	}
	response, err := c.transport.Do(request)
	if err != nil {
		return "", newError(err, "/readyz", a)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return "", nil
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReadiness))
	if err != nil {
		return "", newError(err, "/readyz", a)
	}
	cause := strings.TrimSpace(string(body))
	if response.StatusCode != http.StatusServiceUnavailable || cause == "" {
		return "", newError(fmt.Errorf("unexpected answer with status %d", response.StatusCode), "/readyz", a)
	}
	return cause, nil
}
