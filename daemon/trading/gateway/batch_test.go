package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/api/verify"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

const closingOrder = `{"symbol":"BTCUSDT","side":"SELL","type":"LIMIT","quantity":"9","price":"110","reduceOnly":"true"}`

// bid returns an entry with a value of 100 for each coin.
func bid(coins int) string {
	return fmt.Sprintf(`{"symbol":"BTCUSDT","side":"BUY","type":"LIMIT","quantity":"%d","price":"100"}`, coins)
}

func (n *testNode) binanceBatch(orders ...string) Request {
	query := fmt.Sprintf("batchOrders=%s&timestamp=%d", url.QueryEscape(wire.ListOf(orders)), time.Now().UnixMilli())
	return n.signed(wire.Request{Method: "POST", URL: "https://fapi.binance.com/fapi/v1/batchOrders?" + query})
}

// placingAll gives each order its quantity as its ID, and notes the quantities.
func placingAll(got *[]string) transportFunc {
	return func(signed *broker.Signed) (Response, error) {
		var rows []string
		for _, o := range signed.Call().Orders() {
			*got, rows = append(*got, o.Qty.String()), append(rows, `{"orderId":`+o.Qty.String()+`}`)
		}
		return Response{Status: http.StatusOK, Body: []byte(wire.ListOf(rows))}, nil
	}
}

func (n *testNode) limitTurnover(value int64) {
	must(n.cfg.Risk.Limits.Set(n.t.Context(), risk.Limit{
		Credential: n.credential, Symbols: []string{"BTCUSDT"}, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(value)},
	}, nil))
}

func TestEachPartOfABatchIsCountedAndRecorded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		var observed, sent []string
		n.cfg.Observe = func(o Observed) {
			orders := describeOrders(o.Call.Orders(), nil)
			observed = append(observed, fmt.Sprint(o.Purpose, " ", orders, " ", o.Settlement.BatchIDs, " ", o.Refusal != nil))
		}
		n.limitTurnover(500)
		result := n.send(placingAll(&sent), n.binanceBatch(bid(3), bid(4), closingOrder, bid(2)))
		if refused := result.RefusedParts; !slices.Equal(sent, []string{"3", "9", "2"}) || len(refused.Refusals) != 1 || refused.Refusals[0].Place != 1 {
			t.Fatalf("the exchange got %v, and the bot %+v", sent, result)
		}
		if result.Outcome != protocol.Answered || result.Reason == "unspecified" {
			t.Errorf("the metrics get %s and %s", result.Outcome, result.Reason)
		}
		if want := []string{
			fmt.Sprint(ToExit, " [sell 9 BTCUSDT at 110] [9] false"), fmt.Sprint(ToEnter, " [buy 3 BTCUSDT at 100 buy 2 BTCUSDT at 100] [3 2] false"),
			fmt.Sprint(ToEnter, " [buy 4 BTCUSDT at 100] [] true"),
		}; !slices.Equal(observed, want) {
			t.Errorf("observed %q, want %q", observed, want)
		}
		if got := n.send(unreachable(t), n.binanceBatch(bid(1), bid(1))); got.Outcome != protocol.Refused || got.RefusedParts.AnswerForAll() == nil {
			t.Errorf("entries beyond the turnover got %+v", got)
		}
		var recorded []string
		for _, record := range n.access.AuditRecords(t) {
			text := string(fmt.Append(nil, record.Decision == verify.Allow))
			for _, input := range record.Inputs {
				if strings.HasPrefix(input.Name, verify.NoteOrder) {
					text += " " + strings.Fields(input.Text)[1]
				}
			}
			recorded = append(recorded, text)
		}
		if want := []string{"true 9 3 2", "true", "false 4", "false 1 1"}; !slices.Equal(recorded, want) {
			t.Errorf("the audit log has %q, want %q", recorded, want)
		}
	})
}

func TestBatchThatIsNotSentCountsNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.limitTurnover(500)
		if got := n.send(failing(ErrNotSent), n.binanceBatch(bid(2), bid(3), closingOrder, bid(1))); got.Outcome != protocol.Unsent || got.RefusedParts != nil {
			t.Errorf("got %+v, want a failure of the whole batch", got)
		}
		var sent []string
		if n.send(placingAll(&sent), n.binanceBatch(bid(4), bid(2), bid(1))); !slices.Equal(sent, []string{"4", "1"}) {
			t.Errorf("the exchange got %v", sent)
		}
	})
}

func TestPolicyDeniesAWholeBatch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.access.PutPolicy(t, "default", `permit (principal, action, resource) unless { context has side && context.side == "buy" };`)
		if got := n.send(unreachable(t), n.binanceBatch(closingOrder, bid(1))); !errors.Is(got.Err, access.ErrDenied) || got.RefusedParts != nil {
			t.Errorf("got %+v", got)
		}
	})
}

//suite:race
func TestHaltTakesTheEntriesOutOfAWaitingBatch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		release := n.holdTurn()
		n.nonce++
		const order = `{"type":"%s","ordertype":"limit","volume":"%d","price":"100","leverage":"2","reduce_only":%v}`
		batch := n.signed(wire.Request{
			Method: "POST", URL: "https://api.kraken.com/0/private/AddOrderBatch", Header: http.Header{"Content-Type": {"application/json"}},
			Body: fmt.Appendf(nil, `{"nonce":%d,"pair":"XBTUSD","orders":[`+order+`,`+order+`]}`, n.nonce, "buy", 1, false, "sell", 2, true),
		})
		var sent []string
		done := make(chan Result)
		go func() { done <- n.send(placingAll(&sent), batch) }()
		n.waitForQueue(1)
		must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}))
		release()
		if got := <-done; !slices.Equal(sent, []string{"2"}) || got.RefusedParts == nil || !strings.Contains(got.RefusedParts.Refusals[0].Message, "halted") {
			t.Errorf("the exchange got %v, and the bot %+v", sent, got)
		}
	})
}
