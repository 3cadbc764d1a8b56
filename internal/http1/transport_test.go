package http1_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/http1"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
)

const okResponse = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

// fixture is a transport with a TLS server. The server passes the raw connection to the test's answer function after each request.
// The sockets are real, because the transport checks them with system calls.
type fixture struct {
	*http1.Transport
	url             string
	dials, requests atomic.Int32
}

func newFixture(t *testing.T, answer func(conn net.Conn, number int32)) *fixture {
	f := &fixture{}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		for ; err == nil; _, err = http.ReadRequest(buffered.Reader) {
			answer(conn, f.requests.Add(1))
		}
	}))
	f.url = server.URL
	f.Transport = &http1.Transport{IdleTimeout: time.Hour, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		f.dials.Add(1)
		return http1.DialTLS(ctx, sockets.Dialer{Settings: net.Dialer{Timeout: time.Hour}}, "", address, server.Client().Transport.(*http.Transport).TLSClientConfig)
	}}
	t.Cleanup(server.Close)
	t.Cleanup(f.CloseIdleConnections)
	return f
}

func get(ctx context.Context, transport http.RoundTripper, url string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func isNotSent(err error) bool {
	_, ok := errors.AsType[*http1.NotSentError](err)
	return ok
}

// Whatever the first response is, the second request must get its own response, and the server must get each request once.
func TestSecondRequestGetsItsOwnResponse(t *testing.T) {
	const surplus = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nwrong"
	long := strings.Repeat("x", 100_000)
	for name, c := range map[string]struct {
		first         string
		closes, fails bool
		dials         int32
	}{
		"plain":                     {first: okResponse, dials: 1},
		"empty":                     {first: "HTTP/1.1 204 No Content\r\n\r\n", dials: 1},
		"chunked":                   {first: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", dials: 1},
		"interim response":          {first: "HTTP/1.1 103 Early Hints\r\n\r\n" + okResponse, dials: 1},
		"announced close":           {first: "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", dials: 2},
		"surplus response":          {first: okResponse + surplus, dials: 2},
		"surplus in the TLS buffer": {first: "HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n" + long + surplus, dials: 2},
		"no response":               {closes: true, fails: true, dials: 2},
		"truncated body":            {first: okResponse[:len(okResponse)-1], closes: true, fails: true, dials: 2},
		"long header":               {first: "HTTP/1.1 200 OK\r\nA: " + long + "\r\n\r\n", fails: true, dials: 2},
		"endless interim responses": {first: strings.Repeat("HTTP/1.1 100 Continue\r\n\r\n", 5000), fails: true, dials: 2},
		"protocol switch":           {first: "HTTP/1.1 101 Switching Protocols\r\n\r\n", fails: true, dials: 2},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, func(conn net.Conn, number int32) {
				if number > 1 {
					io.WriteString(conn, okResponse)
				} else if io.WriteString(conn, c.first); c.closes {
					conn.Close()
				}
			})
			if _, err := get(t.Context(), f, f.url); (err != nil) != c.fails || isNotSent(err) {
				t.Errorf("the first request returned %#v", err)
			}
			if body, err := get(t.Context(), f, f.url); body != "ok" || err != nil {
				t.Errorf("the second request returned %q, %v", body, err)
			}
			if f.dials.Load() != c.dials || f.requests.Load() != 2 {
				t.Errorf("%d connections and %d requests, want %d and 2", f.dials.Load(), f.requests.Load(), c.dials)
			}
		})
	}
}

// net/http would repeat this GET request, because it failed on a reused connection.
func TestRequestIsNotRepeated(t *testing.T) {
	f := newFixture(t, func(conn net.Conn, number int32) {
		if number == 2 {
			conn.Close()
		}
		io.WriteString(conn, okResponse)
	})
	get(t.Context(), f, f.url)
	if _, err := get(t.Context(), f, f.url); err == nil || isNotSent(err) || f.requests.Load() != 2 {
		t.Errorf("got %#v after %d requests", err, f.requests.Load())
	}
}

func TestConnectionThatTheServerClosedIsNotUsed(t *testing.T) {
	// With a Unix socket, the client's side is closed by the time that the server's Close returns.
	listener, err := net.Listen("unix", t.TempDir()+"/s")
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.NotFoundHandler()}}
	accepted := make(chan net.Conn, 1)
	server.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		accepted <- conn
		return ctx
	}
	server.Start()
	defer server.Close()
	transport := &http1.Transport{IdleTimeout: time.Hour, Dial: func(context.Context, string) (net.Conn, error) {
		return net.Dial("unix", listener.Addr().String())
	}}
	defer transport.CloseIdleConnections()
	for range 3 {
		if _, err := get(t.Context(), transport, "https://broker"); err != nil {
			t.Fatal(err)
		}
		(<-accepted).Close()
	}
}

func TestCancellation(t *testing.T) {
	for _, partial := range []string{"", okResponse[:len(okResponse)-1]} {
		ctx, cancel := context.WithCancel(t.Context())
		f := newFixture(t, func(conn net.Conn, _ int32) {
			io.WriteString(conn, partial)
			cancel()
		})
		if _, err := get(ctx, f, f.url); !errors.Is(err, context.Canceled) || isNotSent(err) {
			t.Errorf("cancelled after %q: %#v", partial, err)
		}
		if _, err := get(ctx, f, f.url); !errors.Is(err, context.Canceled) || !isNotSent(err) {
			t.Errorf("cancelled before the request: %#v", err)
		}
	}
}

func TestConnectionWithUnreadBodyIsClosed(t *testing.T) {
	f := newFixture(t, func(conn net.Conn, _ int32) { io.WriteString(conn, strings.TrimSuffix(okResponse, "ok")) })
	for range 2 {
		request, _ := http.NewRequest(http.MethodGet, f.url, nil)
		response, err := f.RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
	}
	if f.dials.Load() != 2 {
		t.Error("the second request used the connection on which the first body can still arrive")
	}
}

// pipeTransport returns a transport whose connections lead to serve.
func pipeTransport(serve func(net.Conn)) *http1.Transport {
	return &http1.Transport{IdleTimeout: time.Minute, Dial: func(context.Context, string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			serve(server)
		}()
		return client, nil
	}}
}

// answerAll answers each request after a delay, until the connection is closed.
func answerAll(conn net.Conn, delay time.Duration) {
	for {
		if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
			return
		}
		time.Sleep(delay)
		io.WriteString(conn, okResponse)
	}
}

func TestIdleConnectionIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		closed := make(chan time.Time)
		transport := pipeTransport(func(conn net.Conn) {
			answerAll(conn, 0)
			closed <- time.Now()
		})
		for range 3 {
			time.Sleep(40 * time.Second)
			get(t.Context(), transport, "https://broker")
		}
		if lastUsed := time.Now(); (<-closed).Sub(lastUsed) != time.Minute {
			t.Error("the connection was not closed one minute after its last use")
		}
	})
}

// The connection must be closed, because the server may expect the rest. But Response.Close says only what the server has said: the API's
// client repeats a refused request if the server closes the connection.
func TestRefusalOfALongRequestArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conns := make(chan net.Conn, 1)
		transport := pipeTransport(func(conn net.Conn) {
			conns <- conn
			http.ReadRequest(bufio.NewReader(conn))
			io.WriteString(conn, "HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
			<-t.Context().Done() // the server neither reads the body nor disconnects
		})
		request, _ := http.NewRequest(http.MethodPost, "https://broker", bytes.NewReader(make([]byte, 1<<20)))
		if response, err := transport.RoundTrip(request); err != nil || response.StatusCode != http.StatusRequestEntityTooLarge || response.Close {
			t.Errorf("got %v, %v", response, err)
		}
		if _, err := (<-conns).Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the connection is still open: %v", err)
		}
	})
}

func TestSlowHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const handshake = 10 * time.Second
		transport := pipeTransport(func(conn net.Conn) { answerAll(conn, time.Second) })
		defer transport.CloseIdleConnections()
		dial := transport.Dial
		transport.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			if time.Sleep(handshake); ctx.Err() != nil {
				return nil, ctx.Err()
			}
			return dial(ctx, address)
		}
		expect := func(what string, succeeds bool) {
			ctx, cancel := context.WithTimeout(t.Context(), handshake/2)
			defer cancel()
			if _, err := get(ctx, transport, "https://broker"); (err == nil) != succeeds || isNotSent(err) == succeeds {
				t.Errorf("%s: %#v", what, err)
			}
		}
		expect("the first request", false)
		time.Sleep(handshake)
		go expect("a request on the connection that the first request opened", true)
		synctest.Wait()
		expect("a request that waits for that connection", true)
		go expect("a request during CloseIdleConnections", true)
		synctest.Wait()
		transport.CloseIdleConnections()
		expect("a request after CloseIdleConnections", false)
		time.Sleep(handshake)
	})
}

// The first request gives up during the handshake, so its connection is spare. The server would close that one when the second request arrives.
func TestSpareConnectionIsClosedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport, dials := pipeTransport(func(conn net.Conn) { answerAll(conn, 0) }), 0
		defer transport.CloseIdleConnections()
		dial := transport.Dial
		transport.SpareTimeout, transport.Dial = time.Second, func(ctx context.Context, address string) (net.Conn, error) {
			dials++
			time.Sleep(time.Second)
			return dial(ctx, address)
		}
		brief, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := get(brief, transport, "https://node"); !isNotSent(err) {
			t.Fatalf("the first request: %v", err)
		}
		for range 2 {
			time.Sleep(5 * time.Second)
			if _, err := get(t.Context(), transport, "https://node"); err != nil || dials != 2 {
				t.Errorf("got %v after %d dials, want one new connection that stays open", err, dials)
			}
		}
	})
}

func TestHeaderWithLineBreakIsRefused(t *testing.T) {
	request, _ := http.NewRequest(http.MethodGet, "https://broker", nil)
	request.Header.Set("A", "1\r\nB: 2")
	if _, err := pipeTransport(func(net.Conn) {}).RoundTrip(request); !isNotSent(err) {
		t.Errorf("got %#v", err)
	}
}

func TestDialTLSErrors(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		untrusted, proxy := memnet.NewTLSServer(t, nil), memnet.NewServer(t, http.NotFoundHandler())
		for through, want := range map[string]string{"": "unknown authority", proxy.Listener.Addr().String(): "with status 404"} {
			_, err := http1.DialTLS(t.Context(), memnet.Of(t).Dialer(net.Dialer{Timeout: time.Minute}), through, untrusted.Listener.Addr().String(), &tls.Config{})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

// A proxy may refuse requests without a User-Agent.
func TestRequestToAProxyHasAUserAgent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var userAgent string
		proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			userAgent = r.UserAgent()
			w.WriteHeader(http.StatusForbidden)
		}))
		_, err := http1.DialTLS(t.Context(), memnet.Of(t).Dialer(net.Dialer{Timeout: time.Minute}), proxy.Listener.Addr().String(), "broker.test:443", &tls.Config{})
		proxy.Close() // waits for the handler
		if userAgent != "warder" {
			t.Errorf("the proxy got the User-Agent %q, and DialTLS returned %v", userAgent, err)
		}
	})
}
