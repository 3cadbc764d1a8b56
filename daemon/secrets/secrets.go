// Package secrets stores credentials and keys, and rotates them. The packages below it have the logic. Start at [New].
package secrets

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/encryption"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/secrets/keyschedule"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/signer"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
)

// Restores is the part of secrets in a restore.
var Restores = feature.Restores{
	"secrets":         {keystore.FindRevocations}, // the keystore holds the versions of credentials and keys
	"encryption":      {signingkey.FindRaisedMinimums},
	"rotation":        {keyschedule.FindRevocations},
	"databases":       {database.FindRevocations},
	"sources":         {rotation.FindRevocations},
	"signers":         {signer.FindRevocations},
	consumer.Feature:  {feature.NothingToList},
	"secret-recovery": {credential.FindWindowChange},
	"probes":          {feature.NothingToList},
	"turns":           {feature.NothingToList},
}

// Stores hold the secrets. Trading and devices use them before [New] uses trading.
type Stores struct {
	Credentials *credential.Store
	Keys        *signingkey.Keys
}

// New returns the features that serve and rotate the secrets in stores, and their kinds of keys.
func New(n *feature.Node, stores Stores, exchanges Exchanges) ([]feature.Parts, inventory.Kinds) {
	credentials, keys := stores.Credentials, stores.Keys
	checks := &keycheck.Checker{DB: n.DB, Credentials: credentials, Exchanges: exchanges, IsLeader: n.Cluster.IsLeader, Clock: n.Clock}
	consumers := consumer.New(consumer.Config{
		Node: n.Self.Node, DB: n.DB, Audit: n.Audit, Derive: n.Derive, Clock: n.Clock, Members: n.Cluster.Members, Query: n.Query,
		SteadyClock: n.SteadyClock, MayRead: mayStillRead(n), Source: factsOfSource,
	})
	n.Policies.LookUpIn(consumers.Versions)
	encrypting := encryption.New(encryption.Config{DB: n.DB, Keys: keys, AuditRotation: rotationAuditor(n)})
	databases := newDatabases(n)
	sources := sourceService{newSources(n, databases, consumers), credentials, n.Policies}
	kinds := inventoryOf(exposedSecrets{n, credentials, consumers, exchanges}, keys, databaseService{databases})
	programs := runningPrograms{n, consumers}
	return []feature.Parts{{
		Name: "secrets",
		Services: []*rpc.Service{
			NewCredentialService(credentials, exchanges, n.Policies, n.Tokens, checks, consumers, sources.store, n.Clock),
			NewKeyService(keys, encrypting),
		},
		Loops: []func(context.Context) error{keys.Run},
		Jobs: []feature.Job{n.CleanUp(10*time.Second, func(ctx context.Context, now time.Time) error {
			holdErr := consumers.HoldGoodVersions(ctx) // first, because a grace period may have ended during an outage
			_, err := credentials.Sweep(ctx, now)
			return errors.Join(holdErr, err)
		}), thinningJob(n, credentials, consumers), n.CleanUp(time.Hour, credentials.ForgetCopies)},
		Resources:   feature.Resources{policy.Key: keys.IDs},
		Review:      stores.reviewSource(n, consumers, exchanges),
		Seal:        keys.ClearCache,
		HeldSecrets: programs.heldSecrets,
		Judges:      ReplacementJudges(n.Clock, programs.judgeReplacement),
	}, rotationParts(n, keys, checks, sources), encryptionParts(n, keys, encrypting),
		databaseParts(n, databaseService{databases}), turnParts(n), signerParts(n, consumers.Unreported),
		consumerParts(n, credentials, consumers, sources), sourceParts(n, sources), probeParts(n),
		secretParts(n, credentials, consumers, sources.store, exchanges)}, kinds
}
