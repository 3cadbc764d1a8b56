package trading_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"warder/cluster"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/core/requests/socket"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/keystore"
)

// TestHaltsAndLimits sets and reads halts and limits through the API, as an operator of the namespace trading.
func TestHaltsAndLimits(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "trading", rpctest.PermitAll)
	s.PutPolicy(t, "other", rpctest.PermitAll)
	operator := accesstest.CallerNamed(identity.Operator, "trading", "anna")
	stranger := accesstest.CallerNamed(identity.Operator, "other", "bob")
	values := credential.Values{"api_key": keystore.NewSecret([]byte("k")), "secret": keystore.NewSecret([]byte("s"))}
	of := credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName("binance")}
	if _, err := s.Credentials.Create(t.Context(), of, "binance", values, time.Now()); err != nil {
		t.Fatal(err)
	}
	const sign = `{"namespace":"trading","name":"binance","request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=2"}}`
	const limit = `"namespace":"trading","name":"binance"`
	for _, c := range []struct {
		caller             access.Evidence
		method, body, want string // want is part of the response
	}{
		{operator, "CredentialService/SignWithCredential", sign, `signature=`},
		{operator, "RiskService/HaltTrading", `{"reason":"all"}`, "REASON_PERMISSION_DENIED"},
		{stranger, "RiskService/HaltTrading", `{"scope":{"namespace":"trading"},"reason":"all"}`, "REASON_NAMESPACE_FOREIGN"},
		{operator, "RiskService/HaltTrading", `{"scope":{"namespace":"trading","credential":"binanse"},"reason":"a typing error"}`, "REASON_NOT_FOUND"},
		{operator, "RiskService/HaltTrading", `{"scope":{"namespace":"trading","broker":"binanse"},"reason":"a typing error"}`, "REASON_INVALID_ARGUMENT"},
		{operator, "RiskService/HaltTrading", `{"scope":{"namespace":"trading","credential":"binance"},"reason":"flash crash"}`, `"name":"anna"`},
		{operator, "CredentialService/SignWithCredential", sign, "REASON_TRADING_HALTED"},
		{operator, "RiskService/ListHalts", `{}`, "flash crash"},
		{stranger, "RiskService/ListHalts", `{}`, `{"halts":[]}`},
		{socket.Evidence{}, "RiskService/HaltTrading", `{"reason":"certificates expired"}`, "certificates expired"},
		{stranger, "RiskService/ListHalts", `{}`, "certificates expired"},
		{socket.Evidence{}, "RiskService/ListHalts", `{}`, "flash crash"},
		{operator, "RiskService/ResumeTrading", `{}`, "REASON_PERMISSION_DENIED"},
		{socket.Evidence{}, "RiskService/ResumeTrading", `{}`, `"remaining":[`},
		{operator, "RiskService/ResumeTrading", `{"scope":{"namespace":"trading"}}`, "REASON_NOT_FOUND"},
		{operator, "RiskService/ResumeTrading", `{"scope":{"namespace":"trading","credential":"binance"}}`, `"remaining":[]`},
		{operator, "CredentialService/SignWithCredential", sign, `signature=`},

		{operator, "RiskService/SetLimit", `{"limit":{` + limit + `,"maxOrderValue":"1000"}}`, "REASON_INVALID_ARGUMENT"},
		{stranger, "RiskService/SetLimit", `{"limit":{` + limit + `,"symbols":["BTCUSDT"]}}`, "REASON_NAMESPACE_FOREIGN"},
		{operator, "RiskService/SetLimit", `{"limit":{` + limit + `,"symbols":["BTCUSDT"],"maxOrderValue":"1000.5","maxPriceDeviation":"5","marketOrderMargin":"2.5","symbolLimits":[{"symbol":"BTCUSDT","maxQuantity":"0.5","minPrice":"50000"}],"tradingHours":"mon-fri 09:00-17:30 Europe/Berlin","rates":[{"kind":"TRADING_RATE_KIND_VALUE_PER_DAY","limit":"50000"}]}}`, `"used":"0"`},
		{operator, "RiskService/GetLimit", `{` + limit + `}`, `"maxOrderValue":"1000.5"`},
		{operator, "RiskService/GetLimit", `{` + limit + `}`,
			`"symbolLimits":[{"symbol":"BTCUSDT","maxQuantity":"0.5","minPrice":"50000","maxPrice":"","maxPosition":"","lowestPrice":""}]`},
		{operator, "RiskService/GetLimit", `{` + limit + `}`, `"maxPriceDeviation":"5","marketOrderMargin":"2.5"`},
		{operator, "RiskService/SetLimit", `{"limit":{` + limit + `,"maxPriceDeviation":"-5"}}`, "REASON_INVALID_ARGUMENT"},
		{operator, "RiskService/ListLimits", `{"namespace":"trading"}`, `"tradingHours":"mon-fri 09:00-17:30 Europe/Berlin"`},
		{operator, "CredentialService/SignWithCredential", sign, "REASON_LIMIT_EXCEEDED"},
		{operator, "RiskService/DeleteLimit", `{` + limit + `}`, `{"remaining":[]}`},
		{operator, "RiskService/GetLimit", `{` + limit + `}`, "REASON_NOT_FOUND"},
	} {
		got := strings.ReplaceAll(s.Post(c.caller, c.method, c.body).Body.String(), " ", "")
		if !strings.Contains(got, strings.ReplaceAll(c.want, " ", "")) {
			t.Errorf("%s %s: got %s, want %s", c.method, c.body, got, c.want)
		}
	}
}

// Only the leader sends requests to Kraken. A client asks the next node, but root on a node cannot, and gets the results of all credentials.
func TestOpenOrdersThatOnlyTheLeaderCancels(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "trading", rpctest.PermitAll)
	s.CancelOpen = func(_ context.Context, _ *access.Request, of credential.Handle, _ *broker.Profile, _ risk.Scope) ([]string, error) {
		if of.Name.String() == "kraken" {
			return nil, cluster.ErrNoLeader
		}
		return []string{"BTCUSDT"}, nil
	}
	for _, name := range []string{"binance", "kraken"} {
		values := credential.Values{"api_key": keystore.NewSecret([]byte("k")), "secret": keystore.NewSecret([]byte("c2VjcmV0"))}
		if _, err := s.Credentials.Create(t.Context(), credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName(name)}, name, values, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	operator := accesstest.CallerNamed(identity.Operator, "trading", "anna")
	for _, c := range []struct {
		caller      access.Evidence
		scope, want string
	}{
		{operator, `{"namespace":"trading"}`, "REASON_NO_LEADER"},
		{operator, `{"namespace":"trading","broker":"binance"}`, "OPEN_ORDERS_OUTCOME_CANCELED"},
		{socket.Evidence{}, `{}`, "OPEN_ORDERS_OUTCOME_CANCELED"},
		{socket.Evidence{}, `{}`, "OPEN_ORDERS_OUTCOME_FAILED"},
	} {
		if got := s.Post(c.caller, "RiskService/CancelOpenOrders", `{"scope":`+c.scope+`}`).Body.String(); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.scope, got, c.want)
		}
	}
}
