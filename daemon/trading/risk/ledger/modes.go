package ledger

import (
	"context"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// exitWait is how long an exit or a setting waits for the broker, if it can go on without the answer.
const exitWait = 1500 * time.Millisecond

// KnownModes returns the modes of an account that a node has stored last, or nil.
func (l *Ledger) KnownModes(ctx context.Context, of credential.Handle) []string {
	b := l.book(of)
	_ = b.reload(ctx) // otherwise the copy counts
	return b.current().Modes
}

// StoreModes stores the modes of an account for other nodes. These can read them too, so a failure does not matter.
func (l *Ledger) StoreModes(ctx context.Context, of credential.Handle, modes []string) {
	if b := l.book(of); !slices.Equal(modes, b.current().Modes) && !l.cfg.Outage.IsSeparated() {
		ctx, cancel := context.WithTimeout(ctx, tick) // an exit waits, and the quorum may just have been lost
		defer cancel()
		_ = b.update(ctx, func(_ *kv.Tx, r *record) error { r.Modes = modes; return nil })
	}
}
