package risk_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
	"warder/internal/testkit/judgetest"
	"warder/internal/testkit/seedtest"
)

// settings describe a limit, by the flags of its fields. Lists have commas, and SYMBOL=VALUE is for one symbol.
type settings map[string]string

// samples has the values that are drawn for each field. The first changes what passes in a limit that also has the settings of beside.
var samples = map[string]struct {
	values string // separated by |
	beside settings
}{
	"observe": {values: "true"},
	"symbols": {values: "BTCUSDT|ETHUSDT|BTCUSDT,ETHUSDT|ETH/USDT,BTC/USDT|*/USDT|*/USDT|*/USDT,BTCUSDT|*/USDT:USDT,BTCUSDT|" +
		"BTC/USDT:USDT,BTC/USDT|BTC/USDT,BTC/USDT:USDT|BTCUSDT,BTC/USDT:USDT"},
	"markets":               {values: "spot|futures|spot,futures|spot,margin|spot,margin,futures,options"},
	"currency":              {values: "USDT|EUR"},
	"max-position":          {values: "700|1000|5000|BTCUSDT=400|BTCUSDT=900"},
	"max-daily-loss":        {values: "50|500|900"},
	"max-drawdown":          {values: "50|500|900"},
	"max-equity":            {values: "5000|20000"},
	"max-leverage":          {values: "2|20"},
	"margin-modes":          {values: "isolated|cross|isolated,cross"},
	"no-borrowing":          {values: "true"},
	"no-account-modes":      {values: "true"},
	"max-order-quantity":    {values: "BTCUSDT=3|BTCUSDT=9|ETHUSDT=3"},
	"price-range":           {values: "BTCUSDT=90-110|BTCUSDT=50-|BTCUSDT=-200"},
	"lowest-price":          {"BTCUSDT=50", settings{"value-per-day": "5000", "sell-in-doubt": "true"}},
	"max-order-value":       {values: "320|510|2000"},
	"approve-above":         {values: "1200|5000"},
	"no-repeats":            {values: "true"},
	"max-price-deviation":   {values: "5|50"},
	"market-order-margin":   {"1|20|100", settings{"max-order-value": "510", "bound-market-entries": "true"}},
	"no-market-orders":      {values: "true"},
	"dedicated-account":     {"true", settings{"max-position": "5000"}},
	"sell-in-doubt":         {"true", settings{"max-position": "5000"}},
	"no-fee-excess":         {"true", settings{"max-position": "5000"}},
	"count-fills":           {"true", settings{"value-per-day": "1700"}},
	"close-on-loss":         {"true", settings{"max-daily-loss": "500"}},
	"allow-slippage":        {"true", settings{"max-price-deviation": "5"}},
	"bound-market-entries":  {"true", settings{"symbols": "*/USDT"}},
	"trading-hours":         {values: "mon-fri 13:00-17:00 UTC|mon-fri 09:00-17:00 UTC|mon-fri 09:00-13:00 UTC|mon-fri 13:00-17:00 Europe/Berlin"},
	"dead-man":              {values: "1m|2m"},
	"without-quorum":        {values: "1h|30s|24h"},
	"orders-per-second":     {values: "1|200"},
	"orders-per-minute":     {values: "1|200"},
	"orders-per-day":        {values: "1|200"},
	"value-per-minute":      {values: "400|2000"},
	"value-per-hour":        {values: "1200|5000"},
	"value-per-day":         {values: "1700|5000"},
	"same-order-per-minute": {values: "1|5"},
	"open-exposure":         {values: "600|1500"},
	"max-cancel-ratio":      {values: "20|90"},
}

// entangled are drawn more often, because their effect depends on other fields and limits.
var entangled = strings.Fields("observe symbols markets max-position max-order-value market-order-margin bound-market-entries " +
	"sell-in-doubt dedicated-account without-quorum")

func (s settings) limit(t testing.TB, who identity.Principal) risk.Limit {
	l := risk.Limit{Credential: binance, Identity: who, Rates: map[risk.Rate]money.Amount{}, BySymbol: map[string]risk.SymbolLimit{}}
	for _, f := range limitfield.All {
		text, err := s[f.Flag], error(nil)
		switch name, numbers, isOfSymbol := strings.Cut(text, "="); {
		case text == "":
		case isOfSymbol:
			_ = l.ChangeBounds(name, &risk.Limit{}, func(own *risk.SymbolLimit) error { // a symbol that is not listed gets no bounds
				for i, number := range strings.Split(numbers, "-") {
					*f.PerSymbol[i].In(own).(*money.Amount), _ = money.ParsePlain(number)
				}
				return nil
			})
		case f.Kind == limitfield.Rate:
			l.Rates[risk.Rate(f.Flag)] = amount(t, text)
		case f.Kind == limitfield.Duration:
			*l.Field(f).(*time.Duration), err = time.ParseDuration(text)
		case f.Kind == limitfield.Switch:
			*l.Field(f).(*bool) = true
		case f.Kind == limitfield.List:
			err = json.Unmarshal([]byte(`["`+strings.ReplaceAll(text, ",", `","`)+`"]`), l.Field(f))
		default:
			err = json.Unmarshal([]byte(`"`+text+`"`), l.Field(f))
		}
		if err != nil {
			t.Fatalf("--%s %s: %v", f.Flag, text, err)
		}
	}
	return l
}

// mutate returns valid settings that differ in up to count fields.
func (s settings) mutate(t testing.TB, random *rand.Rand, count int, who identity.Principal, p *broker.Profile) settings {
	for {
		next, flags := settings{}, slices.Sorted(maps.Keys(s))
		maps.Copy(next, s)
		for i := range count {
			flag := limitfield.All[random.IntN(len(limitfield.All))].Flag
			switch choice := random.IntN(3); {
			case s == nil && i == 0:
				flag = "symbols"
			case choice == 0 && s != nil:
				flag = flags[random.IntN(len(flags))]
			case choice < 2:
				flag = entangled[random.IntN(len(entangled))]
			}
			values := strings.Split(samples[flag].values, "|")
			next[flag] = values[random.IntN(len(values))]
			if next[flag] == s[flag] {
				delete(next, flag)
			}
		}
		l := next.limit(t, who)
		l.AllowSlippage, l.Currency = false, "" // other exchanges accept these, and some requests are for them
		if !maps.Equal(s, next) && l.FitTo(p) == nil {
			return next
		}
	}
}

func drawSituation(t testing.TB, random *rand.Rand) situation {
	s := situation{exchange: "binance", skipped: random.Uint32() & random.Uint32(), isHalted: random.IntN(6) == 0, isAlone: random.IntN(5) == 0}
	if random.IntN(6) == 0 {
		s.exchange = unfollowedExchange
	}
	for i, who := range limitOwners {
		if random.IntN(6) < []int{5, 3, 1}[i] {
			s.limits[i] = settings(nil).mutate(t, random, 2+random.IntN(7), who, profile(s.exchange))
		}
	}
	return s
}

// TestNeutralChangesOfLimitsLoosenNothing compares the judge with what a node admits.
func TestNeutralChangesOfLimitsLoosenNothing(t *testing.T) {
	const perSituation = 60
	random, judged, neutral := seedtest.Rand(t), 0, 0
	for ; judged < judgetest.Count(t, 90); judged += perSituation {
		s, changes := drawSituation(t, random), make([]limitChange, perSituation)
		for i := range changes {
			at, count := random.IntN(7)/3, 1+random.IntN(4)/3
			if s.limits[at] == nil {
				count = 2 + random.IntN(4)
			}
			changes[i] = limitChange{at, s.limits[at].mutate(t, random, count, limitOwners[at], profile(s.exchange))}
		}
		for i, gains := range s.try(t, changes...) {
			neutral++
			if len(gains) > 0 { // an earlier change or probe may have left something in the account's book
				gains = s.tryOnNewNode(t, changes[i])
			}
			if len(gains) > 0 {
				t.Errorf("in %+v\nthe change %v is neutral, but admits: %s", s, changes[i], strings.Join(gains, "; "))
			}
		}
	}
	t.Logf("%d of %d changes were neutral", neutral, judged)
	if neutral < judged/3 {
		t.Error("too few changes are neutral: plain tightening must not wait")
	}
}

// TestRequestsReachEachFieldOfALimit fails for a field whose wrong judgement the comparison could not notice.
func TestRequestsReachEachFieldOfALimit(t *testing.T) {
	known := map[string]judgetest.Behaviour{}
	behaviourUnder := func(limit settings) judgetest.Behaviour {
		key := fmt.Sprint(limit)
		if known[key] == nil {
			synctest.Test(t, func(t *testing.T) {
				known[key] = situation{exchange: "binance", limits: [3]settings{limit}}.open(t).observe(nil)
			})
		}
		return known[key]
	}
	for _, f := range limitfield.All {
		limit := settings{"symbols": "BTCUSDT,ETHUSDT"}
		maps.Copy(limit, samples[f.Flag].beside)
		without := behaviourUnder(limit)
		limit[f.Flag], _, _ = strings.Cut(samples[f.Flag].values, "|")
		if maps.Equal(without, behaviourUnder(limit)) {
			t.Errorf("--%s changes nothing: give it samples, and add a request to probes that it decides about", f.Flag)
		}
	}
}

// TestHiddenLooseningsAreNotNeutral has the kinds of changes that are too rare for each run to draw them.
func TestHiddenLooseningsAreNotNeutral(t *testing.T) {
	parse := func(text string) (s settings) {
		for field := range strings.FieldsSeq(text) {
			if s == nil {
				s = settings{}
			}
			flag, value, _ := strings.Cut(field, "=")
			s[flag] = cmp.Or(value, "true")
		}
		return s
	}
	const btc, bounded = "symbols=BTCUSDT ", "symbols=*/USDT bound-market-entries "
	const valued = "symbols=BTCUSDT,ETHUSDT max-order-value=2000 "
	for _, c := range []struct {
		from, to, ofBot string
		isHalted        bool
	}{
		{from: valued, to: valued + "markets=spot,margin"},
		{from: valued, to: valued + "price-range=BTCUSDT=50-"},
		{from: bounded, to: bounded + "market-order-margin=100"},
		{to: valued + "market-order-margin=100", ofBot: bounded},
		{to: btc + "without-quorum=1h observe"},
		{to: btc + "max-position=1000 sell-in-doubt", isHalted: true},
		{from: btc + "dedicated-account", to: btc, ofBot: btc + "max-position=700"},
		{from: "symbols=BTC/USDT,BTC/USDT:USDT max-order-quantity=BTCUSDT=3", to: "symbols=BTC/USDT:USDT,BTC/USDT max-order-quantity=BTCUSDT=3"},
		{from: "symbols=BTCUSDT,ETHUSDT open-exposure=1500", to: btc + "open-exposure=1500"},
	} {
		s := situation{exchange: "binance", limits: [3]settings{parse(c.from), parse(c.ofBot)}, isHalted: c.isHalted}
		if gains, isNeutral := s.try(t, limitChange{to: parse(c.to)})[0]; isNeutral {
			t.Errorf("%+v is neutral, but admits: %v", c, gains)
		}
	}
}
