package listener_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/requests/listener"
	"warder/internal/testkit/memnet"
)

// TestOversizeBodyAndHeaders sends requests at and above the limits of size.
func TestOversizeBodyAndHeaders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{Limits: listener.Limits{BodyBytes: 1000, HeaderBytes: 4096}})
		for _, http2 := range []bool{false, true} {
			c := client(t, clientConfig(), http2)
			if resp, body := fetch(t, c, "POST", "https://"+r.address, strings.NewReader(strings.Repeat("x", 1000))); resp.StatusCode != 200 || len(body) != 1000 {
				t.Errorf("http2 %v: body at the limit: %d", http2, resp.StatusCode)
			}
			resp, body := fetch(t, c, "POST", "https://"+r.address, io.MultiReader(strings.NewReader(strings.Repeat("x", 1001))))
			if !strings.Contains(body, "too large") {
				t.Errorf("http2 %v: body beyond the limit: %d %d bytes", http2, resp.StatusCode, len(body))
			}
			req, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+r.address, nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("X-Long", strings.Repeat("x", 64<<10))
			if resp, err := c.Do(req); err == nil {
				resp.Body.Close()
				if resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
					t.Errorf("http2 %v: long headers: %d", http2, resp.StatusCode)
				}
			} else if !http2 {
				t.Errorf("long headers: %v", err)
			}
		}
	})
}

// TestConnectionsAreBounded opens one connection too many, in total and from one address.
func TestConnectionsAreBounded(t *testing.T) {
	for name, limits := range map[string]listener.Limits{"total": {Connections: 2}, "one address": {ConnectionsPerAddress: 2}} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				r := serve(t, listener.Config{Limits: limits})
				var open []*tls.Conn
				for range 2 {
					conn, err := r.dialTLS(t, clientConfig())
					if err != nil {
						t.Fatal(err)
					}
					open = append(open, conn)
				}
				if conn, err := r.dialTLS(t, clientConfig()); err == nil {
					conn.Close()
					t.Error("a third connection is served")
				}
				open[0].Close()
				synctest.Wait()
				if _, err := r.dialTLS(t, clientConfig()); err != nil {
					t.Errorf("a closed connection is still counted: %v", err)
				}
				open[1].Close()
			})
		})
	}
}

// TestMemoryIsBounded sends requests that together use more memory than one address may. Headers count too.
func TestMemoryIsBounded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		arrived := make(chan struct{})
		whole := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/slow" {
				if _, err := io.ReadFull(r.Body, make([]byte, 60_000)); err != nil {
					t.Error(err)
				}
				arrived <- struct{}{}
			}
			if _, err := io.ReadAll(r.Body); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
		for _, http2 := range []bool{false, true} {
			c := client(t, clientConfig(), http2)
			var url string
			begin := func() { // a new server, because a request may use its memory for a moment after its response
				url = "https://" + serve(t, listener.Config{Handler: whole, Limits: listener.Limits{Memory: 1 << 20, MemoryPerAddress: 110_000}}).address
			}
			full := func(body io.Reader) bool {
				_, text := fetch(t, c, "POST", url, body)
				return strings.Contains(text, "memory for requests is full")
			}
			begin()
			if full(strings.NewReader(strings.Repeat("x", 90_000))) {
				t.Errorf("http2 %v: a request within the limit is refused", http2)
			}
			begin()
			if !full(strings.NewReader(strings.Repeat("x", 100_000))) {
				t.Errorf("http2 %v: a request above the limit is served", http2)
			}
			begin()
			reader, writer := io.Pipe()
			first := make(chan struct{})
			go func() {
				defer close(first)
				if resp, err := c.Post(url+"/slow", "text/plain", reader); err == nil {
					resp.Body.Close()
				}
			}()
			if _, err := writer.Write(make([]byte, 60_000)); err != nil {
				t.Fatal(err)
			}
			<-arrived
			if !full(strings.NewReader(strings.Repeat("x", 60_000))) {
				t.Errorf("http2 %v: two requests use more memory than one address may", http2)
			}
			if full(strings.NewReader("small")) {
				t.Errorf("http2 %v: a small request is refused", http2)
			}
			writer.Close()
			<-first
			synctest.Wait()
			if full(strings.NewReader(strings.Repeat("x", 60_000))) {
				t.Fatalf("http2 %v: the memory of a finished request is still counted", http2)
			}
		}
		r := serve(t, listener.Config{Handler: whole, Limits: listener.Limits{MemoryPerAddress: 20_000}})
		req, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+r.address, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-Long", strings.Repeat("x", 10_000))
		resp, err := client(t, clientConfig(), true).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if text, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(text), "memory for requests is full") {
			t.Errorf("long headers: %d %q %v", resp.StatusCode, text, err)
		}
	})
}

// TestFramesAreBounded announces an HTTP/2 frame above the limit. The server allocates memory for a whole frame before it arrives.
func TestFramesAreBounded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := serve(t, listener.Config{})
		conn, err := r.dialTLS(t, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}) //nolint:gosec // this test does not check the server
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		settings := "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
		unknown := "\x00\x40\x01\xfa\x00\x00\x00\x00\x00" // the header of a frame of 16 KiB and one byte
		if _, err := io.WriteString(conn, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"+settings+unknown); err != nil {
			t.Fatal(err)
		}
		if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		for head := make([]byte, 9); ; {
			if _, err := io.ReadFull(conn, head); err != nil {
				t.Fatalf("no GOAWAY: %v", err)
			}
			payload := make([]byte, int(head[0])<<16|int(head[1])<<8|int(head[2]))
			if _, err := io.ReadFull(conn, payload); err != nil {
				t.Fatal(err)
			}
			if head[3] == 7 { // GOAWAY
				if len(payload) < 8 || payload[7] != 6 { // FRAME_SIZE_ERROR (RFC 9113, section 7)
					t.Errorf("GOAWAY with %x", payload)
				}
				return
			}
		}
	})
}
