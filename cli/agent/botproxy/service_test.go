package botproxy_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

const serviceHost = "api.model.test"

func TestABotCallsAServiceWithItsOwnKeyUnlessItHasALease(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, dir := newAuthority(t), t.TempDir()
		n := newNode(t, ca, answerWith("answered", http.StatusOK, "from the node"))
		n.hasService = true
		internet := newInternet(t, ca, func(w http.ResponseWriter, r *http.Request) {
			size, _ := io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, r.Header.Get("X-Api-Key"), " sent ", size)
		})
		configure := func(c *botproxy.Config) { c.Dir, c.Proxy, c.RefuseRealKeys, c.KeptKey = dir, internet, true, lease }
		a := start(t, ca, configure, n)
		expect := func(key, body, want string) {
			t.Helper()
			if _, got := a.send(t, http.MethodPost, "/x/"+serviceHost+"/v1/messages", body, http.Header{"X-Api-Key": {key}}); !strings.Contains(got, want) {
				t.Errorf("got %.200s, want %s", got, want)
			}
		}
		expect("own", "the exchange's key is "+lease, "own sent 153")
		expect("own", strings.Repeat("a", 9<<20), "own sent 9437184")
		if n.count() > 0 || a.WasUsed() || strings.Contains(a.log.String(), "real key") {
			t.Errorf("the node has got %d requests; the log is:\n%s", n.count(), a.log)
		}

		expect("sk-"+lease+"B", "{}", "from the node")
		expect("own", "{}", "signed with a real key")
		synctest.Wait() // the renewal saves the lease
		a.stop()
		a = start(t, ca, configure, n)
		expect("own", "{}", "signed with a real key")
	})
}
