package policy

import (
	"errors"
	"time"

	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
)

// This file remembers the grants that have been ended, so that a folder's old file cannot bring the access back.

const disallowedPrefix = "policy-disallowed" // namespace, name → an empty JSON object

// ErrDisallowed refuses a plan that would store such a policy again.
var ErrDisallowed = problem.Public(problem.IllegalState,
	"warder secret disallow or warder policy revoke has ended this access, or it has ended with its secret",
	problem.Hint("delete the policy's file; to give the access back, run warder secret allow or warder policy grant"))

// followDisallowed keeps the record of one write's policy up to date. old is the stored policy's record, or nil.
func (w Write) followDisallowed(tx *kv.Tx, old []byte) error {
	key := kv.K(disallowedPrefix, w.Namespace.String(), w.ID.String())
	if w.Deletes {
		w.noteDisallowed(tx, key, old)
		return nil
	}
	_, _, err := tx.Get(key)
	switch {
	case errors.Is(err, kv.ErrNotFound):
		return nil
	case err != nil:
		return err
	case w.IsStep && old == nil:
		return ErrDisallowed
	}
	tx.Delete(key)
	return nil
}

func (w Write) noteDisallowed(tx *kv.Tx, key kv.Key, old []byte) {
	if w.IsStep { // the folder has lost the file, and a revert may bring it back
		return
	}
	stored, _ := decode(kv.Item{Key: w.key(), Value: old})        // a damaged policy is no grant
	if stored.Grant == nil || stored.Grant.HasEnded(time.Now()) { // the file of an ended grant gives nothing
		return
	}
	tx.Put(key, []byte("{}"))
}
