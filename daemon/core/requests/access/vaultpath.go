package access

import (
	"context"
	"maps"

	"warder/daemon/core/authorization/policy"
	"warder/keystore/kv"
)

// withVaultPath returns the context of a permission. If that is for a change of a secret, the context gets the secret's path in Vault,
// unless it has one. Many requests need such a permission, and none may get around a policy about a folder.
func (g *Grant) withVaultPath(ctx context.Context, needed Permission) map[string]any {
	if g.pipeline.VaultPath == nil || !needed.Action.ChangesSecret() {
		return needed.Context
	}
	if _, isSet := needed.Context[policy.VaultPathAttribute]; isSet {
		return needed.Context
	}
	var path string
	read := func(tx *kv.Tx) (err error) {
		path, err = g.pipeline.VaultPath(tx, needed.Resource)
		return err
	}
	// A damaged secret has no path, so that it can be deleted.
	if g.rehearsal != nil {
		_ = read(g.rehearsal.Tx)
	} else {
		_ = g.pipeline.DB.View(context.WithoutCancel(ctx), read)
	}
	if path == "" {
		return needed.Context
	}
	facts := map[string]any{policy.VaultPathAttribute: path}
	maps.Copy(facts, needed.Context)
	return facts
}
