package ca

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Servers move to a new CA last. A device learns of that CA when it renews, and until then it would refuse a server with a certificate from
// it. The old CA cannot certify the new one instead, because its path length allows no further CA.

// lastDays is how long before a former CA's chain ends its servers move in any case. Their certificates cannot outlast that chain.
const lastDays = 7 * day

// GetIssuingProfile is like [GetProfile], but the profile's CA is the one that signs now. For servers, that is the oldest of
// [Profile.ServerCAs] of which a device may know no successor.
func GetIssuingProfile(tx *kv.Tx, namespace, name identity.Name, now time.Time) (Profile, error) {
	p, err := GetProfile(tx, namespace, name)
	if err != nil || len(p.ServerCAs) == 0 {
		return p, err
	}
	current, currentErr := Get(tx, namespace, p.CA)
	former, formerErr := usable(tx, namespace, p.ServerCAs, now.Add(lastDays))
	profiles, err := ListProfiles(tx, namespace)
	at := slices.IndexFunc(former, func(ca CA) bool {
		return ca.TrustedUntil.After(now) || slices.ContainsFunc(profiles, func(other Profile) bool { return other.CA == ca.Name })
	})
	if at >= 0 && !bytes.Equal(former[at].root(), current.root()) {
		p.CA = former[at].Name
	}
	return p, errors.Join(currentErr, formerErr, err)
}

func (c CA) root() []byte {
	if len(c.Chain) == 0 {
		return nil
	}
	return c.Chain[len(c.Chain)-1]
}

// noteTrust updates [Profile.ServerCAs] and [CA.TrustedUntil] when p replaces old.
func (p *Profile) noteTrust(tx *kv.Tx, old Profile, moveServersNow bool, now time.Time) error {
	if p.Server && old.Server && !moveServersNow {
		p.ServerCAs = slices.DeleteFunc(old.ServerCAs, func(name identity.Name) bool { return !slices.Contains(p.FormerCAs, name) })
		if !old.HasNamed(p.CA) { // after a return to a former CA, the devices know that one
			p.ServerCAs = append(p.ServerCAs, old.CA)
		}
	}
	if p.CA == old.CA && p.Lifetime >= old.Lifetime { // a shorter lifetime counts, because the devices keep their longer certificates
		return nil
	}
	left, err := Get(tx, old.Namespace, old.CA)
	end := now.Add(old.Lifetime).UTC()
	if err != nil || left.TrustedUntil.After(end) {
		return err
	}
	left.TrustedUntil = end
	return kvjson.Put(tx, caKey(left.Namespace, left.Name), left)
}

// formerCAsOfServers returns the CAs for which the servers of a CA wait, or have waited.
func formerCAsOfServers(tx *kv.Tx, current CA, now time.Time) ([]CA, error) {
	profiles, err := ListProfiles(tx, current.Namespace)
	if err != nil {
		return nil, err
	}
	var names []identity.Name
	for _, p := range profiles {
		if p.CA == current.Name {
			names = append(names, p.ServerCAs...)
		}
	}
	return usable(tx, current.Namespace, names, now)
}

// ReviewServers returns a warning if the servers of a stored profile wait for devices.
func (s *Store) ReviewServers(ctx context.Context, namespace, name identity.Name) (warnings []string) {
	_ = s.db.View(ctx, func(tx *kv.Tx) error { // the profile is stored, so an error only costs the warning
		p, err := GetProfile(tx, namespace, name)
		if err != nil || !p.Server || len(p.FormerCAs) == 0 {
			return err
		}
		issuing, err := GetIssuingProfile(tx, namespace, name, s.clock())
		if err != nil || issuing.CA == p.CA {
			return err
		}
		former, err := Get(tx, namespace, issuing.CA)
		warnings = []string{fmt.Sprintf("the servers of the profile %s get certificates from the CA %s until its devices have moved and renewed, "+
			"on %s at the earliest; if that CA is not safe, repeat the command with --servers-now", name, former.Name, former.TrustedUntil.Format(time.DateOnly))}
		return err
	})
	return warnings
}
