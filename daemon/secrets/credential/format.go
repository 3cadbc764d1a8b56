package credential

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"warder/internal/lazy"
	"warder/keystore"
	"warder/keystore/kv"
)

// Profiles describes the credentials that are keys of exchanges. A store never passes the value of a secret to it.
type Profiles interface {
	// Choose returns the version of a profile that a user means.
	Choose(ctx context.Context, text string) (Pin, Format, error)
	// FormatOf returns an error if the version does not exist, or lacks the environment. That name may be empty.
	FormatOf(tx *kv.Tx, pin Pin, environment string) (Format, error)
	// Forget removes what it has in memory of a credential that has changed.
	Forget(Handle)
}

// Format says which fields a credential has.
type Format interface {
	// Extract removes what an editor or a download has put around a user's values. After an error, they are unchanged.
	Extract(Values) error
	Check(Values) error
	// SettingNames returns the fields that decide where the others are sent.
	SettingNames() []string
}

func (s *Store) formatOf(tx *kv.Tx, info entryInfo) (Format, error) {
	if info.pin() == (Pin{Name: Static}) && info.Environment == "" {
		return anyFields{}, nil
	}
	return s.profiles.FormatOf(tx, info.pin(), info.Environment)
}

func (s *Store) formatOfEntry(tx *kv.Tx, entry keystore.Entry) (Format, error) {
	info, err := infoOf(entry)
	if err != nil {
		return nil, err
	}
	return s.formatOf(tx, info)
}

// anyFields is the format of a secret, whose values stay byte for byte.
type anyFields struct{}

var fieldName = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func (anyFields) Extract(Values) error   { return nil }
func (anyFields) SettingNames() []string { return nil }

func (anyFields) Check(values Values) error {
	if len(values) == 0 {
		return fmt.Errorf("%w field: a credential needs at least one field", ErrInvalid)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !fieldName().MatchString(name) {
			return fmt.Errorf("%w field: name %q must have 1 to 63 letters, digits, dots, dashes or underscores, and begin with a letter or digit",
				ErrInvalid, name)
		}
	}
	return nil
}
