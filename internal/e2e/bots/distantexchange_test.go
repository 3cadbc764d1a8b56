package bots_test

import (
	"bufio"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// farAway is the round trip to a distant exchange.
const farAway = 300 * time.Millisecond

// distantExchange delays each request and each answer by half a round trip. A new connection takes two more, for TCP and TLS.
type distantExchange struct {
	exchangeProxy
	roundTrip atomic.Int64 // in nanoseconds
}

func (e *distantExchange) travel() { time.Sleep(time.Duration(e.roundTrip.Load()) / 2) }

func (e *distantExchange) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.travel()
	e.exchangeProxy.ServeHTTP(distantWriter{w, e.travel}, r)
}

type distantWriter struct {
	http.ResponseWriter
	travel func()
}

func (w distantWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	near, _, err := http.NewResponseController(w.ResponseWriter).Hijack() // the client sends nothing before CONNECT is answered
	far := &distantConn{Conn: near, travel: w.travel}
	return far, bufio.NewReadWriter(bufio.NewReader(far), bufio.NewWriter(far)), err
}

// distantConn waits whenever the data changes its direction, so the size of a message does not matter.
type distantConn struct {
	net.Conn
	travel    func()
	isWriting atomic.Bool
}

func (c *distantConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && c.isWriting.Swap(false) {
		c.travel()
	}
	return n, err
}

func (c *distantConn) Write(p []byte) (int, error) {
	if !c.isWriting.Swap(true) {
		c.travel()
	}
	return c.Conn.Write(p)
}
