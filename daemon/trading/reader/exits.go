package reader

import (
	"cmp"
	"context"
	"time"

	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// orderName is a client ID with the key of a symbol, or with "" for any symbol. Some exchanges let each symbol have the same client ID.
type orderName struct{ symbol, clientID string }

func mayBeExit(o *trade.OrderFacts) bool {
	return o.Symbol != "" && (o.Effect == trade.Reduces || o.Kind == trade.Spot && o.Side == "sell" && !o.Borrows && !o.Amends)
}

// NoteSent remembers an order that the exchange may have placed. id is "" if the exchange has named none, and state is nil if
// its answer has none.
func (r *Reader) NoteSent(o *trade.OrderFacts, id string, state *trade.ListedOrder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !mayBeExit(o) {
		r.noteEntry(id, o)
	} else if id != "" {
		r.noteExit(id, *o)
	}
	if len(o.Attached) > 0 || (o.Effect == trade.Reduces && id == "") {
		r.unnamed.Put(o.Symbol, r.cfg.Clock(), keptEntries)
	}
	if o.Kind == trade.Futures && o.AtMarket && (state == nil || !state.Ended) {
		r.presumed.Put(position{o.Symbol, o.Side}, r.cfg.Clock(), keptEntries)
	}
	if o.Kind == trade.Futures && o.Effect == trade.Increases && !o.Amends {
		r.entered.Put(position{o.Symbol, o.Side}, r.cfg.Clock(), keptEntries)
	}
}

// LastUnnamedExit returns when this node last sent an exit that got no ID: a stop that is attached to an entry or to a position, or an
// exit whose answer was lost. Only a reading shows what has become of it.
func (r *Reader) LastUnnamedExit(name string) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	sent, _ := r.unnamed.Get(name)
	return sent
}

// noteExit and the other unexported methods of this file need mu.
func (r *Reader) noteExit(id string, exit trade.OrderFacts) {
	if exit.AmendedID != "" { // the order that replaces it may keep its name
		old, _ := r.exits.Get(exit.AmendedID)
		exit.ClientID = cmp.Or(exit.ClientID, old.ClientID)
	}
	r.exits.Put(id, exit, keptEntries)
	r.noteName(&exit, id)
}

// noteName notes the ID of the exit that has an order's client ID. With "", an entry has it.
func (r *Reader) noteName(o *trade.OrderFacts, id string) {
	for _, name := range []orderName{{symbol.Key(o.Symbol), o.ClientID}, {"", o.ClientID}} {
		if _, isKnown := r.exitIDs.Get(name); o.ClientID != "" && (id != "" || isKnown) {
			r.exitIDs.Put(name, id, keptEntries)
		}
	}
}

// noteEntry notes the ID of the entry that has a client ID. With "", that ID is unknown.
func (r *Reader) noteEntry(id string, entry *trade.OrderFacts) {
	if entry.ClientID != "" {
		r.entryIDs.Put(orderName{symbol.Key(entry.Symbol), entry.ClientID}, id, keptEntries)
	}
}

// OrderID is [Reader.ExitID] if an exit has the client ID. Otherwise it returns the ID of the symbol's last such entry, or "".
func (r *Reader) OrderID(name, clientID string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	entryID, _ := r.entryIDs.Get(orderName{symbol.Key(name), clientID})
	return cmp.Or(r.exitID(name, clientID), entryID)
}

// ExitID returns the ID of the last exit with a client ID that this node knows, or "". name is its symbol, or "".
func (r *Reader) ExitID(name, clientID string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.exitID(name, clientID)
}

func (r *Reader) exitID(name, clientID string) string {
	id, _ := r.exitIDs.Get(orderName{symbol.Key(name), clientID})
	if exit, ok := r.exits.Get(id); !ok || name != "" && !isSamePair(name, exit.Symbol) {
		return ""
	}
	return id
}

// AmendedExit returns the order that an amendment changes, if this node knows it as one that only reduces or as a spot sale.
func (r *Reader) AmendedExit(change *trade.OrderFacts) (exit trade.OrderFacts, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	exit, ok = r.exits.Get(change.AmendedID)
	return exit, ok && (change.Symbol == "" || isSamePair(change.Symbol, exit.Symbol)) && (change.Side == "" || change.Side == exit.Side) &&
		(change.Kind == "" || (change.Kind == trade.Futures) == (exit.Kind == trade.Futures))
}

// RefreshExits reads the open orders of a symbol for [Reader.AmendedExit], or all of them if name is "". canGoOn means that the node knows
// the exit already.
func (r *Reader) RefreshExits(ctx context.Context, name string, kinds []trade.MarketKind, canGoOn bool) {
	filter := account.Filter{Kinds: kinds}
	if name != "" {
		filter.Symbols = []string{name}
	}
	r.askForExit(ctx, "orders in "+name, Pause, canGoOn, func(ctx context.Context, opened Account) error {
		open, err := opened.OpenOrders(ctx, filter)
		r.mu.Lock()
		defer r.mu.Unlock()
		for i := range open {
			r.noteListed(open[i].ID, open[i].OrderFacts)
		}
		return err
	})
}

func (r *Reader) noteListed(id string, o trade.OrderFacts) {
	if !mayBeExit(&o) {
		r.noteEntry(id, &o)
		if r.exitID(o.Symbol, o.ClientID) != id { // a list need not say that a known exit only reduces
			r.noteName(&o, "")
		}
		return
	}
	if known, ok := r.exits.Get(id); ok && isSamePair(o.Symbol, known.Symbol) {
		o.TriggerWhen = cmp.Or(o.TriggerWhen, known.TriggerWhen) // many lists do not state it
		if known.Effect == trade.Reduces {                       // no list knows whose coins a sale takes
			o.Effect = trade.Reduces
		}
	}
	r.noteExit(id, o)
}
