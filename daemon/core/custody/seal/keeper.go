package seal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/internal/wait"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// ErrSealedByOperator means that an operator sealed this node. It stays sealed until an operator unseals it.
var ErrSealedByOperator = problem.Public(problem.Sealed, "an operator sealed this node: run `warder operator unseal` on it")

// ErrNoKeyring means that the node's copy of the cluster's state has no keyring. That is so until a new node has received its first snapshot.
var ErrNoKeyring = problem.Public(problem.Sealed, "it has not received the cluster's keyring yet")

// Cluster is the part of the consensus layer that a Keeper uses.
type Cluster interface {
	IsLeader() bool
	Voters(ctx context.Context) ([]string, error)
}

// Config configures a Keeper. All fields except Logger, the clocks, the intervals and EncryptionLimit are required.
type Config struct {
	NodeIdentity NodeIdentity
	Store        *kv.Store
	DB           *kv.DB
	Holder       *keyring.Holder
	Cluster      Cluster
	// OpenToken logs in to the node's HSM. The keeper calls it again after a failure. If the HSM refused the PIN, only an
	// operator's unseal command calls it again, because an HSM locks its PIN after a few wrong attempts.
	OpenToken func(ctx context.Context) (hsm.Token, error)
	Clock     func() time.Time
	Logger    *slog.Logger
	// SteadyClock decides when an eviction is forgotten. The default is Clock.
	SteadyClock func() time.Time
	// CheckInterval is the time between two health checks of an HSM that works. Some HSMs log or bill each one. The default is a minute.
	CheckInterval time.Duration
	// MaintenanceInterval is the longest time between two rounds of maintenance. A change of the watched records starts one at once.
	// The default is a second.
	MaintenanceInterval time.Duration
	// Inputs lets the keeper skip rounds while no rotation runs, and its result stays the same; see [wait.Rest]. It may be nil.
	Inputs func() any
	// EncryptionLimit replaces DefaultEncryptionLimit. It must be much larger than the number of records.
	EncryptionLimit int64
	// AuditRotation is called before the keeper rotates a data key that has reached the limit. If it fails, the rotation waits.
	AuditRotation func(ctx context.Context) error
	// RequestBackup is called in the transaction that ends a rotation of root keys, because the new keys open no earlier backup.
	// It may be nil.
	RequestBackup func(*kv.Tx)
	// Endorse is called with the open HSM before each attempt to open the keyring, see package peerproof. It may be nil.
	Endorse func(ctx context.Context, token hsm.Token)
}

// Keeper holds the newest version of the cluster's keyring decrypted in memory. It also runs this node's steps of each key rotation.
type Keeper struct {
	cfg Config

	// Only Run uses these fields.
	reportedEncryptions int64    // how many of this node's encryptions the cluster has counted
	newRoot             *RootKey // this node's new root key for a rotation; may not be published yet
	generatesROCA       bool     // further keys would only wear the token out
	tokenKeys           tokenKeys

	loginMu   sync.Mutex // held while logging in to the HSM
	lastLogin time.Time  // guarded by loginMu

	openMu      sync.Mutex // held while opening the keyring, so that an older version never replaces a newer one
	claimedRoot string     // guarded by openMu; see useOwnRootKey

	mu               sync.Mutex // guards the fields below
	token            hsm.Token  // nil while the HSM cannot be used; then tokenErr says why
	tokenErr         error
	keepTokenOpen    bool   // see KeepTokenOpen
	hsmErr           error  // result of the last health check
	sealedByOperator bool   // Seal was called, and Unseal was not called since
	lastErr          error  // result of the last round of maintain
	revision         uint64 // revision of the sealed keyring that is open, or 0
	epoch            uint64 // epoch of the open keyring, or 0 if the node is sealed
	root             string // fingerprint of the root key that opened the keyring
}

// NewKeeper returns the keeper of a sealed node. Run and Unseal open the keyring.
func NewKeeper(cfg Config) *Keeper {
	if cfg.Clock == nil {
		cfg.Clock = time.Now
	}
	if cfg.SteadyClock == nil {
		cfg.SteadyClock = cfg.Clock
	}
	if cfg.Inputs == nil {
		cfg.Inputs = func() any { return nil }
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.CheckInterval = cmp.Or(cfg.CheckInterval, time.Minute)
	cfg.MaintenanceInterval = cmp.Or(cfg.MaintenanceInterval, time.Second)
	cfg.EncryptionLimit = cmp.Or(cfg.EncryptionLimit, DefaultEncryptionLimit)
	return &Keeper{cfg: cfg, tokenKeys: tokenKeys{}, tokenErr: hsm.ErrUnavailable, hsmErr: hsm.ErrUnavailable}
}

// SetHSMToken gives the keeper an HSM that is already logged in, to avoid a second login. The keeper closes the token.
func (k *Keeper) SetHSMToken(token hsm.Token) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.token, k.tokenErr, k.hsmErr = token, nil, nil
}

// KeepTokenOpen makes Run leave the HSM open, so that the caller can pass it to the next keeper. Some sources of the PIN can be read only once.
func (k *Keeper) KeepTokenOpen() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.keepTokenOpen = true
}

// Token returns the node's HSM, or an error that says why it cannot be used.
func (k *Keeper) Token() (hsm.Token, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.token == nil {
		return nil, k.tokenErr
	}
	return k.token, nil
}

// Sealed reports whether this node has no open keyring.
func (k *Keeper) Sealed() bool {
	_, err := k.cfg.Holder.Keyring()
	return err != nil
}

// WhySealed returns why the node is sealed: [ErrSealedByOperator], or the error of the last attempt to open the keyring. It
// returns nil if the node is unsealed, or if it has not tried to open the keyring yet.
func (k *Keeper) WhySealed() error {
	if !k.Sealed() {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.sealedByOperator {
		return ErrSealedByOperator
	}
	return k.lastErr
}

// Epoch returns the version number of the decrypted keyring, or 0 if the node is sealed.
func (k *Keeper) Epoch() uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.epoch
}

// Seal removes the keyring from memory. The node stays sealed until Unseal is called.
func (k *Keeper) Seal() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.sealedByOperator, k.revision, k.epoch = true, 0, 0
	k.cfg.Holder.Clear()
	k.cfg.DB.WakeWatchers() // watchers drop their decrypted copies of records
	k.cfg.Logger.Warn("node sealed by an operator")
}

// Unseal opens the keyring for an operator, also after Seal. It logs in to the HSM even if the HSM refused the PIN before.
func (k *Keeper) Unseal(ctx context.Context) error {
	k.mu.Lock()
	k.sealedByOperator = false
	if token, reconnects := k.token.(reconnecting); reconnects {
		token.AllowLogin()
	}
	k.mu.Unlock()
	if err := k.login(ctx, true); err != nil {
		return err
	}
	if err := k.openKeyring(ctx); err != nil {
		return err
	}
	return k.confirmKeyringOpened(ctx)
}

// Run keeps the newest keyring open and takes part in rotations until ctx ends. Then it removes the keyring from memory and closes the HSM.
func (k *Keeper) Run(ctx context.Context) error {
	records := k.cfg.DB.Watch(kv.K("seal"), MemberRecordsPrefix())
	defer records.Close()
	keyrings := k.cfg.DB.WatchKeyring()
	defer keyrings.Close()
	tick := time.NewTicker(k.cfg.MaintenanceInterval)
	defer tick.Stop()
	var lastCheck time.Time
	var rest wait.Rest
	for {
		rest.Do(k.cfg.Inputs(), func() bool { return k.runRound(ctx) })
		if now := k.cfg.Clock(); now.Sub(lastCheck).Abs() >= k.checkInterval() {
			lastCheck = now
			k.CheckHSM(ctx)
		}
		select {
		case <-ctx.Done():
			return k.close()
		case <-records.C():
		case <-keyrings.C():
		case <-tick.C:
		}
	}
}

// runRound runs one round of maintenance, and logs a new error. It reports whether nothing is left to do.
func (k *Keeper) runRound(ctx context.Context) bool {
	err := k.maintain(ctx)
	k.mu.Lock()
	isNew := errorText(err) != errorText(k.lastErr)
	k.lastErr = err
	k.mu.Unlock()
	if err != nil {
		if isNew && ctx.Err() == nil {
			k.cfg.Logger.Warn("seal maintenance failed; will retry", "error", err.Error())
		}
		return false
	}
	rotation, _, _, err := k.rotationProgress(ctx)
	return err == nil && !rotation.Running()
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func (k *Keeper) close() error {
	k.mu.Lock()
	k.cfg.Holder.Clear()
	token, keep := k.token, k.keepTokenOpen
	k.mu.Unlock()
	if token == nil || keep {
		return nil
	}
	err := token.Close() // without mu, because it takes seconds if the HSM hangs
	k.mu.Lock()
	defer k.mu.Unlock()
	k.token, k.tokenErr = nil, hsm.ErrUnavailable // reset after Close, so that nobody logs in again before the HSM is closed
	return err
}

// maintain opens the newest keyring and runs this node's pending rotation and custody steps. Only the leader moves a rotation to its next phase.
func (k *Keeper) maintain(ctx context.Context) error {
	k.mu.Lock()
	sealed := k.sealedByOperator
	k.mu.Unlock()
	if sealed {
		return ErrSealedByOperator
	}
	if err := k.login(ctx, false); err != nil {
		return err
	}
	if err := k.openKeyring(ctx); err != nil {
		return err
	}
	steps := []func(context.Context) error{
		k.noteTokenPeers, k.confirmKeyringOpened, k.scheduleNewRootKeyRetry, k.publishNewRoot, k.destroyUnpublishedRoot, k.destroyPreviousRoot,
		k.importCustodyKey, k.shareCustodyKey, k.reportEncryptions,
	}
	if k.cfg.Cluster.IsLeader() {
		steps = append(steps, k.advanceRotation, k.rotateDataKeyIfDue)
	}
	var errs []error
	for _, step := range steps {
		errs = append(errs, step(ctx))
	}
	return errors.Join(errs...)
}

// login logs in to the HSM if it is not logged in. If the HSM refused the PIN before, login tries again only if forOperator is set.
func (k *Keeper) login(ctx context.Context, forOperator bool) error {
	k.loginMu.Lock()
	defer k.loginMu.Unlock()
	k.mu.Lock()
	open, lastErr := k.token != nil, k.tokenErr
	k.mu.Unlock()
	if open {
		return nil
	}
	if !forOperator && !mayLogInAgain(lastErr, time.Since(k.lastLogin)) {
		return lastErr
	}
	k.lastLogin = time.Now()
	token, err := k.cfg.OpenToken(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.token, k.tokenErr, k.hsmErr = token, err, err
	return err
}

// mayLogInAgain reports whether the node may log in without an operator, some time after a login has failed.
func mayLogInAgain(failure error, since time.Duration) bool {
	if errors.Is(failure, hsm.ErrLockedOut) {
		return since >= hsm.LockoutRetry
	}
	return !errors.Is(failure, hsm.ErrPINRefused) && !errors.Is(failure, hsm.ErrPINLocked)
}

// openKeyring decrypts the newest version of the sealed keyring. It does nothing if that version is open.
func (k *Keeper) openKeyring(ctx context.Context) error {
	k.openMu.Lock()
	defer k.openMu.Unlock()
	if err := k.openNewestKeyring(ctx); err != nil {
		return err
	}
	return k.useOwnRootKey(ctx)
}

// openNewestKeyring is openKeyring with any root key that the HSM has. The caller holds openMu.
func (k *Keeper) openNewestKeyring(ctx context.Context) error {
	if token, err := k.Token(); err == nil && k.cfg.Endorse != nil { // first, because an unsealed node proposes changes at once
		k.cfg.Endorse(ctx, token)
	}
	sealed, revision, err := k.cfg.Store.SealedKeyring()
	if err != nil {
		return fmt.Errorf("read the sealed keyring: %w", err)
	}
	if sealed == nil && k.Sealed() {
		return ErrNoKeyring
	}
	k.mu.Lock()
	current := revision == k.revision
	k.mu.Unlock()
	if current {
		return nil
	}
	ring, epoch, root, err := k.decrypt(ctx, sealed)
	if err != nil {
		return fmt.Errorf("open the sealed keyring: %w", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.sealedByOperator {
		return ErrSealedByOperator
	}
	if epoch < k.epoch {
		return fmt.Errorf("%w: the stored keyring has epoch %d, but this node has already opened epoch %d", ErrForeignKeyring, epoch, k.epoch)
	}
	if epoch == k.epoch && root == k.root {
		k.revision = revision // scheduleNewRootKeyRetry asked for another attempt, but the new root key still does not work
		return nil
	}
	k.cfg.Holder.Set(ring)
	k.revision, k.epoch, k.root = revision, epoch, root
	k.cfg.DB.WakeWatchers()
	k.cfg.Logger.Info("keyring opened", "epoch", epoch, "data_key", ring.ActiveKeyID(), "root_key", root)
	return nil
}

// decrypt returns the keyring, its epoch and the fingerprint of the root key that decrypted it. It returns [ErrForeignKeyring] if
// the keyring belongs to another cluster.
func (k *Keeper) decrypt(ctx context.Context, sealed []byte) (ring *keyring.Keyring, epoch uint64, root string, err error) {
	header, err := keyring.ParseHeader(sealed)
	if err != nil {
		return nil, 0, "", err
	}
	if header.ClusterID != k.cfg.NodeIdentity.ClusterID {
		return nil, 0, "", fmt.Errorf("%w: the keyring belongs to cluster %s", ErrForeignKeyring, header.ClusterID)
	}
	token, err := k.Token()
	if err != nil {
		return nil, 0, "", err
	}
	ring, rootKey, err := OpenWithHSM(ctx, token, sealed, k.ownRootKeys(ctx)...)
	if err != nil {
		return nil, 0, "", err
	}
	nodeKey, err := token.NodeKey(ctx)
	if err != nil {
		return nil, 0, "", err
	}
	if err := k.cfg.NodeIdentity.CheckKeyringBinding(nodeKey, ring.Commitment()); err != nil {
		return nil, 0, "", err
	}
	return ring, header.Epoch, rootKey.Fingerprint().String(), nil
}

// confirmKeyringOpened stores which keyring version this node has decrypted, unless the store already has that record.
func (k *Keeper) confirmKeyringOpened(ctx context.Context) error {
	k.mu.Lock()
	confirmation := KeyringConfirmation{Epoch: k.epoch, Root: k.root}
	k.mu.Unlock()
	if confirmation.Epoch == 0 {
		return nil
	}
	key := confirmationKey(k.cfg.NodeIdentity.Node)
	if written, _, err := kvread.Find[KeyringConfirmation](ctx, k.cfg.DB, key); err != nil || written == confirmation {
		return err
	}
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if _, found, err := k.ownMemberRecord(tx); err != nil || !found {
			return err // evicted: a later node with this name must not inherit its confirmation
		}
		return kvjson.Put(tx, key, confirmation)
	})
}

// RootFingerprint identifies the root key that opened the keyring. It is empty if the node is sealed.
func (k *Keeper) RootFingerprint() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.epoch == 0 {
		return ""
	}
	return k.root
}
