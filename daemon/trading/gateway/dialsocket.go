package gateway

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"

	"warder/internal/wsconn"
)

// DialSocket opens a WebSocket to a broker. If the broker refuses, the connection is nil and the response says why.
func (c *Connections) DialSocket(ctx context.Context, url string, header http.Header) (wsconn.Conn, Response, error) {
	if header.Get("User-Agent") == "" {
		header.Set("User-Agent", "warder")
	}
	conn, refusal, err := wsconn.DialSocket(ctx, wsconn.Transport(c.transport.Dial), url, header)
	if conn != nil {
		conn.SetReadLimit(maxResponse)
		return conn, Response{Status: http.StatusOK}, nil
	}
	if refusal == nil {
		return nil, Response{}, err
	}
	return nil, Response{Status: refusal.Status, Header: refusal.Header, Body: refusal.Body}, nil
}

// DialEvents is [Connections.DialSocket] for a stream of server-sent events.
func (c *Connections) DialEvents(ctx context.Context, url string, header http.Header) (wsconn.Conn, Response, error) {
	header.Set("Accept", "text/event-stream")
	conn, refusal, err := wsconn.DialEvents(ctx, wsconn.Transport(c.transport.Dial), url, header)
	if refusal != nil {
		return nil, Response{Status: refusal.Status, Header: refusal.Header, Body: refusal.Body}, nil
	}
	return conn, Response{Status: http.StatusOK}, err
}

// ReadFrame reads a frame from a broker within the node's memory for responses. Call [Response.Release] on the result, also after an error.
func (c *Connections) ReadFrame(r io.Reader, caller netip.Prefix) (Response, error) {
	memory := &meteredResponseReader{Reader: r, pool: c.responses, network: caller}
	body, err := readBody(memory)
	return Response{Body: body, memory: memory}, err
}

// DialStream opens a TLS connection to a broker's host:port.
func (c *Connections) DialStream(ctx context.Context, address string) (net.Conn, error) {
	return c.transport.Dial(ctx, address)
}
