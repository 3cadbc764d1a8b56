package listener_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/requests/listener"
	"warder/internal/testkit/memnet"
)

// TestSlowClients checks that the server closes connections on which nothing arrives: from the start, within the headers, within the body,
// and after a request.
func TestSlowClients(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const timeout = 2 * time.Second
		handled := make(chan error, 1)
		r := serve(t, listener.Config{
			Limits: listener.Limits{HeaderTimeout: timeout, RequestTimeout: timeout, IdleTimeout: timeout},
			Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				_, err := io.ReadAll(r.Body)
				if r.URL.Path == "/half-a-body" {
					handled <- err
				} else if err != nil {
					t.Errorf("%s: the handler read %v", r.URL.Path, err)
				}
			}),
		})
		silent := r.dial(t)
		defer silent.Close()
		var clients sync.WaitGroup
		clients.Go(func() { wantClosed(t, "no handshake", silent) })
		for name, text := range map[string]string{
			"half a header": "GET / HTTP/1.1\r\nHost: x\r\nX-",
			"half a body":   "POST /half-a-body HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nabc",
			"idle":          "POST /idle HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc",
		} {
			conn := tls.Client(r.dial(t), clientConfig())
			defer conn.Close()
			if _, err := io.WriteString(conn, text); err != nil {
				t.Fatal(err)
			}
			clients.Go(func() { wantClosed(t, name, conn) })
		}
		if err := <-handled; !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("half a body: the handler read %v", err)
		}
		clients.Wait()
	})
}

func wantClosed(t *testing.T, name string, conn net.Conn) {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s: the server did not close the connection", name)
	}
}

// TestSlowHandlerLosesItsContext checks that a request's context ends at its timeout.
func TestSlowHandlerLosesItsContext(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{
			Limits: listener.Limits{RequestTimeout: 50 * time.Millisecond},
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				<-r.Context().Done()
				fmt.Fprint(w, context.Cause(r.Context()))
			}),
		})
		if _, body := fetch(t, client(t, clientConfig(), false), "GET", "https://"+r.address, nil); body != context.DeadlineExceeded.Error() {
			t.Errorf("answer %q", body)
		}
	})
}

// TestStreamOutlivesTheRequestTimeout opens streams with and without a request body.
func TestStreamOutlivesTheRequestTimeout(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const timeout = 50 * time.Millisecond
		r := serve(t, listener.Config{
			Limits: listener.Limits{RequestTimeout: timeout},
			Stream: func(*http.Request) bool { return true },
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				select {
				case <-time.After(4 * timeout):
					fmt.Fprint(w, "still here")
				case <-r.Context().Done():
				}
			}),
		})
		for _, http2 := range []bool{false, true} {
			for _, body := range []string{"", "x"} {
				if _, text := fetch(t, client(t, clientConfig(), http2), "POST", "https://"+r.address, strings.NewReader(body)); text != "still here" {
					t.Errorf("http2 %v, body %q: %q", http2, body, text)
				}
			}
		}
	})
}

// TestAStreamEndsIfItsClientDoesNotRead opens a stream and reads nothing from it.
func TestAStreamEndsIfItsClientDoesNotRead(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		t.Run(fmt.Sprintf("http2 %v", http2), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				ended := make(chan struct{})
				r := serve(t, listener.Config{
					Limits: listener.Limits{RequestTimeout: 200 * time.Millisecond},
					Stream: func(*http.Request) bool { return true },
					Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
						defer close(ended)
						for piece := make([]byte, 64<<10); ; {
							if _, err := w.Write(piece); err != nil {
								return
							}
							w.(http.Flusher).Flush()
						}
					}),
				})
				resp, err := client(t, clientConfig(), http2).Get("https://" + r.address)
				if err != nil {
					t.Fatal(err)
				}
				defer resp.Body.Close()
				select {
				case <-ended:
				case <-time.After(10 * time.Second):
					t.Error("the stream continues although its client does not read")
				}
			})
		})
	}
}
