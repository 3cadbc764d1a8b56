package gateway

import (
	"bufio"
	"encoding/base64"
	"net"
	"net/http"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/wsconn"
)

// Opening is a protocol's side of the request that opens a link.
type Opening interface {
	// Open takes the request along the order path, where it calls [Links.Reserve]. isOpen means that the broker has accepted the connection.
	// Otherwise body is for the agent.
	Open(*http.Request) (result Result, isOpen bool, body []byte)
	// Accepted returns what relays the messages, now that the agent is connected too.
	Accepted() Relayed
	// Abandon closes the connection to the broker, if there is one. It is called instead of Accepted, also after a panic.
	Abandon()
}

// Serve answers an agent's request for a link, and relays the link in the background if the node and the broker accept it.
// maxMessage is the size in bytes of the bot's longest message.
func (s *Links) Serve(w http.ResponseWriter, request *http.Request, maxMessage int64, newOpening func(*Link) Opening) {
	began, l := time.Now(), s.newLink(request)
	opening, isStarted := newOpening(l), false
	defer func() {
		if !isStarted {
			opening.Abandon()
			s.release(l)
		}
	}()
	result, isOpen, body := opening.Open(request)
	s.cfg.Observe(s.cfg.Name, result.Reason, time.Since(began))
	result.SetOutcomeHeaders(w.Header())
	w.Header().Set(protocol.RequestHeader, l.ID)
	if !isOpen {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(refuseLink(w.Header(), &result))
		_, _ = w.Write(body) // an error means that the agent has disconnected
		return
	}
	var err error
	if l.Agent, err = wsconn.Accept(smallBuffers{w}, request, false); err != nil { // Accept has answered
		return
	}
	l.Agent.SetReadLimit(1 + maxMessage)
	s.start(l, opening.Accepted())
	isStarted = true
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

// refuseLink sets the headers of the response to an opening request that has failed, and returns its status.
func refuseLink(header http.Header, result *Result) (status int) {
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
		if result.IsHeldBack {
			return result.StatusForAgent(header, http.StatusTooManyRequests)
		}
		return http.StatusServiceUnavailable
	default:
		return http.StatusForbidden
	}
}
