package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"warder/cluster"
	"warder/daemon/core/attention"
	"warder/daemon/core/kvread"
	"warder/internal/format"
	"warder/internal/version"
	"warder/internal/wait"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// Cluster contains the methods of the consensus layer that a Manager calls.
type Cluster interface {
	Members(ctx context.Context) ([]cluster.Member, error)
	// Descriptions returns the encoded [Description] of each member that answers, by ID.
	Descriptions(ctx context.Context) map[string][]byte
}

// Revert converts all records of a feature to the earlier format. It may be interrupted and called again, and it may run on
// several nodes at once. Each of its transactions must change nothing if [Enabled] reports true.
type Revert func(ctx context.Context, db *kv.DB) error

// Config configures a Manager. Every field except CheckMigrated is required.
type Config struct {
	DB      *kv.DB
	Cluster Cluster
	Build   version.Build
	// Reverts has a function for each reversible feature of Build, by the feature's name.
	Reverts map[string]Revert
	// CheckInterval is the time between two attempts to switch features on or off. The default is a second.
	CheckInterval time.Duration
	// CheckMigrated returns an error while records may have a format from before release 0.1.0.
	CheckMigrated func() error
	Logger        *slog.Logger
}

// Manager switches features on and off. Every unsealed node does this work, so a sealed leader does not delay it. Manager is safe
// for concurrent use.
type Manager struct {
	cfg          Config
	watcher      *kv.Watcher
	compatibleAt atomic.Pointer[uint64] // the watcher's change count at the last successful CheckCompatible
}

// New returns a manager, or an error if a reversible feature has no function that converts its records back.
func New(cfg Config) (*Manager, error) {
	for _, feature := range cfg.Build.Features {
		if feature.Reversible && cfg.Reverts[feature.Name] == nil {
			return nil, fmt.Errorf("the feature %s is reversible, but no function converts its records back", feature.Name)
		}
	}
	return &Manager{cfg: cfg, watcher: cfg.DB.Watch(StateKey())}, nil
}

// State returns the features in use and the hold, as far as this node has applied them.
func (m *Manager) State(ctx context.Context) (State, error) {
	return kvread.View(ctx, m.cfg.DB, readState)
}

// SetHold keeps the data readable for the given release: features of later releases stay off, or begin to switch off. If one that is on is
// not reversible, SetHold changes nothing and returns [ErrIrreversible]. An empty release ends the hold.
func (m *Manager) SetHold(ctx context.Context, release string) error {
	return m.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		state, err := readState(tx)
		if err != nil {
			return err
		}
		state.Hold = release
		for i, used := range state.Features {
			if !used.HeldBackBy(release) {
				continue
			}
			if !used.Reversible {
				return fmt.Errorf("%w: the feature %s of %s cannot be switched off; restore a backup from before the upgrade instead",
					ErrIrreversible, used.Name, used.Release)
			}
			state.Features[i].SwitchingOff = true
		}
		return state.put(tx)
	})
}

// Warnings names the features of this program that are still off, so that nobody forgets an unfinished upgrade.
func (m *Manager) Warnings() []attention.Condition {
	state, err := m.State(context.Background())
	if err != nil {
		return nil // the node is sealed, or CheckCompatible reports the error
	}
	var found []attention.Condition
	for _, feature := range state.unused(m.cfg.Build) {
		if feature.HeldBackBy(state.Hold) {
			found = append(found, attention.New("run warder upgrade finish", "the feature %s is off, because the formats are held at %s", feature.Name, state.Hold))
		} else {
			found = append(found, attention.New("run warder upgrade check", "the feature %s is off until all nodes run %s and are ready", feature.Name, feature.Release))
		}
	}
	return found
}

// Run switches features on and off until ctx ends. It returns an error if this program is too old for the cluster's data.
func (m *Manager) Run(ctx context.Context) error {
	defer m.watcher.Close()
	var rest wait.Rest
	logged := ""
	return wait.Repeat(ctx, cmp.Or(m.cfg.CheckInterval, time.Second), m.watcher.C(), func() error {
		var err error
		rest.Do(m.watcher.ChangeCount(), func() (isSettled bool) {
			isSettled, err = m.advance(ctx)
			return isSettled
		})
		// Catch up with the leader before stopping: the feature may have been switched off while this node was down.
		if isTooOld(err) && m.cfg.DB.Barrier(ctx) == nil {
			if err = m.CheckCompatible(); isTooOld(err) {
				return fmt.Errorf("release %s stops: %w", m.cfg.Build.Release, err)
			}
		}
		if err != nil && err.Error() != logged && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) {
			logged = err.Error()
			m.cfg.Logger.Warn("cannot check or change the cluster's features; will retry", "error", err)
		}
		return nil
	})
}

func isTooOld(err error) bool { return errors.Is(err, ErrTooOld) || errors.Is(err, format.ErrUnknown) }

// advance switches one feature off or on, if one is due. Features switch on in the order of the build's list, and off in the
// reverse order, so that a format can build on an earlier one. isSettled reports that none is due.
func (m *Manager) advance(ctx context.Context) (isSettled bool, err error) {
	state, err := m.State(ctx)
	if err != nil {
		return false, err
	}
	if err := state.checkSupported(m.cfg.Build.FeatureNames()); err != nil {
		return false, err
	}
	for _, used := range slices.Backward(state.Features) {
		if used.SwitchingOff {
			return false, m.switchOff(ctx, state, used.Name)
		}
	}
	if unused := state.unused(m.cfg.Build); len(unused) > 0 && !unused[0].HeldBackBy(state.Hold) {
		return false, m.switchOnIfSupported(ctx, state, unused[0])
	}
	return true, nil
}

func (m *Manager) switchOnIfSupported(ctx context.Context, state State, feature version.Feature) error {
	if err := m.cfg.DB.Barrier(ctx); err != nil { // an outdated node may not know all voters
		return err
	}
	nodes, err := m.Nodes(ctx)
	if err != nil || slices.ContainsFunc(nodes, func(n Node) bool { return n.delays(feature.Name) }) {
		return err
	}
	state.Features = append(state.Features, UsedFeature{Feature: feature})
	return m.saveIfUnchanged(ctx, state, "a feature was switched on", feature.Name)
}

func (m *Manager) switchOff(ctx context.Context, state State, feature string) error {
	revert := m.cfg.Reverts[feature]
	if revert == nil {
		return fmt.Errorf("release %s cannot switch the feature %s off", m.cfg.Build.Release, feature)
	}
	if err := revert(ctx, m.cfg.DB); err != nil {
		return fmt.Errorf("convert the records of the feature %s back: %w", feature, err)
	}
	state.Features = slices.DeleteFunc(state.Features, func(used UsedFeature) bool { return used.Name == feature })
	return m.saveIfUnchanged(ctx, state, "a feature was switched off", feature)
}

// saveIfUnchanged stores state and logs the event. It does nothing if the record has changed since it was read; Run then decides again.
func (m *Manager) saveIfUnchanged(ctx context.Context, state State, event, feature string) error {
	err := m.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.ExpectRevision(StateKey(), state.revision)
		return state.put(tx)
	})
	if errors.Is(err, kv.ErrConflict) {
		return nil
	}
	if err == nil {
		m.cfg.Logger.Info(event, "feature", feature)
	}
	return err
}
