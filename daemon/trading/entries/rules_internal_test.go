package entries

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/approval"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/ruletest"
)

func TestWhichApprovalAdmitsAnEntry(t *testing.T) {
	key := credential.Handle{Namespace: identity.MustName("desk"), Name: identity.MustName("key")}
	entry := unapprovedError{request: &risk.Request{Credential: key}}
	entry.order = trade.OrderFacts{Symbol: "BTCUSDT", Kind: trade.Spot, Side: "buy", Notional: money.Int(100)}
	admits := func(change func(*approval.Request)) bool {
		usual := approval.Request{Resource: approval.Resource{Namespace: "desk", Name: "key"}}
		usual.Entry = &approval.Entry{Symbol: "BTCUSDT", Market: "spot", Side: "buy", HighestValue: "100"}
		return entry.isCoveredBy(*ruletest.With(usual, change))
	}
	ruletest.True(t, map[string]bool{"up to its value": admits(nil)})
	ruletest.False(t, map[string]bool{
		"a lower value":      admits(func(r *approval.Request) { r.Entry.HighestValue = "99.99" }),
		"another symbol":     admits(func(r *approval.Request) { r.Entry.Symbol = "ETHUSDT" }),
		"another market":     admits(func(r *approval.Request) { r.Entry.Market = "futures" }),
		"another side":       admits(func(r *approval.Request) { r.Entry.Side = "sell" }),
		"another credential": admits(func(r *approval.Request) { r.Resource.Name = "other" }),
		"no entry":           admits(func(r *approval.Request) { r.Entry = nil }),
	})
}

func TestACountIsInForceForAtMostTwoHours(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	endsIn := func(d time.Duration) bool { return count{Until: now.Add(d)}.isInForce(now) }
	ruletest.True(t, map[string]bool{"in its last second": endsIn(time.Second), "for two hours": endsIn(2 * time.Hour)})
	ruletest.False(t, map[string]bool{"at its end": endsIn(0), "written by a wrong clock": endsIn(2*time.Hour + time.Second)})
}

func TestWhichEntriesMayBeExits(t *testing.T) {
	withExits := &broker.Profile{Endpoints: []broker.Endpoint{{Effect: trade.Reduces}}, NoExits: []trade.MarketKind{trade.Options}}
	may := func(p *broker.Profile, kind trade.MarketKind, side string) bool {
		return mayBeExit(p, &trade.OrderFacts{Kind: kind, Side: side})
	}
	ruletest.True(t, map[string]bool{
		"a sale of coins that Warder cannot follow": may(withExits, trade.Spot, "sell"),
		"an exchange that marks no exits":           may(&broker.Profile{}, trade.Futures, "buy"),
		"a market without exits":                    may(withExits, trade.Options, "buy"),
	})
	ruletest.False(t, map[string]bool{
		"a purchase of coins": may(withExits, trade.Spot, "buy"),
		"a market with exits": may(withExits, trade.Futures, "sell"),
	})
}
