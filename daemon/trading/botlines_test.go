package trading_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestProfilesDecideTheLinesForLibraries(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:default/bot --out $DIR/bot")
		f.Pipe(`permit (principal is Workload, action, resource);`, "policy put default/bot -")
		base := "127.0.0.1:8450/"
		if !botproxy.ChecksUsers {
			base += "TOKEN/"
		}
		for i, c := range []struct {
			exchange, fields, facts string
			patterns                []string
		}{
			{"kucoin", "api_key secret passphrase", `"markets":["futures"]`, []string{`ccxt\.kucoinfutures\(`, `"name": "kucoinfutures"`}},
			{"kucoin", "api_key secret passphrase", `"markets":["spot"]`, []string{`ccxt\.kucoin\(`, "!_ft_has_params", "ccxt ignores proxyUrl"}},
			{"bitget", "api_key secret passphrase", `"markets":["spot"]`, []string{`,\n    "_ft_has_params": \{"stoploss_blocks_assets": true\}\n`}},
			{"bitget", "api_key secret passphrase", `"markets":["futures"]`, []string{`ccxt\.bitget\(`, "!_ft_has_params"}},
			{"oanda", "api_key account_id", `"markets":[]`, []string{"\n\nany client:\naccount id: .*\naccess token: ", "!ccxt"}},
			{"deriv", "api_key app_id", `"takesStakes":true`, []string{
				"\n\n@deriv/deriv-api, with the legacy API:\n.*endpoint: \"ws://" + base + `x/ws.derivws.com/".*\nawait api.authorize\("WARDERLEASE[^"]+"\);\n` +
					"\nany client:\nPOST http://" + base + "x/api.derivws.com/.*\nAuthorization: Bearer WARDERLEASE", "!ccxt",
			}},
		} {
			name := fmt.Sprint("default/key-", i)
			put := "credential put " + name + " --no-check --profile " + c.exchange
			for field := range strings.FieldsSeq(c.fields) {
				put += " --field " + field + "=env:KEY"
			}
			f.Warder(put)
			f.WriteFile("bot/bot.json", fmt.Appendf(nil, `{"bot":"default/bot","credential":%q,"exchange":%q,%s}`, name, c.exchange, c.facts))
			f.Warder("bot connect $DIR/bot", c.patterns...)
		}
		var last struct{ Libraries map[string]string }
		f.Check(json.Unmarshal([]byte(f.Warder("bot connect $DIR/bot --format json")), &last))
		if len(last.Libraries) != 2 || last.Libraries["derivApi"] == "" || last.Libraries["client"] == "" {
			t.Errorf("the libraries are %q", last.Libraries)
		}
	})
}

func TestBenchSignsTheSampleOfTheProfile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const fields, bench = " --no-check --field api_key=env:KEY --field secret=env:KEY", "bench --operations broker-sign --duration 20ms --concurrency 1 --credential "
		f.Warder("credential put default/with --profile binance" + fields)
		f.Warder("credential put default/without --profile bybit" + fields)
		memnet.SetLatency(t, time.Millisecond)
		f.Warder(bench+"default/with", `broker-sign +\d+ +0 `)
		f.Fails(bench+"default/without", "add --url")
	})
}
