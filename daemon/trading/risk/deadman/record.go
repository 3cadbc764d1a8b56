package deadman

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	prefix = "trading-dead-man"
	// credentialDeleted is the failure of a switch whose credential no longer exists.
	credentialDeleted = "cannot set the timer, because the credential was deleted"
)

// record is the replicated state of one credential's switch. It exists only after a limit with a dead-man switch was stored.
type record struct {
	Credential credential.Handle   `json:"credential"`
	Seen       time.Time           `json:"seen,omitzero"`    // the last sign of life on any node
	Timers     []accountspec.Timer `json:"timers,omitempty"` // that may be armed
	// Timeout is the longest one with which any of Timers was armed.
	Timeout time.Duration `json:"timeout,omitempty"`
	Failure string        `json:"failure,omitempty"` // what the leader could not do at its last attempt
}

func keyOf(of credential.Handle) kv.Key { return kv.K(prefix, of.Namespace.String(), of.Name.String()) }

func (k *Keeper) records(ctx context.Context) ([]record, error) {
	return kvread.List[record](ctx, k.cfg.DB, kv.K(prefix))
}

// update changes or creates a record. It deletes one that has neither a sign of life nor timers.
func (k *Keeper) update(ctx context.Context, of credential.Handle, change func(*record)) error {
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		r := record{Credential: of}
		if _, err := kvjson.Find(tx, keyOf(of), &r); err != nil {
			return err
		}
		if change(&r); r.Seen.IsZero() && len(r.Timers) == 0 {
			tx.Delete(keyOf(of))
			return nil
		}
		return kvjson.Put(tx, keyOf(of), r)
	})
}

// Failures describes each switch whose timers the leader could not set at its last attempt. It includes only the credentials that isShown selects.
func (k *Keeper) Failures(ctx context.Context, isShown func(credential.Handle) bool) (failures []string) {
	records, _ := k.records(ctx) // a node that cannot read its records reports that as a problem of its own
	for _, r := range records {
		if r.Failure != "" && isShown(r.Credential) {
			next := "check the key's rights and the open orders at the exchange"
			if r.Failure == credentialDeleted {
				next = "an armed timer cancels the open orders, so check them at the exchange"
			}
			failures = append(failures, fmt.Sprintf("the dead-man switch of %s %s; %s", r.Credential, r.Failure, next))
		}
	}
	return failures
}
