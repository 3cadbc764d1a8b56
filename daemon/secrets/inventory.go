package secrets

import (
	"context"
	"errors"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/signer"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
	"warder/keystore/kv"
)

func inventoryOf(values exposedSecrets, keys *signingkey.Keys, databases databaseService) inventory.Kinds {
	return inventory.Kinds{
		"secrets": {{
			Name: "secret", Permits: "use each secret and exchange's key",
			Replacement: "store new values, and revoke the old ones where they work", Find: values.ofNode,
		}, {
			Name: "deleted secrets and keys", Permits: "use them wherever they are still accepted",
			Replacement: "revoke them there; Warder sees neither what was destroyed, nor a copy under a new name",
		}, {
			Name: "key", Permits: "sign as a device or its firmware, also with custody hsm, or decrypt",
			Replacement: "warder key rotate, then destroy the old versions", Find: keys.FindExposed(exposedVersion),
		}},
		"databases": {{
			Name: "database administrator", Permits: "create logins at the server",
			Replacement: "warder database rotate", Find: databases.exposedAdministrators,
		}, {
			Name: "database user", Permits: "log in until the user expires", Replacement: "warder database revoke", Find: databases.exposedUsers,
		}},
		"signers": {{
			Name: "signer's key", Permits: "sign in at each cloud and SSH server that trusts the signer",
			Replacement: "warder signer rotate, export, activate and drop", Find: exposedSigners,
		}},
		"encryption": inventory.None, "sources": inventory.None, "secret-recovery": inventory.None, // "secrets" lists their material
		"rotation": inventory.None, "turns": inventory.None, "probes": inventory.None, consumer.Feature: inventory.None,
	}
}

// ofNode treats a node like an identity that has read each version, and has run each rotation, until the cluster was secured.
func (s exposedSecrets) ofNode(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	names, err := s.credentials.KeptNames(ctx)
	stored, listErr := s.credentials.ListAll(ctx)
	who, nameErr := removedNode(r.Node)
	if err := errors.Join(err, listErr, nameErr); err != nil {
		return nil, err
	}
	for _, c := range stored {
		if r.Exposes(c.Versions[0].Created) || c.Versions[0].Number > 1 || c.Versions[0].RestoredFrom != "" {
			names = append(names, c.Handle.String())
		}
	}
	until := r.Reached
	if r.Stage < inventory.Secured {
		until = s.node.Clock().Add(maxWriteTime)
	}
	trail := review.Trail{Identity: who}
	for _, name := range names {
		h, err := credential.ParseHandle(name)
		if err != nil {
			return nil, err
		}
		trail.Uses = append(trail.Uses, &review.Use{Action: policy.CredentialReveal, Resource: h.Resource()},
			&review.Use{Method: "ClaimRotationStep", Resource: h.Resource(), Last: until})
	}
	fields, err := s.list(ctx, trail)
	for _, e := range fields {
		key := inventory.Key{Name: e.Resource.Namespace.String() + "/" + e.Resource.Name.String(), Part: e.Part, State: e.State, Next: e.Next}
		if e.IsRotatable {
			err = errors.Join(err, db.View(ctx, func(tx *kv.Tx) error { return addRotationStep(tx, &key, e.Resource) }))
		}
		if e.Part != "" {
			all = append(all, key)
		}
	}
	return all, err
}

// addRotationStep leaves a running rotation alone, because ending it could cut off the programs that it waits for.
func addRotationStep(tx *kv.Tx, key *inventory.Key, secret policy.Resource) error {
	r, _, err := rotation.Find(tx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name})
	key.Automatic = warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_SOURCE
	if !r.CanStart() {
		key.Automatic, key.Affected = warderv1.AutomaticStep_AUTOMATIC_STEP_UNSPECIFIED, r.WaitsFor
		key.Next = fmt.Sprintf("wait for its rotation: see warder rotation status %s; warder rotation finish %[1]s revokes it now", key.Name)
	}
	return err
}

func removedNode(node string) (identity.Principal, error) {
	name, err := identity.ParseName(node)
	return identity.Principal{Kind: identity.Node, Namespace: identity.MustName(policy.System), Name: name}, err
}

func exposedVersion(key signingkey.Key, v signingkey.KeyVersion, e *inventory.Key) {
	switch encrypts := key.CheckEncrypts() == nil; {
	case v.Number < key.Spec.MinVersion:
		e.State = warderv1.ExposureState_EXPOSURE_STATE_REVOKED
	case encrypts && v.State == keystore.Active:
		e.Next, e.Automatic = "warder key rotate "+e.Name, warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_KEY
	case encrypts:
		e.Next = fmt.Sprintf("rewrap its ciphertexts; then warder key min-version %s %d --stop-programs", e.Name, v.Number+1)
	case v.State == keystore.Active:
		e.Next, e.Affected = "warder key rotate "+e.Name, []string{"whoever verifies the signatures of " + key.Spec.Owner.String()}
	default:
		e.Next = fmt.Sprintf("when no verifier or shipped device needs it: warder key destroy %s %d", e.Name, v.Number)
	}
}

func (s databaseService) exposedAdministrators(ctx context.Context, _ *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	databases, err := s.store.Databases(ctx, identity.Name{})
	return rpc.ConvertAll(databases, func(d database.Database) inventory.Key {
		key := inventory.Key{Name: d.ID.String(), Created: d.Rotated, Next: "warder database rotate " + d.ID.String()}
		switch {
		case !r.Exposes(d.Rotated):
			key.State, key.Next = warderv1.ExposureState_EXPOSURE_STATE_REPLACED, "at the server, end its sessions and look for unknown logins"
		case d.Rotated.IsZero():
			key.Affected = []string{"whoever else uses this password"}
		default:
			key.Automatic = warderv1.AutomaticStep_AUTOMATIC_STEP_ROTATE_DATABASE
		}
		return key
	}), err
}

func (s databaseService) exposedUsers(ctx context.Context, _ *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	users, err := s.store.Users(ctx, identity.Name{})
	for _, u := range users {
		if u.Role.IsZero() {
			all = append(all, inventory.Key{Name: u.Database.String(), Part: u.Name, Next: "wait until Warder has ended it"})
		} else if r.Exposes(u.Created) {
			role := u.Database.Namespace.String() + "/" + u.Role.String()
			next := "restart its program; or warder database revoke " + role + " --user " + u.Name
			all = append(all, inventory.Key{Name: role, Part: u.Name, Created: u.Created, Next: next, Affected: []string{u.Holder.String()}})
		}
	}
	return all, err
}

func exposedSigners(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	signers, err := signer.Store{DB: db}.List(ctx, identity.Name{})
	for _, s := range signers {
		for _, k := range s.Keys {
			if r.Exposes(k.Created) {
				next := fmt.Sprintf("when its verifiers have a new key, and that is active: warder signer drop %s %s", s.ID, k.ID)
				all = append(all, inventory.Key{Name: s.ID.String(), Part: k.ID, Created: k.Created, Next: next})
			}
		}
	}
	return all, err
}
