package backup

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/cluster"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/seal"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// DiskReserve is the number of bytes that backups leave free on a node's disk, so that they never stop the node.
const DiskReserve = 512 << 20

// Errors of this package.
var (
	ErrNoDestination = problem.Public(problem.BackupStorage, noDestination.Warning())
	noDestination    = attention.New("set backup.destination in the configuration of every node", "this node has no destination for backups")
	errRehearsal     = problem.Public(problem.IllegalState, "this cluster is a rehearsal, which uses no destination for backups",
		problem.Hint("to keep its data, run warder backup create --to - >FILE, and restore that file with --original-is-gone"))
	ErrDestination = problem.Public(problem.BackupStorage, "cannot use the backup destination")
	ErrNeedsShares = problem.Public(problem.BackupUnusable, "this node's HSM cannot open the backup")
	ErrNoPlan      = problem.Public(problem.Conflict, "the node has no such restore plan: run the command again")
	ErrTrustDomain = problem.Public(problem.IllegalState, "the backup belongs to another trust domain than this node")
)

// Cluster is the part of the consensus layer that a Service uses.
type Cluster interface {
	Members(ctx context.Context) ([]cluster.Member, error)
	Changes(after, upTo uint64, yield func(cluster.Change) error) error
	RetainAfter(index uint64)
	// Query returns the result of [AnswerQuery] on a member.
	Query(ctx context.Context, member string, request []byte) ([]byte, error)
}

// Config configures a Service. All fields except Destination are required.
type Config struct {
	Dir          string // for unfinished backups and the sandbox
	Destination  storage.Store
	NodeIdentity seal.NodeIdentity
	Version      string
	DB           *kv.DB
	Holder       *keyring.Holder
	Keeper       *seal.Keeper
	Cluster      Cluster
	RunsSchedule func() bool   // reports whether this node makes the scheduled backups
	Requests     func() uint64 // grows by one with each request that the node serves
	Clock        func() time.Time
	SteadyClock  func() time.Time // decides when backups, and the Raft entries for the next one, are too old
	Logger       *slog.Logger
}

// Service makes and verifies the backups of a running cluster. It is safe for concurrent use.
type Service struct {
	cfg Config
	// There are two spools, so that a slow caller of Export cannot delay the scheduled backups.
	uploads, exports *spool
}

// New returns a service. Call [Service.Run] for scheduled backups.
func New(cfg Config) *Service {
	if cfg.Destination != nil {
		cfg.Destination = destination{cfg.Destination}
	}
	return &Service{cfg: cfg, uploads: newSpool(filepath.Join(cfg.Dir, "upload")), exports: newSpool(filepath.Join(cfg.Dir, "export"))}
}

// Destination returns the node's storage for backups, or [ErrNoDestination].
func (s *Service) Destination() (storage.Store, error) {
	if s.IsRehearsal() {
		return nil, errRehearsal
	}
	if s.cfg.Destination == nil {
		return nil, ErrNoDestination
	}
	return s.cfg.Destination, nil
}

// IsRehearsal reports whether the cluster is a rehearsal. Its restored schedule and status then describe the original's backups.
func (s *Service) IsRehearsal() bool { return s.cfg.NodeIdentity.IsRehearsal }

// currentKey returns the key of the cluster's new backups, or [seal.ErrNoRecovery].
func (s *Service) currentKey(ctx context.Context) (*archive.Key, error) {
	secret, err := s.cfg.Keeper.BackupKey(ctx)
	if err != nil {
		return nil, fmt.Errorf("backups are encrypted to the recovery key: %w", err)
	}
	return archive.NewKey(secret)
}

// destination wraps the errors of a store in [ErrDestination].
type destination struct{ storage.Store }

func (d destination) Put(ctx context.Context, name string, data []byte) error {
	return destinationError(d.Store.Put(ctx, name, data))
}

func (d destination) Get(ctx context.Context, name string) ([]byte, error) {
	data, err := d.Store.Get(ctx, name)
	return data, destinationError(err)
}

func (d destination) List(ctx context.Context, folder string) ([]string, error) {
	names, err := d.Store.List(ctx, folder)
	return names, destinationError(err)
}

func (d destination) Delete(ctx context.Context, name string) error {
	return destinationError(d.Store.Delete(ctx, name))
}

func destinationError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrDestination, err)
}
