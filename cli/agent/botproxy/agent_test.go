package botproxy_test

import (
	"bufio"
	"encoding/base64"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

func newReader(r io.Reader) *bufio.Reader { return bufio.NewReader(r) }

// TestTheSignedBytesReachTheNode sends signed requests in every form that bots use. The node must get exactly the URL that the bot signed.
func TestTheSignedBytesReachTheNode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusTeapot, "filled"))
		a := start(t, ca, nil, n)
		signed := "https://api.broker.test//v3/or%2fder/%C3%a9?b=1&a=c+d%20e&&x=%2F&symbols=[\"A\"]&signature=00"
		for _, target := range []string{
			"/" + signed, "/x/" + strings.TrimPrefix(signed, "https://"),
			"/" + url.PathEscape(signed), "/" + strings.ReplaceAll(url.QueryEscape(signed), "+", "%20"), // ccxt in JavaScript encodes the whole URL
		} {
			response, body := a.send(t, "POST", target, "qty=1", http.Header{"X-Api-Key": {lease}, "Origin": {"*"}, "Connection": {"X-Hop"}, "X-Hop": {"1"}})
			got := n.take(t)
			if got.Header.Get("Warder-Url") != signed || got.Header.Get("Warder-Method") != "POST" || got.Header.Get("Warder-Lease") != lease || got.body != "qty=1" {
				t.Errorf("%s:\ngot  %s\nwant %s\nheaders %v, body %q", target, got.Header.Get("Warder-Url"), signed, got.Header, got.body)
			}
			if got.Header["Origin"] != nil || got.Header["X-Hop"] != nil || got.Header["User-Agent"] != nil && got.Header.Get("User-Agent") != "Go-http-client/1.1" {
				t.Errorf("the node got the headers %v", got.Header)
			}
			if response.StatusCode != http.StatusTeapot || body != "filled" || response.Header.Get("X-Used-Weight") != "7" {
				t.Errorf("the bot got %d %q %v", response.StatusCode, body, response.Header)
			}
		}
	})
}

func TestWhereTheLeaseIs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, nil, n)
		encoded := base64.RawURLEncoding.EncodeToString([]byte(`{"sub":"` + lease + `"}`))
		tests := map[string]struct{ path, body, header string }{
			"path":                        {path: "/ws/" + lease},
			"query":                       {path: "/v1?key=" + lease + "&signature=0"},
			"header":                      {header: "key " + lease},
			"body":                        {body: `{"api_key":"` + lease + `"}`},
			"basic authentication":        {header: "Basic " + base64.StdEncoding.EncodeToString([]byte(lease+":secret"))},
			"JSON Web Token":              {header: "Bearer eyJhbGciOiJIUzI1NiJ9." + encoded + ".c2lnbmF0dXJl"},
			"base64 behind a path":        {path: "/v1/a/" + encoded},
			"base64 in an encoded form":   {body: "payload=" + url.QueryEscape(base64.StdEncoding.EncodeToString([]byte("\xff\xfe\xfb\xef"+lease)))},
			"organisation before the key": {header: "organizations/1/apiKeys/" + lease},
		}
		for name, test := range tests {
			header := http.Header{}
			if test.header != "" {
				header.Set("Authorization", test.header)
			}
			a.send(t, "POST", "/x/"+brokerHost+test.path, test.body, header)
			if got := n.take(t).Header.Get("Warder-Lease"); got != lease {
				t.Errorf("%s: the lease is %q", name, got)
			}
		}
	})
}

// TestAnOrderIsDeliveredOnce breaks the connection after the node got the request.
func TestAnOrderIsDeliveredOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		broken := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
		first, second := newNode(t, ca, broken), newNode(t, ca, broken)
		a := start(t, ca, nil, first, second)
		header := http.Header{"X-Api-Key": {lease}, "Idempotency-Key": {"1"}}
		response, body := a.send(t, "POST", "/x/"+brokerHost+"/order?signature=canary", "qty=1", header)
		hasBrokersForm := response.StatusCode == http.StatusInternalServerError && strings.HasPrefix(body, `{"code":7,"text":"warder agent: `)
		if !hasBrokersForm || response.Header.Get("Warder-Outcome") != "unknown" || first.count()+second.count() != 1 {
			t.Errorf("the bot got %d %s after %d and %d deliveries", response.StatusCode, body, first.count(), second.count())
		}
		if log := a.log.String(); strings.Contains(log, "canary") || strings.Contains(log, lease) || !strings.Contains(log, brokerHost) {
			t.Errorf("the log has secrets, or does not name the broker:\n%s", log)
		}
	})
}

func TestNoNodeIsReachable(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		dir := t.TempDir()
		sameDir := func(c *botproxy.Config) { c.Dir = dir }
		start(t, ca, sameDir, n).stop()
		n.server.Close()
		a := start(t, ca, sameDir, n) // knows the brokers from the last start
		response, body := a.send(t, "POST", "/x/"+brokerHost+"/order", "", http.Header{"X-Api-Key": {lease}})
		if response.StatusCode != http.StatusServiceUnavailable || !strings.Contains(body, "nothing was sent to the exchange") || !strings.Contains(body, `"outcome":"unsent"`) {
			t.Errorf("the bot got %d %s", response.StatusCode, body)
		}
	})
}

func TestPublicRequestsGoToTheBroker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		broker := &recorder{}
		a := start(t, ca, func(c *botproxy.Config) {
			c.Proxy = newInternet(t, ca, func(w http.ResponseWriter, r *http.Request) {
				broker.add(r)
				w.Header().Set("Location", "https://elsewhere.test/")
				w.WriteHeader(http.StatusFound)
			})
		}, n)
		response, _ := a.send(t, "PUT", "/https://api.broker.test//v3/a%2Fb?x=%2f&&y", "own", http.Header{"X-Api-Key": {"the bot's own key"}, "Origin": {"*"}, "User-Agent": {"bot"}})
		got := broker.take(t)
		if got.RequestURI != "//v3/a%2Fb?x=%2f&&y" || got.Host != brokerHost || got.Method != "PUT" || got.body != "own" || got.Header.Get("X-Api-Key") != "the bot's own key" {
			t.Errorf("the broker got %s %s%s, %v, %q", got.Method, got.Host, got.RequestURI, got.Header, got.body)
		}
		if got.Header["Origin"] != nil || got.Header["X-Forwarded-For"] != nil || got.Header.Get("User-Agent") != "bot" {
			t.Errorf("the broker got the headers %v", got.Header)
		}
		if response.StatusCode != http.StatusFound || n.count() != 0 {
			t.Errorf("the bot got %d, want the redirect; the node got %d requests", response.StatusCode, n.count())
		}
	})
}

func TestRefusedRequests(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		a := start(t, ca, nil, n)
		tests := []struct {
			target string
			header http.Header
			body   string
			status int
		}{
			{target: "/https://elsewhere.test/", status: http.StatusForbidden},
			{target: "/x/api.broker.test.elsewhere.test/", status: http.StatusForbidden},
			{target: "/x/user@api.broker.test/", status: http.StatusBadRequest},
			{target: "/http://api.broker.test/", status: http.StatusBadRequest},
			{target: "/favicon.ico", status: http.StatusBadRequest},
			{target: "/https%3A%2F%2Fapi.broker.test%2F%0d%0aX", status: http.StatusBadRequest},
			{target: "/x/api.broker.test/", body: strings.Repeat("x", 8<<20+1), status: http.StatusRequestEntityTooLarge},
			{target: "/x/api.broker.test/", header: http.Header{"Sec-Fetch-Site": {"cross-site"}}, status: http.StatusForbidden},
			{target: "/", header: http.Header{"Host": {"rebound.test:8450"}}, status: http.StatusForbidden},
			{target: "/x/api.broker.test/", header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {"h2c"}}, status: http.StatusNotImplemented},
		}
		for _, test := range tests {
			header := http.Header{"X-Api-Key": {lease}}
			maps.Copy(header, test.header)
			if response, body := a.send(t, "POST", test.target, test.body, header); response.StatusCode != test.status || !strings.Contains(body, `"error"`) {
				t.Errorf("%s %v: got %d %s, want %d", test.target, test.header, response.StatusCode, body, test.status)
			}
		}
		if n.count() != 0 {
			t.Errorf("the node got %d requests", n.count())
		}
	})
}

// TestRenewalsSurviveARestart also checks the status page, which shows the renewal.
func TestRenewalsSurviveARestart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		dir := t.TempDir()
		sameDir := func(c *botproxy.Config) { c.Dir = dir }
		a := start(t, ca, sameDir, n)
		a.send(t, "GET", "/x/"+brokerHost+"/", "", http.Header{"X-Api-Key": {lease}})
		if got := n.take(t).Header.Get("Warder-Renewal"); got != "" {
			t.Errorf("the first request has the renewal %q", got)
		}
		synctest.Wait() // for the renewal, and the first check of the nodes
		_, page := a.send(t, "GET", "/", "", nil)
		if !strings.Contains(page, `"valid_until"`) || !strings.Contains(page, n.server.URL) || strings.Contains(page, lease) {
			t.Errorf("the status page is %s", page)
		}
		a.stop()
		a = start(t, ca, sameDir, n)
		a.send(t, "GET", "/x/"+brokerHost+"/", "", http.Header{"X-Api-Key": {lease}})
		if got := n.take(t).Header.Get("Warder-Renewal"); got != "RENEWAL1" {
			t.Errorf("after a restart, the renewal is %q", got)
		}
	})
}

func TestADirectoryBelongsToOneIdentity(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, answerWith("answered", http.StatusOK, ""))
		dir := t.TempDir()
		var config botproxy.Config
		start(t, ca, func(c *botproxy.Config) { c.Dir = dir; config = *c }, n).stop()
		config.Identity = "spiffe://warder.test/ns/trading/workload/other"
		if _, err := botproxy.New(t.Context(), config); err == nil || !strings.Contains(err.Error(), identity) {
			t.Errorf("got %v", err)
		}
	})
}

func TestNoContentTypeIsGuessed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, func(w http.ResponseWriter, r *http.Request) {
			w.Header()["Content-Type"] = nil
			answerWith("answered", http.StatusOK, "<html>")(w, r)
		})
		response, body := start(t, ca, nil, n).send(t, "POST", "/x/"+brokerHost+"/order", "", http.Header{"X-Api-Key": {lease}})
		if body != "<html>" || response.Header["Content-Type"] != nil {
			t.Errorf("the bot got %q with %v", body, response.Header)
		}
	})
}

func TestAnOrderFinishesWhileTheAgentStops(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, started := newAuthority(t), make(chan *running, 1)
		a := start(t, ca, nil, newNode(t, ca, func(w http.ResponseWriter, r *http.Request) {
			a := <-started
			go a.stop()
			time.Sleep(time.Second)
			if _, err := memnet.Of(t).Dial(r.Context(), "tcp", strings.TrimPrefix(a.url, "http://")); err == nil {
				t.Error("the agent still accepts connections")
			}
			answerWith("answered", http.StatusOK, "filled")(w, r)
		}))
		started <- a
		if response, body := a.send(t, "POST", "/x/"+brokerHost+"/order", "", http.Header{"X-Api-Key": {lease}}); body != "filled" {
			t.Errorf("the bot got %d %q", response.StatusCode, body)
		}
	})
}
