package credential

import (
	"context"
	"errors"
	"fmt"

	"warder/keystore"
	"warder/keystore/kv"
)

// Pin names a version of a profile.
type Pin struct {
	Name    string
	Version uint32 // 0 for the built-in profile
}

// String returns "name@version", or the name of a built-in profile.
func (p Pin) String() string {
	if p.Version == 0 {
		return p.Name
	}
	return fmt.Sprintf("%s@%d", p.Name, p.Version)
}

// PinOf returns the profile and the environment of a credential's stored entry.
func PinOf(entry keystore.Entry) (_ Pin, environment string, _ error) {
	info, err := infoOf(entry)
	return info.pin(), info.Environment, err
}

// SetPin moves a credential to another version of its profile, and returns the pin that it had. The version decides where the secret
// goes, so the caller must have checked the action credential.reveal. No other method changes a pin.
func (s *Store) SetPin(ctx context.Context, h Handle, to Pin) (from Pin, err error) {
	_, err = s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, h.ref())
		if err != nil {
			return entry, err
		}
		info, err := infoOf(entry)
		if from = info.pin(); err != nil || from == to { // a new revision would close the credential's connections
			return entry, err
		}
		if from.Name != to.Name {
			return entry, fmt.Errorf("%w: it has the profile %s, and can move only to other versions of that; store a new credential for %s", ErrInvalid, from.Name, to.Name)
		}
		info.ProfileVersion = to.Version
		encoded, err := s.encodeInfo(tx, info)
		if err != nil {
			return entry, err
		}
		format, err := s.formatOf(tx, info)
		if err != nil {
			return entry, err
		}
		active, _, err := ValuesOf(tx, entry)
		defer active.Wipe()
		if err == nil {
			err = format.Check(active)
		}
		if err != nil && !errors.Is(err, keystore.ErrNoActiveVersion) {
			return entry, fmt.Errorf("its key does not fit %s: %w", to, err)
		}
		return keystore.SetInfo(tx, entry, encoded)
	})
	return from, err
}

// FindMoves reports the credentials that a restore would pin to another version of their profile.
func FindMoves(earlier, later *kv.Tx, report func(object, change string)) error {
	for entry, err := range keystore.ListAll(earlier, Kind) {
		if err != nil {
			return err
		}
		current, err := keystore.Get(later, entry.Ref)
		if errors.Is(err, keystore.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		before, err1 := infoOf(entry)
		after, err2 := infoOf(current)
		if err1 == nil && err2 == nil && before.Profile == after.Profile && before.pin() != after.pin() {
			report("credential "+entry.Ref.Namespace+"/"+entry.Ref.Name, fmt.Sprintf("was moved from the profile %s to %s", before.pin(), after.pin()))
		}
	}
	return nil
}

// ExchangeKeys names the credentials that are no plain secrets.
func ExchangeKeys(tx *kv.Tx) (names []string, _ error) {
	for entry, err := range keystore.ListAll(tx, Kind) {
		if err != nil {
			return nil, err
		} else if IsKey(entry) {
			names = append(names, "the key "+entry.Ref.Namespace+"/"+entry.Ref.Name)
		}
	}
	return names, nil
}
