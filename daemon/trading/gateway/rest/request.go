package rest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/lease"
	"warder/internal/http1"
)

// readRequest extracts the bot's request from the HTTP request that the agent forwarded. On error, the result is partly filled in.
func readRequest(r *http.Request) (gateway.Request, error) {
	header := make(http.Header, len(r.Header))
	for name, values := range r.Header {
		if isPassedOn(name) {
			header[name] = values
		}
	}
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // net/http always sets a valid one for TCP
	request := gateway.Request{
		ID: listener.RequestID(r.Context()), Remote: remote,
		Method: r.Header.Get(protocol.MethodHeader), URL: r.Header.Get(protocol.URLHeader), Base: r.Header.Get(protocol.BaseHeader),
		Header: header,
		Lease:  lease.Presented{Text: r.Header.Get(protocol.LeaseHeader), Renewal: r.Header.Get(protocol.RenewalHeader)},
	}
	if r.Method != http.MethodPost {
		return request, fmt.Errorf("%w: the gateway accepts only POST", wire.ErrMalformed)
	}
	if r.ContentLength > 2*wire.LargestBody { // a shorter body is read first, because a client that still sends can miss the answer
		return request, fmt.Errorf("%w: the body is longer than %d bytes", wire.ErrMalformed, wire.LargestBody)
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, wire.LargestBody+1)) // Parse refuses a body that is too long
	request.Body = body
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return request, fmt.Errorf("%w: the body is longer than %d bytes", wire.ErrMalformed, tooLarge.Limit)
	}
	if err != nil && !errors.Is(err, ratelimit.ErrOverloaded) {
		return request, fmt.Errorf("%w: the body is incomplete, or its chunks are malformed", wire.ErrMalformed)
	}
	return request, err
}

// ownPrefix is the prefix of Warder's internal headers, which the agent (the bot's local proxy) and the node exchange.
const ownPrefix = "Warder-"

// isConnectionHeader reports whether a header describes a connection or the client that uses it, so that it must not be passed on. Cookies are
// among them: a broker's cookie may be a login.
func isConnectionHeader(name string) bool {
	switch name {
	case "Content-Length", "Accept-Encoding", "Content-Encoding", "Expect", "Range", "Cookie", "Set-Cookie", "Alt-Svc", "Strict-Transport-Security":
		return true
	}
	return http1.IsHopByHop(name)
}

// isPassedOn reports whether a header goes from the bot to the broker, or back.
func isPassedOn(name string) bool {
	return !isConnectionHeader(name) && !strings.HasPrefix(name, ownPrefix)
}
