package credential

import (
	"context"
	"encoding/json"
	"fmt"

	"warder/daemon/core/problem"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
)

// ErrFeatureOff means that not all nodes could read the credential.
var ErrFeatureOff = problem.Public(problem.IllegalState, "the cluster cannot store such a credential yet")

// requireFeature returns [ErrFeatureOff] unless a feature is on. what says what needs it.
func requireFeature(tx *kv.Tx, feature, what string) error {
	isEnabled, err := upgrade.Enabled(tx, feature)
	if err == nil && !isEnabled {
		err = fmt.Errorf("%w: %s needs the feature %s; see \"warder upgrade check\"", ErrFeatureOff, what, feature)
	}
	return err
}

// Destination says where the requests with a credential go.
type Destination struct {
	Profile *broker.Profile
	// Environment is nil if the credential does not state one.
	Environment *wire.Environment
	// Revision is the credential's. It changes with the key, the environment and the version of the profile.
	Revision uint64
}

// Destination returns where the requests with a credential go.
func (s *Store) Destination(ctx context.Context, h Handle) (d Destination, err error) {
	if active, _, ok := s.cachedIfUnchanged(h); ok {
		return active.Destination, nil
	}
	err = s.read(ctx, h, func(tx *kv.Tx, entry keystore.Entry) (err error) {
		if cached, ok := s.cached(h, entry.Revision); ok {
			d = cached.Destination
			return nil
		}
		d, err = s.destinationOf(tx, entry)
		return err
	})
	return d, err
}

func (s *Store) destinationOf(tx *kv.Tx, entry keystore.Entry) (Destination, error) {
	info, err := infoOf(entry)
	if err != nil {
		return Destination{}, err
	}
	d, err := s.lookUp(tx, info)
	d.Revision = entry.Revision
	return d, err
}

// lookUp returns the profile and the environment that info names.
func (s *Store) lookUp(tx *kv.Tx, info entryInfo) (d Destination, err error) {
	if d.Profile, err = s.profiles.Get(tx, info.pin()); err == nil && info.Environment != "" {
		d.Environment, err = d.Profile.Environment(info.Environment)
	}
	return d, err
}

// Check returns [broker.ErrEnvironment] if the credential states an environment, and the request goes to another one. The account that
// limits are checked against must be the account that the request changes.
func (d Destination) Check(call *broker.Call) error {
	if d.Environment == nil || call.IsIn(d.Environment) {
		return nil
	}
	goesTo := call.Host()
	if others := call.Environments(); len(others) > 0 {
		goesTo = fmt.Sprintf("%s (%s)", others[0].Name, call.Host())
	}
	return fmt.Errorf("%w: the credential is for the environment %s, but the request goes to %s; use %s, or ask an operator to change the credential's environment",
		broker.ErrEnvironment, d.Environment.Name, goesTo, d.Environment.Address())
}

// SetEnvironment changes the environment of a credential. An empty name removes it. The errors include [broker.ErrEnvironment] and [ErrFeatureOff].
func (s *Store) SetEnvironment(ctx context.Context, h Handle, environment string) (Credential, error) {
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, h.ref())
		if err != nil {
			return keystore.Entry{}, err
		}
		info, err := infoOf(entry)
		if err != nil {
			return keystore.Entry{}, err
		}
		info.Environment = environment
		encoded, err := s.encodeInfo(tx, info)
		if err != nil {
			return keystore.Entry{}, err
		}
		return keystore.SetInfo(tx, entry, encoded)
	})
}

// encodeInfo checks a credential's metadata, and returns it in its stored form. Release 0.1.0 would ignore an environment.
func (s *Store) encodeInfo(tx *kv.Tx, info entryInfo) ([]byte, error) {
	if _, err := s.lookUp(tx, info); err != nil {
		return nil, err
	}
	if info.Environment != "" {
		if err := requireFeature(tx, version.AccountLimits, "an environment"); err != nil {
			return nil, err
		}
	}
	return json.Marshal(info)
}

// ProfileIn returns the profile of a credential as a transaction sees it. Its errors include [ErrNotFound].
func (s *Store) ProfileIn(tx *kv.Tx, h Handle) (*broker.Profile, error) {
	entry, err := keystore.Get(tx, h.ref())
	if err != nil {
		return nil, h.wrapError(err)
	}
	d, err := s.destinationOf(tx, entry)
	return d.Profile, err
}
