package access

import (
	"context"
	"maps"

	"warder/keystore/kv"
)

// withStoredContext returns the context of a permission. If that is for a change of a secret, [Config.StoredContext] fills in what the
// context lacks. Many requests need such a permission, and none may get around a policy about the stored facts.
func (g *Grant) withStoredContext(ctx context.Context, needed Permission) map[string]any {
	if g.pipeline.StoredContext == nil || !needed.Action.ChangesSecret() {
		return needed.Context
	}
	var stored map[string]any
	read := func(tx *kv.Tx) (err error) {
		stored, err = g.pipeline.StoredContext(tx, needed.Resource)
		return err
	}
	// A damaged secret has no facts, so that it can be deleted.
	if g.rehearsal != nil {
		_ = read(g.rehearsal.Tx)
	} else {
		_ = g.pipeline.DB.View(context.WithoutCancel(ctx), read)
	}
	if stored == nil {
		return needed.Context
	}
	maps.Copy(stored, needed.Context)
	return stored
}
