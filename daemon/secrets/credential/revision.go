package credential

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"warder/daemon/core/base/problem"
	"warder/keystore"
	"warder/keystore/kv"
)

// ErrChanged means that the revision of a conditional write is out of date.
var ErrChanged = problem.Public(problem.Conflict, "somebody has changed it meanwhile",
	problem.Hint("look at the change with warder secret history, and repeat yours with the revision that warder secret show prints"))

// getUnchanged is [keystore.Get], but returns [ErrChanged] if a caller has changed the credential since a revision, which may be nil.
// A missing credential has the revision 0.
func getUnchanged(tx *kv.Tx, h Handle, since *uint64) (keystore.Entry, error) {
	entry, err := keystore.Get(tx, h.ref())
	if since == nil || err != nil && !errors.Is(err, keystore.ErrNotFound) {
		return entry, err
	}
	info, _ := infoOf(entry) // without it, only the present revision passes
	if *since < cmp.Or(info.Written, entry.Revision) || *since > entry.Revision {
		return entry, fmt.Errorf("%w: its revision is not %d", ErrChanged, *since)
	}
	return entry, err
}

// noteOwnChange stores an entry that the node changes by itself, as at the end of a grace period. That must fail no conditional write.
func noteOwnChange(tx *kv.Tx, entry keystore.Entry) error {
	info, err := infoOf(entry)
	if err == nil {
		info.Written = cmp.Or(info.Written, entry.Revision)
		_, err = keystore.SetInfo(tx, entry, info.encode())
	}
	return err
}

// noteCallersChange undoes [noteOwnChange], if the transaction has written the entry.
func noteCallersChange(tx *kv.Tx, entry keystore.Entry) (keystore.Entry, error) {
	info, _ := infoOf(entry) // [Store.change] returns the error
	if info.Written == 0 || entry.Revision != 0 {
		return entry, nil
	}
	info.Written = 0
	return keystore.SetInfo(tx, entry, info.encode())
}

func (i entryInfo) encode() []byte {
	encoded, _ := json.Marshal(i) // only texts and numbers
	return encoded
}
