//go:build e2e && root

package bots_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testcluster"
)

// Another program fills the disk of a single node to the last byte, and takes every byte that becomes free.
func TestExitsOnAFullDisk(t *testing.T) {
	const timeout = 10 * time.Second
	f, disk, receivers := newFixture(t), testcluster.NewDisk(t, "ext4", 400), stubreceiver.New(t)
	c := testcluster.New(t, testcluster.Options{
		Nodes:   1,
		Prepare: func(_ testing.TB, _ int, n *testcluster.Node) { n.Data = filepath.Join(disk.Dir, "data") },
		Config: func(testing.TB, *testcluster.Node) string {
			return fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n  ca_file: %s\nnotify:\n  private_networks: [127.0.0.0/8]\n", f.proxy, f.caFile)
		},
	})
	node := c.Nodes[0]
	f.hasFaults, f.contextFile, f.operator = true, c.ContextFile(), c.Client
	f.bot = c.DialAs(t, f.permitBot(t), node)
	o := &outage{f, t, c, node, loadTwinMarkets(t)}
	receiver := &warderv1.PutCredentialRequest{Namespace: namespace, Name: "desk", Profile: "static"}
	for name, value := range receivers.Fields("webhook") {
		receiver.Fields = append(receiver.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
	}
	_, err := f.operator.Credentials.PutCredential(t.Context(), receiver)
	must(t, err)

	spot, u := o.newSessionAt(t, "binance")
	u.run("notify add trading/desk --type webhook")
	spot.addBot()
	order := func(method string, params map[string]any) answer {
		params["symbol"] = "BTCUSDT"
		return spot.send(request{method, "api.binance.com", "/api/v3/order", params})
	}
	atMarket := func(side, qty string) answer {
		return order("POST", map[string]any{"side": side, "type": "MARKET", "quantity": qty})
	}
	placeStop := func() answer {
		return order("POST", map[string]any{"side": "SELL", "type": "STOP_LOSS", "quantity": "0.006", "stopPrice": "45000"})
	}
	o.await("the bot buys", gateway.Answered, "FILLED", func() answer { return atMarket("BUY", "0.012") })
	expectAnswer(t, placeStop(), gateway.Answered, "orderId")
	limit := withoutQuorum(time.Hour)
	limit.DeadMan = durationpb.New(timeout)
	stored, withTimer := o.botAt("okx", withoutQuorum(0)), o.botAt("kraken", limit)
	withTimer.account.Rest(engine.Order{Instrument: withTimer.account.Instruments("spot")[0], Side: engine.Buy, Qty: 1, Price: 1})
	o.read(withTimer)
	retry(t, "the timer is armed, and space is set aside", func() error {
		if withTimer.account.ArmedTimers() == 0 {
			return errors.New("no timer is armed")
		}
		if info, err := os.Stat(filepath.Join(node.Data, "spare-start")); err != nil || info.Size() < 64<<20 {
			return errors.New("the node has no ballast")
		}
		_, err := os.Stat(filepath.Join(node.Data, "spare-2"))
		return err
	})

	keepFull, free := disk.KeepFull(t)
	for end := time.Now().Add(2 * timeout); time.Now().Before(end); testcluster.Sleep(t, 1500*time.Millisecond) {
		keepFull()
		stop := spot.account.Open(engine.Filter{})[0]
		expectAnswer(t, order("DELETE", map[string]any{"orderId": strconv.Itoa(stop.ID)}), gateway.Answered, "CANCELED")
		expectAnswer(t, placeStop(), gateway.Answered, "orderId")
		if expectAnswer(t, o.read(withTimer), gateway.Answered, ""); t.Failed() {
			t.FailNow()
		}
	}
	if open := withTimer.account.Open(engine.Filter{}); len(open) != 1 {
		t.Errorf("%d orders are open while the bot runs", len(open))
	}
	for _, end := range []func(){node.Stop, node.Kill, node.Stop} {
		end()
		keepFull()
		node.Start(t)
		keepFull()
		stop := spot.account.Open(engine.Filter{})[0]
		o.await("the restarted node cancels the stop", gateway.Answered, "CANCELED", func() answer {
			if err := node.Exited(); err != nil {
				t.Fatalf("%v\n%s", err, node.LogTail())
			}
			return order("DELETE", map[string]any{"orderId": strconv.Itoa(stop.ID)})
		})
		expectAnswer(t, placeStop(), gateway.Answered, "orderId")
	}
	expectAnswer(t, atMarket("SELL", "0.005"), gateway.Answered, "FILLED")
	expectAnswer(t, atMarket("BUY", "0.001"), gateway.Unsent, "only reads, cancellations and exits pass")
	expectAnswer(t, o.read(stored), gateway.Unsent, "lost contact")
	root := " --socket " + node.Socket()
	for _, command := range []string{"operator status", "diagnose"} {
		if out, problems, _ := u.try(command + root); !strings.Contains(out+problems, "is full, so the node works as without quorum") {
			t.Errorf("%s says:\n%s%s", command, out, problems)
		}
	}
	retry(t, "the node notifies the receiver", func() error {
		if len(receivers.Messages("webhook", "has a full disk")) == 0 {
			return errors.New("it has no message")
		}
		return nil
	})
	u.run("halt --reason disk --cancel-open --credential trading/"+spot.credential+root, "only on this node")
	if open := spot.account.Open(engine.Filter{}); len(open) > 0 {
		t.Errorf("after root's halt, %+v are open", open)
	}

	free()
	c.WaitReady(t, node)
	expectAnswer(t, placeStop(), gateway.Refused, "disk")
	u.run("resume --credential trading/" + spot.credential)
	o.await("the bot enters again", gateway.Answered, "FILLED", func() answer { return atMarket("BUY", "0.001") })
	u.run("audit verify")

	// Without such a limit, the node stops.
	for _, s := range []*session{spot, withTimer} {
		u.run("limit set --without-quorum none trading/" + s.credential)
	}
	testcluster.Sleep(t, 3*time.Second)
	disk.Fill(t)
	retry(t, "the node stops", func() error {
		if atMarket("BUY", "0.001"); node.Exited() == nil {
			return errors.New("it runs")
		}
		return nil
	})
}
