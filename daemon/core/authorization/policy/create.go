package policy

import "warder/keystore/kv"

// CreateTx stores a new policy that only permits, as part of a transaction. The transaction fails with [kv.ErrConflict] if the policy
// exists, and with [kv.ErrLimit] if its namespace has no room. Call [Store.Reload] after the transaction.
func (s *Store) CreateTx(tx *kv.Tx, doc Document) error {
	compiled, err := compileDocument(doc)
	if err != nil {
		return err
	}
	return s.writeAll(tx, []Write{{Document: doc, Expected: new(uint64)}}, []*compiledDocument{compiled}, false)
}
