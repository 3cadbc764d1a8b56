package botproxy_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

func TestToken(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, dir := newAuthority(t), t.TempDir()
		n := newNode(t, ca, answerWith("answered", http.StatusTeapot, "filled"))
		configure := func(c *botproxy.Config) { c.RequireToken, c.Dir = true, dir }
		a := start(t, ca, configure, n)
		token, err := os.ReadFile(a.TokenFile())
		must(t, err)
		own, signed := "/"+string(token), http.Header{"X-Api-Key": {lease}, "Referer": {a.url + "/" + string(token) + "/"}}
		for target, want := range map[string]int{
			own + "/https://api.broker.test/order": http.StatusTeapot, own + "/x/api.broker.test/order": http.StatusTeapot, own + "/": http.StatusOK,
			"/https://api.broker.test/order": http.StatusForbidden, "/x/api.broker.test" + own: http.StatusForbidden, "/": http.StatusForbidden,
			own[:26] + "/x/api.broker.test/order": http.StatusForbidden, "//x/api.broker.test/order": http.StatusForbidden,
		} {
			if response, body := a.send(t, "POST", target, "", signed); response.StatusCode != want || strings.Contains(body, string(token)) {
				t.Errorf("%s: %d %s", target, response.StatusCode, body)
			}
			if want != http.StatusTeapot {
				continue
			}
			got := n.take(t).Header
			if got.Del("Warder-Base"); got.Get("Warder-Url") != "https://api.broker.test/order" || strings.Contains(fmt.Sprint(got), string(token)) {
				t.Errorf("%s: the node got %v", target, got)
			}
		}
		order := func(c *http.Client) int {
			request, err := http.NewRequest("POST", "https://api.broker.test/order", nil)
			must(t, err)
			request.Header = signed
			response, err := c.Do(request)
			if err != nil {
				return 0
			}
			response.Body.Close()
			return response.StatusCode
		}
		for user, want := range map[string]int{"": 0, "bot:wrong@": 0, "bot:" + string(token) + "@": http.StatusTeapot} {
			if got := order(proxyClient(t, &running{url: strings.Replace(a.url, "//", "//"+user, 1)}, a.CAFile())); got != want {
				t.Errorf("proxy user %q: status %d, want %d", user, got, want)
			}
		}
		n.take(t)
		redirected := proxyClient(t, a, a.CAFile())
		transport := redirected.Transport.(*http.Transport)
		transport.Proxy, transport.DialTLSContext = nil, func(context.Context, string, string) (net.Conn, error) {
			return dialTLS(t, a.url, &tls.Config{RootCAs: transport.TLSClientConfig.RootCAs, ServerName: brokerHost})
		}
		if got := order(redirected); got != http.StatusForbidden || n.count() != 0 {
			t.Errorf("after a redirect: status %d", got)
		}
		a.stop()
		if again := start(t, ca, configure, n); again.Token() != string(token) || strings.Contains(a.log.String(), string(token)) {
			t.Error("the token has changed with a restart, or is in the log")
		}
	})
}
