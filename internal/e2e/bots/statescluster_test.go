//go:build e2e

package bots_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange"
)

func TestAllNodesGiveABotTheSameState(t *testing.T) {
	f := newFixture(t)
	cluster := f.startCluster(t, 3)
	s, _ := f.newSessionAt(t, "binance")
	nodes := cluster.Nodes
	want := func(state, reason string) {
		t.Helper()
		for _, node := range nodes {
			service := client.Service(cluster.Dial(t, node), warderv1connect.NewBotStatusServiceClient)
			retry(t, node.ID+" says that the bot is "+state, func() error {
				listed, err := service.ListBotStatuses(t.Context(), &warderv1.ListBotStatusesRequest{Namespace: namespace})
				bots := listed.GetBots()
				if len(bots) != 1 || bots[0].GetState() != state || !strings.Contains(bots[0].String(), reason) || node.Metric(t, `warder_bots{state="`+state+`"}`) != 1 {
					return fmt.Errorf("got %v, %w", bots, err)
				}
				return nil
			})
		}
	}
	buy := func() answer {
		return s.send(request{"POST", "api.binance.com", "/api/v3/order", map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.001"}})
	}
	retry(t, "a node admits an order", func() error { // a follower may not know the credential yet
		if got := buy(); !got.isAdmitted() {
			return fmt.Errorf("got %+v", got)
		}
		return nil
	})
	want("trading", "accepted an order")
	other, err := stubexchange.NewKey()
	must(t, err)
	s.stub.ReplaceKey(other)
	for range 30 { // each node gets some
		buy()
	}
	want("failing", "last 30 orders")
	leader := cluster.Leader(t)
	leader.Kill()
	nodes = cluster.Others(leader)
	want("failing", "last 30 orders")
}
