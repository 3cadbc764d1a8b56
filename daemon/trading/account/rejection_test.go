package account_test

import (
	"cmp"
	"errors"
	"net/http"
	"testing"

	"warder/daemon/exchange/accountspec"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

func TestOnlyAnAnswerAboutTheKeyRejectsIt(t *testing.T) {
	// Each exchange has an answer that is about the clock, a rate limit or the exchange itself.
	for exchange, unclear := range map[string]fixedAnswer{
		"alpaca":         {http.StatusUnprocessableEntity, `{"message":"try later"}`},
		"binance":        {http.StatusBadRequest, `{"code":-1021}`},
		"bingx":          {http.StatusOK, `{"code":100421}`},
		"htx":            {http.StatusOK, `{"status":"error","err-code":"api-signature-not-valid","err-msg":"Invalid submission time"}`},
		"mexc":           {http.StatusBadRequest, `{"code":700003}`},
		"bitget":         {http.StatusBadRequest, `{"code":"40008"}`},
		"bitvavo":        {http.StatusForbidden, `{"errorCode":304}`},
		"cryptocom":      {http.StatusBadRequest, `{"code":40102}`},
		"bybit":          {http.StatusOK, `{"retCode":10006}`},
		"gate":           {http.StatusUnauthorized, `{"label":"REQUEST_EXPIRED"}`},
		"hyperliquid":    {http.StatusOK, `{"status":"err"}`},
		"kraken":         {http.StatusOK, `{"error":["EService:Unavailable"]}`},
		"kraken-futures": {http.StatusOK, `{"result":"error","error":"apiLimitExceeded"}`},
		"kucoin":         {http.StatusUnauthorized, `{"code":"400002"}`},
		"oanda":          {http.StatusNotFound, `{"errorMessage":"not found"}`},
		"okx":            {http.StatusUnauthorized, `{"code":"50102"}`},
		"tradestation":   {http.StatusForbidden, `{"Error":"Forbidden"}`},
	} {
		t.Run(exchange, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				x := openStub(t, exchange, cmp.Or(map[string]string{"alpaca": "live", "oanda": "live", "tradestation": "live"}[exchange], "production"))
				if _, err := x.CheckKey(t.Context()); err != nil {
					t.Fatal(err)
				}
				other, err := stubexchange.NewKey()
				if err != nil {
					t.Fatal(err)
				}
				x.stub.ReplaceKey(other)
				if exchange == "tradestation" { // its token outlives the key
					x.replaced["https"] = fixedAnswer{http.StatusUnauthorized, "Unauthorized"}
				}
				if _, err := x.CheckKey(t.Context()); !errors.Is(err, accountspec.ErrKeyRejected) {
					t.Errorf("an unknown key: got %v, want a rejection", err)
				}
				for _, answer := range []fixedAnswer{
					unclear, {http.StatusForbidden, "<html>blocked</html>"}, {http.StatusTooManyRequests, "{}"}, {http.StatusBadGateway, "{}"}, {http.StatusOK, ""},
				} {
					x.replaced["https"] = answer
					if _, err := x.CheckKey(t.Context()); err == nil || errors.Is(err, accountspec.ErrKeyRejected) {
						t.Errorf("the answer %v: got %v, want an error that is no rejection", answer, err)
					}
				}
			})
		})
	}
}
