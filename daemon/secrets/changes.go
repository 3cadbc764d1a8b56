package secrets

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/effect"
	"warder/keystore/kv"
)

// This file has the judges of the rows of secrets. Trading and alerts add what a credential means to bots and receivers.

var (
	movesEnvironment = access.Always(effect.Loosens("sends the credential to the hosts of another environment, such as the one with real money").Announce())
	movesProfile     = access.Always(effect.Loosens("moves the credential to a profile that may send more, or send it elsewhere").Announce())
	storesProfile    = access.Always(effect.Loosens("stores a profile of an exchange, which says what bots may send and how it counts").GiveAccess())
	destroysSecret   = access.Interrupts("destroys a secret, which running programs can no longer read")
	endsUsers        = access.Interrupts("ends users that running programs may have in the database")
)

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
		change.Add(effect.Loosens("imports a key that exists outside Warder"))
	}
	return nil
}

func (s encryptionService) judgeMinVersion(_ context.Context, tx *kv.Tx, change *access.Change) error {
	version := change.Message.(*warderv1.SetMinKeyVersionRequest).GetMinVersion()
	key, err := s.keys.Read(tx, change.Target.Resource.Namespace, change.Target.Resource.Name) // Resolve has found it
	if version < key.Spec.MinVersion {
		change.Add(effect.Loosens("lets versions from %d on decrypt again", version))
	} else {
		change.Add(effect.Interrupts("data of versions below %d can no longer be decrypted", version))
	}
	return err
}

func judgeDeleteDatabase(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	if change.Message.(*warderv1.DeleteDatabaseRequest).GetAbandonUsers() {
		change.Add(effect.Loosens("leaves users in the database that Warder will not end"))
	}
	return endsUsers(ctx, tx, change)
}
