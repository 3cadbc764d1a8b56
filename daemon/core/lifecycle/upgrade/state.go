package upgrade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"warder/daemon/core/base/problem"
	"warder/internal/format"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	// ErrTooOld means that the cluster's data uses a feature that a program does not support.
	ErrTooOld = problem.Public(problem.IllegalState, "the program is too old for the cluster's data")
	// ErrFeatureOff means that a change needs a format that the cluster does not use yet.
	ErrFeatureOff = problem.Public(problem.IllegalState, "the cluster's upgrade is not finished")
	// ErrIrreversible means that a hold comes too late, because a feature of a later release is on.
	ErrIrreversible = problem.Public(problem.IllegalState, "the cluster cannot go back to this release")
)

const stateFormat = 1

// StateKey is the key of the [State]. Watch it to learn when a feature is switched on.
func StateKey() kv.Key { return kv.K("upgrade", "state") }

// Prefix is the prefix of [StateKey], for a [kv.Follower].
func Prefix() kv.Key { return kv.K("upgrade") }

// State is the replicated record of the features in use. A cluster without this record uses the formats of release 0.1.0.
type State struct {
	Format   int               `json:"format"`
	Features []version.Feature `json:"features,omitempty"`
	// Hold is a release that must stay able to read the data, or "".
	Hold string `json:"hold,omitempty"`
	// StopsProgramsFor is the feature that need not wait for [Refusals], or "". A node of release 0.9.0 drops it when it sets a hold.
	StopsProgramsFor string `json:"stops_programs_for,omitempty"`
}

// Enabled reports whether tx may write the format of a feature.
func Enabled(tx *kv.Tx, feature string) (bool, error) {
	features, err := readFeatures(tx)
	return State{Features: features}.uses(feature), err
}

// readFeatures returns the features that the cluster uses. The caller must not change them.
func readFeatures(tx *kv.Tx) ([]version.Feature, error) {
	text, _, err := tx.Get(StateKey())
	last := lastFeatures.Load()
	if err != nil || last == nil || !bytes.Equal(last.text, text) {
		state, err := readState(tx)
		if err != nil || len(text) == 0 {
			return nil, err
		}
		last = &decodedFeatures{text, state.Features}
		lastFeatures.Store(last)
	}
	return last.features, nil
}

type decodedFeatures struct {
	text     []byte
	features []version.Feature
}

// lastFeatures spares readFeatures the decoding of a state that it has just decoded. Every write checks the features.
var lastFeatures atomic.Pointer[decodedFeatures]

// Require returns nil if tx may write the format of a feature. Otherwise the error wraps [ErrFeatureOff], and says that what needs the
// feature. An example of what is "--max-drawdown".
func Require(tx *kv.Tx, feature, what string) error {
	isOn, err := Enabled(tx, feature)
	if err != nil || isOn {
		return err
	}
	return fmt.Errorf("%w: %s needs the feature %s; `warder upgrade check` says what it waits for", ErrFeatureOff, what, feature)
}

// InitCluster switches on all features of a build in a new cluster. Its only node runs that build, so no feature has to wait.
func InitCluster(tx *kv.Tx, build version.Build) error {
	return State{Format: stateFormat, Features: build.Features}.put(tx)
}

// MigrateRestored switches on all features of this program in the state of a backup, which will have one node. It ends a hold, and
// returns the release of that hold, or "".
func MigrateRestored(ctx context.Context, db *kv.DB) (endedHold string, err error) {
	var state State
	err = db.Update(ctx, func(tx *kv.Tx) (err error) {
		if state, err = readState(tx); err != nil {
			return err
		}
		return InitCluster(tx, version.Current())
	})
	return state.Hold, err
}

// CheckReadable returns nil if this program can read the state that tx shows. Otherwise the error wraps [ErrTooOld] or
// [format.ErrUnknown], and says what to do.
func CheckReadable(tx *kv.Tx) error { return CheckSupported(tx, version.Current().FeatureNames()) }

// CheckSupported is [CheckReadable] for another program, which supports the named features.
func CheckSupported(tx *kv.Tx, supported []string) error {
	features, err := readFeatures(tx)
	if err != nil {
		return err
	}
	return State{Features: features}.checkSupported(supported)
}

// checkSupported names the newest missing feature, because its release supports all the others too.
func (s State) checkSupported(supported []string) error {
	for _, used := range slices.Backward(s.Features) {
		if !slices.Contains(supported, used.Name) {
			return fmt.Errorf("%w: it lacks the feature %s; install Warder %s or later; to go back to an older release, "+
				"restore a backup from before the upgrade", ErrTooOld, used.Name, used.Release)
		}
	}
	return nil
}

func (s State) uses(feature string) bool {
	return slices.ContainsFunc(s.Features, func(used version.Feature) bool { return used.Name == feature })
}

// unused returns those of the features that the cluster does not use.
func (s State) unused(features []version.Feature) []version.Feature {
	return slices.DeleteFunc(slices.Clone(features), func(feature version.Feature) bool { return s.uses(feature.Name) })
}

// nextFeatures returns the features that switch on next: the required ones together, and then each later one alone.
func (s State) nextFeatures(build version.Build) []version.Feature {
	if required := s.unused(build.Required()); len(required) > 0 {
		return required
	}
	later := s.unused(build.Features)
	return later[:min(1, len(later))]
}

func readState(tx *kv.Tx) (State, error) {
	text, _, err := tx.Get(StateKey())
	if errors.Is(err, kv.ErrNotFound) {
		return State{Format: stateFormat}, nil
	}
	if err != nil {
		return State{}, fmt.Errorf("read the cluster's features: %w", err)
	}
	var state State
	err = json.Unmarshal(text, &state)
	if state.Format > stateFormat { // before err, because the fields of another format may have other types
		return State{}, format.Unknown("the list of the cluster's features", state.Format)
	}
	if err != nil {
		return State{}, fmt.Errorf("decode the cluster's features: %w", err)
	}
	return state, nil
}

func (s State) put(tx *kv.Tx) error {
	return kvjson.Put(tx, StateKey(), s)
}
