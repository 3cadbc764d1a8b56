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
	"warder/daemon/core/base/attention"
	"warder/daemon/core/storage/kvread"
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

// Config configures a Manager. Every field except CheckInterval, CheckConverted and FindRefusals is required.
type Config struct {
	DB      *kv.DB
	Cluster Cluster
	Build   version.Build
	// HasKeyring reports whether the node has opened the cluster's keyring. A new node has an empty state before that, not an old one.
	HasKeyring func() bool
	// CheckInterval is the time between two attempts to switch features on. The default is a second.
	CheckInterval time.Duration
	// CheckConverted returns an error while records may have a format from before release 0.1.0.
	CheckConverted func() error
	// FindRefusals describes the recent requests to this node that the feature of release 0.10.0 would refuse.
	FindRefusals func(context.Context) ([]string, error)
	Logger       *slog.Logger
}

// Manager switches features on. Every unsealed node does this work, so a sealed leader does not delay it. Manager is safe
// for concurrent use.
type Manager struct {
	cfg          Config
	watcher      *kv.Watcher
	compatibleAt atomic.Pointer[uint64] // the watcher's change count at the last successful CheckCompatible
	isMigrated   atomic.Bool
	migrated     chan struct{}                       // closed when isMigrated is set
	obstacle     atomic.Pointer[attention.Condition] // what Run last found in the way of the migration
	refusals     atomic.Pointer[Refusals]            // see [Manager.OwnRefusals]
}

// New returns a manager. Nothing runs yet.
func New(cfg Config) *Manager {
	return &Manager{cfg: cfg, watcher: cfg.DB.Watch(StateKey()), migrated: make(chan struct{})}
}

// State returns the features in use and the hold, as far as this node has applied them.
func (m *Manager) State(ctx context.Context) (State, error) {
	return kvread.View(ctx, m.cfg.DB, readState)
}

// SetHold keeps the data readable for the given release: features of later releases stay off. If one is already on, SetHold changes
// nothing and returns [ErrIrreversible]. An empty release ends the hold.
func (m *Manager) SetHold(ctx context.Context, release string) error {
	return m.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		state, err := readState(tx)
		if err != nil {
			return err
		}
		for _, used := range slices.Backward(state.Features) {
			if used.HeldBackBy(release) {
				return fmt.Errorf("%w: the feature %s of %s cannot be switched off; restore a backup from before the upgrade instead",
					ErrIrreversible, used.Name, used.Release)
			}
		}
		state.Hold, state.StopsProgramsFor = release, ""
		return state.put(tx)
	})
}

// FinishDespiteRefusals ends the hold, and lets the feature of release 0.10.0 switch on even if it refuses recent requests.
func (m *Manager) FinishDespiteRefusals(ctx context.Context) error {
	return m.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		state, err := readState(tx)
		if err != nil {
			return err
		}
		state.Hold, state.StopsProgramsFor = "", version.Release0100
		return state.put(tx)
	})
}

// Warnings names the features of this program that are still off, so that nobody forgets an unfinished upgrade.
func (m *Manager) Warnings() []attention.Condition {
	state, err := m.State(context.Background())
	if err != nil {
		return nil // the node is sealed, or CheckCompatible reports the error
	}
	if !m.IsMigrated() {
		return nil // MigrationFaults says more
	}
	var found []attention.Condition
	for _, feature := range state.unused(m.cfg.Build.Features) {
		if feature.HeldBackBy(state.Hold) {
			found = append(found, attention.New("run warder upgrade finish",
				"the feature %s is off, because the formats are held at %s", feature.Name, state.Hold))
		} else {
			found = append(found, attention.New("run warder upgrade check",
				"the feature %s is off until all nodes run %s and are ready, and it would refuse no recent request",
				feature.Name, feature.Release))
		}
	}
	return found
}

// Run switches features on until ctx ends. It returns an error if this program is too old for the cluster's data.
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
		if isTooOld(err) {
			return fmt.Errorf("release %s stops: %w", m.cfg.Build.Release, err)
		}
		if err != nil && err.Error() != logged && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) {
			logged = err.Error()
			m.cfg.Logger.Warn("cannot check or change the cluster's features; will retry", "error", err)
		}
		return nil
	})
}

func isTooOld(err error) bool { return errors.Is(err, ErrTooOld) || errors.Is(err, format.ErrUnknown) }

// advance switches the next features on, if nothing is in their way. isSettled reports that only a change of the state can make any due.
func (m *Manager) advance(ctx context.Context) (isSettled bool, err error) {
	state, err := m.State(ctx)
	if err != nil {
		return false, err
	}
	if err := state.checkSupported(m.cfg.Build.FeatureNames()); err != nil {
		return false, err
	}
	isMigrated, next := m.IsMigrated(), state.nextFeatures(m.cfg.Build)
	if len(next) == 0 {
		return true, nil
	}
	newest := next[len(next)-1] // a program that supports it supports the others too
	if isMigrated && newest.HeldBackBy(state.Hold) {
		return true, nil
	}
	if mustWait, err := m.mustWait(ctx, newest); mustWait || err != nil { // first, because it explains the wait even without a leader
		return false, err
	}
	if err := m.cfg.DB.Barrier(ctx); err != nil { // an outdated node may not know all voters
		return false, err
	}
	if mustWait, err := m.mustWait(ctx, newest); mustWait || err != nil {
		return false, err
	}
	return false, m.switchOn(ctx, next)
}

// mustWait reports whether something keeps a feature from switching on.
func (m *Manager) mustWait(ctx context.Context, feature version.Feature) (bool, error) {
	nodes, err := m.Nodes(ctx)
	if err != nil {
		return false, err
	}
	obstacle, err := m.findObstacle(ctx, nodes, feature)
	if err != nil || obstacle.Problem == "" {
		return false, err
	}
	m.noteObstacle(obstacle)
	return true, nil
}

// findObstacle returns what keeps a feature from switching on, or a zero condition. The nodes come before the hold, because ending the hold
// would not help while they are in the way.
func (m *Manager) findObstacle(ctx context.Context, nodes []Node, feature version.Feature) (none attention.Condition, _ error) {
	if len(nodes) == 0 {
		return none, errors.New("the node knows no members yet")
	}
	// A node without its peers is not ready either, so the worst delay is the cause of the others.
	worst := slices.MaxFunc(nodes, func(a, b Node) int { return cmp.Compare(a.delayOf(feature), b.delayOf(feature)) })
	if worst.delayOf(feature) != noDelay {
		return worst.explainDelay(feature, m.cfg.Build.Release), nil
	}
	state, err := m.State(ctx)
	if err != nil {
		return none, err
	}
	if !feature.HeldBackBy(state.Hold) {
		return m.refusalObstacle(state, nodes, feature), nil
	}
	remedy := "run warder upgrade finish; or run warder upgrade hold " + feature.Release + ", which keeps the way back to that release"
	return attention.New(remedy, "the formats are held at %s", state.Hold), nil
}

// switchOn adds features to the state in one write, so a crash leaves all or none. It skips what a new hold forbids, and what another node
// has added.
func (m *Manager) switchOn(ctx context.Context, features []version.Feature) error {
	var added []version.Feature
	err := m.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		state, err := readState(tx)
		added = state.unused(features)
		if features[len(features)-1].HeldBackBy(state.Hold) {
			added = nil
		}
		if err != nil || len(added) == 0 {
			return err
		}
		state.Features = append(state.Features, added...)
		return state.put(tx)
	})
	if err == nil && len(added) > 0 {
		m.cfg.Logger.Info("a feature was switched on", "feature", added[len(added)-1].Name, "with_earlier_ones", len(added)-1)
	}
	return err
}
