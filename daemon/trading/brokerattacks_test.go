package trading_test

import (
	"compress/zlib"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

const permitBots = `permit (principal, action == Action::"credential.use", resource);`

// Kraken refuses every nonce that is not greater than all before. A bot must not be able to use up the nonces of the API key, and so lock out
// the others for ever.
func TestABotCannotUseUpTheNonces(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		putKraken(t, n)
		b, now := n.BotWith(t, "bot", "kraken"), time.Now()
		if got := b.Send(t, signKraken(t, b, "/0/private/OpenOrders", fmt.Sprintf("nonce=%d", now.UnixNano()))); got.Outcome != gateway.Answered {
			t.Errorf("a nonce in nanoseconds: %+v", got)
		}
		if got := b.Send(t, signKraken(t, b, "/0/private/OpenOrders", fmt.Sprintf("nonce=%d9999999999", now.Unix()))); got.Outcome != gateway.Refused {
			t.Errorf("a nonce with 20 digits: %+v", got)
		}
		latest := time.Now().UnixMilli()
		for _, r := range exchange.Requests() {
			if nonce, err := strconv.ParseInt(r.Param("nonce"), 10, 64); err != nil || nonce > latest {
				t.Errorf("the exchange received the nonce %s (%v), but the time is %d", r.Param("nonce"), err, latest)
			}
		}
	})
}

// Kraken executes a request once, because it accepts each nonce once. Warder writes another nonce, so it must refuse to send a request again.
func TestAnOrderWithANonceIsSentOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		putKraken(t, n)
		b := n.BotWith(t, "bot", "kraken")
		order := signKraken(t, b, "/0/private/AddOrder", fmt.Sprintf(krakenOrder, time.Now().UnixMilli()))
		for _, want := range []gateway.Outcome{gateway.Answered, gateway.Refused} {
			if got := b.Send(t, order); got.Outcome != want {
				t.Errorf("got %+v, want %s", got, want)
			}
		}
		if orders := exchange.Orders(); len(orders) != 1 {
			t.Errorf("the exchange executed %d orders, want 1", len(orders))
		}
	})
}

// An order can wait for its nonce while an operator halts trading. It must not be sent then.
func TestAWaitingOrderIsHalted(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		putKraken(t, n)
		arrived, halted := make(chan struct{}), make(chan struct{})
		exchange.Intercept = func(r *stubexchange.Request) bool {
			if strings.HasSuffix(r.Path, "/OpenOrders") {
				close(arrived)
				<-halted
			}
			return true
		}
		slow, trading := n.BotWith(t, "slow", "kraken"), n.BotWith(t, "trading", "kraken")
		done := make(chan testnode.SentTo, 2)
		go func() {
			done <- slow.Send(t, signKraken(t, slow, "/0/private/OpenOrders", fmt.Sprintf("nonce=%d", time.Now().UnixMilli())))
		}()
		<-arrived
		go func() {
			done <- trading.Send(t, signKraken(t, trading, "/0/private/AddOrder", fmt.Sprintf(krakenOrder, time.Now().UnixMilli())))
		}()
		for deadline := time.Now().Add(testnode.Timeout); ; time.Sleep(time.Millisecond) { // until the order is permitted
			found, err := n.Client.Audit.SearchAudit(t.Context(), &warderv1.SearchAuditRequest{Action: "credential.use"})
			if err != nil || time.Now().After(deadline) {
				t.Fatalf("the order was not permitted: %v", err)
			}
			if len(found.GetEntries()) == 2 {
				break
			}
		}
		if _, err := n.Client.Risk.HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: &warderv1.HaltScope{}, Reason: "test"}); err != nil {
			t.Error(err)
		}
		close(halted)
		for range 2 {
			if got := <-done; strings.Contains(got.Body, "txid") {
				t.Errorf("the order was sent after trading was halted: %+v", got)
			}
		}
		if orders := exchange.Orders(); len(orders) > 0 {
			t.Errorf("the exchange executed %+v", orders)
		}
	})
}

// Warder removes signatures from responses. An exchange that compresses its response unasked must not hide them.
func TestACompressedResponseIsNotPassedOn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		b := n.Bot(t, "bot")
		exchange.Header = func(*stubexchange.Request) http.Header { return http.Header{"Content-Encoding": {"deflate"}} }
		got := b.Send(t, b.Sign("GET", "/api/v3/myTrades", "symbol=BTCUSDT")) // the stub repeats the request
		if got.Outcome != gateway.Unknown || len(exchange.Requests()) != 1 {
			t.Errorf("got %+v, want %s", got, gateway.Unknown)
		}
		if r, err := zlib.NewReader(strings.NewReader(got.Body)); err == nil {
			text, err := io.ReadAll(r)
			t.Errorf("the bot can read %s (%v)", text, err)
		}
	})
}

// Some servers take the part of a URL before a space for all of it. The exchange would then not see what Warder has checked.
func TestAURLWithASpaceIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		b := n.Bot(t, "bot")
		for _, space := range []string{" ", "\u00a0"} {
			if got := b.Send(t, b.Sign("GET", "/api/v3/account", "a="+space+"HTTP/1.1")); got.Outcome != gateway.Refused {
				t.Errorf("with %q: %+v", space, got)
			}
		}
		if len(exchange.Requests()) > 0 {
			t.Errorf("the exchange received %+v", exchange.Requests())
		}
	})
}
