package bots_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// reviewedNode is a node whose clock a test can set. Each change by 90 seconds or more starts a review. The exchanges keep the true time.
type reviewedNode struct {
	*fixture
	offset atomic.Int64
}

// startReviewedNode starts a node in the past, because a new leader judges no order of its first minutes.
func startReviewedNode(t *testing.T) *reviewedNode {
	n := &reviewedNode{fixture: newFixture(t)}
	n.offset.Store(int64(-21 * time.Minute))
	n.prepare = func(node *testnode.Node) {
		node.Clock = func() time.Time { return time.Now().Add(time.Duration(n.offset.Load())) }
	}
	n.startNode(t)
	return n
}

// reviewAt sets the clock, and waits until the exchange gets a request with a text.
func (n *reviewedNode) reviewAt(s *session, offset time.Duration, text string) {
	before := len(s.stub.Requests())
	n.offset.Store(int64(offset))
	retry(s.t, "the exchange gets a request for "+text, func() error {
		for _, r := range s.stub.Requests()[before:] {
			if strings.Contains(r.Path+r.Body, text) {
				return nil
			}
		}
		return errors.New("not yet")
	})
}

func (n *reviewedNode) awaitUnreviewed(t *testing.T, count int) {
	n.awaitMetric(t, fmt.Sprintf("warder_watch_unreviewed_accounts %d\n", count))
}

// awaitMetric waits until a line of the metrics begins with a text.
func (n *reviewedNode) awaitMetric(t *testing.T, start string) {
	retry(t, "the metrics have "+start, func() error {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.node.Config.Metrics.Listen+"/metrics", nil)
		must(t, err)
		response, err := memnet.Client(t).Do(request)
		must(t, err)
		defer response.Body.Close()
		if text, err := io.ReadAll(response.Body); !strings.Contains(string(text), "\n"+start) {
			return errors.Join(err, errors.New("not yet"))
		}
		return nil
	})
}

// Hyperliquid answers whatever the node's clock says, because its readings have no signature.
func TestAReviewFindsATakeover(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		const endedOrders = "historicalOrders"
		n := startReviewedNode(t)
		s, u := n.newSessionAt(t, "hyperliquid")
		s.setLimit(s.exampleLimit())
		u.run("alert respond foreign-transfer halt")
		u.refuse("alert respond key-change suspend", "about no identity")
		s.stub.AddKey("hyperliquid", "old")
		for _, offset := range []time.Duration{-14 * time.Minute, -7 * time.Minute, 0} { // its rate limit allows a review in six minutes
			n.reviewAt(s, offset, endedOrders)
			n.awaitMetric(t, "warder_watch_analysed_timestamp_seconds 1.") // the detector must start in the past
		}

		for range 3 {
			if a := s.buy(s.allowedInstruments()[0], 20, -0.001); !a.isAdmitted() {
				t.Fatalf("got %+v", a)
			}
		}
		if fills := s.account.Fills(engine.Filter{}); len(fills) != 3 {
			t.Fatalf("the fills are %+v", fills)
		}
		foreign, err := s.account.Place(engine.Order{Instrument: s.allowedInstruments()[0], Side: engine.Buy, Qty: 0.001})
		must(t, err)
		s.stub.Withdraw("hyperliquid", "USDC", 50)
		s.stub.AddKey("hyperliquid", "thief")
		n.reviewAt(s, 7*time.Minute, endedOrders)
		for kind, text := range map[string]string{
			"foreign-order": fmt.Sprintf("the order %d to buy", foreign.ID), "foreign-transfer": "50 USDC left", "key-change": `the new API key "thief"`,
		} {
			if alert := awaitAlert(t, n.operator, kind); !strings.Contains(alert.GetSummary(), text) || strings.Contains(alert.GetSummary(), " more") {
				t.Errorf("got %v, want only %s", alert, text)
			}
		}
		u.run("halt list", "trading/"+s.credential)
		u.run("audit search --action trading.halt", "(foreign-transfer)", "credential:trading/"+s.credential)
		u.run("status", "alerts are open (3)", "!review")
	})
}

func TestAReviewReportsItsFailuresAndKnowsOwnWithdrawals(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		const lastRequest = "withdraw/history"
		n := startReviewedNode(t)
		s, u := n.newSessionAt(t, "binance")
		s.setLimit(s.exampleLimit())
		s.account.Set("may_withdraw", "false")
		u.write("p.cedar", `permit (principal is Workload, action == Action::"credential.use", resource) when { context.class == "withdraw" };`)
		u.run("policy put withdraw DIR/p.cedar")
		s.createLease()
		endFault := s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "openOrders", Failure: stubexchange.Disconnected})
		n.reviewAt(s, -8*time.Minute, lastRequest)
		n.reviewAt(s, -4*time.Minute, lastRequest)
		n.awaitUnreviewed(t, 1)
		u.run("status", "the review of the account of trading/"+s.credential+" fails (read the open orders: ")
		endFault()
		n.reviewAt(s, 0, lastRequest)
		n.awaitUnreviewed(t, 0)
		u.run("status", "!review")

		withdrawal := request{"POST", "api.binance.com", "/sapi/v1/capital/withdraw/apply", map[string]any{"coin": "BTC", "amount": "1", "address": "mine"}}
		if a := s.send(withdrawal); !a.isAdmitted() {
			t.Fatalf("got %+v", a)
		}
		s.stub.Withdraw("binance", "BTC", 1)
		s.account.Set("may_withdraw", "true")
		n.reviewAt(s, 4*time.Minute, lastRequest)
		n.reviewAt(s, 0, lastRequest)
		awaitAlert(t, n.operator, "key-change") // a review raises it last
		u.run("alert list", "it may withdraw", "1 BTC left", "!foreign-transfer")
	})
}
