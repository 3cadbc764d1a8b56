package fleet

import (
	"errors"
	"slices"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
)

// A device has groups from its profile, and groups that an operator gave it. It gets only the changes of its profile's groups, so that
// a renewal does not undo what an operator did to this one device.

// followProfile applies to groups how a profile's groups have changed from before to now.
func followProfile(groups, before, now []identity.Name) []identity.Name {
	return slices.Concat(without(groups, without(before, now)), without(without(now, before), groups))
}

func without(groups, others []identity.Name) []identity.Name {
	return slices.DeleteFunc(slices.Clone(groups), func(group identity.Name) bool { return slices.Contains(others, group) })
}

// groupsFromProfile returns the groups that the profile has given to a device.
func (e *Entry) groupsFromProfile(tx *kv.Tx) ([]identity.Name, error) {
	if e.ProfileGroups != nil || e.Profile.IsZero() {
		return e.ProfileGroups, nil
	}
	profile, err := ca.GetProfile(tx, e.Principal.Namespace, e.Profile)
	switch {
	case errors.Is(err, ca.ErrNoProfile): // that of a revoked device can be deleted
		return nil, nil
	case profile.FirstGroups != nil:
		return profile.FirstGroups, err
	}
	return profile.Groups, err
}

// ownGroups returns a device's groups that are not from its profile.
func (r *record) ownGroups(tx *kv.Tx) ([]identity.Name, error) {
	given, err := r.groupsFromProfile(tx)
	return without(r.known.Groups, given), err
}

// dropOwnGroups changes the identity, and not only a token, because a manufacturer's certificate can enrol the device too.
func (s *Store) dropOwnGroups(tx *kv.Tx, r record) error {
	own, err := r.ownGroups(tx)
	if err != nil || len(own) == 0 {
		return err
	}
	return s.cfg.Identities.ChangeTx(tx, r.Principal, func(i *registry.Identity) { i.Groups = without(i.Groups, own) })
}

// storableGroups returns a profile's groups for a record. It never returns nil, which marks a record that has never noted them.
func storableGroups(profile ca.Profile) []identity.Name {
	return append([]identity.Name{}, profile.Groups...)
}
