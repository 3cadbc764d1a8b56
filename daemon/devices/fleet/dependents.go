package fleet

import (
	"context"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/devices/ca"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Counts says how many devices of a namespace depend on each CA and profile. Revoked devices do not count.
type Counts struct {
	// ByCA counts the devices that have a valid certificate from a CA, or that get their next one from it.
	ByCA      map[identity.Name]uint64
	ByProfile map[identity.Name]uint64
}

// Count reads the whole inventory of a namespace.
func (s *Store) Count(ctx context.Context, namespace identity.Name) (Counts, error) {
	counts, now := Counts{map[identity.Name]uint64{}, map[identity.Name]uint64{}}, s.cfg.Clock()
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		profiles, err := ca.ListProfiles(tx, namespace)
		if err != nil {
			return err
		}
		issuerOf := map[identity.Name]identity.Name{}
		for _, profile := range profiles {
			issuerOf[profile.Name] = profile.CA
		}
		for item, err := range tx.Scan(kv.K(entryPrefix, namespace.String())) {
			if err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			e, err := kvjson.Decode[Entry](item.Value)
			if err != nil {
				return err
			}
			if !e.Revoked {
				counts.add(e, issuerOf[e.Profile], now)
			}
		}
		return nil
	})
	return counts, err
}

func (c Counts) add(e Entry, nextIssuer identity.Name, now time.Time) {
	c.ByProfile[e.Profile]++
	issuers := []identity.Name{nextIssuer}
	for _, valid := range e.validCertificates(now) {
		issuers = slicesx.AppendNew(issuers, valid.CA)
	}
	for _, issuer := range issuers {
		c.ByCA[issuer]++
	}
}

// CountEnrolled returns how many devices of all namespaces have enrolled and are not revoked, and how many of them have a valid certificate
// from the cluster's CA.
func (s *Store) CountEnrolled() (all, ofClusterCA uint64, _ error) {
	now := s.cfg.Clock()
	for known := range s.cfg.Identities.All() {
		if known.Principal.Kind != identity.Device || len(known.Keys) == 0 {
			continue
		}
		all++
		if slices.ContainsFunc(known.Keys, func(key registry.Key) bool { return !key.DeviceCA && key.Ends.After(now) }) {
			ofClusterCA++
		}
	}
	return all, ofClusterCA, s.cfg.Identities.Problem()
}
