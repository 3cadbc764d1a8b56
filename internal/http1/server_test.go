package http1_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/http1"
	"warder/internal/virtualtime"
)

const (
	simpleRequest = "GET / HTTP/1.1\r\nHost: a\r\n\r\n"
	headerTimeout = 5 * time.Second
	idleTimeout   = time.Minute
)

// pipeListener accepts connections in memory, so that tests can use virtual time.
type pipeListener struct {
	conns chan net.Conn
	once  sync.Once
}

func (l *pipeListener) Accept() (net.Conn, error) {
	if conn, ok := <-l.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}
func (l *pipeListener) Close() error   { l.once.Do(func() { close(l.conns) }); return nil }
func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// rawClient writes bytes to a server and parses its responses.
type rawClient struct {
	t *testing.T
	net.Conn
	reader *bufio.Reader
}

type connKey struct{}

func newServer(handler http.HandlerFunc) *http1.Server {
	return http1.NewServer(&http.Server{
		Handler: handler, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, ErrorLog: log.New(io.Discard, "", 0),
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, conn)
		},
	}, func(r *http.Request) bool { return r.URL.Path != "/ineligible" })
}

// connect starts a server with one client.
func connect(t *testing.T, handler http.HandlerFunc) (*http1.Server, rawClient) {
	server, listener := newServer(handler), &pipeListener{conns: make(chan net.Conn)}
	go server.Serve(listener)
	own, other := net.Pipe()
	listener.conns <- other
	t.Cleanup(func() { own.Close(); server.Close() })
	return server, rawClient{t, own, bufio.NewReader(own)}
}

// send does not wait, because a pipe has no buffer.
func (c rawClient) send(parts ...string) {
	go func() {
		for _, part := range parts {
			io.WriteString(c, part)
		}
	}()
}

// receive returns the status and body of the next final response, or "closed" if the connection ends before that is complete.
func (c rawClient) receive() string {
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return "closed"
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusContinue {
		return c.receive()
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return "closed"
	}
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", string(body)))
}

func (c rawClient) expect(responses ...string) {
	c.t.Helper()
	for i, want := range responses {
		if got := c.receive(); got != want {
			c.t.Fatalf("response %d is %.80q, want %.80q", i+1, got, want)
		}
	}
}

// echo answers with "fast" or "standard", and the request's body.
func echo(w http.ResponseWriter, r *http.Request) {
	path := "fast"
	if _, ok := w.(http.Hijacker); ok {
		path = "standard"
	}
	body, _ := io.ReadAll(r.Body)
	fmt.Fprint(w, path, " ", string(body))
}

func post(headers, body string) string {
	return fmt.Sprintf("POST / HTTP/1.1\r\nHost: a\r\n%sContent-Length: %d\r\n\r\n%s", headers, len(body), body)
}

// No byte may get lost or change its meaning when a connection moves between net/http and the fast path.
func TestEachRequestIsServedOnce(t *testing.T) {
	long := strings.Repeat("x", 17<<10)
	var stream string
	var responses []string
	for _, c := range [][2]string{
		{post("", "first"), "200 fast first"},
		{post("", simpleRequest+"."), "200 fast " + simpleRequest + "."},
		{"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n", "200 standard ab"},
		{post("", "before an empty line") + "\r\n", "200 fast before an empty line"},
		{post("", long), "200 standard " + long},
		{post("A: "+long+"\r\n", "long header"), "200 standard long header"},
		{post("", "short"), "200 fast short"},
		{post(strings.Repeat("A:\r\n", 65), "many headers"), "200 standard many headers"},
		{post("Expect: 100-continue\r\n", "expected"), "200 standard expected"},
		{post("", long[:9000]), "200 fast " + long[:9000]},
		{"GET /ineligible HTTP/1.1\r\nHost: a\r\n\r\n", "200 standard"},
		{simpleRequest, "200 fast"},
		{post("Content-Length: 0\r\n", simpleRequest), "400 400 Bad Request"},
	} {
		stream, responses = stream+c[0], append(responses, c[1])
	}
	for _, size := range []int{1, 7, 100, 4096, len(stream)} {
		virtualtime.Test(t, func(t *testing.T) {
			_, client := connect(t, echo)
			var parts []string
			for i := 0; i < len(stream); i += size {
				parts = append(parts, stream[i:min(i+size, len(stream))])
			}
			client.send(parts...)
			client.expect(append(responses, "closed")...)
		})
	}
}

// The node identifies callers by these values.
func TestBothPathsSeeTheSameConnection(t *testing.T) {
	server := newServer(func(w http.ResponseWriter, r *http.Request) {
		_, hasContext := r.Context().Value(connKey{}).(*tls.Conn)
		fmt.Fprintln(w, r.RemoteAddr, r.TLS.ServerName, hasContext, r.Context().Err())
	})
	defer server.Close()
	listening := httptest.NewUnstartedServer(nil)
	listening.StartTLS() // only for its certificate
	listening.Close()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", listening.TLS)
	if err != nil {
		t.Fatal(err)
	}
	go server.Serve(listener)
	for _, name := range []string{"one", "two"} {
		conn, err := tls.Dial("tcp", listener.Addr().String(), &tls.Config{ServerName: name, InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		client := rawClient{t, conn, bufio.NewReader(conn)}
		for _, path := range []string{"/", "/", "/ineligible", "/", "/ineligible"} {
			client.send("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n")
			client.expect(fmt.Sprintf("200 %s %s true <nil>", conn.LocalAddr(), name))
		}
		conn.Close()
	}
}

// A client must never mistake a part of a response for a whole one, or for the next one.
func TestResponseFraming(t *testing.T) {
	for name, c := range map[string]struct {
		header        http.Header
		status        int
		panics        bool
		first, second string
	}{
		"no length":       {status: 200, first: "200 body", second: "200 body"},
		"exact length":    {header: http.Header{"Content-Length": {"4"}}, status: 404, first: "404 body", second: "404 body"},
		"body too short":  {header: http.Header{"Content-Length": {"5"}}, status: 200, first: "closed", second: "closed"},
		"body too long":   {header: http.Header{"Content-Length": {"3"}}, status: 200, first: "closed", second: "closed"},
		"no content":      {header: http.Header{"Content-Length": {"4"}}, status: 204, first: "204", second: "204"},
		"interim status":  {status: 103, first: "200 body", second: "200 body"},
		"foreign framing": {header: http.Header{"Content-Length": {"4"}, "transfer-encoding": {"chunked"}}, status: 200, first: "200 body", second: "200 body"},
		"line break":      {header: http.Header{"A": {"b\r\nC: d"}}, status: 200, first: "closed", second: "closed"},
		"last response":   {header: http.Header{"Connection": {"close"}}, status: 200, first: "200 body", second: "closed"},
		"panic":           {status: 200, panics: true, first: "closed", second: "closed"},
	} {
		t.Run(name, func(t *testing.T) {
			_, client := connect(t, func(w http.ResponseWriter, _ *http.Request) {
				for name, values := range c.header {
					w.Header()[name] = values
				}
				w.WriteHeader(c.status)
				io.Copy(w, io.LimitReader(strings.NewReader("body"), 100))
				if http.NewResponseController(w).Flush(); c.panics {
					panic("a mistake")
				}
			})
			client.send(simpleRequest, simpleRequest)
			client.expect(c.first, c.second)
		})
	}
}

func TestSilentClientIsDisconnected(t *testing.T) {
	for sent, want := range map[string]time.Duration{
		"": idleTimeout, "\r\n": idleTimeout, "GET / HT": headerTimeout, strings.TrimSuffix(post("", "body"), "y"): headerTimeout,
	} {
		virtualtime.Test(t, func(t *testing.T) {
			_, client := connect(t, echo)
			start := time.Now()
			client.send(simpleRequest + sent)
			client.expect("200 fast")
			if io.Copy(io.Discard, client); time.Since(start) != want {
				t.Errorf("after %q, the connection stayed open for %s, want %s", sent, time.Since(start), want)
			}
		})
	}
}

// An order that waits for its turn must end when its bot gives up, even if the bot has sent more bytes.
func TestContextEndsWhenTheClientDisconnects(t *testing.T) {
	contexts := make(chan context.Context)
	server := newServer(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			contexts <- r.Context()
			<-r.Context().Done()
		}
	})
	defer server.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go server.Serve(listener)
	waiting := map[net.Conn]context.Context{}
	for _, surplus := range []string{"", "\r\n", simpleRequest} {
		conn, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(conn, post("", "order"))
		waiting[conn] = <-contexts
		io.WriteString(conn, surplus)
	}
	for conn, ctx := range waiting {
		if err := http1.ContextErr(ctx); err != nil {
			t.Errorf("the context of a connected client has ended: %v", err)
		}
		conn.Close()
		<-ctx.Done()
	}
}

func TestWriteDeadlineAppliesToOneResponse(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		_, client := connect(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Second))
			}
		})
		client.send(post("", ""), simpleRequest, post("", ""))
		for _, want := range []string{"200", "200", "closed"} {
			client.expect(want)
			time.Sleep(2 * time.Second)
		}
	})
}

func TestShutdown(t *testing.T) {
	const patience = 10 * time.Second
	for duration, want := range map[time.Duration]string{0: "200", 3 * time.Second: "200", time.Hour: "closed"} {
		virtualtime.Test(t, func(t *testing.T) {
			server, client := connect(t, func(_ http.ResponseWriter, r *http.Request) {
				select {
				case <-time.After(duration):
				case <-r.Context().Done():
					panic(http.ErrAbortHandler)
				}
			})
			received, start := make(chan string, 1), time.Now()
			client.send(simpleRequest)
			go func() { received <- client.receive() }()
			synctest.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			err := server.Shutdown(ctx)
			server.Close()
			if got := <-received; got != want || time.Since(start) != min(duration, patience) || errors.Is(err, context.DeadlineExceeded) != (duration > patience) {
				t.Errorf("a request of %s got %q after %s, and Shutdown returned %v", duration, got, time.Since(start), err)
			}
		})
	}
}
