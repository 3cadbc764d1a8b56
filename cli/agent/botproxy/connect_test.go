package botproxy_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

// proxyClient returns a client that uses the agent as its HTTPS proxy. It trusts the certificates of the file.
func proxyClient(t *testing.T, a *running, file string) *http.Client {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		t.Fatalf("%s has no certificate", file)
	}
	proxy, err := url.Parse(a.url)
	must(t, err)
	transport := &http.Transport{
		DialContext: memnet.Of(t).Dial, Proxy: http.ProxyURL(proxy), TLSClientConfig: &tls.Config{RootCAs: pool}, ForceAttemptHTTP2: true,
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: patience}
}

func TestHTTPSProxy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusTeapot, "filled"))
		a := start(t, ca, nil, n)
		c := proxyClient(t, a, a.CAFile())
		for range 2 { // the second request uses the same connection
			request, err := http.NewRequest("POST", "https://api.broker.test//order?a=%2f", strings.NewReader("qty=1"))
			must(t, err)
			request.Header.Set("X-Api-Key", lease)
			response, err := c.Do(request)
			must(t, err)
			text, err := io.ReadAll(response.Body)
			must(t, err)
			response.Body.Close()
			got := n.take(t)
			if response.StatusCode != http.StatusTeapot || string(text) != "filled" || response.ProtoMajor != 1 || got.Header.Get("Warder-Url") != "https://api.broker.test//order?a=%2f" || got.body != "qty=1" {
				t.Errorf("the bot got %d %q, the node %q", response.StatusCode, text, got.Header.Get("Warder-Url"))
			}
		}
	})
}

// TestTheHostsOfAProxiedConnectionAreEqual opens a connection to a broker, and then names other hosts in the handshake and in the request.
func TestTheHostsOfAProxiedConnectionAreEqual(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, nil, n)
		connect := func(serverName string) (*tls.Conn, error) {
			conn := dial(t, a.url)
			_, err := io.WriteString(conn, "CONNECT api.broker.test:443 HTTP/1.1\r\nHost: api.broker.test:443\r\n\r\n")
			must(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: "CONNECT"})
			must(t, err)
			if response.StatusCode != http.StatusOK {
				t.Fatalf("CONNECT: %s", response.Status)
			}
			encrypted := tls.Client(conn, &tls.Config{ServerName: serverName, InsecureSkipVerify: true})
			return encrypted, encrypted.Handshake()
		}
		if _, err := connect("stream.broker.test"); err == nil {
			t.Error("the handshake names another host, and succeeded")
		}
		conn, err := connect("API.broker.test")
		must(t, err)
		for host, status := range map[string]int{"api.broker.test": http.StatusOK, "stream.broker.test": http.StatusBadRequest} {
			_, err = io.WriteString(conn, "GET /?key="+lease+" HTTP/1.1\r\nHost: "+host+"\r\n\r\n")
			must(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			must(t, err)
			_, _ = io.Copy(io.Discard, response.Body)
			if response.StatusCode != status {
				t.Errorf("a request to %s: %s, want %d", host, response.Status, status)
			}
		}
	})
}

// TestOtherHostsAreTunnelled checks that the agent does not decrypt connections to hosts that are no broker's.
func TestOtherHostsAreTunnelled(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		system := t.TempDir() + "/system.pem"
		must(t, os.WriteFile(system, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.cert.Raw}), 0o600))
		a := start(t, ca, func(c *botproxy.Config) {
			c.SystemCAs = system
			c.Proxy = newInternet(t, ca, func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.WriteString(w, r.Host+" got "+r.Header.Get("X-Api-Key"))
			})
		}, n)
		request, err := http.NewRequest("GET", "https://chat.test/", nil)
		must(t, err)
		request.Header.Set("X-Api-Key", lease)
		response, err := proxyClient(t, a, a.BundleFile()).Do(request)
		must(t, err)
		defer response.Body.Close()
		if text, err := io.ReadAll(response.Body); string(text) != "chat.test got "+lease || err != nil || n.count() != 0 {
			t.Errorf("got %q, %v; the node got %d requests", text, err, n.count())
		}
	})
}

func TestAnAgentForAllUsersConnectsOnlyToPublicAddresses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, func(c *botproxy.Config) { c.AnyUser = true }, n)
		private := n.server.Listener.Addr().String()
		if response, body := a.send(t, "CONNECT", private, "", nil); response.StatusCode != http.StatusBadGateway || !strings.Contains(body, "public") {
			t.Errorf("got %d %s", response.StatusCode, body)
		}
	})
}

func TestPublicWebSockets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, func(c *botproxy.Config) {
			c.Proxy = newInternet(t, ca, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Connection", "Upgrade")
				w.Header().Set("Upgrade", r.Header.Get("Upgrade"))
				w.WriteHeader(http.StatusSwitchingProtocols)
				conn, buffered, err := http.NewResponseController(w).Hijack()
				if err != nil {
					t.Error(err)
					return
				}
				defer conn.Close()
				_, _ = io.Copy(conn, buffered) // returns each message
			})
		}, n)
		conn := dial(t, a.url)
		must(t, conn.SetDeadline(time.Now().Add(patience)))
		_, err := io.WriteString(conn, "GET /x/stream.broker.test/ws HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		must(t, err)
		reader := bufio.NewReader(conn)
		response, err := http.ReadResponse(reader, nil)
		must(t, err)
		if response.StatusCode != http.StatusSwitchingProtocols {
			t.Fatalf("got %s", response.Status)
		}
		_, err = io.WriteString(conn, "ping\n")
		must(t, err)
		if line, err := reader.ReadString('\n'); line != "ping\n" || err != nil {
			t.Errorf("got %q, %v", line, err)
		}
		a.stop() // must not wait for the open WebSocket
		if _, err := reader.ReadString('\n'); err != io.EOF {
			t.Errorf("after the agent has stopped: %v, want the end of the connection", err)
		}
	})
}
