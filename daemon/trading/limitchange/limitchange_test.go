package limitchange_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/limitchange"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/limitfield"
)

// limit parses a stored limit.
func limit(t *testing.T, fields string) *risk.Limit {
	t.Helper()
	var l risk.Limit
	if err := json.Unmarshal([]byte("{"+strings.ReplaceAll(fields, "'", `"`)+"}"), &l); err != nil {
		t.Fatal(err)
	}
	return new(l.WithPairs())
}

// describe returns the kind and text of each effect. An exclamation mark means that apply needs --accept-risks.
func describe(c limitchange.Change) string {
	var lines []string
	for _, e := range c.Effects() {
		lines = append(lines, fmt.Sprintf("%s%s %s", e.Kind, map[bool]string{true: "!"}[e.NeedsAcceptance], e.Text))
	}
	return strings.Join(lines, "; ")
}

func TestEffects(t *testing.T) {
	const btc, tightens = "'symbols':['BTCUSDT']", "interrupts! can refuse the exits and stops of open positions, because it tightens "
	const lowest = ",'by_symbol':{'BTCUSDT':{'lowest_price':"
	const bounded = "'symbols':['*/USDT'],'bound_market_entries':true"
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	binance, _ := profiles.Get("binance")
	for _, c := range [][3]string{
		{btc, "'symbols':['BTC/USDT']", ""},
		{btc, "'symbols':['BTCUSDT','ETHUSDT']", "loosens allows ETHUSDT"},
		{btc, "'symbols':['*/USDT']", "loosens allows */USDT; " + tightens + "symbols"},
		{btc, "'no_borrowing':true", "loosens! removes symbols"},
		{"'symbols':['*/USDT']", "'symbols':['*/USDT','ETHUSDT']", ""},
		{"'symbols':['*/USDT'],'bound_market_entries':true", "'symbols':['*/USDT','ETHUSDT'],'bound_market_entries':true", ""},
		{"'markets':['spot']", "'markets':['spot','futures']", "loosens adds futures to the markets"},
		{"'hours':'mon-fri 09:00-17:00 UTC'", "'hours':'mon-thu 10:00-17:00 UTC'", ""},
		{"'hours':'mon-fri 09:00-17:00 UTC'", "'hours':'mon-fri 09:00-17:00 Europe/London'",
			"loosens allows orders at mon-fri 09:00-17:00 Europe/London instead of mon-fri 09:00-17:00 UTC"},
		{"'rates':{'value-per-day':'5'}", "'rates':{'value-per-hour':'5'}", "loosens! removes value-per-day"},
		{btc, btc + ",'market_order_margin':'1'", "loosens lowers market order margin from 5 to 1"},
		{btc, btc + ",'market_order_margin':'9'", ""},
		{btc, btc + ",'observe':true", "loosens! the limit is no longer enforced"},
		{"'max_value':'5','observe':true", "'max_value':'9'", ""},
		{btc, btc + ",'dedicated':true", "loosens! the bots may sell all coins of the account"},
		{"'dedicated':true,'observe':true", "'dedicated':true", "loosens the bots may sell all coins of the account"},
		{"'dedicated':true", "'no_borrowing':true", "interrupts! removes dedicated_account"},
		{btc + ",'by_symbol':{'BTCUSDT':{'min_price':'5'}}", btc + ",'by_symbol':{'BTCUSDT':{'min_price':'4'}}", "loosens lowers lowest price of BTCUSDT from 5 to 4"},
		{btc, btc + lowest + "'5'}}", "loosens lets bots sell BTCUSDT, whose price Warder cannot read"},
		{btc + lowest + "'5'}}", btc + lowest + "'4'}}", "loosens lowers assumed lowest price of BTCUSDT from 5 to 4"},
		{btc + lowest + "'5'}}", btc + lowest + "'6'}}", ""},
		{btc + ",'by_symbol':{'BTCUSDT':{'min_price':'5'}}", btc + ",'by_symbol':{'BTCUSDT':{'min_price':'6'}}", tightens + "the prices of BTCUSDT"},
		{"'symbols':['*/USDT','BTCUSDT'],'by_symbol':{'BTCUSDT':{'max_quantity':'5'}}", "'symbols':['*/USDT']",
			"loosens! removes max_quantity of BTCUSDT; " + tightens + "symbols"},
		{"'currency':'JPY'", "'no_borrowing':true", "loosens counts its amounts in any currency instead of JPY"},
		{"'sell_in_doubt':true", "'sell_in_doubt':true,'max_position':'5'", "loosens sets sell-in-doubt, which lets a bot sell coins that may not be its own"},
		{"'sell_in_doubt':true,'max_position':'5'", "'sell_in_doubt':true,'max_position':'4','rates':{'value-per-day':'9'}", ""},
		{btc, btc + ",'markets':['spot']", tightens + "markets"},
		{btc, btc + ",'markets':['spot','margin']", "loosens names the market margin, which admits entries that the bot may be unable to close; " + tightens + "markets"},
		{bounded, bounded + ",'market_order_margin':'100'", "loosens can raise what a market order may cost, which the market order margin sets"},
		{"'symbols':['BTCUSDT','ETHBTC'],'max_value':'9'", "'symbols':['ETHBTC'],'max_value':'9'", "loosens counts its amounts in BTC instead of USDT; " + tightens + "symbols"},
		{"'dead_man':60000000000", "'dead_man':120000000000", "loosens lengthens the time of dead-man from 1m0s to 2m0s"},
		{"'dead_man':120000000000", "'dead_man':60000000000",
			"interrupts the exchange cancels all open orders, also stop orders, after 1m0s without a bot"},
		{"'currency':'JPY'", "'currency':'USD'", "loosens counts its amounts in USD instead of JPY"},
	} {
		if got := describe(limitchange.Change{Before: limit(t, c[0]), After: limit(t, c[1]), Profile: binance}); got != c[2] {
			t.Errorf("from %s to %s:\n got %q\nwant %q", c[0], c[1], got, c[2])
		}
	}
}

func TestFewerSymbolsLoosenOnlyIfTheyLeaveAPositionOut(t *testing.T) {
	held := &book.Book{}
	held.Reading.AddExposure(book.Exposure{Symbol: "BTCUSDT", Kind: trade.Spot, Side: book.Buy, Value: money.Int(950)})
	before := limit(t, "'symbols':['BTCUSDT','ETHUSDT'],'max_position':'1000','dedicated':true")
	for after, loosens := range map[string]bool{
		"'symbols':['BTCUSDT'],'dedicated':true":                                 false,
		"'symbols':['ETHUSDT'],'dedicated':true":                                 true,
		"'symbols':['BTCUSDT','ETHUSDT'],'dedicated':true,'markets':['futures']": true,
		"'symbols':['BTCUSDT','ETHUSDT']":                                        true,
	} {
		change := limitchange.Change{Before: before, After: limit(t, after+",'max_position':'1000'"), Book: held}
		if change.Effects().Loosens() != loosens {
			t.Errorf("%s: %s", after, describe(change))
		}
	}
}

func TestEnforcingASecondLimitOpensSalesInDoubt(t *testing.T) {
	const fields = "'sell_in_doubt':true,'max_position':'5'"
	if change := (limitchange.Change{Before: limit(t, fields+",'observe':true"), After: limit(t, fields), Others: risk.Limits{limit(t, "'no_borrowing':true")}}); !change.Effects().Loosens() {
		t.Errorf("the effects are: %s", describe(change))
	}
}

// TestEveryFieldCanLoosen fails for a new field that the comparison ignores.
func TestEveryFieldCanLoosen(t *testing.T) {
	with := func(f *limitfield.Field, level int64) *risk.Limit {
		l := &risk.Limit{Rates: map[risk.Rate]money.Amount{}}
		switch value := l.Field(f).(type) {
		case nil:
			l.Rates[risk.Rate(f.Flag)] = money.Int(level)
		case *money.Amount:
			*value = money.Int(level)
		case *time.Duration:
			*value = time.Duration(level) * time.Minute
		case *bool:
			*value = (level == 2) == f.Is(limitfield.Permissive)
		}
		return l
	}
	for _, f := range limitfield.All {
		if f.Kind == limitfield.List || f.Kind == limitfield.Text || f.Name == "" && f.Kind != limitfield.Rate { // TestEffects has them
			continue
		}
		strict, loose := with(f, 1), with(f, 2)
		if f.Flag == "market-order-margin" {
			strict, loose = loose, strict
		}
		if !(limitchange.Change{Before: strict, After: loose}).Effects().Loosens() || (limitchange.Change{Before: loose, After: strict}).Effects().Loosens() {
			t.Errorf("--%s has the wrong direction", f.Flag)
		}
	}
}

func TestANewFieldLoosensInEachDirection(t *testing.T) {
	known := limitfield.All
	defer func() { limitfield.All = known }()
	limitfield.All = append([]*limitfield.Field{{Flag: "new-switch", Name: "KnowsEffects", Kind: limitfield.Switch}}, known...)
	off, on := &risk.Limit{Observe: true}, &risk.Limit{Observe: true, KnowsEffects: true}
	for _, c := range []limitchange.Change{{Before: off, After: on}, {Before: on, After: off}, {Before: &risk.Limit{}, After: on, IsNew: true}} {
		if got := describe(c); got != "loosens changes new switch" {
			t.Errorf("got %q", got)
		}
	}
}
