package gateway

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

// Bots protect a position in several steps. freqtrade enters or cancels its stop, sets the leverage, and then places the new stop. If Warder
// refuses a step in between, the stop is never sent, so that refusal must count as a blocked exit.

const (
	// stepPause is how long after one step of a sequence the next can follow.
	stepPause = time.Minute
	// keptSequences is for how many bots a node certainly follows a sequence, and keptEntryIDs how many IDs of each one's entries it knows.
	keptSequences, keptEntryIDs = 1024, 64
)

// sequences has the state of each bot's sequence. It is safe for concurrent use.
type sequences struct {
	mu  sync.Mutex
	all cache.Generations[sequenceKey, *sequence] // guarded by mu, like the sequences
}

type sequenceKey struct {
	bot identity.Principal
	of  credential.Handle
}

type sequence struct {
	lastStep     time.Time // zero once an exit has passed
	hasCancelled bool      // an order that may have been a stop
	entryIDs     []string  // of the latest entries, with their client IDs
}

// followSequence notes a bot's request. It reports whether the request was refused, and the bot needed it to place a stop. call can be nil.
func (o *order) followSequence(seen *Observed, call *broker.Call) (blocksStop bool) {
	hasPassed := seen.Outcome == protocol.Answered && seen.Verdict != Rejected
	if seen.IsOwn || o.profile == nil || seen.Refusal == nil && (!hasPassed || seen.Purpose == 0 || seen.Purpose == ToPrepare) {
		return false
	}
	_, hasNothingToClose := errors.AsType[risk.NothingToCloseError](seen.Refusal)
	mayProtect := seen.Purpose == ToEnter && slices.ContainsFunc(call.Orders(), o.mayClose) && !hasNothingToClose
	o.sequences.mu.Lock()
	defer o.sequences.mu.Unlock()
	key, now := sequenceKey{seen.Sender, seen.Credential}, o.cfg.Clock()
	s, isKnown := o.sequences.all.Get(key)
	if !isKnown {
		s = &sequence{}
	}
	o.sequences.all.Put(key, s, keptSequences)
	switch {
	case seen.Refusal != nil:
		isStep := seen.Purpose == ToPrepare || mayProtect || seen.Purpose == 0 && s.hasCancelled && seen.Outcome == protocol.Refused && isStepOfAnyKind(call)
		blocksStop = isStep && now.Sub(s.lastStep).Abs() < stepPause && o.holdsPosition(call)
		if blocksStop { // the bot tries again in its next round
			s.lastStep = now
		}
	case seen.IsCancellation:
		if !s.namesEntry(call) {
			s.lastStep, s.hasCancelled = now, true
		}
	case seen.Purpose == ToExit || mayProtect:
		s.lastStep, s.hasCancelled = time.Time{}, false
	default:
		s.noteEntries(call, seen, now)
	}
	return blocksStop
}

// isStepOfAnyKind reports whether a request is a read, or one that Warder cannot parse. The second can be the stop itself.
func isStepOfAnyKind(call *broker.Call) bool { return call == nil || call.Class() == broker.ClassRead }

func (s *sequence) noteEntries(call *broker.Call, seen *Observed, now time.Time) {
	ids := append([]string{seen.Settlement.OrderID}, seen.Settlement.BatchIDs...)
	hasStop := call.LinksOrders()
	for _, f := range call.Orders() {
		ids, hasStop = append(ids, f.ClientID), hasStop || len(f.Attached) > 0
	}
	s.entryIDs = append(s.entryIDs, slices.DeleteFunc(ids, func(id string) bool { return id == "" })...)
	s.entryIDs = slices.Delete(s.entryIDs, 0, max(0, len(s.entryIDs)-keptEntryIDs))
	if !hasStop {
		s.lastStep = now
	}
}

// namesEntry reports whether a cancellation has the ID of an entry among its words.
func (s *sequence) namesEntry(cancellation *broker.Call) bool {
	request := cancellation.Unsigned()
	words := strings.FieldsFunc(request.URL+"&"+string(request.Body), func(r rune) bool { return strings.ContainsRune(`/?&=":,{}[] `, r) })
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(s.entryIDs, word) })
}

// mayClose reports whether an order that is not marked as an exit may be meant as one.
func (o *order) mayClose(f trade.OrderFacts) bool {
	return f.Kind == trade.Futures && f.Side != "" && o.cfg.Risk.Accounts.Holds(o.credential, f.Symbol, trade.OppositeSide(f.Side), false)
}

// holdsPosition reports whether the node knows of a position in the request's symbol, or in any if it names none. call can be nil.
func (o *order) holdsPosition(call *broker.Call) bool {
	name := ""
	if call != nil {
		name = call.Order().Symbol
	}
	isHeld := func(e book.Exposure) bool {
		return e.Value.Sign() > 0 && (name == "" || symbol.Key(e.Symbol) == symbol.Key(name))
	}
	return slices.ContainsFunc(o.cfg.Risk.Accounts.Ledger().Book(o.credential).Exposures(), isHeld) ||
		o.cfg.Risk.Accounts.Holds(o.credential, name, book.Buy, false) || o.cfg.Risk.Accounts.Holds(o.credential, name, book.Sell, false)
}
