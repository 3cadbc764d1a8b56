package bots_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// clientNetwork is what a client reaches of a cluster.
type clientNetwork struct {
	t    *testing.T
	node *virtualNode
	// links lead to the members, by their indexes. A blocked link is a frozen member.
	links []*memnet.Link

	mu       sync.Mutex
	direct   []int // the members whose own addresses the client reaches
	balanced []int // the members that pass the balancer's health check
	dials    int
}

const balancerAddress = "balancer.test:8443"

func newClientNetwork(w *twin, direct, balanced []int) *clientNetwork {
	n := &clientNetwork{t: w.t, node: w.node, direct: direct, balanced: balanced}
	for range w.node.members {
		n.links = append(n.links, memnet.NewLink(w.t))
	}
	return n
}

func (n *clientNetwork) dial(ctx context.Context, network, address string) (net.Conn, error) {
	to, isReachable := n.choose(address)
	if !isReachable {
		return nil, errors.New("no route to host")
	}
	return n.links[to].Dial(ctx, network, n.node.members[to].Config.API.Advertise)
}

func (n *clientNetwork) choose(address string) (to int, isReachable bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dials++
	if address == balancerAddress && len(n.balanced) > 0 {
		return n.balanced[n.dials%len(n.balanced)], true
	}
	to = slices.IndexFunc(n.node.members, func(m *member) bool { return m.Config.API.Advertise == address })
	return to, slices.Contains(n.direct, to)
}

func (n *clientNetwork) balanceOver(members ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.balanced = members
}

func (n *clientNetwork) countDials() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dials
}

// client returns a client with the default retries.
func (n *clientNetwork) client(certificate *tls.Certificate, endpoints ...string) *client.Client {
	cfg := n.node.configFor(certificate)
	cfg.Endpoints, cfg.Dial, cfg.Timeout = endpoints, n.dial, patience
	c, err := client.Dial(cfg)
	must(n.t, err)
	n.t.Cleanup(c.Close)
	return c
}

func (v *virtualNode) endpointOf(index int) string {
	return "https://" + v.members[index].Config.API.Advertise
}

// stepDown makes the first member a follower.
func (v *virtualNode) stepDown() {
	v.t.Helper()
	must(v.t, v.members[0].core.Load().Cluster.StepDown(v.t.Context()))
	time.Sleep(roundTime)
}

func (w *twin) bidBelowTheMarket(amount float64) botReply {
	_, reply := w.place(entering, w.Entry, w.newOrder(engine.Buy, amount, 0.97*w.account.Price(w.instrument)))
	return reply
}

func (w *twin) expectExit() {
	w.t.Helper()
	if w.trade(exitAtMarket); w.amount > 0 {
		w.t.Errorf("the bot cannot exit: %q", w.failures)
	}
}

var needLeader = titled("kraken-spot", "hyperliquid-futures")

//suite:slow
func TestBotWithOneEndpointKeepsItsExitAtAFollower(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		enterWithStop(t, w, 3, false)
		w.node.stepDown()
		w.expectExit()
	})
}

//suite:slow
func TestBotBehindABalancerFollowsTheLeader(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, nil, []int{2})
		w.node.bot = network.client(w.node.botCertificate, "https://"+balancerAddress)
		must(t, w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress)) // the agent's connection stays at this follower
		network.balanceOver(0, 1, 2)
		if got := w.bidBelowTheMarket(c.stop.Qty / 2); got.outcome != gateway.Answered {
			t.Errorf("an entry got %+v", got)
		}

		w.node.stepDown()
		w.expectExit()
		before := network.countDials()
		if got := w.bidBelowTheMarket(c.stop.Qty / 2); got.outcome != gateway.Answered || network.countDials() > before {
			t.Errorf("the next entry got %+v after %d new connections", got, network.countDials()-before)
		}
	})
}

//suite:slow
func TestOperatorClosesThroughAFollower(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, []int{0, 1, 2}, nil)

		pinned := network.client(w.node.ownerCertificate, client.NodeEndpoint(w.node.endpointOf(1), "two"))
		_, err := closingOperator{t, pinned}.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
		if !errors.Is(err, client.ErrNoLeader) || !strings.Contains(err.Error(), w.node.endpointOf(0)+"#one") {
			t.Errorf("an endpoint that names a follower got %v, want a refusal that names the leader", err)
		}
		c.checkStopIsOpen("after the refusal")

		closingOperator{t, network.client(w.node.ownerCertificate, w.node.endpointOf(1))}.close(scopeOfBot(), true)
		if open := w.account.Open(engine.Filter{}); len(open) > 0 {
			t.Errorf("%d orders are still open", len(open))
		}
	})
}

//suite:slow
func TestBotHearsWhichLeaderItCannotReach(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, []int{1}, nil)
		w.node.bot = network.client(w.node.botCertificate, w.node.endpointOf(1))
		got := w.bidBelowTheMarket(c.stop.Qty / 2)
		if got.outcome != gateway.Unsent || !strings.Contains(got.body, w.node.endpointOf(0)+"#one") {
			t.Errorf("an entry got %+v, want a refusal that names the leader", got)
		}
		if dials := network.countDials(); dials > 20 {
			t.Errorf("one order has opened %d connections", dials)
		}

		owner := client.Service(network.client(w.node.ownerCertificate, w.node.endpointOf(1)), warderv1connect.NewCloseServiceClient)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // the client tries until then
		defer cancel()
		_, err := owner.ClosePositions(ctx, &warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
		if err == nil || !strings.Contains(err.Error(), "no route to host") {
			t.Errorf("closing got %v, want the reason why the leader was not reached", err)
		}
	})
}

//suite:slow
func TestBotLeavesAFrozenLeaderThatItsEndpointsDoNotList(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, []int{0, 1, 2}, nil)
		w.node.bot = network.client(w.node.botCertificate, w.node.endpointOf(1))
		if got := w.bidBelowTheMarket(c.stop.Qty / 2); got.outcome != gateway.Answered {
			t.Errorf("an entry got %+v", got)
		}
		must(t, w.node.bot.CheckLeader(t.Context()))

		network.links[0].Block()
		defer network.links[0].Repair()
		w.node.stepDown()
		if w.node.bot.CheckLeader(t.Context()) == nil {
			t.Error("the frozen node has passed the check")
		}
		if got := w.bidBelowTheMarket(c.stop.Qty / 2); got.outcome != gateway.Answered {
			t.Errorf("the next entry got %+v", got)
		}
	})
}

func TestBotBehindABalancerLeavesASealedNode(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot"), func(t *testing.T, w *twin) {
		enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, nil, []int{0})
		w.node.bot = network.client(w.node.botCertificate, "https://"+balancerAddress)
		must(t, w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress))

		_, err := w.node.root.System.Seal(t.Context(), &warderv1.SealRequest{})
		must(t, err)
		network.balanceOver(1, 2)
		time.Sleep(roundTime + 10*time.Second) // the sealed leader steps down
		if w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress) == nil {
			t.Error("the sealed node has passed the check")
		}
		w.expectExit()
	})
}

func TestBotBehindABalancerKeepsItsExitWithoutQuorum(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot"), func(t *testing.T, w *twin) {
		enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, nil, []int{0})
		w.node.bot = network.client(w.node.botCertificate, "https://"+balancerAddress)
		must(t, w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress))

		w.node.loseQuorum()
		network.balanceOver()
		if w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress) == nil {
			t.Error("a node without quorum has passed the check")
		}
		w.expectExit()
	})
}

//suite:slow
func TestFrozenNodeBehindABalancerDoesNotHideTheLeader(t *testing.T) {
	forClosingMarkets(t, needLeader, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		network := newClientNetwork(w, nil, []int{1})
		w.node.bot = network.client(w.node.botCertificate, "https://"+balancerAddress)
		must(t, w.node.bot.CheckReady(t.Context(), "https://"+balancerAddress))

		network.links[2].Block()
		defer network.links[2].Repair()
		network.balanceOver(2, 2, 2, 2, 2, 2, 1, 0)
		began := time.Now()
		if got := w.bidBelowTheMarket(c.stop.Qty / 2); got.outcome != gateway.Answered || time.Since(began) > 2*time.Second {
			t.Errorf("an entry got %+v after %v of virtual time", got, time.Since(began))
		}
	})
}

//suite:slow
func TestBotIsAddedAlthoughTheBalancerChoosesALateNode(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		w.node = startVirtualNode(t, 3, w.stub)
		network, address := newClientNetwork(w, nil, []int{0}), testnode.NewAddress()
		memnet.Route(t, address, func(ctx context.Context, kind, _ string) (net.Conn, error) {
			defer network.balanceOver(2) // the operator's connection reaches the leader, and the bot's the late node
			return network.dial(ctx, kind, balancerAddress)
		})
		owner := (&fixture{contextFile: writeContext(t, w.node.Node, w.node.ownerCertificate, namespace)}).newUser(t, w.key)
		w.node.members[2].peers.Stall(500 * time.Millisecond)
		owner.run("bot add late --out DIR/late --endpoint https://"+address+atBinance, "WARDERLEASE")
	})
}
