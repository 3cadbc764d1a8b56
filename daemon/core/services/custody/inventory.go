package custody

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/erasure"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

const (
	exposed = warderv1.ExposureState_EXPOSURE_STATE_EXPOSED
	revoked = warderv1.ExposureState_EXPOSURE_STATE_REVOKED
	unknown = warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN
)

// Inventory returns the kinds of keys of core, and of the node itself.
func Inventory(n *feature.Node) inventory.Kinds {
	own := ownKeys{n}
	return inventory.Kinds{
		"node": {{
			Name: "membership", Permits: "make any change, with the node's TLS key and a proof of its HSM",
			Replacement: "warder operator remove NODE", After: inventory.Removed, Find: membersToCheck,
		}, {
			Name: "shared HSM token", Permits: "open each new keyring with a member's root key",
			Replacement: "change the token's PIN, then run warder operator rotate data --pin-changed-for NODE", After: inventory.Removed,
			Find: sharedToken,
		}, {
			Name: "backup credentials", Permits: "read and delete backups in S3",
			Replacement: "revoke them at S3, and give each node new ones", After: inventory.Removed, Find: own.backupCredentials,
		}, {
			Name: "node configuration", Permits: "use the HSM's PIN, and the credentials for KMS, proxies and audit shipping",
			Replacement: "revoke them, and replace those that other nodes share", After: inventory.Removed,
		}},
		"recovery": {{
			Name: "recovery and backup keys", Permits: "read and forge backups; an intruder's own recovery key opens each new keyring",
			Replacement: "warder recovery setup, as root on a node", After: inventory.Removed, Find: recoveryKeys,
		}},
		"cluster": {{
			Name: "data keys", Permits: "decrypt the records on any node's disk",
			Replacement: "warder operator rotate data", After: inventory.RecoveryReplaced, Find: dataKeys,
		}, {
			Name: "certificate authority", Permits: "pose as a node to callers",
			Replacement: "warder operator rotate authority, then again with --drop-old", After: inventory.TokensDropped, Find: own.authority,
		}, {
			Name: "copies of ca.pem", Permits: "pose as a node to whoever still trusts the former authority",
			Replacement: "after --drop-old, copy your ca.pem to all callers, or let them renew again; restart those that read it only once",
		},
			{Name: "blinding key", Permits: "recognize the names of records on a disk"},
			{Name: "lineage secret", Permits: "forge leases and tags, which work only with their owner's certificate"},
			{Name: "custody key", Permits: "unwrap keys with custody hsm, but only from decrypted records"},
		},
		erasure.Feature: {{
			Name: "earlier keyrings", Permits: "open what they encrypt on any node's disk, with the removed node's HSM or old shares",
			Replacement: "after the data rotation, make a backup and restart each node", After: inventory.DataRotated, Find: own.earlierKeyrings,
		}},
		"tokens": {{
			Name: "token keys", Permits: "act as any identity, over DPoP",
			Replacement: "warder operator rotate tokens --drop-old", After: inventory.DataRotated, Find: tokenKeys,
		}},
		"identities": {{
			Name: "identities and policies", Permits: "keep the access that the intruder has added; Warder cannot see such changes",
			Replacement: "check identities, their certificates, issuers, policies and exchange profiles; Warder cannot see what an intruder changed",
			After:       inventory.TokensDropped,
		}},
		"backups":   {{Name: "earlier copies", Permits: "decrypt earlier backups, disks and ciphertexts"}},
		"audit log": {{Name: "audit key", Permits: "forge that node's audit log after its last anchor"}},
		"policies":  inventory.None, "approvals": inventory.None, "products": inventory.None,
	}
}

type ownKeys struct{ *feature.Node }

func membersToCheck(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	members, err := kvread.View(ctx, db, seal.Members)
	keys := []inventory.Key{{Name: r.Node, Part: "removed", State: revoked}}
	for _, m := range members {
		key := inventory.Key{Name: m.Node, State: unknown, Created: m.Admitted}
		key.Next = "check that the member at " + m.Address + " is yours, and untouched; otherwise remove it"
		if bytes.Equal(m.NodeKey, r.NodeKey) && r.Token == inventory.TokenNotShared { // a shared token has a row of its own
			key.State, key.Next = exposed, "it has the removed node's HSM token: remove it, and begin again"
		}
		keys = append(keys, key)
	}
	return keys, err
}

func sharedToken(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	switch r.Token {
	case inventory.TokenShared:
		next := "stop the node, change the token's PIN, then run warder operator rotate data --pin-changed-for " + r.Node
		return []inventory.Key{{Next: next}}, nil
	case inventory.TokenPINChanged:
		isRotating, err := kvread.View(ctx, db, seal.IsRotatingData)
		if isRotating {
			return []inventory.Key{waitingFor(nil)}, err
		}
		return []inventory.Key{{Next: "warder operator rotate data"}}, err // a leader of release 0.8.0 has ended the rotation
	case inventory.TokenSecured:
		return []inventory.Key{{State: revoked}}, nil
	}
	return nil, nil
}

// backupCredentials can see only that this node's file is older than the removal.
func (n ownKeys) backupCredentials(_ context.Context, _ *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	if !strings.HasPrefix(n.Config.Backup.Destination, "s3:") {
		return nil, nil
	}
	if file, err := os.Stat(n.Config.Backup.CredentialsFile); err == nil && file.ModTime().Before(r.Time) {
		return []inventory.Key{{Name: n.Self.Node, Part: n.Config.Backup.CredentialsFile, Created: file.ModTime()}}, nil
	}
	return []inventory.Key{{State: unknown}}, nil
}

func recoveryKeys(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	record, err := kvread.View(ctx, db, seal.ReadRecovery)
	switch {
	case errors.Is(err, seal.ErrNoRecovery):
		return nil, nil
	case r.Stage < inventory.RecoveryReplaced:
		return []inventory.Key{{Part: record.KeyID, Created: record.SetUp}}, err
	case !record.IsGuarded:
		const next = "a release before 0.8.0 has stored the backup key under an exposed data key: " +
			"finish the upgrade, and run warder recovery setup again"
		return []inventory.Key{{Part: record.KeyID, Created: record.SetUp, Next: next}}, err
	}
	return []inventory.Key{{State: revoked}}, err
}

func dataKeys(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	if r.Stage >= inventory.DataRotated {
		return []inventory.Key{{State: revoked}}, nil
	}
	isRotating, err := kvread.View(ctx, db, seal.IsRotatingData)
	if isRotating {
		return []inventory.Key{waitingFor(nil)}, err
	}
	return []inventory.Key{{Automatic: warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_DATA}}, err
}

func waitingFor(nodes []string) inventory.Key {
	return inventory.Key{
		Next: "wait for the rotation: see warder operator status", Affected: nodes, Automatic: warderv1.AutomaticStep_AUTOMATIC_STEP_WAIT,
	}
}

func (n ownKeys) earlierKeyrings(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	if r.Stage < inventory.DataRotated {
		return []inventory.Key{{}}, nil
	}
	pending, err := erasure.Pending(ctx, db, n.Cluster)
	if len(pending) == 0 {
		return []inventory.Key{{State: revoked}}, err
	}
	return rpc.ConvertAll(pending, func(p erasure.Remainder) inventory.Key { return inventory.Key{Name: p.Node, Next: p.Remedy} }), err
}

func tokenKeys(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	if r.Stage >= inventory.TokensDropped {
		return []inventory.Key{{State: revoked}}, nil
	}
	keys, err := kvread.View(ctx, db, token.Keys)
	return rpc.ConvertAll(keys, func(k token.KeyInfo) inventory.Key {
		return inventory.Key{Part: k.ID, Created: k.From, Automatic: warderv1.AutomaticStep_AUTOMATIC_STEP_DROP_TOKEN_KEYS}
	}), err
}

// authority also names the end of a rotation that began too early, because no other can begin before that.
func (n ownKeys) authority(ctx context.Context, _ *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	rotation, err := n.Authority.RotationStatus(ctx, n.Identities)
	switch {
	case r.Stage == inventory.Secured:
		return []inventory.Key{{State: revoked}}, nil
	case errors.Is(err, pki.ErrNoRotation), rotation.Phase == pki.PhaseDone && r.Stage < inventory.AuthorityRotated:
		return []inventory.Key{{Automatic: warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_AUTHORITY}}, nil
	case rotation.Phase == pki.PhaseCallers:
		next := "let each caller run warder identity renew; then run warder operator rotate authority --drop-old"
		if r.Stage < inventory.AuthorityRotated {
			next += "; this rotation began too early, so another must follow"
		}
		return []inventory.Key{{Next: next, Affected: rpc.ConvertAll(rotation.Callers, identity.Principal.String)}}, err
	}
	return []inventory.Key{waitingFor(rotation.Nodes)}, err
}
