package fleet

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// A restore leaves the CAs from after its backup unconfirmed, and loses the later moves of profiles to other CAs. It keeps the devices'
// certificates from the later backups, so that these devices can renew at their profiles' CAs. Until then, servers refuse them.

// issuerSet says which CAs of a namespace its servers trust.
type issuerSet struct {
	keys     map[string]bool // names would not do, because a new CA can take that of a lost one
	profiles map[identity.Name]ca.Profile
}

func readIssuers(tx *kv.Tx, namespace identity.Name) (issuerSet, error) {
	issuers := issuerSet{keys: map[string]bool{}, profiles: map[identity.Name]ca.Profile{}}
	all, err := ca.List(tx, namespace)
	if err != nil {
		return issuers, err
	}
	for _, one := range all {
		if own, err := one.Certificate(); err == nil { // otherwise it has issued nothing
			issuers.keys[string(own.SubjectKeyId)] = true
		}
	}
	profiles, err := ca.ListProfiles(tx, namespace)
	for _, p := range profiles {
		issuers.profiles[p.Name] = p
	}
	return issuers, err
}

// isStranger reports whether a profile exists, and has never named a CA. Servers that follow the profile then do not trust that CA.
func (issuers issuerSet) isStranger(profile, issuer identity.Name) bool {
	p, exists := issuers.profiles[profile]
	return exists && !p.HasNamed(issuer)
}

// latestCA returns the device CA that has issued the device's latest certificate, or the zero name.
func (e *Entry) latestCA() identity.Name {
	if len(e.Certificates) == 0 {
		return identity.Name{}
	}
	return e.Certificates[len(e.Certificates)-1].CA
}

// findLostCA returns the CA of a device's latest certificate if the cluster or the device's profile lacks it, and otherwise the zero name.
func (issuers issuerSet) findLostCA(e Entry) identity.Name {
	if len(e.Latest.Chain) == 0 {
		return identity.Name{}
	}
	leaf, err := x509.ParseCertificate(e.Latest.Chain[0])
	if err != nil {
		return identity.Name{}
	}
	if issuers.keys[string(leaf.AuthorityKeyId)] && !issuers.isStranger(e.Profile, e.latestCA()) {
		return identity.Name{}
	}
	return e.latestCA()
}

const refusedByServers = "each server that updates its CAs, such as an MQTT broker, refuses its certificates"

// KeepCAs adds to a restored state the device CAs that a later state has.
func KeepCAs(ctx context.Context, m backup.Merge) error {
	added, err := ca.Keep(ctx, m)
	for _, one := range added {
		holders, holdersErr := findHolders(m.Other, one.Namespace, one.Name, func(Entry) bool { return true })
		err = errors.Join(err, holdersErr)
		name := fmt.Sprintf("%s/%s", one.Namespace, one.Name)
		m.ReportUnconfirmed(&warderv1.LostKey{
			Object: "device CA " + name, Effect: refusedByServers, Affected: holders,
			Next: "if you made this CA, run warder device ca confirm " + name + ", and move its profiles to it again; " +
				"otherwise revoke the holders that you do not know, and run warder identity renew on the others",
		})
	}
	return err
}

// FindLostCAs returns the device CAs and their chains that a later state has, and a restored one lacks.
func FindLostCAs(restored, later *kv.Tx) (all []*warderv1.LostKey, _ error) {
	before, err := ca.List(restored, identity.Name{})
	if err != nil {
		return nil, err
	}
	kept, err := ca.ListKept(restored, identity.Name{})
	if err != nil {
		return nil, err
	}
	before = append(before, kept...)
	after, err := ca.List(later, identity.Name{})
	if err != nil {
		return nil, err
	}
	for _, one := range after {
		at := slices.IndexFunc(before, one.HasKeyOf)
		name := fmt.Sprintf("%s/%s", one.Namespace, one.Name)
		var lost *warderv1.LostKey
		switch {
		case at < 0:
			lost = &warderv1.LostKey{
				Object: "device CA " + name,
				Effect: refusedByServers,
				Next: "revoke those that you do not know; run warder identity renew on the others, and renew those of ACME; " +
					"a device that cannot renew needs warder device token NAME --re-enrol --keep-readings",
			}
		case !slices.EqualFunc(before[at].Chain, one.Chain, bytes.Equal):
			lost = &warderv1.LostKey{
				Object: "the new chain of the device CA " + name,
				Effect: "servers that trust only that chain's root refuse the CA's certificates",
				Next:   "install the chain again with warder device ca install " + name,
			}
		default:
			continue
		}
		if lost.Affected, err = findHolders(later, one.Namespace, one.Name, func(Entry) bool { return true }); err != nil {
			return nil, err
		}
		all = append(all, lost)
	}
	return all, nil
}

// FindLostMoves returns the moves of profiles that a later state has, and a restored one lacks although it has their CAs.
func FindLostMoves(restored, later *kv.Tx) (all []*warderv1.LostKey, _ error) {
	known, err := ca.List(restored, identity.Name{})
	if err != nil {
		return nil, err
	}
	for _, one := range known {
		lost, err := findLostMovesTo(one, restored, later)
		if err != nil {
			return nil, err
		}
		all = append(all, lost...)
	}
	return all, nil
}

func findLostMovesTo(issuer ca.CA, restored, later *kv.Tx) (all []*warderv1.LostKey, _ error) {
	before, err := readIssuers(restored, issuer.Namespace)
	if err != nil {
		return nil, err
	}
	after, err := ca.ListProfiles(later, issuer.Namespace)
	if err != nil {
		return nil, err
	}
	for _, p := range after {
		if !p.HasNamed(issuer.Name) || !before.isStranger(p.Name, issuer.Name) {
			continue
		}
		affected, err := findHolders(later, issuer.Namespace, issuer.Name, func(e Entry) bool { return e.Profile == p.Name })
		if err != nil {
			return nil, err
		}
		former := before.profiles[p.Name].CA
		all = append(all, &warderv1.LostKey{
			Object:   fmt.Sprintf("the move of the profile %s to the device CA %s/%s", p.Name, p.Namespace, issuer.Name),
			Effect:   fmt.Sprintf("each server that follows the CA %s, such as an MQTT broker, refuses the newer certificates", former),
			Next:     fmt.Sprintf("if you made that move, repeat it: warder device ca rotate %s/%s --to %s", p.Namespace, former, issuer.Name),
			Affected: affected,
		})
	}
	return all, nil
}

// findHolders returns the selected devices whose latest certificate is from a CA, and the others that have one for a server or service.
func findHolders(tx *kv.Tx, namespace, issuer identity.Name, selects func(Entry) bool) ([]string, error) {
	holders, err := acme.FindHolders(tx, namespace, issuer)
	if err != nil {
		return nil, err
	}
	ofServices, err := ca.FindServiceHolders(tx, namespace, issuer)
	if err != nil {
		return nil, err
	}
	holders = slicesx.AppendNew(holders, ofServices...)
	err = eachEntry(tx, namespace, func(e Entry) error {
		if e.latestCA() == issuer && selects(e) {
			holders = append(holders, e.Principal.String())
		}
		return nil
	})
	return holders, err
}
