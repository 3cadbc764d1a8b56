package review

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// ownTransferTime is how long after a transfer through Warder an outflow can be Warder's. The exchanges' lists do not name the request.
	ownTransferTime = time.Hour
	// noteDelay is the time in which a node stores that it has allowed a transfer.
	noteDelay = 2 * time.Second
	// undatedTime is how long an outflow without a time is remembered after it was last listed.
	undatedTime = 48 * time.Hour
	// maxOutflows bounds the remembered outflows of an account.
	maxOutflows = 500
	// maxSingleOutflows is how many outflows of one review get an alert each. Further ones are summed up by asset.
	maxSingleOutflows = 20

	transferPrefix = "watch-transfer"
)

const outflowOverlap = 10 * time.Minute

func (v *review) reviewOutflows(ctx context.Context) error {
	last := &v.known.OutflowsRead
	if v.pace.IsCrowded && !v.isDue(v.pace.Turn, *last) {
		return try(ctx, "the withdrawals", func(ctx context.Context) error {
			return v.readOutflows(ctx, v.client.Withdrawals, v.startOf(outflowOverlap, *last))
		})
	}
	return v.catchUp(ctx, "the withdrawals and transfers", last, outflowOverlap, func(ctx context.Context, since time.Time) error {
		return v.readOutflows(ctx, v.client.Outflows, since)
	})
}

func (v *review) readOutflows(ctx context.Context, list func(context.Context, time.Time) ([]trade.Outflow, error), since time.Time) error {
	known := &v.known
	outflows, err := list(ctx, since)
	seen, oldest := map[string]time.Time{}, v.startOf(outflowOverlap, known.OutflowsRead)
	maps.Copy(seen, known.Outflows)
	maps.DeleteFunc(seen, func(_ string, at time.Time) bool { return at.Before(oldest) })
	var unknown []trade.Outflow
	for _, o := range outflows {
		name, isDated := o.Asset+" "+o.ID, !o.Time.IsZero()
		_, isSeen := seen[name]
		if isDated && o.Time.Before(since) {
			continue
		}
		if !isSeen && len(seen) >= maxOutflows {
			if err == nil {
				err = fmt.Errorf("there are more than %d", maxOutflows)
			}
			continue
		}
		seen[name] = cmp.Or(o.Time, v.now.Add(undatedTime))
		if !isSeen && (isDated || !known.OutflowsRead.IsZero()) {
			unknown = append(unknown, o)
		}
	}
	if failed := v.judgeOutflows(ctx, unknown); failed != nil {
		return failed // they stay unknown
	}
	known.Outflows = seen
	return err
}

func (v *review) judgeOutflows(ctx context.Context, outflows []trade.Outflow) error {
	if len(outflows) == 0 {
		return nil
	}
	if wait.Sleep(ctx, noteDelay) != nil {
		return ctx.Err()
	}
	own, err := kvread.View(ctx, v.cfg.DB, func(tx *kv.Tx) (time.Time, error) { return readOwnTransfer(tx, v.account.Credential.Namespace) })
	if err != nil {
		return err
	}
	type group struct {
		kind  detect.Kind
		asset string
	}
	further := map[group][]trade.Outflow{}
	for i, o := range outflows {
		g := group{detect.ForeignTransfer, o.Asset}
		if cmp.Or(o.Time, v.now).Before(own.Add(ownTransferTime)) {
			g.kind = detect.Outflow
		}
		if i < maxSingleOutflows {
			v.reportOutflows(g.kind, outflows[i:i+1])
		} else {
			further[g] = append(further[g], o)
		}
	}
	for g, all := range further {
		v.reportOutflows(g.kind, all)
	}
	return nil
}

// reportOutflows reports outflows of one asset in an alert of their own.
func (v *review) reportOutflows(kind detect.Kind, outflows []trade.Outflow) {
	var sum money.Amount
	for _, o := range outflows {
		sum = sum.Add(o.Amount)
	}
	first, origin := outflows[0], ", which did not come through Warder; usually all do."
	if kind == detect.Outflow {
		origin = ". Warder has allowed a transfer in the namespace at about that time, and cannot tell whether it is this one."
	}
	v.findings = append(v.findings, detect.Finding{
		Kind: kind, Credential: v.account.Credential.String(), Moved: first.Asset,
		Event: detect.Shorten(first.Asset) + " " + detect.Shorten(first.ID), Time: v.now,
		Summary: fmt.Sprintf("%s %s left the account of %s by the withdrawal or transfer %s%s%s", sum, first.Asset, v.account.Credential, first.ID, detect.AndMore(len(outflows)), origin),
	})
}

// Transfers has, by namespace, when this node has last allowed a transfer. The times are rounded up to a minute, to save writes.
type Transfers struct {
	db               *kv.DB
	clock            func() time.Time
	mu               sync.Mutex
	stored, unstored map[identity.Name]time.Time // guarded by mu
}

// NewTransfers returns a node's transfers. They are safe for concurrent use.
func NewTransfers(db *kv.DB, clock func() time.Time) *Transfers {
	return &Transfers{db: db, clock: clock, stored: map[identity.Name]time.Time{}, unstored: map[identity.Name]time.Time{}}
}

func readOwnTransfer(tx *kv.Tx, namespace identity.Name) (last time.Time, err error) {
	_, err = kvjson.Find(tx, kv.K(transferPrefix, namespace.String()), &last)
	return last, err
}

// NoteTransfer notes that the node has allowed a request that can move money out of a namespace's accounts. It does not block, and reports
// whether [Transfers.StoreTransfers] has work.
func (t *Transfers) NoteTransfer(namespace identity.Name) bool {
	at := t.clock().UTC().Truncate(time.Minute).Add(time.Minute)
	t.mu.Lock()
	defer t.mu.Unlock()
	if !at.After(t.stored[namespace]) {
		return false
	}
	t.unstored[namespace] = at
	return true
}

// StoreTransfers tells the cluster what [Transfers.NoteTransfer] has noted. Call it at once, and again after an error.
func (t *Transfers) StoreTransfers(ctx context.Context) error {
	t.mu.Lock()
	noted := maps.Clone(t.unstored)
	t.mu.Unlock()
	for namespace, at := range noted {
		err := t.db.Update(ctx, func(tx *kv.Tx) error {
			last, err := readOwnTransfer(tx, namespace)
			if err != nil || !at.After(last) {
				return err
			}
			return kvjson.Put(tx, kv.K(transferPrefix, namespace.String()), at)
		})
		if err != nil {
			return fmt.Errorf("store the time of a transfer: %w", err)
		}
		t.mu.Lock()
		if t.stored[namespace] = at; t.unstored[namespace].Equal(at) {
			delete(t.unstored, namespace)
		}
		t.mu.Unlock()
	}
	return nil
}

func (r *Reviewer) deleteOldTransfers(ctx context.Context) error {
	return r.cfg.DB.DeleteIf(ctx, kv.K(transferPrefix), func(value []byte) bool {
		last, err := kvjson.Decode[time.Time](value)
		return err != nil || r.cfg.SteadyClock().Sub(last) > detect.MaxReviewGap+ownTransferTime
	})
}
