package rest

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
	"unicode/utf8"

	"warder/api/gateway"
	"warder/daemon/broker"
	"warder/daemon/ratelimit"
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
	errCompressed = errors.New("cannot remove secrets from the broker's response: it is compressed with an encoding that Warder did not request")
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

// send sends a signed request to the broker, once.
func (g *Gateway) send(ctx context.Context, asked *botRequest, signed *broker.Signed) answer {
	ctx, cancel := sendingContext(ctx, signed.Class)
	defer cancel()
	request, err := newRequest(ctx, &signed.Request)
	if err != nil {
		return unsentAnswer("broker_unreachable", fmt.Sprintf("Warder: cannot build the request to the broker (request %s)", asked.id), 0)
	}
	if err := g.Brokers.budgets.spend(&asked.demand, g.Clock()); err != nil { // only now, so that refused requests cost nothing
		return g.refuse(asked, err)
	}
	memory := &meteredResponseReader{pool: g.responses, network: asked.network}
	response, body, err := g.roundTrip(request, memory) //nolint:bodyclose // roundTrip has read and closed it
	if err == nil {
		g.Brokers.budgets.update(&asked.demand, response, g.Clock())
		result := redactedAnswer(signed, response, body)
		result.release = memory.release
		return result
	}
	memory.release()
	host := request.URL.Host
	_, notSent := errors.AsType[*http1.NotSentError](err)
	if notSent && errors.Is(err, context.Canceled) {
		return unsentAnswer("canceled", fmt.Sprintf("Warder: the caller canceled the request before it was sent (request %s)", asked.id), 0)
	}
	g.Logger.Warn("a broker did not answer", "request", asked.id, "host", host, "sent", !notSent, "error", err)
	if notSent {
		return unsentAnswer("broker_unreachable", fmt.Sprintf("Warder: cannot connect to %s, so the request was not sent (request %s)", host, asked.id), time.Second)
	}
	message := fmt.Sprintf("Warder: %s got the request, but its response did not arrive; check whether the request was executed before you repeat it (request %s)", host, asked.id)
	return unknownOutcomeAnswer(asked.profile, request.URL.Hostname(), message)
}

func (g *Gateway) roundTrip(request *http.Request, memory *meteredResponseReader) (*http.Response, []byte, error) {
	response, err := g.Brokers.roundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	g.Brokers.markUsed(request.URL.Host)
	memory.Reader = io.LimitReader(response.Body, maxResponse+1)
	body, err := io.ReadAll(memory)
	switch {
	case err == nil && len(body) > maxResponse:
		err = errTooLarge
	case err == nil && response.Header.Get("Content-Encoding") != "" && !utf8.Valid(body): // some brokers write utf-8 into this header
		err = errCompressed
	}
	return response, body, err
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

// redactedAnswer returns the broker's response without anything secret.
func redactedAnswer(signed *broker.Signed, response *http.Response, body []byte) answer {
	header := response.Header
	for name, values := range header {
		if isConnectionHeader(name) || strings.HasPrefix(name, ownPrefix) {
			delete(header, name)
			continue
		}
		for i, value := range values {
			values[i] = string(signed.RedactSecrets([]byte(value)))
		}
	}
	return answer{outcome: gateway.Answered, reason: "unspecified", status: response.StatusCode, header: header, body: signed.RedactBody(body)}
}

// newRequest converts a signed request to an HTTP request.
func newRequest(ctx context.Context, signed *broker.Request) (*http.Request, error) {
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
