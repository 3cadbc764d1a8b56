package botproxy_test

import (
	"bufio"
	"crypto/tls"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

// dialRedirected connects as a bot does whose resolver returns the agent's address for serverName.
func dialRedirected(t *testing.T, a *running, serverName string) (*tls.Conn, error) {
	t.Helper()
	return dialTLS(t, a.url, &tls.Config{ServerName: serverName, InsecureSkipVerify: true})
}

func TestNameRedirect(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, nil, n)
		for name, c := range map[string]struct {
			request, host, header string
			status                int
			url                   string // that the node gets
		}{
			"order":           {"POST //order?a=%2f", brokerHost, "", 200, "https://api.broker.test//order?a=%2f"},
			"default port":    {"GET /", "API.broker.test:443", "", 200, "https://api.broker.test/"},
			"other port":      {"GET /", brokerHost + ":9443", "", 200, "https://api.broker.test:9443/"},
			"host in path":    {"GET /x/stream.broker.test/", brokerHost, "", 200, "https://api.broker.test/x/stream.broker.test/"},
			"other broker":    {"GET /", "stream.broker.test", "", 400, ""},
			"status page":     {"GET /", "127.0.0.1", "", 400, ""},
			"invalid port":    {"GET /", brokerHost + ":1.evil.test", "", 400, ""},
			"absolute target": {"GET https://stream.broker.test/", brokerHost, "", 400, ""},
			"tunnel":          {"CONNECT stream.broker.test:443", brokerHost, "", 400, ""},
			"web page":        {"GET /", brokerHost, "Sec-Fetch-Site: cross-site\r\n", 403, ""},
		} {
			conn, err := dialRedirected(t, a, "api.BROKER.test")
			must(t, err)
			defer conn.Close()
			_, err = io.WriteString(conn, c.request+" HTTP/1.1\r\nHost: "+c.host+"\r\nX-Api-Key: "+lease+"\r\n"+c.header+"\r\n")
			must(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			must(t, err)
			got := ""
			if n.count() > 0 {
				got = n.take(t).Header.Get("Warder-Url")
			}
			if response.StatusCode != c.status || got != c.url {
				t.Errorf("%s: the bot got %d, the node %q; want %d, %q", name, response.StatusCode, got, c.status, c.url)
			}
		}
		for _, serverName := range []string{"", "chat.test", "x." + brokerHost} {
			if conn, err := dialRedirected(t, a, serverName); err == nil {
				conn.Close()
				t.Errorf("the handshake for %q succeeded", serverName)
			}
		}
	})
}

// TestASilentClientBlocksNobody uses the silent connection last. An agent that waited for it would have closed it by then.
func TestASilentClientBlocksNobody(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		a := start(t, ca, nil, newNode(t, ca, nil))
		silent := dial(t, a.url)
		a.send(t, "GET", "/", "", nil)
		must(t, tls.Client(silent, &tls.Config{ServerName: brokerHost, InsecureSkipVerify: true}).Handshake())
	})
}

// TestTheAgentDoesNotCallItself leads the agent's connections to brokers back to the agent, as a redirect for the whole machine does.
func TestTheAgentDoesNotCallItself(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, trustsItself := range []bool{false, true} {
			ca := newAuthority(t)
			roots := ca.pool.Clone()
			var own atomic.Pointer[url.URL]
			a := start(t, ca, func(c *botproxy.Config) {
				c.Roots = roots
				c.Proxy = func(r *http.Request) (*url.URL, error) {
					if r.URL.Path != "/time" {
						return nil, nil
					}
					if address := own.Swap(nil); address != nil {
						return address, nil
					}
					return nil, io.ErrNoProgress // the request has come back
				}
			}, newNode(t, ca, nil))
			if trustsItself {
				text, err := os.ReadFile(a.CAFile())
				must(t, err)
				roots.AppendCertsFromPEM(text)
			}
			address, err := url.Parse(a.url)
			must(t, err)
			own.Store(address)
			response, body := a.send(t, "GET", "/x/api.broker.test/time", "", nil)
			if response.Header.Get("Warder-Outcome") != "unsent" || !strings.Contains(body, "only for the bot") {
				t.Errorf("the agent trusts its own CA: %t; got %d %s", trustsItself, response.StatusCode, body)
			}
		}
	})
}
