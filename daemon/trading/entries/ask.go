package entries

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/approval"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

// ErrApproval is the cause of a refusal that a person's approval ends.
var ErrApproval = problem.Public(problem.ApprovalRequired, "a person must approve the entry")

// leeway times its value is what the approval of an entry admits, because prices move while the bot waits.
var leeway = money.FromUnits(1.05e8)

// lookupTimeout bounds the wait for the price that shows that a symbol exists.
const lookupTimeout = time.Second

// unapprovedError describes an entry that needs an approval.
type unapprovedError struct {
	request *risk.Request
	limit   *risk.Limit
	order   trade.OrderFacts
	used    money.Amount
}

func (e *unapprovedError) Error() string {
	return fmt.Sprintf("%v: the entries of an hour may have a value of %s without approval, of which %s is used, and this one has %s",
		ErrApproval, e.limit.ApproveAbove, e.used, e.order.ExpectedValue())
}

func (e *unapprovedError) Unwrap() error { return ErrApproval }

func (e *unapprovedError) side() string {
	if trade.OppositeSide(e.order.Side) == "" {
		return ""
	}
	return e.order.Side
}

// isCoveredBy reports whether the approval of a request would admit the entry.
func (e *unapprovedError) isCoveredBy(r approval.Request) bool {
	if r.Entry == nil {
		return false
	}
	highest, isNumber := money.ParsePlain(r.Entry.HighestValue)
	coversValue := isNumber && !highest.Less(e.order.ExpectedValue())
	isSameEntry := r.Entry.Symbol == e.order.Symbol && r.Entry.Market == string(e.order.Kind) && r.Entry.Side == e.side()
	return coversValue && isSameEntry && r.Credential() == e.request.Credential.Resource()
}

// Ask takes the final refusal of an order. If an approval would end it, Ask stores or finds the request, and returns the refusal with the
// bot's next step, and the request's hash. It returns any other refusal unchanged.
func (g *Gate) Ask(ctx context.Context, refusal error) (hash string, explained error) {
	e, isUnapproved := errors.AsType[*unapprovedError](refusal)
	_, isPassing := errors.AsType[risk.PassingError](refusal)
	if !isUnapproved || isPassing { // the order may yet prove to be an exit
		return "", refusal
	}
	entry := approval.Entry{
		Symbol: e.order.Symbol, Label: g.labelOf(ctx, e), Market: string(e.order.Kind), Side: e.side(), Value: e.order.ExpectedValue().String(),
		HighestValue: trade.RoundUp(e.order.ExpectedValue().Mul(leeway)).String(), Currency: e.limit.CurrencyAt(e.request.Profile),
	}
	var open approval.Request
	err := g.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		open, err = g.cfg.Approvals.AddEntry(tx, e.request.Principal, e.request.Credential.Resource(), entry)
		return err
	})
	if err != nil {
		g.cfg.Logger.WarnContext(ctx, "cannot store the request for an entry's approval", "identity", e.request.Principal, "error", err)
		return "", fmt.Errorf("%w; it was not sent, and Warder could not ask for the approval; send it again", refusal)
	}
	until := open.Expires.UTC().Format(time.RFC3339)
	if !e.isCoveredBy(open) {
		return "", fmt.Errorf("%w; it was not sent, and nobody was asked, because your request %s to %s is open until %s; a bot has one at a time",
			refusal, open.Hash, open.Entry, until)
	}
	next := []string{
		fmt.Sprintf("it was not sent; request %s waits until %s", open.Hash, until),
		fmt.Sprintf("send the order again within %.0f minutes of the approval", approval.EntryUse.Minutes()),
	}
	if open.Entry.IsQuiet() {
		next = append(next, "your owner gets no message, because an earlier request was rejected or not answered")
	}
	return open.Hash, fmt.Errorf("%w; %s", refusal, strings.Join(next, "; "))
}

// labelOf returns a name for the entry's symbol that the bot has not made up: the limit or the exchange lists it.
func (g *Gate) labelOf(ctx context.Context, e *unapprovedError) string {
	traded := symbol.ParseEntry(e.order.Symbol)
	at := slices.IndexFunc(e.limit.Symbols, func(name string) bool {
		return name == e.order.Symbol || !symbol.IsPattern(name) && symbol.ParseEntry(name).Names(traded, e.order.Kind == trade.Futures)
	})
	if at >= 0 {
		return e.limit.Symbols[at]
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	one := trade.OrderFacts{Symbol: e.order.Symbol, Kind: e.order.Kind, Market: e.order.Market, Qty: money.Int(1), QtyInCoins: true}
	if _, err := g.cfg.Worth(ctx, e.request.Credential, one); err == nil {
		return e.order.Symbol
	}
	return "a symbol without a known price"
}
