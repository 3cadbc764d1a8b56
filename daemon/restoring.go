package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/steadyclock"
	"warder/daemon/devices"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/firmware"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/signer"
	"warder/daemon/secrets/signingkey"
	"warder/daemon/signin"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/closing"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
	"warder/hsm"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// newRestorer returns the restorer of a node without a cluster.
func newRestorer(env *environment) *backup.Restorer {
	var finders []backup.RevocationFinder
	byFeature := restores(env.program)
	for _, name := range slices.Sorted(maps.Keys(byFeature)) {
		finders = append(finders, byFeature[name]...)
	}
	return backup.NewRestorer(backup.RestorerConfig{
		Dir: env.dataPath(restoreFolder), Node: env.cfg.Node, TrustDomain: env.cfg.TrustDomain, CheckReadable: upgrade.CheckReadable,
		Clock: env.program.Clock, Migrate: env.migrateRestored, Finders: finders, Identities: registry.InRestore,
		Warnings: restoreWarnings, FindExpired: env.findExpiredAuthority, KeysInHSM: signingkey.NamesInHSM,
		KeepKeys:       slices.Concat(devices.KeyKeepers(), []backup.KeyKeeper{signingkey.KeepKeys, signer.KeepKeys, pki.KeepAuthority}),
		Keep:           slices.Concat([]backup.RevocationKeeper{registry.KeepRevocations, firmware.KeepProgress}, signin.Keepers),
		KeepForDevices: []backup.RevocationKeeper{devices.KeepRevocations, token.KeepRevocations, signer.KeepRevocations},
		Losses:         append(devices.LossFinders(), signingkey.FindLostKeys, signer.FindLostKeys),
	})
}

// migrateRestored brings a restored state to this program's formats, after noting what depends on the release of its backup.
func (e *environment) migrateRestored(ctx context.Context, db *kv.DB) (endedHold string, _ error) {
	if err := db.Update(ctx, func(tx *kv.Tx) error { return delegation.NoteRestore(tx, e.program.Clock()) }); err != nil {
		return "", err
	}
	return upgrade.MigrateRestored(ctx, db)
}

// restoreWarnings says what the operator must do after a restore of db.
func restoreWarnings(ctx context.Context, db *kv.DB, isRehearsal bool) ([]string, error) {
	signers, signersErr := signer.RestoreWarnings(ctx, db)
	if isRehearsal { // the rest concerns exchanges and databases
		return signers, signersErr
	}
	logins, err := brokerlogin.RestoreWarnings(ctx, db)
	sources, sourcesErr := rotation.RestoreWarnings(ctx, db)
	coins, coinsErr := risk.RestoreWarnings(ctx, db)
	return slices.Concat(logins, signers, sources, coins), errors.Join(err, signersErr, sourcesErr, coinsErr)
}

// findExpiredAuthority returns the CA if a restore of db would replace it. It shows the node's time, because the clock may be wrong.
func (e *environment) findExpiredAuthority(ctx context.Context, db *kv.DB) (*warderv1.LostKey, error) {
	notAfter, expired, err := pki.NewAuthority(db, e.cfg.TrustDomain, e.program.Clock).Expiry(ctx)
	if err != nil || !expired {
		return nil, err
	}
	return &warderv1.LostKey{
		Object: "the certificate authority",
		Effect: fmt.Sprintf("it expired on %s, and this node's clock shows %s: stop if that clock is wrong",
			notAfter.Format(time.DateOnly), e.program.Clock().UTC().Format(time.DateOnly)),
		Next: "the restore creates a new authority, so all callers need new certificates: get yours with warder operator certificate",
	}, nil
}

func (s *noCluster) planRestore(ctx context.Context, request *warderv1.PlanRestoreRequest, send func(*warderv1.PlanRestoreResponse) error) error {
	if err := s.beginChange(); err != nil {
		return err
	}
	defer s.changing.Unlock()
	hardware, err := s.hsm.open(ctx)
	if err != nil {
		return err
	}
	return s.restorer.Plan(ctx, request, hardware, send)
}

// applyRestore makes the node the only member of a cluster with the planned state, and returns the node's address.
//
//  1. The node replaces the members in that state with itself.
//  2. It creates its Raft log from the state, and records the restore in its audit log.
//  3. It writes node.json. Only then does the cluster exist. After an earlier failure, the operator can repeat the restore.
func (s *noCluster) applyRestore(ctx context.Context, request *warderv1.ApplyRestoreRequest, report backup.ProgressFunc) (endpoint string, err error) {
	hardware, err := s.beginChangeWithHSM(ctx)
	if err != nil {
		return "", err
	}
	defer s.changing.Unlock()
	r := &clusterRestore{environment: s.environment, hardware: hardware}
	if err := r.writeMember(ctx, s.restorer, request, report); err != nil {
		return "", errors.Join(err, r.discardNewRootKey(ctx), hardware.Close())
	}
	report(&warderv1.Progress{Step: "starting the node"})
	m, err := s.becomeMember(r.identity, hardware, nil)
	if err != nil {
		err = fmt.Errorf("the backup is restored, but the node cannot start: %w; fix the cause, then start the node again", err)
		s.stopNode(err)
		return "", errors.Join(err, hardware.Close())
	}
	if err := errors.Join(s.removeUnfinishedMark(), m.awaitRotations(ctx, report)); err != nil {
		return "", fmt.Errorf("the backup is restored, but the node is not ready: %w; see warder operator status", err)
	}
	return s.apiURL(), nil
}

// awaitRotations waits until a restored cluster is ready and has replaced its data keys. No node can join before that.
func (m *member) awaitRotations(ctx context.Context, report backup.ProgressFunc) error {
	ctx, cancel := m.withCancelOnStop(ctx)
	defer cancel()
	if err := m.awaitReady(ctx); err != nil {
		return err
	}
	for {
		rotation, busy, err := m.keeper.UnfinishedRotation(ctx)
		if err != nil || !busy {
			return err
		}
		report(&warderv1.Progress{
			Step: "the cluster serves requests, and rotates its data keys", Done: uint64(rotation.Resealed), Total: uint64(rotation.Records), Unit: "records",
		})
		if wait.Sleep(ctx, 100*time.Millisecond) != nil {
			return context.Cause(ctx)
		}
	}
}

// clusterRestore holds the keys and the identity of a node that is restoring a cluster.
type clusterRestore struct {
	*environment
	hardware hsm.Token
	restored backup.Restored
	keys     nodeKeys
	identity seal.NodeIdentity

	replacedAuthority bool // the CA in the backup had expired
}

// writeMember creates all files of a member.
func (r *clusterRestore) writeMember(ctx context.Context, restorer *backup.Restorer, request *warderv1.ApplyRestoreRequest, report backup.ProgressFunc) error {
	if err := r.markUnfinished(); err != nil {
		return err
	}
	report(&warderv1.Progress{Step: "sealing the keyring to this node's HSM"})
	err := restorer.Apply(ctx, request, r.hardware, r.dataPath(stateFolder), func(restored backup.Restored) error {
		r.restored = restored
		if err := r.prepareHSM(ctx); err != nil {
			return err
		}
		if err := r.replaceMembers(ctx); err != nil {
			return err
		}
		report(&warderv1.Progress{Step: "creating the Raft log"})
		return cluster.Seed(cluster.SeedConfig{
			Dir: r.dataPath(raftFolder), ID: r.cfg.Node, Advertise: r.cfg.Cluster.Advertise, Machine: stateMachine{restored.DB.Store()},
		})
	})
	if err != nil {
		return err
	}
	if err := r.recordInAuditLog(ctx); err != nil {
		return err
	}
	if err := steadyclock.Reset(r.dataPath(steadyClockFile), r.restored.Plan.GetTime().AsTime()); err != nil {
		return err
	}
	return r.identity.Save(r.cfg.DataDir)
}

// prepareHSM creates the node's keys. A new HSM gets a root key and the custody key. A former member's HSM keeps its root key, so that
// it can still open other backups.
func (r *clusterRestore) prepareHSM(ctx context.Context) (err error) {
	if r.restored.RecoveryKey == nil {
		sealed, _, err := r.restored.DB.Store().SealedKeyring()
		if err != nil {
			return err
		}
		if r.keys, err = newNodeKeysWithoutRoot(ctx, r.hardware); err != nil {
			return err
		}
		own, err := kvread.View(ctx, r.restored.DB, func(tx *kv.Tx) ([]seal.RootKey, error) { return seal.OwnRootKeys(tx, r.cfg.Node) })
		if err != nil {
			return err
		}
		_, r.keys.root, err = seal.OpenWithHSM(ctx, r.hardware, sealed, own...)
		return err
	}
	if r.keys, err = newNodeKeys(ctx, r.hardware); err != nil {
		return err
	}
	return r.restored.DB.View(ctx, func(tx *kv.Tx) error {
		setup, err := seal.ReadRecovery(tx)
		if err != nil || !setup.HasCustodyKey() || !r.hardware.Info().CustodyCapable { // the plan lists the keys that this loses
			return err
		}
		return seal.RecoverCustodyKey(ctx, setup, *r.restored.RecoveryKey, r.hardware)
	})
}

// discardNewRootKey destroys the root key that a failed restore has created, unless node.json was written after all.
func (r *clusterRestore) discardNewRootKey(ctx context.Context) error {
	if _, err := seal.LoadNodeIdentity(r.cfg.DataDir); r.restored.RecoveryKey != nil && errors.Is(err, seal.ErrNoNodeIdentity) {
		return r.keys.discard(ctx, r.hardware)
	}
	return nil
}

// replaceMembers makes this node the only member in the restored state, and sets r.identity. It also replaces an expired CA.
func (r *clusterRestore) replaceMembers(ctx context.Context) error {
	original, commitment := r.restored.Cluster, r.restored.Keyring.Commitment()
	r.identity = seal.NodeIdentity{ClusterID: original.ID, ClusterName: original.Name, TrustDomain: original.TrustDomain, Node: r.cfg.Node, Commitment: commitment[:]}
	r.identity.IsRehearsal = r.restored.Plan.GetRehearsal()
	err := r.restored.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		now := r.program.Clock()
		r.identity.Evicted, err = seal.ReplaceMembers(tx, r.restored.Keyring, r.newMemberRecord(r.keys))
		return errors.Join(err, token.ReplaceKeys(tx, now), brokerlogin.EndFragileLogins(tx), watch.NoteRestore(tx, now),
			backup.NoteRestore(tx, now),
			ledger.NoteRestore(tx, now), ca.RaiseListNumbers(tx, now), signer.NoteRestore(tx), closing.NoteRestore(tx), consumer.NoteRestore(tx))
	})
	if err == nil {
		err = r.markSourcedSecrets(ctx)
	}
	if err != nil {
		return fmt.Errorf("replace the members in the restored state: %w", err)
	}
	hosts, err := lifecycle.CertificateHosts(r.cfg.Cluster.Advertise, r.apiURL())
	if err != nil {
		return err
	}
	authority := pki.NewAuthority(r.restored.DB, original.TrustDomain, r.program.Clock)
	if r.replacedAuthority, err = authority.ReplaceExpired(ctx); err != nil {
		return fmt.Errorf("cannot replace the expired certificate authority: %w", err)
	}
	certificate, err := authority.IssueNode(ctx, r.keys.csr, r.cfg.Node, hosts, r.keys.hsmKey.Fingerprint())
	if err != nil {
		return err
	}
	r.identity.Certificate, r.identity.ProofsRequired = certificate.PEM, true
	if r.identity.Roots, err = authority.RootsPEM(ctx); err != nil {
		return err
	}
	return r.keys.addToIdentity(ctx, &r.identity)
}

// markSourcedSecrets decides whether the restored secrets that have a source can be read before that source has accepted them.
func (r *clusterRestore) markSourcedSecrets(ctx context.Context) error {
	if r.identity.IsRehearsal {
		return rotation.ServeUntested(ctx, r.restored.DB)
	}
	return rotation.NoteRestore(ctx, r.restored.DB, r.program.Clock())
}

// recordInAuditLog starts the node's audit log with a record that names the backup.
func (r *clusterRestore) recordInAuditLog(ctx context.Context) error {
	log, err := r.openAudit(r.identity)
	if err != nil {
		return err
	}
	_, err = log.Append(ctx, audit.Record{
		Time: r.program.Clock(), RequestID: rand.Text(), Principal: registry.LocalSocketPrincipal().String(), Authn: "unix", Decision: verify.Allow,
		Method:   strings.TrimPrefix(warderv1connect.RestoreServiceApplyRestoreProcedure, "/"),
		Resource: verify.Resource{Type: "backup", Namespace: policy.System, Name: r.restored.Plan.GetBackup().GetId()},
	})
	if err == nil && r.replacedAuthority {
		record, _ := clusterStep("RotateAuthority", policy.ClusterRotateAuthority).Record(r.cfg.Node, r.program.Clock()) // only facts can be invalid
		_, err = log.Append(ctx, record)
	}
	return errors.Join(err, log.Close())
}
