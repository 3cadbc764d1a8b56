package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// countsMarker precedes the turnover in the text of an audit record. Records of releases before 0.9.0 have it only there.
const countsMarker = "; counts "

// heldQuota is the turnover that a process had reserved and not spent at its last transaction. Whatever it has spent since is in its audit
// log from Index on, because no order leaves a node before its record is on disk.
type heldQuota struct {
	Log     string       `json:"log"` // its origin
	Index   uint64       `json:"index"`
	Windows []heldWindow `json:"windows"`
}

type heldWindow struct {
	Rate   Rate         `json:"rate"`
	Number int64        `json:"number"`
	Left   money.Amount `json:"left"`
}

// noteHeld writes into the usage record what this process will hold after a transaction. It drops the notes whose windows have ended.
func (a *quotaAccount) noteHeld(t *usageUpdate, l *Limit, u *usage, now time.Time) {
	maps.DeleteFunc(u.Held, func(process string, h heldQuota) bool { return process == a.process || !h.isCurrent(now) })
	if !l.CountFills || a.log == nil || a.log.Mode() != audit.Durable {
		return
	}
	held := heldQuota{Log: a.log.Origin().String(), Index: a.log.Size()} // first, so that an order is subtracted twice rather than never
	left := maps.Clone(t.reserved)
	a.mu.Lock()
	for s, p := range a.parts {
		left[s] = left[s].Add(p.left).Add(p.surplus).Sub(t.returned[s])
	}
	a.mu.Unlock()
	for s, amount := range left {
		if s.rate.isTurnover() && amount.Sign() > 0 {
			held.Windows = append(held.Windows, heldWindow{s.rate, s.number, amount})
		}
	}
	if len(held.Windows) > 0 {
		u.Held[a.process] = held
	}
}

func (h *heldQuota) isCurrent(now time.Time) bool {
	return slices.ContainsFunc(h.Windows, func(w heldWindow) bool { return rateWindow{w.Rate, w.Number}.end().After(now) })
}

// ReturnCrashed gives back the turnover that earlier processes of this node have reserved and not spent. [Controls.Run] calls it.
func (q *Quotas) ReturnCrashed(ctx context.Context) error {
	current, err := q.rules.current(ctx)
	if err != nil || q.log == nil {
		return err
	}
	for scope := range current.limits {
		var u *usage
		if err := q.db.View(ctx, func(tx *kv.Tx) (err error) { u, err = readUsage(tx, scope.key(usagePrefix)); return err }); err != nil {
			return err
		}
		for process, held := range u.Held {
			isOfEarlierProcess := process != q.process && held.Log == q.log.Origin().String() && held.Index <= q.logStart
			if isOfEarlierProcess && held.isCurrent(q.clock()) {
				err = errors.Join(err, q.returnHeld(ctx, scope, process, held.Index))
			}
		}
	}
	return err
}

func (q *Quotas) returnHeld(ctx context.Context, scope limitScope, process string, from uint64) error {
	spent, err := q.spentSince(ctx, scope, from)
	if errors.Is(err, audit.ErrDeleted) { // the reservation stays spent
		return nil
	} else if err != nil {
		return fmt.Errorf("read what the node had spent of the limit of %s: %w", scope, err)
	}
	return q.db.Update(ctx, func(tx *kv.Tx) error {
		u, err := readUsage(tx, scope.key(usagePrefix))
		if err != nil || u.Held[process].Log == "" || u.Held[process].Index != from {
			return err
		}
		for _, w := range u.Held[process].Windows {
			if s := (rateWindow{w.Rate, w.Number}); spent.Less(w.Left) && !u.hasDroppedWindow(s) {
				u.add(s, spent.Sub(w.Left))
			}
		}
		delete(u.Held, process)
		return kvjson.Put(tx, scope.key(usagePrefix), u)
	})
}

// spentSince returns the value of the entries that earlier processes have admitted under a limit, from an index of the audit log on.
func (q *Quotas) spentSince(ctx context.Context, scope limitScope, from uint64) (spent money.Amount, err error) {
	for entry, err := range q.log.Range(from, q.logStart) {
		var r verify.Record
		if err == nil {
			err = errors.Join(ctx.Err(), r.UnmarshalBinary(entry.Leaf))
		}
		if err != nil {
			return spent, err
		}
		if r.Decision != verify.Allow || r.Resource.Namespace != scope.credential.Namespace.String() || r.Resource.Name != scope.credential.Name.String() ||
			scope.identity != (identity.Principal{}) && r.Principal != scope.identity.String() {
			continue
		}
		value, err := turnoverOf(r)
		if err != nil {
			return spent, fmt.Errorf("record %d: %w", entry.Index, err)
		}
		spent = spent.Add(value)
	}
	return spent, nil
}

// turnoverOf returns what an allowed request has spent. One that no limit has counted has spent nothing.
func turnoverOf(r verify.Record) (money.Amount, error) {
	var text string
	for _, input := range r.Inputs {
		if input.Name == verify.NoteTurnover {
			text = input.Text
			break
		}
		if input.Name == verify.NoteLimits {
			_, text, _ = strings.Cut(input.Text, countsMarker)
		}
	}
	value, isNumber := money.ParsePlain(cmp.Or(text, "0"))
	if !isNumber {
		return value, fmt.Errorf("its turnover is %q", text)
	}
	return value, nil
}

// awaitCrashedQuota calls ReturnCrashedQuota until it succeeds. It fails while the node is sealed or has no quorum.
func (q *Quotas) awaitCrashedQuota(ctx context.Context) {
	backoff := wait.Backoff{First: timing.Tick, Max: timing.Idle}
	for pause := backoff.First; q.ReturnCrashed(ctx) != nil; pause = backoff.Next(pause) {
		if wait.Sleep(ctx, pause) != nil {
			return
		}
	}
}
