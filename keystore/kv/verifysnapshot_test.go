package kv

import (
	"fmt"
	"io"
)

// VerifySnapshot checks a snapshot as [Store.Restore] would, but much faster, because it needs no store.
func VerifySnapshot(r io.Reader) (index uint64, stateHash [32]byte, err error) {
	in := newHashReader(r)
	st, err := in.header()
	if err == nil {
		err = in.verify(st, func([]byte, row) error { return nil })
	}
	if err != nil {
		return 0, stateHash, fmt.Errorf("verify snapshot: %w", err)
	}
	index, stateHash = st.lastCompleteEntry()
	return index, stateHash, nil
}
