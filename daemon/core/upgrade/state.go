package upgrade

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"warder/daemon/core/problem"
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
	// ErrIrreversible means that a hold would have to switch off a feature that cannot be switched off.
	ErrIrreversible = problem.Public(problem.IllegalState, "the cluster cannot go back to this release")
)

const stateFormat = 1

// StateKey is the key of the [State]. Watch it to learn when a feature is switched on.
func StateKey() kv.Key { return kv.K("upgrade", "state") }

// State is the replicated record of the features in use. A cluster without this record uses the formats of release 0.1.0.
type State struct {
	Format   int           `json:"format"`
	Features []UsedFeature `json:"features,omitempty"`
	// Hold is a release that must stay able to read the data, or "".
	Hold string `json:"hold,omitempty"`

	revision uint64
}

// UsedFeature is a feature whose format the cluster's data may contain.
type UsedFeature struct {
	version.Feature
	// SwitchingOff means that nodes write the earlier format again, but some records may not be converted yet.
	SwitchingOff bool `json:"switching_off,omitempty"`
}

// Enabled reports whether tx may write the format of a feature. If the feature is switched off before the change is applied,
// the transaction runs again.
func Enabled(tx *kv.Tx, feature string) (bool, error) {
	features, err := readFeatures(tx)
	return slices.ContainsFunc(features, func(f UsedFeature) bool { return f.Name == feature && !f.SwitchingOff }), err
}

// readFeatures returns the features that the cluster uses. The caller must not change them.
func readFeatures(tx *kv.Tx) ([]UsedFeature, error) {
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
	features []UsedFeature
}

// lastFeatures spares readFeatures the decoding of a state that it has just decoded. A transaction for an order asks for several features.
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
	state := State{Format: stateFormat}
	for _, feature := range build.Features {
		state.Features = append(state.Features, UsedFeature{Feature: feature})
	}
	return state.put(tx)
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
	var newest *UsedFeature
	reversible := true
	for _, used := range s.Features {
		if slices.Contains(supported, used.Name) {
			continue
		}
		reversible = reversible && used.Reversible
		if newest == nil || version.Newer(used.Release, newest.Release) {
			newest = &used
		}
	}
	if newest == nil {
		return nil
	}
	wayBack := "to go back to an older release, restore a backup from before the upgrade"
	if reversible {
		wayBack = "to go back to an older release, first run `warder upgrade hold RELEASE` while the cluster runs the newer one"
	}
	return fmt.Errorf("%w: it lacks the feature %s; install Warder %s or later; %s", ErrTooOld, newest.Name, newest.Release, wayBack)
}

// unused returns the features of a build that the cluster does not use.
func (s State) unused(build version.Build) []version.Feature {
	return slices.DeleteFunc(slices.Clone(build.Features), func(feature version.Feature) bool {
		return slices.ContainsFunc(s.Features, func(used UsedFeature) bool { return used.Name == feature.Name })
	})
}

func readState(tx *kv.Tx) (State, error) {
	text, revision, err := tx.Get(StateKey())
	if errors.Is(err, kv.ErrNotFound) {
		return State{Format: stateFormat}, nil
	}
	if err != nil {
		return State{}, fmt.Errorf("read the cluster's features: %w", err)
	}
	state := State{revision: revision}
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
