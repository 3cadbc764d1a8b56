package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// maxDocument is the largest response of [Client.Fetch] in bytes. A revocation list has about 50 bytes for each certificate.
const maxDocument = 64 << 20

// Fetch returns the answer of an HTTP route that is no RPC, such as a revocation list. If body is not nil, it sends a POST request, which must
// be safe to repeat. It tries each endpoint once, until one answers or refuses.
func (c *Client) Fetch(ctx context.Context, path string, body []byte) (answer []byte, err error) {
	for i, at := range c.inOrder() {
		answer, status, failure := c.fetchAt(ctx, at, path, body)
		switch {
		case failure != nil:
			err = errors.Join(err, fmt.Errorf("%s: %w", at.text, failure))
		case status == http.StatusOK:
			c.prefer(i)
			return answer, nil
		default:
			err = errors.Join(err, fmt.Errorf("%s: %.500s", at.text, strings.TrimSpace(string(answer))))
			if status < http.StatusInternalServerError && status != http.StatusNotFound { // any server may say "not found"
				return nil, err
			}
		}
	}
	return nil, err
}

func (c *Client) fetchAt(ctx context.Context, at *endpoint, path string, body []byte) (answer []byte, status int, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	ctx, _ = withAttempt(WithoutToken(ctx), at)
	method := http.MethodGet
	if body != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, at.base.String()+path, bytes.NewReader(body))
	if err != nil {
		return nil, 0, err
	}
	response, err := c.transport.Do(request)
	if err != nil {
		return nil, 0, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxDocument))
	return answer, response.StatusCode, err
}
