package kv

import (
	"errors"
	"fmt"
	"sync/atomic"
)

// encode encrypts the written values and returns the encoded batch, or nil if the Tx neither changes nor expects anything. The
// caller's expectations are the first preconditions, so that interpretResult can tell them from the others. It counts each
// encrypted value in encryptions.
func (tx *Tx) encode(encryptions *atomic.Int64) ([]byte, error) {
	if tx.err != nil {
		return nil, tx.err
	}
	if len(tx.written)+len(tx.adds)+len(tx.expects) == 0 {
		return nil, nil
	}
	b := Batch{Add: tx.adds}
	b.If = append(append(b.If, tx.expects...), tx.reads...)
	for _, t := range tx.written {
		w := tx.writes[t]
		switch {
		case w.sealed != nil:
			b.Put = append(b.Put, Put{Target: t, Sealed: w.sealed})
		case w.value != nil:
			if tx.sealed != nil {
				return nil, tx.sealed
			}
			encryptions.Add(1)
			b.Put = append(b.Put, Put{Target: t, Sealed: encrypt(tx.ring, t, w.key, w.value)})
		default:
			b.Delete = append(b.Delete, t)
		}
	}
	return b.Encode()
}

// interpretResult converts the batch's result to the error that Update returns. again reports whether Update should run the transaction
// again, because something that it read has changed.
func (tx *Tx) interpretResult(r Result) (again bool, err error) {
	switch r.Status {
	case StatusOK:
		for _, notify := range tx.onCommit {
			notify(r.Revision)
		}
		return false, nil
	case StatusConflict:
		if r.Failed >= len(tx.expects) {
			return true, ErrConflict
		}
		return false, fmt.Errorf("%w: record %v is not at revision %d",
			ErrConflict, tx.expects[r.Failed].Target, tx.expects[r.Failed].Revision)
	case StatusLimit:
		return false, ErrLimit
	case StatusStaleKey:
		return false, ErrStaleKey
	case StatusReplayed:
		return false, ErrReplayed
	default:
		return false, fmt.Errorf("%w: the cluster returned %v", errMalformed, r.Status)
	}
}

// ErrReadBack means that a change was made, but that its result could not be read.
var ErrReadBack = errors.New("the change was made, but its result could not be read")

// WrapPostCommitReadError wraps err in [ErrReadBack]. Use it when a read fails after a successful [DB.Update].
// Otherwise the caller would conclude that the update itself had failed.
func WrapPostCommitReadError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrReadBack, err)
}
