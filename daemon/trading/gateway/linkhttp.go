package gateway

import (
	"bufio"
	"encoding/base64"
	"net"
	"net/http"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/core/ratelimit"
)

// AcceptLink accepts the WebSocket that carries a link. After an error, it has answered the request.
func AcceptLink(w http.ResponseWriter, opening *http.Request) (*websocket.Conn, error) {
	return websocket.Accept(smallBuffers{w}, opening, nil)
}

// smallBuffers gives a connection smaller buffers than those of net/http, because most connections are idle.
type smallBuffers struct{ http.ResponseWriter }

// Hijack implements http.Hijacker.
func (w smallBuffers) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, large, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err != nil || large.Reader.Buffered() > 0 { // the first message has begun to arrive
		return conn, large, err
	}
	return conn, bufio.NewReadWriter(bufio.NewReaderSize(conn, 256), bufio.NewWriterSize(conn, 1<<10)), nil
}

// RefuseLink sets the headers of the response to an opening request that has failed, and returns its status.
func RefuseLink(header http.Header, result *Result) (status int) {
	if result.Message != "" {
		header.Set(protocol.MessageHeader, base64.StdEncoding.EncodeToString([]byte(result.Message)))
	}
	switch result.Outcome {
	case protocol.Answered:
		if wait := result.Header.Get("Retry-After"); wait != "" {
			header.Set("Retry-After", wait)
		}
		if result.Status < http.StatusBadRequest { // nobody may follow a redirect
			return http.StatusBadGateway
		}
		return result.Status
	case protocol.Unsent, protocol.Unknown:
		if result.RetryAfter > 0 {
			header.Set("Retry-After", ratelimit.FormatRetryAfter(result.RetryAfter))
		}
		if result.OnAllNodes {
			return http.StatusTooManyRequests
		}
		return http.StatusServiceUnavailable
	default:
		return http.StatusForbidden
	}
}
