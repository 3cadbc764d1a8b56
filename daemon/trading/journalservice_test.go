package trading_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/loss"
	"warder/keystore"
	"warder/keystore/kv"
)

func TestJournalSaysWhatItHasAndLacks(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "trading", `permit (principal == Operator::"trading/anna", action, resource);
		permit (principal == Operator::"trading/reader", action == Action::"limit.read", resource == Credential::"trading/binance");`)
	s.PutPolicy(t, "other", rpctest.PermitAll)
	operator, reader := accesstest.CallerNamed(identity.Operator, "trading", "anna"), accesstest.CallerNamed(identity.Operator, "trading", "reader")
	stranger := accesstest.CallerNamed(identity.Operator, "other", "bob")
	handle := func(name string) credential.Handle {
		return credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName(name)}
	}
	for _, name := range []string{"binance", "bybit", "luno", "mexc"} {
		values := credential.Values{"api_key": keystore.NewSecret([]byte(name)), "secret": keystore.NewSecret([]byte("s"))}
		if _, err := s.Credentials.Create(t.Context(), handle(name), name, values, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	now, grid := time.Now(), identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName("grid")}
	err := s.DB.Update(t.Context(), func(tx *kv.Tx) error {
		journal.AddReading(tx, handle("binance"), loss.Count{}, loss.Count{At: now, Since: now, Equity: money.Int(900), Loss: money.Int(7)})
		journal.AddFills(tx, handle("binance"), []journal.Fill{{Seen: now, Owner: grid, Symbol: "BTCUSDT", Kind: trade.Spot, Side: "buy", Qty: money.Int(2), Cost: money.Int(5)}})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	const results, fills, otherBot = "JournalService/GetResults", "JournalService/ListFills", `,"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"trading","name":"other"}`
	for _, c := range []struct {
		caller                   access.Evidence
		method, name, more, want string // want is part of the response
	}{
		{reader, results, "binance", "", `"result":"-7"`},
		{reader, results, "binance", "", `"equity":"900"`},
		{reader, results, "binance", "", "only of accounts with a daily loss limit"},
		{reader, fills, "binance", "", `"symbol":"BTCUSDT","market":"spot","side":"buy","quantity":"2","price":"2.5"`},
		{reader, fills, "binance", otherBot, `"fills":[]`},
		{reader, results, "bybit", "", "REASON_PERMISSION_DENIED"},
		{reader, fills, "bybit", "", "REASON_PERMISSION_DENIED"},
		{stranger, results, "binance", "", "REASON_NAMESPACE_FOREIGN"},
		{stranger, fills, "binance", "", "REASON_NAMESPACE_FOREIGN"},
		{operator, results, "missing", "", "REASON_NOT_FOUND"},
		{operator, fills, "missing", "", "REASON_NOT_FOUND"},
		{operator, fills, "binance", "", "futures orders at Binance, so it knows only the fills that the exchange states"},
		{operator, fills, "bybit", "", "futures orders at Bybit, so it knows no fills there"},
		{operator, fills, "mexc", "", "futures orders at MEXC, so it knows no fills there"},
		{operator, fills, "luno", "", "orders at Luno, so it knows no fills there"},
	} {
		got := s.Post(c.caller, c.method, `{"namespace":"trading","name":"`+c.name+`"`+c.more+`}`).Body.String()
		if !strings.Contains(strings.ReplaceAll(got, " ", ""), strings.ReplaceAll(c.want, " ", "")) {
			t.Errorf("%s of %s: got %s, want %s", c.method, c.name, got, c.want)
		}
	}
}
