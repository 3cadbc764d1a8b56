package custody

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	archivestorage "warder/api/archive/storage"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/keyring"
)

// OpenBackups returns the service that makes backups. wrap wraps their destination, and may be nil.
func OpenBackups(
	n *feature.Node, self seal.NodeIdentity, holder *keyring.Holder, keeper *seal.Keeper,
	wrap func(archivestorage.Store) archivestorage.Store,
) (_ *backup.Service, err error) {
	cfg := backup.Config{
		Dir: filepath.Join(n.Config.DataDir, backup.SpoolFolder), NodeIdentity: self, Version: n.Version,
		DB: n.DB, Holder: holder, Keeper: keeper, Cluster: n.Cluster, Requests: n.Audit.Size, Clock: n.Clock, Logger: n.Logger,
		SteadyClock: n.SteadyClock, RunsSchedule: func() bool { return n.Cluster.IsLeader() && n.Access.IsMigrated() },
	}
	if to := n.Config.Backup; to.Destination != "" {
		cfg.Destination, err = archivestorage.Open(archivestorage.Config{
			Location: to.Destination, CredentialsFile: to.CredentialsFile, Reserve: backup.DiskReserve,
		})
		if err != nil {
			return nil, fmt.Errorf("backup.destination: %w", err)
		}
		if wrap != nil {
			cfg.Destination = wrap(cfg.Destination)
		}
	}
	return backup.New(cfg), nil
}

// BackupParts makes, schedules and verifies backups.
func BackupParts(n *feature.Node, keeper *seal.Keeper, backups *backup.Service) feature.Parts {
	warnings := func(ctx context.Context) []attention.Condition {
		if n.Config.Dev && n.Config.Backup.Destination == "" { // nobody expects backups there
			return nil
		}
		return backups.Warnings(ctx)
	}
	// The gauges are NaN on a sealed node, so that it triggers no alerts about backups.
	gauge := func(name, help string, value func(backup.Status) float64) prometheus.Collector {
		return feature.Gauge(name, help, func() float64 {
			status, err := backups.Status(context.Background())
			if err != nil {
				return math.NaN()
			}
			return value(status)
		})
	}
	services := []*rpc.Service{NewBackupService(backups)}
	if backups.IsRehearsal() { // it has no schedule to run or to watch
		return feature.Parts{Name: "backups", Services: services}
	}
	return feature.Parts{
		Name:     "backups",
		Services: services,
		Loops:    []func(context.Context) error{backups.Run},
		Attention: attention.Sources{attention.From(attention.Status, warnings), {For: attention.Messages, Find: func(ctx context.Context) ([]attention.Condition, error) {
			status, err := backups.Status(ctx)
			return backupTroubles(status, n.Clock()), err
		}}},
		Metrics: []prometheus.Collector{
			gauge("warder_backup_verified_age_seconds", "Age of the newest verified backup; +Inf if there is none.", func(s backup.Status) float64 {
				if s.Verified.ID == "" {
					return math.Inf(1)
				}
				return n.Clock().Sub(s.Verified.Time).Seconds()
			}),
			gauge("warder_backup_interval_seconds", "Time between scheduled backups; 0 without a schedule.", func(s backup.Status) float64 { return s.Schedule.Every.Seconds() }),
			gauge("warder_backup_failing", "1 if the last backup or its verification failed.", func(s backup.Status) float64 { return feature.OneIf(s.FailureWarning().Problem != "") }),
		},
		Diagnose: func(ctx context.Context) diagnose.Findings {
			if keeper.Sealed() {
				return nil
			}
			status, err := backups.Status(ctx)
			state := diagnose.BackupState{ReadError: err, Verified: status.Verified.Time, Failing: status.FailureWarning().Problem != "", Warnings: warnings(ctx)}
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the other findings must not wait for a destination that is down
			defer cancel()
			if missing := backups.CheckDestination(ctx); missing != nil && err == nil {
				warning := attention.New("check backup.destination, and that the node reaches it", "%v", missing)
				if loss, ok := errors.AsType[*backup.LossError](missing); ok { // a loss has a remedy of its own
					warning = loss.Condition
				}
				state.Warnings = append(state.Warnings, warning)
			}
			state.Warnings = append(state.Warnings, backups.OldSharesWarnings(ctx, status)...)
			return diagnose.Backups(state)
		},
	}
}

// overduePatience is the time for the backup that a cluster makes after it was stopped.
const overduePatience = 30 * time.Minute

// backupTroubles returns one trouble until a backup succeeds, however many attempts fail.
func backupTroubles(status backup.Status, now time.Time) []attention.Condition {
	t := status.OverdueWarning(now)
	t.Title, t.Patience = "backups are overdue", overduePatience
	if failure := status.FailureWarning(); failure.Problem != "" {
		t = failure
		t.Title = "a backup has failed"
	}
	if t.Problem == "" {
		return nil
	}
	t.Kind, t.Namespace = attention.BackupFailed, policy.SystemNamespace()
	return []attention.Condition{t}
}
