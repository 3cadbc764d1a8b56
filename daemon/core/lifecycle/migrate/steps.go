package migrate

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"warder/api/verify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/internal/format0"
	"warder/keystore/kv"
)

func (r *Records) convertIdentities(ctx context.Context) error {
	return r.rewrite(ctx, kv.K("identity"), func(item kv.Item) ([]byte, error) { return format0.Identity(item.Value, r.cfg.Clock()) })
}

func (r *Records) convertCredentials(ctx context.Context) error {
	return r.rewrite(ctx, kv.K("entry", "credential"), func(item kv.Item) ([]byte, error) { return format0.Credential(item.Value) })
}

// convertSingleUseTokens keeps unused join and enrolment tokens valid. They count as created by the oldest active operator of the
// namespace system, so revoking that operator ends them.
func (r *Records) convertSingleUseTokens(ctx context.Context) error {
	operators, err := kvread.View(ctx, r.cfg.DB, func(tx *kv.Tx) ([]registry.Identity, error) {
		return registry.ListTx(tx, identity.MustName(policy.System), identity.Operator)
	})
	if err != nil {
		return err
	}
	creator, epoch := "operator:system/admin", uint64(0) // no identity has the epoch 0, so without an operator the tokens are refused
	operators = slices.DeleteFunc(operators, func(i registry.Identity) bool { return i.State != registry.Enabled || len(i.Keys) == 0 })
	if len(operators) > 0 {
		oldest := slices.MinFunc(operators, func(a, b registry.Identity) int { return a.Created.Compare(b.Created) })
		creator, epoch = oldest.Principal.String(), oldest.Epoch
	}
	convert := func(item kv.Item) ([]byte, error) { return format0.SingleUseToken(item.Value, creator, epoch) }
	return errors.Join(r.rewrite(ctx, kv.K("device-enrolment"), convert), r.rewrite(ctx, kv.K("seal-join-token"), convert))
}

// addLatestAnchors stores the latest anchor of each audit log as a watermark. Without it, nobody could acknowledge the loss of a log
// that its node no longer writes.
func (r *Records) addLatestAnchors(ctx context.Context) error {
	latest := map[verify.Origin]verify.Anchor{}
	err := r.scan(ctx, kv.K("audit-anchor"), func(item kv.Item) error {
		var anchor verify.Anchor
		err := anchor.UnmarshalBinary(item.Value)
		if anchor.Size >= latest[anchor.Origin].Size {
			latest[anchor.Origin] = anchor
		}
		return err
	})
	if err != nil {
		return err
	}
	return r.update(ctx, func(tx *kv.Tx) error {
		for origin, anchor := range latest {
			key := kv.K("audit-latest", origin.Node, hex.EncodeToString(origin.Log[:]))
			if _, err := tx.Watermark(key); err == nil {
				continue // the log's node has stored a newer one
			} else if !errors.Is(err, kv.ErrNotFound) {
				return err
			}
			value, err := anchor.MarshalBinary()
			if err != nil {
				return err
			}
			tx.SetWatermark(key, anchor.Size, value)
		}
		return nil
	})
}
