package listener_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/requests/listener"
	"warder/internal/http1"
	"warder/internal/testkit/memnet"
)

// distantConn delays what the client writes.
type distantConn struct{ net.Conn }

func (c distantConn) Write(data []byte) (int, error) {
	time.Sleep(100 * time.Millisecond)
	return c.Conn.Write(data)
}

// The agent repeats an order at another node only if it has certainly not sent it.
func TestStoppingLeavesNoOutcomeUnknown(t *testing.T) {
	for start := -250 * time.Millisecond; start < 1200*time.Millisecond; start += 100 * time.Millisecond {
		memnet.Test(t, func(t *testing.T) {
			r := serve(t, listener.Config{Limits: listener.Limits{RequestTimeout: time.Second}})
			transport := &http1.Transport{IdleTimeout: time.Minute, Dial: func(ctx context.Context, _ string) (net.Conn, error) {
				inner, err := memnet.Of(t).Dial(ctx, "tcp", r.address)
				if err != nil {
					return nil, err
				}
				config := clientConfig()
				config.NextProtos = []string{"http/1.1", http1.StopWarning}
				conn := tls.Client(distantConn{inner}, config)
				return conn, conn.HandshakeContext(ctx)
			}}
			defer transport.CloseIdleConnections()
			order := func() error {
				response, err := (&http.Client{Transport: transport}).Post("https://"+r.address, "text/plain", strings.NewReader("order"))
				if err != nil {
					return err
				}
				defer response.Body.Close()
				_, err = io.ReadAll(response.Body)
				return err
			}
			if err := order(); err != nil {
				t.Fatal(err)
			}
			stopped := make(chan error, 1)
			time.AfterFunc(5*time.Second, func() { stopped <- r.stop() })
			time.Sleep(5*time.Second + start)
			err := order()
			if _, isNotSent := errors.AsType[*http1.NotSentError](err); err != nil && (start < 0 || !isNotSent) {
				t.Errorf("an order %s after the stop: %v", start, err)
			}
			if err := <-stopped; err != nil {
				t.Error(err)
			}
		})
	}
}

// A client can open a connection some time before it needs it, as the agent does.
func TestStoppingServesTheFirstRequestOfAConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{})
		conn, err := r.dialTLS(t, clientConfig())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		stopped := make(chan error, 1)
		go func() { stopped <- r.stop() }()
		time.Sleep(2 * time.Second)
		_, writeErr := io.WriteString(conn, "POST / HTTP/1.1\r\nHost: node\r\nContent-Length: 5\r\n\r\norder")
		answer, readErr := io.ReadAll(conn)
		if err := errors.Join(writeErr, readErr, <-stopped); err != nil || !strings.HasSuffix(string(answer), "order") {
			t.Errorf("got %q, %v", answer, err)
		}
	})
}

// curl 7.88 takes an old interim response for the start of its next answer, and Node's fetch fails at one.
func TestStoppingWarnsNoClientThatHasNotAsked(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{})
		conn, err := r.dialTLS(t, clientConfig())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		stopped := make(chan error, 1)
		time.AfterFunc(time.Second, func() { stopped <- r.stop() })
		const request = "POST / HTTP/1.1\r\nHost: node\r\nContent-Length: 5\r\n\r\norder"
		_, firstErr := io.WriteString(conn, request)
		time.Sleep(1500 * time.Millisecond)
		_, secondErr := io.WriteString(conn, request)
		data, readErr := io.ReadAll(conn)
		answers, err := string(data), errors.Join(firstErr, secondErr, readErr, <-stopped)
		if err != nil || strings.Contains(answers, "100 Continue") || strings.Count(answers, "200 OK") != 2 || !strings.Contains(answers, "Connection: close") {
			t.Errorf("got %q, %v", answers, err)
		}
	})
}

func TestStoppingDoesNotWaitForAClosedConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{})
		conn, err := r.dialTLS(t, clientConfig())
		if err != nil {
			t.Fatal(err)
		}
		_, writeErr := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: node\r\n\r\n")
		_, readErr := conn.Read(make([]byte, 1000))
		closeErr := conn.Close()
		time.Sleep(time.Second)
		began := time.Now()
		if err := errors.Join(writeErr, readErr, closeErr, r.stop()); err != nil || time.Since(began) >= time.Second {
			t.Errorf("stopped after %s of virtual time: %v", time.Since(began), err)
		}
	})
}
