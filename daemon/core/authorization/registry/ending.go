package registry

import (
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/keystore/kv"
)

// Ending says that one caller has made each revocation and disabling that took an identity from one epoch to another.
type Ending struct {
	Caller identity.Principal `json:"caller"`
	From   uint64             `json:"from"`
	To     uint64             `json:"to"`
}

// By returns the registry for the revocations of one caller. It records the caller, so that a restore can undo an intruder's work.
func (r *Registry) By(caller identity.Principal) *Registry {
	own := *r
	own.caller = caller
	return &own
}

// noteEnding records who has changed an identity's epoch, and requests a backup, so that a restore can learn of the change.
func (r *Registry) noteEnding(tx *kv.Tx, i *Identity, formerEpoch uint64) {
	if i.Epoch == formerEpoch || r.caller == (identity.Principal{}) {
		return
	}
	if i.EndedBy.Caller != r.caller || i.EndedBy.To != formerEpoch {
		i.EndedBy = Ending{Caller: r.caller, From: formerEpoch}
	}
	i.EndedBy.To = i.Epoch
	backup.Request(tx)
}

// wasEndedOnlyBy reports whether the identity was revoked or disabled after an epoch, and each time by one caller.
func (i Identity) wasEndedOnlyBy(caller identity.Principal, epoch uint64) bool {
	if i.EndedBy.Caller != caller || i.EndedBy.To != i.Epoch {
		return false
	}
	return i.EndedBy.From <= epoch && epoch < i.Epoch
}

// CatchUp gives the identity the epoch that it has in another state, unless its own is later.
func (i *Identity) CatchUp(other Identity) {
	if other.Epoch >= i.Epoch {
		i.Epoch, i.EndedBy = other.Epoch, other.EndedBy
	}
}
