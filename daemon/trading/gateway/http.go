package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/http1"
)

// The limits for a broker's response.
const (
	maxResponse = 8 << 20          // bytes, after decompression
	maxWait     = 30 * time.Second // for requests without a deadline
)

// Responses longer than freeResponse share a memory budget, in total and per client network. Shorter ones, such as order confirmations, are exempt.
const (
	freeResponse             = 64 << 10
	maxResponses             = 256 << 20
	maxResponsesToOneNetwork = 64 << 20
)

var (
	errTooLarge   = fmt.Errorf("the response is longer than %d MiB", maxResponse>>20)
	errCompressed = errors.New("cannot remove secrets from the exchange's response: it is compressed in a way that Warder cannot read")
)

// sendingContext returns the context for a request to a broker. If the caller disconnects before the request leaves, the request is dropped,
// unless it cancels orders. A later disconnect has no effect, because the broker would still execute the request.
func sendingContext(caller context.Context, class broker.Class) (context.Context, context.CancelFunc) {
	deadline, limited := caller.Deadline()
	if !limited {
		deadline = time.Now().Add(maxWait)
	}
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		if class != broker.ClassCancel && http1.ContextErr(caller) != nil {
			cancel()
		}
	}}), cancel
}

// Send implements [Transport] for the REST APIs of brokers.
func (c *Connections) Send(ctx context.Context, signed *broker.Signed, caller netip.Prefix) (Response, error) {
	ctx, cancel := sendingContext(ctx, signed.Class)
	defer cancel()
	request, err := newRequest(ctx, &signed.Request)
	if err != nil {
		return Response{}, fmt.Errorf("%w: it is not valid HTTP", ErrNotSent) // err quotes the signed URL
	}
	memory := &meteredResponseReader{pool: c.responses, network: caller}
	response, body, err := c.readResponse(request, memory) //nolint:bodyclose // readResponse has read and closed it
	if err == nil {
		return Response{Status: response.StatusCode, Header: response.Header, Body: body, memory: memory}, nil
	}
	memory.release()
	if _, isUnsent := errors.AsType[*http1.NotSentError](err); isUnsent {
		err = fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	return Response{}, err
}

// readResponse sends a request once, and reads the whole response.
func (c *Connections) readResponse(request *http.Request, memory *meteredResponseReader) (*http.Response, []byte, error) {
	response, err := c.roundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	c.markUsed(request.URL.Host)
	memory.Reader = response.Body
	body, err := readBody(memory)
	if err == nil && !utf8.Valid(body) {
		body, err = decodeBinary(response.Header, body, memory)
	}
	return response, body, err
}

// readBody reads a response's body, unless it is too long.
func readBody(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxResponse+1))
	if err == nil && len(body) > maxResponse {
		return nil, errTooLarge
	}
	return body, err
}

// meteredResponseReader reads a response, and counts the memory that it uses until the caller has received it.
type meteredResponseReader struct {
	io.Reader
	pool    *ratelimit.Pool
	network netip.Prefix // of the caller
	read    int64
	used    int64
}

// Read implements io.Reader. If there is too little memory, the error is a ratelimit.OverloadedError.
func (m *meteredResponseReader) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	if m.read += int64(n); m.read <= freeResponse {
		return n, err
	}
	if full := m.pool.Acquire(m.network, int64(n)); full != nil {
		return 0, full
	}
	m.used += int64(n)
	return n, err
}

func (m *meteredResponseReader) release() { m.pool.Release(m.network, m.used) }

// newRequest converts a signed request to an HTTP request.
func newRequest(ctx context.Context, signed *wire.Request) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, signed.Method, signed.URL, bytes.NewReader(signed.Body))
	if err != nil {
		return nil, err
	}
	// A server that ignores the body of a GET request reads it as the start of the next request. That request can be another bot's.
	r.Close = signed.Method == http.MethodGet && len(signed.Body) > 0
	maps.Copy(r.Header, signed.Header)
	if r.Header.Get("User-Agent") == "" {
		r.Header.Set("User-Agent", "warder")
	}
	return r, nil
}

// isSendableURL reports whether a URL has only visible ASCII characters, and the letters and digits of other scripts, as in the symbol 测试币USDT.
// For some servers, the URL ends at a space of any script.
func isSendableURL(url string) bool {
	return !strings.ContainsFunc(url, func(c rune) bool {
		return c <= ' ' || c > '~' && !unicode.In(c, unicode.Letter, unicode.Number, unicode.Mark)
	})
}

// hostOf returns the host in a URL, without its port, also if the URL is malformed.
func hostOf(url string) string {
	_, rest, _ := strings.Cut(url, "://")
	authority, _, _ := strings.Cut(rest, "/")
	host, _, _ := strings.Cut(authority, ":")
	return host
}
