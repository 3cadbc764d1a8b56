package secrets

import (
	"bytes"
	"context"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/keyschedule"
	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has the judges of the rows of secrets. Trading and alerts add what a credential means to bots and receivers.

var (
	movesEnvironment = ofCredential(effect.Loosens("sends the credential to the hosts of another environment, such as the one with real money").Announce())
	// MovesProfile judges a request that pins a credential to another version of its profile.
	MovesProfile    = ofCredential(effect.Loosens("moves the credential to a profile that may send more, or send it elsewhere").Announce())
	rotatesSecret   = access.Replacing(credentialSettings, judgeVaultPath)
	setsServer      = access.Replacing(database.ServerIn, access.Loosens("sets the server that gets the passwords"))
	setsRole        = access.Replacing(database.RoleIn, access.Loosens("sets the rights of the role's users"))
	setsSchedule    = access.Replacing(keyschedule.PeriodIn, changesSchedule)
	changesSchedule = access.Loosens("can make rotations rarer, or end them")
	endsUsers       = access.Interrupts("ends users that running programs may have in the database")
)

func ofCredential(e effect.Effect) access.Judge {
	return access.Replacing(credentialSettings, access.Always(e))
}

func credentialSettings(tx *kv.Tx, namespace, name identity.Name) ([]any, error) {
	c, err := credential.ReadNewest(tx, credential.Handle{Namespace: namespace, Name: name})
	return []any{c.Profile, c.ProfileVersion, c.Environment, c.Active().Number, c.Active().Created}, err
}

func judgeProfile(_ context.Context, _ *kv.Tx, change *access.Change) error {
	change.IsRestricted = change.Message.(*warderv1.PutCredentialRequest).GetProfile() != credential.Static
	return nil
}

// judgeVaultPath judges a new value of a secret. Policies choose its readers by its path, and later values inherit that. So it is neutral
// only if the name keeps its path. A new name may have none, or a path that agents look up under this name.
func judgeVaultPath(_ context.Context, tx *kv.Tx, change *access.Change) error {
	h := credential.Handle{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
	request, _ := change.Message.(*warderv1.RotateCredentialRequest)
	if _, err := credential.ReadNewest(tx, h); request == nil && err == nil {
		return nil // the name is taken, so there will be nothing to approve
	}
	next := credential.Change{Values: credential.Values{}, Remove: request.GetRemoveFields(), From: request.GetKeepFromVersion()}
	for _, field := range change.Message.(interface {
		GetFields() []*warderv1.SecretField
	}).GetFields() {
		if field.GetName() == vaultorigin.Field {
			next.Values[vaultorigin.Field] = keystore.NewSecret(bytes.Clone(field.GetValue()))
		}
	}
	before, isNew, err := credential.VaultPathIn(tx, h, 0)
	switch after := credential.OriginAfter(tx, h, next); {
	case err == nil && before == after.FullPath():
	case err == nil && isNew && slices.Contains(vaultorigin.Names(after.Mount, after.Path), h.Name.String()):
	default:
		change.Add(effect.Loosens("moves the secret from the path %q to %q, where others may read it and its later values", before, after.FullPath()))
		action, moves := policy.CredentialRotate, true
		if request == nil {
			action, moves = policy.CredentialWrite, movesNewSecret(tx, h, after)
		}
		newPath := map[string]any{policy.VaultPathAttribute: after.FullPath(), policy.MovesAttribute: moves}
		change.Needs = append(change.Needs, access.Permission{Action: action, Resource: h.Resource(), Context: newPath})
	}
	return nil
}

// movesNewSecret reports whether a new secret's path claims a name that is not its own: the path does not lead to the name, or the name
// still has the versions of a deleted secret with another path.
func movesNewSecret(tx *kv.Tx, h credential.Handle, origin vaultorigin.Origin) bool {
	if origin.Mount == "" {
		return false
	}
	return !slices.Contains(vaultorigin.Names(origin.Mount, origin.Path), h.Name.String()) || credential.HasKeptVersions(tx, h)
}

// judgeNewKey counts an import as loosening, because somebody outside Warder may have the key.
func judgeNewKey(_ context.Context, _ *kv.Tx, change *access.Change) error {
	var isImport bool
	switch request := change.Message.(type) {
	case *warderv1.CreateKeyRequest:
		isImport = len(request.GetPrivateKey()) > 0
	case *warderv1.CreateEncryptionKeyRequest:
		isImport = len(request.GetVersions()) > 0
	}
	if isImport {
		change.Add(effect.Loosens("imports a key that exists outside Warder").AsTyped())
	}
	return nil
}

func judgeDeleteDatabase(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	if change.Message.(*warderv1.DeleteDatabaseRequest).GetAbandonUsers() {
		change.Add(effect.Loosens("leaves users in the database that Warder will not end"))
	}
	change.AddQuoting("", effect.Interrupts("destroys the administrator's password, which only Warder may know").Destroy())
	return endsUsers(ctx, tx, change)
}

func (s databaseService) judgeDeleteRole(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	held, err := heldRoles(s.store)(ctx)
	if err != nil {
		return err
	}
	var losses []string
	for _, h := range held {
		if h.Secret == change.Target.Resource {
			losses = slicesx.AppendNew(losses, h.Loss(change.Caller, ""))
		}
	}
	if len(losses) > 0 {
		change.AddQuoting(databaseRead, feature.StopsPrograms(losses))
	}
	return endsUsers(ctx, tx, change)
}
