package risk

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// An exchange does not say whose an order is. So a bot may cancel within its limits, and wherever the credential's bots have traded.

const (
	tradedPrefix = "trading-symbols"
	maxTraded    = 2000 // of one credential; the oldest ones are dropped
)

// traded is a symbol for which a bot has sent an order. Its Kind is empty if that is not known.
type traded struct {
	Symbol string           `json:"symbol"`
	Kind   trade.MarketKind `json:"kind"`
}

func tradedKey(of credential.Handle) kv.Key {
	return kv.K(tradedPrefix, of.Namespace.String(), of.Name.String())
}

// mayInclude reports whether a cancellation can be for the symbol. One request cancels spot and margin orders alike, and some name only
// a coin or a number.
func (t traded) mayInclude(cancelled *trade.OrderFacts) bool {
	name := cancelled.Symbol
	isPartOfIt := symbol.Parse(name).Quote == "" && (symbol.IsPattern(t.Symbol) || strings.Contains(symbol.Key(t.Symbol), symbol.Key(name)))
	isInMarket := t.Kind == "" || cancelled.Kind == "" || (t.Kind == trade.Futures) == (cancelled.Kind == trade.Futures)
	return isInMarket && (symbol.Includes(t.Symbol, name) || isPartOfIt || !strings.ContainsFunc(name, unicode.IsLetter))
}

// checkStop refuses to end orders or a strategy outside a limit, if they can only be the owner's.
func (d *Admitter) checkStop(ctx context.Context, r *Request, l *Limit, o trade.OrderFacts) error {
	if r.Scope == broker.ScopeStrategy {
		refusal := l.checkStrategy(o, r.Class)
		if refusal != nil && r.Class == broker.ClassCancel && o.Symbol != "" { // OKX cancels stops as strategies
			if hasTraded, _ := d.accounts.hasTraded(ctx, l.Credential, &o); hasTraded {
				return nil
			}
		}
		return refusal
	}
	for o.Symbol = range strings.SplitSeq(o.Symbol, ",") {
		hasSymbol := len(l.Symbols) == 0 || slices.Contains(l.Symbols, o.Symbol) ||
			slices.ContainsFunc(l.Symbols, func(entry string) bool { return traded{Symbol: entry}.mayInclude(&o) })
		hasMarket := len(l.Markets) == 0 ||
			slices.ContainsFunc(l.Markets, func(kind trade.MarketKind) bool { return traded{Symbol: o.Symbol, Kind: kind}.mayInclude(&o) })
		if hasSymbol && hasMarket {
			continue
		}
		if hasTraded, err := d.accounts.hasTraded(ctx, l.Credential, &o); !hasTraded && err == nil {
			return l.exceededError("a bot may not cancel orders in %s: that is outside the limit, and no bot has traded there; cancel them at the exchange",
				strings.TrimSpace(o.Symbol+" "+string(o.Kind)))
		}
	}
	return nil
}

// hasTraded reports whether bots may have orders that a cancellation names. With an error, it does not know those of other nodes.
func (a *Accounts) hasTraded(ctx context.Context, of credential.Handle, o *trade.OrderFacts) (bool, error) {
	var all []traded
	err := a.db.View(ctx, func(tx *kv.Tx) error {
		_, err := kvjson.Find(tx, tradedKey(of), &all)
		return err
	})
	return slices.ContainsFunc(append(all, a.noteCounted(of)...), func(t traded) bool { return t.mayInclude(o) }), err
}

func addTraded(all []traded, more ...traded) []traded {
	for _, t := range more {
		if !slices.Contains(all, t) {
			all = append(all[max(0, len(all)+1-maxTraded):], t)
		}
	}
	return all
}

// noteTraded adds to the symbols that this node knows, and returns them all.
func (a *Accounts) noteTraded(of credential.Handle, more ...traded) []traded {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, t := range more {
		if t.Symbol != "" && !slices.Contains(a.traded[of], t) {
			a.traded[of], a.unstored[of] = addTraded(a.traded[of], t), true
		}
	}
	return a.traded[of]
}

// noteCounted is noteTraded for the open orders that the book counts as the bots'. They can be older than the node.
func (a *Accounts) noteCounted(of credential.Handle) []traded {
	known := a.ledger.Book(of)
	for _, o := range known.Orders {
		a.noteTraded(of, traded{o.Symbol, o.Kind})
	}
	for _, o := range known.Reading.Entries {
		a.noteTraded(of, traded{o.Symbol, o.Kind})
	}
	return a.noteTraded(of)
}

// storeTraded tells the cluster of this node's new symbols. No order waits for it. After a failure, the next call tries again.
func (a *Accounts) storeTraded(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	for of := range a.rules.last().needs {
		a.noteCounted(of)
	}
	a.mu.Lock()
	unstored := maps.Clone(a.unstored)
	clear(a.unstored)
	a.mu.Unlock()
	for of := range unstored {
		err := a.db.Update(ctx, func(tx *kv.Tx) error {
			var all []traded
			if _, err := kvjson.Find(tx, tradedKey(of), &all); err != nil {
				return err
			}
			return kvjson.Put(tx, tradedKey(of), addTraded(all, a.noteTraded(of)...))
		})
		if err != nil {
			a.mu.Lock()
			a.unstored[of] = true
			a.mu.Unlock()
		}
	}
}
