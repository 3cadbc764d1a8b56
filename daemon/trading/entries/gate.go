// Package entries applies the two settings of a limit that suit bots which trade rarely: --approve-above and --no-repeats.
//
// An entry is an order that can increase a position. The [Gate] sees it after all other bounds have admitted it, and never sees an exit.
// Each entry waits for one transaction of the cluster, so both rules hold over all nodes.
//
// Clients wait about ten seconds, and prices move. So an entry that needs an approval is neither held nor replayed:
//
//	[Gate.Admit] refuses it ─► [Gate.Ask] stores a request ─► a person approves ─► the bot sends it again ─► [Gate.Admit] uses the approval
//
// Asking is a step of its own, because a refused entry may still pass as an exit.
package entries

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/requests/approval"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// repeatPause is how long an entry keeps an identical one out.
	repeatPause = time.Minute
	// giveBackTimeout is short, because an exit may wait behind the entry.
	giveBackTimeout = time.Second
)

// Config configures a Gate. Every field is required.
type Config struct {
	DB        *kv.DB
	Approvals *approval.Store
	// Worth values an order at the last price. It fails unless the exchange lists the order's symbol.
	Worth  func(context.Context, credential.Handle, trade.OrderFacts) (money.Amount, error)
	Clock  func() time.Time
	Logger *slog.Logger
}

// Gate admits entries. It is safe for concurrent use.
type Gate struct{ cfg Config }

// New returns a gate.
func New(cfg Config) *Gate { return &Gate{cfg} }

// Applies reports whether one of the limits needs the gate.
func Applies(limits []*risk.Limit) bool {
	return slices.ContainsFunc(limits, func(l *risk.Limit) bool { return l.NoRepeats || !l.ApproveAbove.IsZero() })
}

// Pass is what the entries of one request have used.
type Pass struct {
	// Approval is the hash of the approved request that one of them has used, or "".
	Approval string

	gate    *Gate
	request *risk.Request
	limits  []*risk.Limit
	now     time.Time
	added   []addition
	once    sync.Once
}

// addition is what a pass has added to one record.
type addition struct {
	key kv.Key
	count
}

// Admit counts the entries of a request, or refuses all of them. The limits must have set their values. A refusal wraps
// [risk.ErrLimit], and changes nothing.
func (g *Gate) Admit(ctx context.Context, r *risk.Request, limits []*risk.Limit, entries []trade.OrderFacts) (pass *Pass, err error) {
	admit := func(tx *kv.Tx) error {
		pass = &Pass{gate: g, request: r, limits: limits, now: g.cfg.Clock()}
		for i := range entries {
			if err := pass.checkRepeat(tx, &entries[i]); err != nil {
				return err
			}
			if err := pass.countOrUseApproval(tx, &entries[i]); err != nil {
				return err
			}
		}
		return nil
	}
	err = g.cfg.DB.Update(ctx, admit)
	if errors.Is(err, risk.ErrLimit) && g.cfg.DB.Barrier(ctx) == nil { // another node may just have stored the approval
		err = g.cfg.DB.Update(ctx, admit)
	}
	if err != nil {
		return nil, err
	}
	return pass, nil
}

// checkRepeat refuses an entry that the bot has sent within repeatPause, and otherwise notes it.
func (p *Pass) checkRepeat(tx *kv.Tx, o *trade.OrderFacts) error {
	at := slices.IndexFunc(p.limits, func(l *risk.Limit) bool { return l.NoRepeats })
	if at < 0 || o.Qty.IsZero() && o.QuoteQty.IsZero() || mayBeExit(p.request.Profile, o) {
		return nil
	}
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %s %s %s %q", o.Symbol, o.Kind, o.Side, o.Qty, o.QuoteQty, o.Price, o.Trigger))
	key := keyOf(p.request.Credential, p.request.Principal, fmt.Sprintf("%x", digest[:16]))
	earlier, err := readCount(tx, key, p.now)
	if err != nil {
		return err
	}
	if wait := earlier.Until.Sub(p.now); wait > 0 {
		return p.limits[at].Refusal(fmt.Errorf("the same entry was sent less than a minute ago, and may have been filled; this one was not sent; "+
			"check your orders, and if you want a second one, send it again in %d s", (wait+time.Second-1)/time.Second))
	}
	return p.add(tx, key, count{Until: p.now.Add(repeatPause), Value: money.Int(1)})
}

// mayBeExit reports whether an order counts as an entry only because Warder recognizes no exit in its market.
func mayBeExit(p *broker.Profile, o *trade.OrderFacts) bool {
	if o.Kind == trade.Spot {
		return o.Side == "sell" && !p.Account.FollowsSpot()
	}
	return !p.TakesStakes() && (!p.RecognizesExits() || slices.Contains(p.NoExits, o.Kind))
}

// countOrUseApproval adds an entry to the unapproved ones of the hour. If one of the limits has no room for it, it needs an approval.
func (p *Pass) countOrUseApproval(tx *kv.Tx, o *trade.OrderFacts) error {
	var keys []kv.Key
	for _, l := range p.limits {
		if l.ApproveAbove.IsZero() {
			continue
		}
		key := hourKey(l)
		used, err := readCount(tx, key, p.now)
		if err != nil {
			return err
		}
		if l.ApproveAbove.Less(used.Value.Add(o.ExpectedValue())) {
			return p.useApproval(tx, &unapprovedError{request: p.request, limit: l, order: *o, used: used.Value})
		}
		keys = append(keys, key)
	}
	for _, key := range keys {
		if err := p.add(tx, key, count{Until: p.now.Truncate(time.Hour).Add(time.Hour), Value: o.ExpectedValue()}); err != nil {
			return err
		}
	}
	return nil
}

func (p *Pass) useApproval(tx *kv.Tx, entry *unapprovedError) error {
	latest, err := approval.LatestEntry(tx, p.request.Principal)
	if err != nil {
		return err
	}
	if !entry.isCoveredBy(latest) || p.gate.cfg.Approvals.State(latest) != approval.Approved {
		return entry.limit.Refusal(entry)
	}
	p.Approval = latest.Hash
	return latest.SetUsed(tx, true)
}

// add adds a value to a record. A record that is in force keeps its end.
func (p *Pass) add(tx *kv.Tx, key kv.Key, more count) error {
	sum, err := readCount(tx, key, p.now)
	if err != nil {
		return err
	}
	if sum.Until.IsZero() {
		sum.Until = more.Until.UTC()
	}
	sum.Value = sum.Value.Add(more.Value)
	p.added = append(p.added, addition{key, count{Until: sum.Until, Value: more.Value}})
	return kvjson.Put(tx, key, sum)
}

// GiveBack undoes the pass, because the request was not sent, or because the exchange has rejected it. An approval admits one attempt, so
// it stays used if the request was sent. Further calls have no effect.
func (p *Pass) GiveBack(isSent bool) {
	p.once.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), giveBackTimeout)
		defer cancel()
		if err := p.gate.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return p.giveBack(tx, isSent) }); err != nil {
			p.gate.cfg.Logger.Warn("an entry that was not placed may still count", "identity", p.request.Principal, "error", err)
		}
	})
}

func (p *Pass) giveBack(tx *kv.Tx, isSent bool) error {
	for _, added := range p.added {
		sum, err := readCount(tx, added.key, p.now)
		if err != nil {
			return err
		}
		if !sum.Until.Equal(added.Until) { // a later hour or entry has replaced the record
			continue
		}
		sum.Value = sum.Value.Sub(added.Value)
		if sum.Value.Sign() <= 0 {
			tx.Delete(added.key)
		} else if err := kvjson.Put(tx, added.key, sum); err != nil {
			return err
		}
	}
	if isSent || p.Approval == "" {
		return nil
	}
	latest, err := approval.LatestEntry(tx, p.request.Principal)
	if err != nil || latest.Hash != p.Approval {
		return err
	}
	return latest.SetUsed(tx, false)
}
