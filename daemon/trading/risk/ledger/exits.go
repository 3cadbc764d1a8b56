package ledger

import (
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/internal/version"
	"warder/keystore/kv"
)

// AnnounceExit tells the other nodes of a futures exit, because a reversal may be waiting there. It does not wait for the cluster.
func (l *Ledger) AnnounceExit(of credential.Handle, name string) {
	r, now := l.replica(of), l.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addFact(func(b *book.Book) { b.Node(r.process, now).CountExit(name) })
	r.publishSoon()
}

// HasExitSince reports whether another node has announced an exit in a symbol that an earlier book lacks.
func (l *Ledger) HasExitSince(earlier *book.Book, of credential.Handle, name string) bool {
	return l.Book(of).HasExitSince(earlier, l.process, name)
}

// dropEarlyExits keeps the announcements out of the book until all nodes know that field.
func dropEarlyExits(tx *kv.Tx, own *book.Node) error {
	if len(own.Exits) == 0 {
		return nil
	}
	canStore, err := upgrade.Enabled(tx, version.Release090)
	if !canStore {
		own.Exits = nil
	}
	return err
}
