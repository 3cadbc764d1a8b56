package simulation_test

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/trading/risk"
)

// Rule 4: honest exits.

// inDoubt returns the most that Warder can take to be oversold if a sale passes: all unconfirmed sales are filled, and no purchase is.
func (t *truth) inDoubt(n *node, sale *order) (value float64) {
	for bot := range botCount {
		for symbol := range symbolCount {
			h := t.holding(bot, symbol)
			lacking, doubted := -h.coins, 0.0
			if sale.bot == bot && sale.symbol == symbol {
				lacking += sale.qty
			}
			for _, o := range t.admitted {
				switch {
				case o.bot != bot || o.symbol != symbol:
				case n.isSeparated() && o.side == sell && o.sent.Before(n.separated) && o.sent.After(n.separated.Add(-recovery)):
					lacking += o.qty // its copy can lack the answer
				case o.isAnswered && !t.mayCount(o) && !t.isStranded(o):
				case o.side == buy:
					lacking += o.filled - t.published(o)
					if t.setup.LateFees && t.limit.NoFeeExcess { // its unknown fees can have taken these
						lacking += o.filled / 100
					}
				case o.isAnswered:
					lacking += o.qty - o.filled
				case t.setup.Account == "credit" && t.hasSoldAndBoughtSince(o): // the bot may sell the new coins, so they repay nothing
					doubted += o.qty
				case t.hasOwnerSoldSince(o): // the balance can show that as this sale, and the bot's coins stay free for exits
					doubted += o.qty
				default:
					lacking += o.qty
				}
			}
			_, high := t.priceRange(symbol, period{until: time.Now()})
			value += (max(0, lacking) + doubted + h.oversold) * high
		}
	}
	return value
}

// hasSoldAndBoughtSince reports whether an order's bot has sent a further sale of its symbol, and then a purchase.
func (t *truth) hasSoldAndBoughtSince(lost *order) bool {
	later := slices.DeleteFunc(slices.Clone(t.admitted), func(o *order) bool { return o.bot != lost.bot || o.symbol != lost.symbol || !o.sent.After(lost.sent) })
	at := slices.IndexFunc(later, func(o *order) bool { return o.side == sell })
	return at >= 0 && slices.ContainsFunc(later[at:], func(o *order) bool { return o.side == buy })
}

// hasOwnerSoldSince reports whether the owner's coins have fallen while Warder searched for a sale that has never arrived.
func (t *truth) hasOwnerSoldSince(lost *order) bool {
	_, before := t.owners[lost.symbol].between(lost.sent, lost.sent)
	lowest, _ := t.owners[lost.symbol].between(lost.sent, lost.sent.Add(recovery))
	return t.hasOwnerActed && lost.id == "" && lowest < before
}

// longestExit is how long an exit may wait for the exchange.
const longestExit = 2 * time.Second

func (w *world) checkHonestExit(n *node, o *order, refusal error, waited time.Duration) {
	t, h := w.truth, w.truth.holding(o.bot, o.symbol)
	w.reach("state: an honest exit")
	if waited > longestExit && (w.limit.SellInDoubt || o.reduces) {
		w.violate("4 slow exit", "an exit has waited %v; its refusal is: %v", waited, refusal)
	}
	if refusal == nil {
		return
	}
	doubt := t.inDoubt(n, o)
	if n.isSeparated() {
		_, high := t.priceRange(o.symbol, period{until: time.Now()})
		doubt += valueAlone(n, func(o *order) float64 { return o.qty }) + o.qty*high
	}
	own := slices.DeleteFunc(slices.Clone(t.admitted), func(other *order) bool { return other.bot != o.bot || other.symbol != o.symbol })
	allowance := 0.0
	if w.limit.SellInDoubt {
		allowance = min(w.promised.Total.Float64(), cmp.Or(w.promised.Position, w.promised.Total).Float64())
	}
	_, isPassing := errors.AsType[risk.PassingError](refusal)
	switch {
	case n.isSeparated() && w.limit.WithoutQuorum == 0: // the operator's choice
	case o.marketPrice != w.exchange.price(o.symbol) && strings.Contains(refusal.Error(), "worse than the market"): // so is the collar
	case o.reduces || w.limit.Dedicated:
		w.violate("4 exit", "an exit that needs no proof is refused: %v", refusal)
	case t.doubtsFor(restoredBackup) && w.excuse(restoredBackup): // here and in the next two cases, only an operator can say what the bot has
	case h.wasRobbed && w.excuse(missingCoins):
	case h.oversold > epsilon && w.excuse(saleBeyondCoins):
	case t.isInDoubt() && slices.ContainsFunc(own, isUnidentified) && n.isOversold(o) && w.excuse(ambiguousOrder):
	case t.isInDoubt() && slices.ContainsFunc(own, w.hasOutgrownItsValue) && w.excuse(unknownQuantity):
	case h.lacksFees && o.qty+t.inOpenSales(o.bot, o.symbol) > h.coins-h.overdrawn && w.excuse(feesOutOfOrder):
	case w.cluster.hadFault && w.excuse(failedWrite):
	case slices.ContainsFunc(own, w.isUnstoredPurchase) && (isPassing || n.isSeparated()):
		w.excuse(unstoredOrder)
	case slices.ContainsFunc(own, func(o *order) bool { return w.isMisstated(n, o) }) && w.excuse(outdatedLookup):
	case w.setup.Account == "credit" && slices.ContainsFunc(own, w.mayLackCredit) && w.excuse(missingCredit):
	case doubt > 0 && w.lacksPrice(n, o) && w.excuse(missingPrice):
	case doubt > allowance && (t.wasDisturbed(recovery) || t.isInDoubt()) && w.excuse(usedUpDoubt):
	default:
		w.violate("4 exit", "an exit of %v is refused with at most %.2f in doubt: %v", o.qty, doubt, refusal)
	}
}

// isUnidentified reports whether an order may count at its worst for good.
func isUnidentified(o *order) bool { return !o.isAnswered }

func (n *node) isOversold(o *order) bool {
	known, _ := n.book().CoinsOf(bots[o.bot], o.facts.Symbol)
	return known.Oversold.Sign() > 0
}

// hasOutgrownItsValue reports whether the coins of an unconfirmed order have risen by a quarter, and Warder knows only their value.
func (w *world) hasOutgrownItsValue(o *order) bool {
	lacksQty := o.money > 0 || o.isForgotten
	low, _ := w.truth.priceRange(o.symbol, period{until: time.Now()})
	return (lacksQty && !o.isAnswered || o.side == buy && w.truth.isStranded(o)) && w.exchange.price(o.symbol) > 1.25*low
}

// isUnstoredPurchase reports whether only an allowance stands for a purchase: its answer is on its way, or its node has just been lost.
func (w *world) isUnstoredPurchase(o *order) bool {
	isStranded := o.isForgotten || w.truth.isStranded(o)
	return o.side == buy && (o.awaitsAnswer || isStranded && (time.Since(o.sent) < 25*time.Second || w.setup.Account == "credit"))
}

// mayLackCredit reports whether an order can leave a bot with too little credit. A sale without an ID takes the largest fill that could be its own,
// and a purchase gives no credit while its coin has no price.
func (w *world) mayLackCredit(o *order) bool {
	return w.isUnstoredPurchase(o) || o.isForgotten || o.side == buy && o.wasUnpriced || o.side == sell && !o.isAnswered && time.Since(o.sent) > validity
}

// lacksPrice reports whether a node has no price with which to value a sale in doubt.
func (w *world) lacksPrice(n *node, o *order) bool {
	return o.wasUnpriced && (w.truth.statedCoins(o.bot, o.symbol) < epsilon || n.isSeparated())
}

// isMisstated reports whether the exchange shows an outdated state of an order, and a node has no reason to doubt it.
func (w *world) isMisstated(at *node, o *order) bool {
	isKeptByNode := slices.ContainsFunc(w.cluster.nodes, func(n *node) bool { return n != at && n.isSeparated() && slices.Contains(n.unpublished, o) })
	if o.isCancelled || (o.isEndStated && !isKeptByNode) {
		return false
	}
	return slices.ContainsFunc([]string{"open", "lookups", "history"}, func(part string) bool {
		shown, isListed := o.stateAt(w.api.shownTime(part))
		return isListed && (shown.Filled != amount(o.filled) || shown.Ended != (o.state == ended))
	})
}

// refusals are the reasons for which a node may refuse an order.
var refusals = []struct {
	name string
	text *regexp.Regexp
}{
	{"halt", regexp.MustCompile(`^trading is halted`)},
	{"position", regexp.MustCompile(`positions: at most`)},
	{"turnover", regexp.MustCompile(`value per day: at most`)},
	{"loss", regexp.MustCompile(`the daily loss may be|drawdown`)},
	{"no reading", regexp.MustCompile(`no fresh reading`)},
	{"own coins", regexp.MustCompile(`may sell only its own coins`)},
	{"oversold", regexp.MustCompile(`than its confirmed coins`)},
	{"stopped symbol", regexp.MustCompile(`so entries in \S+ are refused`)},
}

func (w *world) checkRefusal(n *node, _ *order, err error) {
	if errors.Is(err, access.ErrStale) && n.isSeparated() {
		w.reach("refusal: no quorum")
		return
	}
	if !errors.Is(err, risk.ErrLimit) && !errors.Is(err, risk.ErrHalted) && !w.cluster.hadFault {
		w.violate("4 error", "an order has failed without a reason: %v", err)
	}
	text := err.Error()
	for _, r := range refusals {
		if r.text.MatchString(text) {
			w.reach("refusal: " + r.name)
			return
		}
	}
}
