package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/internal/durable"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// RestorerConfig configures a Restorer. All fields are required.
type RestorerConfig struct {
	Dir         string // for uploaded files and sandboxes; on the same file system as the node's state
	Node        string
	TrustDomain string
	Clock       func() time.Time
	Identities  Identities
	Keep        []RevocationKeeper
	// KeepForDevices run after Keep, unless the request readmits devices.
	KeepForDevices []RevocationKeeper
	KeepKeys       []KeyKeeper        // they get only later backups
	Finders        []RevocationFinder // they see the kept revocations, but not the kept keys
	Losses         []LossFinder
	// CheckReadable returns an error if a state needs a newer version of the program.
	CheckReadable func(*kv.Tx) error
	// Migrate brings a state to this program's formats, before anything is merged into it.
	Migrate func(context.Context, *kv.DB) (endedHold string, err error)
	// Warnings returns what the operator must do after a state is restored.
	Warnings func(ctx context.Context, db *kv.DB, isRehearsal bool) ([]string, error)
	// FindExpired returns the cluster's CA if it has expired, or nil.
	FindExpired func(context.Context, *kv.DB) (*warderv1.LostKey, error)
	// KeysInHSM names the keys that work only with the custody key.
	KeysInHSM func(*kv.Tx) ([]string, error)
}

// Restorer receives backups, and prepares a node's state from them. Uploads may run at the same time. Plan and Apply must not.
type Restorer struct {
	cfg   RestorerConfig
	files storage.Folder
	// The last plan, and its backup. The plan's state is in stateDir.
	plan   *warderv1.RestorePlan
	backup *archive.Manifest
}

// NewRestorer returns a restorer. It keeps the files that an interrupted restore has uploaded to cfg.Dir.
func NewRestorer(cfg RestorerConfig) *Restorer {
	return &Restorer{cfg: cfg, files: storage.Folder{Path: filepath.Join(cfg.Dir, "files"), Reserve: DiskReserve}}
}

func (r *Restorer) stateDir() string { return filepath.Join(r.cfg.Dir, "state") }

// UploadManifest stores a manifest, and returns the names of the backup's files that were not uploaded yet.
func (r *Restorer) UploadManifest(ctx context.Context, signed []byte) (missing []string, err error) {
	m, err := archive.ParseManifest(signed)
	if err != nil {
		return nil, err
	}
	if m.Cluster.TrustDomain != r.cfg.TrustDomain {
		return nil, fmt.Errorf("%w: set trust_domain in the node's configuration to %q, and restart the node", ErrTrustDomain, m.Cluster.TrustDomain)
	}
	if stored, err := archive.Load(ctx, r.files, m.ID); err == nil && !stored.PublicKey.Equal(m.PublicKey) {
		for _, name := range archive.FileNames(m.State, m.Changes) { // the files of a forgery would make the real backup look damaged
			if err := r.files.Delete(ctx, name); err != nil {
				return nil, err
			}
		}
	}
	if err := r.files.Put(ctx, m.FileName(), signed); err != nil {
		return nil, err
	}
	return m.MissingFiles(ctx, r.files)
}

// UploadFile stores a file of a backup whose manifest was uploaded before.
func (r *Restorer) UploadFile(ctx context.Context, id, name string, file []byte) error {
	m, err := archive.Load(ctx, r.files, id)
	if err != nil {
		return err
	}
	if !m.State.HasFile(name) && !m.Changes.HasFile(name) {
		return fmt.Errorf("%w: backup %s has no file %q", archive.ErrNotFound, m.ID, name)
	}
	if err := m.CheckFile(name, file); err != nil {
		return err
	}
	return r.files.Put(ctx, name, file)
}

// Plan restores an uploaded backup into a sandbox. It calls send with the progress, with each revocation that the restore would
// keep or undo, and finally with the plan.
func (r *Restorer) Plan(ctx context.Context, request *warderv1.PlanRestoreRequest, token hsm.Token, send func(*warderv1.PlanRestoreResponse) error) error {
	r.plan = nil
	var sendErr error // the operator must not get a plan without the whole list of revocations
	emit := func(message *warderv1.PlanRestoreResponse) {
		if sendErr == nil {
			sendErr = send(message)
		}
	}
	plan, err := r.makePlan(ctx, request, token, emit)
	if archive.IsUnusable(err) && !errors.Is(err, archive.ErrWrongKey) {
		err = errors.Join(err, os.RemoveAll(r.cfg.Dir)) // the next attempt must not find these files
	}
	if err == nil {
		err = sendErr
	}
	if err != nil {
		return err
	}
	r.plan = plan
	return send(&warderv1.PlanRestoreResponse{Plan: plan})
}

func (r *Restorer) makePlan(ctx context.Context, request *warderv1.PlanRestoreRequest, token hsm.Token, emit func(*warderv1.PlanRestoreResponse)) (_ *warderv1.RestorePlan, err error) {
	if r.backup, err = archive.Load(ctx, r.files, request.GetBackupId()); err != nil {
		return nil, err
	}
	from := source{store: r.files, backup: r.backup}
	if from.keys, _, err = r.keys(ctx, token, request.GetRecoveryKey()); err != nil {
		return nil, err
	}
	plan := &warderv1.RestorePlan{Id: rand.Text(), Backup: r.backup.Summary(), Time: timestamppb.New(r.backup.Time), NodeId: r.cfg.Node}
	plan.Rehearsal = request.GetRehearsal()
	if until := request.GetUntil(); until != nil {
		from.until, plan.Time = until.AsTime(), until
	}
	j := &job{report: func(progress *warderv1.Progress) { emit(&warderv1.PlanRestoreResponse{Progress: progress}) }}
	restored, err := from.restoreInto(ctx, j, r.stateDir())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, restored.store.Close()) }()
	c := &comparison{
		Restorer: r, request: request, plan: plan, job: j, restored: restored, emit: emit, keyless: map[identity.Principal]bool{},
	}
	if err := c.describe(ctx); err != nil {
		return nil, err
	}
	if err := c.migrate(ctx); err != nil {
		return nil, err
	}
	if bits := token.Info().RootKeyBits(); len(request.GetRecoveryKey()) > 0 && bits < hsm.RSABits { // without shares, the node keeps its key
		err := restored.db.View(ctx, func(tx *kv.Tx) error { return seal.CheckStrength(tx, r.cfg.Node, bits, request.GetAcceptWeakerKey()) })
		if errors.Is(err, seal.ErrWeakerKey) {
			return nil, fmt.Errorf("%w; add --accept-weaker-key, or recover onto another node", err)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := c.run(ctx, from.keys); err != nil {
		return nil, err
	}
	if plan.Warnings, err = r.cfg.Warnings(ctx, restored.db, plan.GetRehearsal()); err != nil {
		return nil, err
	}
	if err := restored.db.View(ctx, func(tx *kv.Tx) error { return c.reportKeysInHSM(ctx, tx, token) }); err != nil {
		return nil, err
	}
	return plan, ctx.Err()
}

// keys returns the keys of r.backup. They come from the recovery key, or from the HSM if recoveryKey is empty.
func (r *Restorer) keys(ctx context.Context, token hsm.Token, recoveryKey []byte) (_ keys, parsed *recovery.Key, _ error) {
	if len(recoveryKey) == 0 {
		found, err := keysFromHSM(ctx, token, r.backup)
		return found, nil, err
	}
	key, err := recovery.ParseKey(recoveryKey)
	if err != nil {
		return keys{}, nil, fmt.Errorf("%w: %w", archive.ErrWrongKey, err)
	}
	found, err := keysFromShares(key)
	return found, &key, err
}

// Restored is the state of a plan before it becomes a node's state.
type Restored struct {
	Plan        *warderv1.RestorePlan
	Cluster     archive.Cluster
	DB          *kv.DB // not safe for concurrent changes
	Keyring     *keyring.Keyring
	RecoveryKey *recovery.Key // nil if the node's HSM has opened the backup
}

// Apply calls adapt to change the state that the last Plan restored, and then moves that state to the folder stateDir. Each plan can be
// applied only once.
func (r *Restorer) Apply(ctx context.Context, request *warderv1.ApplyRestoreRequest, token hsm.Token, stateDir string, adapt func(Restored) error) error {
	plan := r.plan
	if plan == nil || plan.GetId() != request.GetPlanId() {
		return ErrNoPlan
	}
	r.plan = nil
	keys, recoveryKey, err := r.keys(ctx, token, request.GetRecoveryKey())
	if err != nil {
		return err
	}
	b, err := openSandbox(r.stateDir(), nil)
	if err != nil {
		return err
	}
	if err = b.unseal(ctx, keys); err == nil {
		ring, _ := b.holder.Keyring() // the sandbox is unsealed
		err = adapt(Restored{Plan: plan, Cluster: r.backup.Cluster, DB: b.db, Keyring: ring, RecoveryKey: recoveryKey})
	}
	if err := errors.Join(err, b.store.Close()); err != nil {
		return err
	}
	return durable.Rename(r.stateDir(), stateDir)
}
