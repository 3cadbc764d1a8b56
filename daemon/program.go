package daemon

import (
	"context"
	"crypto/rsa"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	archivestorage "warder/api/archive/storage"
	"warder/cluster"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/hsm"
	"warder/internal/sockets"
	"warder/keystore/kv"
)

// Program describes the process that the daemon runs in.
type Program struct {
	Stdout, Stderr io.Writer
	Version        string
	// HSMChild is the command, with its arguments, that starts this program as the process that loads the HSM's library.
	HSMChild []string
	// OpenKMS opens the token that hsm.aws_kms describes. The program passes it, so that this package does not link AWS's SDK.
	OpenKMS func(ctx context.Context, cfg config.Config, isMember bool) (hsm.Token, error)
	// Clock is the node's wall clock. The default is time.Now. End-to-end tests use it to make the clock wrong.
	Clock func() time.Time
	// NewRSAKey creates the RSA keys of a development node's software token. The default generates them, which is slow for tests.
	NewRSAKey func() (*rsa.PrivateKey, error)
	// WrapToken lets tests make a development node's software token slow or faulty. It may be nil.
	WrapToken func(hsm.Token) hsm.Token
	// ConfigFile is read again after each signal on Hangups. Main sets both.
	ConfigFile string
	Hangups    <-chan os.Signal

	// Only tests set the remaining fields.

	// Network replaces the sockets of the operating system, except those to S3.
	Network sockets.Network
	// Features are added to those of the products.
	Features []Feature
	// WrapLog and WrapDestination inject faults into the connection to the replicated log, and into the destination of backups.
	WrapLog         func(kv.Log) kv.Log
	WrapDestination func(archivestorage.Store) archivestorage.Store
	// MemberClockSkew replaces the allowed difference between the members' clocks, so that a test can advance all clocks at once.
	// Each node would otherwise distrust its clock for seconds after each step.
	MemberClockSkew time.Duration
	// ClusterTiming has the intervals that the configuration does not set. Long ones save most messages of an idle cluster.
	ClusterTiming cluster.Timing
	// MaintenanceInterval replaces the second after which a node checks its keyring, certificates and features although no record has changed.
	MaintenanceInterval time.Duration
	// NoCompaction sets [kv.StoreConfig].NoCompaction for the node's state.
	NoCompaction bool
	// LimiterClock replaces Clock in the limits on callers' rates. Unlike time.Now, a Clock that a test sets back is not monotonic.
	LimiterClock func() time.Time
	// RunningClock replaces time.Now where the node measures its running time, so that a test can let days pass at once.
	RunningClock func() time.Time
	// Statfs replaces [unix.Statfs] where the node decides whether its disk is full.
	Statfs func(dir string, stat *unix.Statfs_t) error
}

// Feature is a feature that a test adds to a node.
type Feature struct {
	Name    string
	New     func(*feature.Node) feature.Parts
	Restore []backup.RevocationFinder
	Keys    []inventory.Kind
}
