// SPDX-License-Identifier: Apache-2.0

package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// checkWithoutValues makes the checks of [Store.Put] that need neither a secret's values nor a connection.
func (s *Store) checkWithoutValues(ctx context.Context, tx *kv.Tx, h credential.Handle, settings Settings, create CreateFunc) error {
	wanted := s.newRecord(h, settings)
	if err := wanted.checkFields(); err != nil {
		return err
	}
	if err := s.checkParts(ctx, &wanted); err != nil {
		return err
	}
	if _, err := create(tx); err != nil {
		return err
	}
	secret, err := credential.Read(tx, h)
	if err != nil {
		return err
	}
	if secret.Profile != credential.Static {
		return fmt.Errorf("%w: %s is the key of an exchange", errSettings, h)
	}
	stored, found, err := Find(tx, h)
	if err != nil {
		return err
	}
	if found && !stored.mayBecome(&wanted) {
		return errOtherSource(h)
	}
	isMissing := func(field string) bool { return !slices.Contains(secret.Active().Fields, field) }
	if !wanted.isDatabase() && slices.ContainsFunc(wanted.Fields, isMissing) {
		return fmt.Errorf("%w: %s must have the fields that the program replaces: %s", errSettings, h, strings.Join(wanted.Fields, ", "))
	}
	return settings.checkTimes()
}

// checkParts refuses a role that does not exist, and a field that its database does not set.
func (s *Store) checkParts(ctx context.Context, r *Record) error {
	if !r.isDatabase() {
		return nil
	}
	to, err := s.Databases.Destination(ctx, r.role())
	if err != nil {
		return err
	}
	all := to.Fields()
	all[usernameField], all[passwordField] = "", ""
	for _, name := range r.Fields {
		if _, exists := all[r.part(name)]; !exists {
			return errNoPart(r.part(name), all)
		}
	}
	return nil
}

// mayBecome reports whether [Store.Put] may replace a stored source. Without named fields, the secret's values choose them.
func (r *Record) mayBecome(wanted *Record) bool {
	if r.Settings.Role != wanted.Settings.Role {
		return false
	}
	if r.isUnused() || wanted.namesNoFields() {
		return true
	}
	return !r.hasOtherFieldsThan(wanted)
}
