package account_test

import (
	"fmt"
	"testing"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

func TestPositionsStateTheirLeverage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct{ exchange, row, want string }{
			{"binance", `{"symbol":"A","positionAmt":"-3","notional":"-100","positionInitialMargin":"14.28571429","isolatedWallet":"0"}`, "7 cross"},
			{"binance", `{"symbol":"A","positionAmt":"3","notional":"100","positionInitialMargin":"20","isolatedWallet":"19.5"}`, "5 isolated"},
			{"binance", `{"symbol":"A","positionAmt":"3","leverage":"5","marginType":"isolated"}`, "5 isolated"},
			{"binance", `{"symbol":"A","positionAmt":"3","notional":"many"}`, "0 "},
			{"bybit", `{"symbol":"A","side":"Buy","size":"3","leverage":"4.5"}`, "4.5 "},
			{"okx", `{"instType":"SWAP","instId":"A","posSide":"net","pos":"3","lever":"5","mgnMode":"cross"}`, "5 cross"},
			{"gate", `{"contract":"A","mode":"single","size":3,"leverage":"0","cross_leverage_limit":"5"}`, "5 cross"},
			{"gate", `{"contract":"A","mode":"single","size":3,"leverage":"5","cross_leverage_limit":"10"}`, "5 isolated"},
			{"bitget", `{"symbol":"A","holdSide":"long","total":"3","leverage":"5","marginMode":"crossed"}`, "5 cross"},
			{"kucoin", `{"symbol":"XBTUSDTM","currentQty":3,"leverage":5,"marginMode":"ISOLATED"}`, "5 isolated"},
		} {
			profile := openStub(t, c.exchange, "production").Profile
			spec := &profile.Account.Positions[0]
			name, err := spec.NameOf((&expr.Answer{Status: 200, Root: wire.DecodeAnswer([]byte(c.row)), Host: profile.Hosts[0]}).Whole())
			if err != nil {
				t.Fatal(err)
			}
			if p, err := spec.Read(name); err != nil || fmt.Sprint(p.Leverage, " ", p.MarginMode) != c.want {
				t.Errorf("%s %s: got %s %s, %v; want %s", c.exchange, c.row, p.Leverage, p.MarginMode, err, c.want)
			}
		}
	})
}
