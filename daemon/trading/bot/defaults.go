package bot

import (
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// defaultWithoutQuorum is the time without quorum of a new limit.
const defaultWithoutQuorum = time.Hour

// settings give a new limit what lets its bots get out, and keeps a market order from costing more than it counts. Each is left off where
// it would do nothing. The keys are the fields of the API.
var settings = map[string]func(*broker.Profile, *risk.Limit){
	"without_quorum": func(_ *broker.Profile, l *risk.Limit) {
		if l.Has(limitfield.Money) {
			l.WithoutQuorum = defaultWithoutQuorum
		}
	},
	"sell_in_doubt": func(p *broker.Profile, l *risk.Limit) {
		sellsCoins := risk.Limits{l}.AllowMarket(trade.Spot) && !p.TakesStakes()
		l.SellInDoubt = l.Has(limitfield.Money) && sellsCoins
	},
	"allow_slippage": func(p *broker.Profile, l *risk.Limit) { l.AllowSlippage = l.BoundsSlippage(p) },
	"bound_market_entries": func(p *broker.Profile, l *risk.Limit) {
		l.BoundMarketEntries = (l.Has(limitfield.Money) || l.HasPattern()) && p.BoundsEntries()
	},
}

// AddDefaults sets the named fields of a new limit to their defaults.
func AddDefaults(p *broker.Profile, l *risk.Limit, fields ...string) {
	for _, field := range fields {
		if set := settings[field]; set != nil {
			set(p, l)
		}
	}
}
