package journal

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// maxFills is how many fills the journal keeps of each bot.
	maxFills = 500
	// pageSize keeps the record small that each fill rewrites.
	pageSize = 20
	// maxText bounds a symbol and an order's ID, in bytes.
	maxText = 128
)

// Fill is the part of an order that was filled between two of the broker's reports about it.
type Fill struct {
	Seen    time.Time          `json:"seen"`
	Owner   identity.Principal `json:"owner,omitzero"`
	Symbol  string             `json:"symbol"`
	Kind    trade.MarketKind   `json:"kind"`
	Side    string             `json:"side"`
	Qty     money.Amount       `json:"qty"`
	Cost    money.Amount       `json:"cost,omitzero"` // Qty times the price; 0 if it is unknown
	OrderID string             `json:"order_id,omitempty"`
}

// Price returns the average price, or 0 if it is unknown.
func (f Fill) Price() money.Amount {
	if f.Qty.IsZero() {
		return money.Amount{}
	}
	// Div rounds to eight decimals, and some coins cost less than that.
	const finer = 100_000_000
	if price := f.Cost.Div(f.Qty, money.Nearest); !price.Less(money.FromUnits(finer / 100)) {
		return price
	}
	return f.Cost.Mul(money.Int(finer)).Div(f.Qty, money.Nearest).Mul(money.FromUnits(1))
}

// page has some fills of one bot, the oldest first. New fills go to the page "last". When that is full, it replaces the oldest of the other pages.
type page struct {
	Number int    `json:"number"` // counts the bot's pages
	Fills  []Fill `json:"fills"`
}

func ownerPart(owner identity.Principal) string {
	if owner == (identity.Principal{}) {
		return "none"
	}
	return owner.String()
}

// AddFills stores fills, the oldest first.
func AddFills(tx *kv.Tx, of credential.Handle, fills []Fill) {
	lastPages := map[string]*page{}
	for _, f := range fills {
		owner := ownerPart(f.Owner)
		if lastPages[owner] == nil {
			lastPages[owner] = new(get[page](tx, fillsKey(of, owner, "last")))
		}
		p := lastPages[owner]
		if len(p.Fills) >= pageSize {
			put(tx, fillsKey(of, owner, strconv.Itoa(p.Number%(maxFills/pageSize))), p)
			*p = page{Number: p.Number + 1}
		}
		f.Seen, f.Symbol, f.OrderID = f.Seen.UTC(), f.Symbol[:min(len(f.Symbol), maxText)], f.OrderID[:min(len(f.OrderID), maxText)]
		p.Fills = append(p.Fills, f)
	}
	for owner, p := range lastPages {
		put(tx, fillsKey(of, owner, "last"), p)
	}
}

func (p *page) tidy(now time.Time) change {
	count := len(p.Fills)
	switch p.Fills = slices.DeleteFunc(p.Fills, func(f Fill) bool { return age(f.Seen, now) > keptDays }); len(p.Fills) {
	case 0:
		return remove
	case count:
		return keep
	}
	return rewrite
}

// Fills returns the latest 500 fills of a bot, the newest first. The zero identity stands for all bots.
func Fills(tx *kv.Tx, of credential.Handle, owner identity.Principal, now time.Time) (fills []Fill, err error) {
	prefix := fillsKey(of)
	if owner != (identity.Principal{}) {
		prefix = fillsKey(of, ownerPart(owner))
	}
	pages, err := kvjson.List[page](tx, prefix)
	slices.SortStableFunc(pages, func(a, b page) int { return cmp.Compare(a.Number, b.Number) })
	for _, p := range pages {
		p.tidy(now)
		fills = append(fills, p.Fills...)
	}
	slices.SortStableFunc(fills, func(a, b Fill) int { return a.Seen.Compare(b.Seen) })
	slices.Reverse(fills)
	return fills[:min(len(fills), maxFills)], err
}
