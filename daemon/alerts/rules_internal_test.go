package alerts

import (
	"testing"
	"time"

	"warder/daemon/alerts/watch/botstate"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/ruletest"
)

var (
	ruleTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	deskKey  = credential.Handle{Namespace: identity.MustName("desk"), Name: identity.MustName("key")}
)

func TestWhenTheHaltsOfSymbolsStopABotEntirely(t *testing.T) {
	halts := []risk.Halt{{Scope: risk.Scope{Symbol: "BTCUSDT"}}, {Scope: risk.Scope{Symbol: "ETHUSDT"}}}
	isPartial := func(observes bool, symbols ...string) bool {
		return haltsOf(halts, []risk.Limit{{Observe: observes, Symbols: symbols}})[0].IsPartial
	}
	ruletest.False(t, map[string]bool{"they cover its symbols": isPartial(false, "BTCUSDT", "ETHUSDT")})
	ruletest.True(t, map[string]bool{
		"one symbol is free":            isPartial(false, "BTCUSDT", "SOLUSDT"),
		"its limit only observes":       isPartial(true, "BTCUSDT"),
		"it does not trade this symbol": isPartial(false, "ETHUSDT"),
	})
}

func TestWhichCredentialsABotIsListedWith(t *testing.T) {
	isListed := func(name string, unusedFor time.Duration, state registry.State, keys ...registry.Key) bool {
		use := &botstate.Use{Requests: botstate.Series{Passed: ruleTime.Add(-unusedFor)}}
		facts := &botstate.Facts{Now: ruleTime, Record: &botstate.Record{Uses: map[string]*botstate.Use{name: use}}}
		return len(
			credentialsOf(
				&registry.Identity{
					Principal: ruletest.Must(identity.ParsePrincipal("workload:desk/bot")), State: state, Keys: keys,
				}, facts, &bot.Directory{},
			),
		) > 0
	}
	const week = 7 * 24 * time.Hour
	ruletest.True(t, map[string]bool{
		"used within a week": isListed("desk/key", week-1, registry.Enabled),
		"only disabled": isListed(
			"desk/key", 0, registry.Disabled, registry.Key{},
		),
	})
	ruletest.False(t, map[string]bool{
		"used a week ago":      isListed("desk/key", week, registry.Enabled),
		"of another namespace": isListed("bank/key", 0, registry.Enabled),
		"the bot was removed":  isListed("desk/key", 0, registry.Disabled),
	})
}

func TestMissingCoinsAreNewsOnceAndForAnHour(t *testing.T) {
	var a followedAccount
	since := func(d time.Duration) []book.MissingCoins { return []book.MissingCoins{{At: ruleTime.Add(-d)}} }
	ruletest.False(t, map[string]bool{"an hour old": a.noteMissing(since(time.Hour), ruleTime)})
	ruletest.True(t, map[string]bool{"newer": a.noteMissing(since(59*time.Minute), ruleTime)})
	ruletest.False(t, map[string]bool{"the same again": a.noteMissing(since(59*time.Minute), ruleTime)})
}

func TestWhichPositionsHaveShrunk(t *testing.T) {
	shrunk := func(kind trade.MarketKind, values ...int64) []string {
		var a followedAccount
		for _, value := range values {
			a.note([]book.Position{{Symbol: "BTCUSDT", Kind: kind, Value: money.Int(value)}})
		}
		return a.shrunk.Symbols
	}
	ruletest.Equal(t, "by a tenth", shrunk(trade.Futures, 100, 90), nil)
	ruletest.Equal(t, "by more, twice", shrunk(trade.Futures, 100, 89, 50), []string{"BTCUSDT"})
	ruletest.Equal(t, "coins", shrunk(trade.Spot, 100, 50), nil)
}

func TestWhichFindingsDelayAVerdictOnAnAccount(t *testing.T) {
	mayRaise := func(f detect.Finding) bool {
		return (&watcher{Observer: &Observer{unraised: map[string]detect.Finding{"a": f}}}).mayRaiseSoon(deskKey)
	}
	ruletest.True(t, map[string]bool{"coins have moved": mayRaise(detect.Finding{Credential: "desk/key", Moved: "BTC"})})
	ruletest.False(t, map[string]bool{
		"in another account": mayRaise(detect.Finding{
			Credential: "desk/other", Moved: "BTC",
		}),
		"nothing has moved": mayRaise(detect.Finding{Credential: "desk/key"}),
	})
}
