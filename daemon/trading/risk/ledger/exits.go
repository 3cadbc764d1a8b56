package ledger

import (
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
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
