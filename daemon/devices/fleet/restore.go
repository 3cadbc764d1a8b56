package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/enrolment"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// merge brings the devices of a restored state up to date with the state of another backup. A device gets that state's certificates,
// revocations and suspension. It gets no right from it: profiles and groups stay, and so does a revocation or suspension that has ended there.
type merge struct {
	backup.Merge
	identities *registry.Registry // of the restored state, without observers
	invited    map[identity.Principal]bool
}

// KeepRevocations adds to a restored state what another state knows about enrolment tokens and the devices' certificates.
// The revocation lists must be up to date.
func KeepRevocations(ctx context.Context, from backup.Merge) error {
	m := merge{from, registry.New(from.Restored, func() time.Time { return from.Now }, nil), map[identity.Principal]bool{}}
	tokens, err := kvread.View(ctx, m.Restored, enrolment.Unused)
	if err == nil {
		keep := func(tx *kv.Tx, key kv.Key) error { return m.keepToken(tx, key, tokens[key]) }
		err = kvwrite.Each(ctx, m.Restored, slices.Collect(maps.Keys(tokens)), 512, keep)
	}
	if err != nil {
		return err
	}
	devices, barredIDs, err := m.list()
	if err != nil {
		return err
	}
	devices = slices.DeleteFunc(devices, func(p identity.Principal) bool { return m.Readmitted[p] })
	return errors.Join(kvwrite.Each(ctx, m.Restored, devices, 32, m.keepDevice), kvwrite.Each(ctx, m.Restored, barredIDs, 512, m.keepBarredID))
}

// SerialsOf returns the serial numbers of the certificates that some devices have from device CAs.
func SerialsOf(tx *kv.Tx, devices map[identity.Principal]bool) (map[string]bool, error) {
	serials := map[string]bool{}
	for p := range devices {
		if p.Kind != identity.Device {
			continue
		}
		r, err := read(tx, p)
		if err != nil {
			return nil, err
		}
		for _, one := range r.Certificates {
			serials[one.Serial] = true
		}
	}
	return serials, nil
}

// keepToken deletes an unused token that the other state would refuse.
func (m merge) keepToken(tx *kv.Tx, key kv.Key, token enrolment.Token) error {
	r, err := read(tx, token.Device)
	if err != nil {
		return err
	}
	o, err := read(m.Other, token.Device)
	if err != nil || token.Generation != r.Generation || token.Round != r.TokenRound {
		return err
	}
	m.invited[token.Device] = true
	isUsed := o.Generation > token.Generation || !o.listed && o.registered && !token.Registered // release 0.1.0 had no entries
	if isUsed || o.Generation == token.Generation && o.TokenRound > token.Round {
		m.Report("enrolment token of "+token.Device.String(), "was used or revoked")
		tx.Delete(key)
	}
	return nil
}

// list returns the other state's devices, and the keys of the IDs that belong to replaced or deleted hardware there.
func (m merge) list() (devices []identity.Principal, barredIDs []kv.Key, _ error) {
	entries, err := kvjson.List[Entry](m.Other, kv.K(entryPrefix))
	if err != nil {
		return nil, nil, err
	}
	known, err := registry.ListKindTx(m.Other, identity.Device)
	if err != nil {
		return nil, nil, err
	}
	all, inUse := map[identity.Principal]bool{}, map[kv.Key]bool{}
	for _, e := range entries {
		all[e.Principal], inUse[idKey(e.Principal.Namespace, e.ID)] = true, true
	}
	for _, one := range known {
		all[one.Principal] = true
	}
	for item, err := range m.Other.Scan(kv.K(idPrefix)) {
		if err != nil {
			return nil, nil, err
		}
		if !inUse[item.Key] {
			barredIDs = append(barredIDs, item.Key)
		}
	}
	return slices.Collect(maps.Keys(all)), barredIDs, nil
}

// keepBarredID keeps a manufacturer's certificate with the ID from enrolling.
func (m merge) keepBarredID(tx *kv.Tx, key kv.Key) error {
	holder, err := kvjson.Get[identity.Name](m.Other, key)
	if err != nil {
		return err
	}
	found, err := kvjson.Find(tx, key, &holder)
	if err != nil {
		return err
	}
	if !found {
		return kvjson.Put(tx, key, holder)
	}
	namespace, err := identity.ParseName(key.Parts()[1])
	if err != nil {
		return err
	}
	p := Principal(namespace, holder)
	r, err := read(tx, p)
	if err != nil {
		return err
	}
	o, err := read(m.Other, p)
	if err != nil || o.Generation <= r.Generation || idKey(namespace, r.ID) != key {
		return err
	}
	r.NeedsToken = true
	return r.put(tx)
}

func (m merge) keepDevice(tx *kv.Tx, p identity.Principal) error {
	r, err := read(tx, p)
	if err != nil {
		return err
	}
	o, err := read(m.Other, p)
	if err != nil {
		return err
	}
	before, object := r, fmt.Sprintf("device %s/%s", p.Namespace, p.Name)
	isSuspendedLater := m.IsLater && o.isSuspended()
	r.Suspended = before.isSuspended() || isSuspendedLater
	hasEnded := o.known.Epoch > r.known.Epoch // without entries, only the epoch shows a revocation
	if o.listed {
		if hasEnded, err = m.followCertificates(tx, &r, o); err != nil {
			return err
		}
	}
	if err := m.followIdentity(tx, &r, o, hasEnded, r.Latest.Serial != before.Latest.Serial); err != nil {
		return err
	}
	switch {
	case r.Revoked && before.Revoked && r.Generation > before.Generation && !o.Revoked:
		m.Report(object, "was revoked before this backup; its later enrolment is revoked too")
	case r.Revoked && !before.Revoked:
		m.Report(object, "was revoked")
	case r.awaitsImport() && !before.awaitsImport():
		m.Report(object, "has enrolled; it can renew once an import gives it its profile")
	case hasEnded && slices.ContainsFunc(before.known.Keys, func(key registry.Key) bool { return !r.known.HasKey(key.Hash) }):
		m.Report(object, "was revoked or has enrolled again")
	}
	if r.Suspended && !before.isSuspended() {
		m.Report(object, "was suspended")
	}
	if reflect.DeepEqual(r.Entry, before.Entry) {
		return nil
	}
	return r.put(tx)
}

// followCertificates gives r the newer certificates of both states, and lists those that have ended. It reports whether r's earlier
// certificates are among them.
func (m merge) followCertificates(tx *kv.Tx, r *record, o record) (hasEnded bool, _ error) {
	all := slices.Concat(r.Certificates, o.Certificates)
	staysRevoked := r.Revoked && !o.Revoked && (!m.invited[r.Principal] || o.Generation == r.Generation)
	switch {
	case o.Generation < r.Generation:
	case staysRevoked:
		r.Generation = o.Generation // so that its next enrolment is newer than all of the other state
	case o.Generation > r.Generation, o.Revoked && !r.Revoked:
		r.Generation, r.Revoked, r.NeedsToken, r.AttestedKey = o.Generation, o.Revoked, o.NeedsToken, o.AttestedKey
		r.Certificates, r.Latest, hasEnded = o.Certificates, o.Latest, true
		r.AdmittedBy, r.KeptBy = o.AdmittedBy, o.KeptBy
		if o.ID == "" || strings.EqualFold(o.ID, r.ID) {
			break
		}
		if err := setID(tx, &r.Entry, o.ID); errors.Is(err, signingkey.ErrInput) { // another device has it here
			r.NeedsToken = true
		} else if err != nil {
			return false, err
		}
	case len(o.Certificates) > 0 && !r.hasSerial(o.Certificates[len(o.Certificates)-1]) && !o.Latest.Time.Before(r.Latest.Time):
		onlyHere := slices.DeleteFunc(r.validCertificates(m.Now), o.hasSerial)
		r.Certificates, r.Latest = slices.Concat(onlyHere, o.Certificates), o.Latest
	default: // the same enrolment, with nothing new
		all = r.Certificates
	}
	for _, one := range all {
		if err := m.listCertificate(tx, r, one); err != nil {
			return false, err
		}
	}
	return hasEnded, nil
}

func (e *Entry) hasSerial(one certificate) bool {
	return slices.ContainsFunc(e.Certificates, func(c certificate) bool { return c.Serial == one.Serial })
}

// listCertificate makes the entry and the revocation list agree about a certificate.
func (m merge) listCertificate(tx *kv.Tx, r *record, one certificate) error {
	namespace := r.Principal.Namespace
	isFinal, err := ca.IsRevokedForGood(tx, namespace, one.Issued)
	switch {
	case err != nil:
		return err
	case isFinal && r.hasSerial(one):
		r.Certificates = slices.DeleteFunc(slices.Clone(r.Certificates), func(c certificate) bool { return c.Serial == one.Serial })
	case isFinal, m.Now.After(one.NotAfter):
	case !r.hasSerial(one):
		return ca.Revoke(tx, namespace, one.Issued, ca.Unspecified, m.Now)
	case r.Suspended:
		return ca.Revoke(tx, namespace, one.Issued, ca.OnHold, m.Now)
	}
	return nil
}

// followIdentity makes the registry agree with r. A device that has enrolled since the backup gets only its profile's groups.
func (m merge) followIdentity(tx *kv.Tx, r *record, o record, hasEnded, hasRenewed bool) (err error) {
	if !r.registered && len(r.Certificates) > 0 {
		var profile ca.Profile
		if !r.Profile.IsZero() {
			if profile, err = ca.GetProfile(tx, r.Principal.Namespace, r.Profile); err != nil && !errors.Is(err, ca.ErrNoProfile) {
				return err
			}
		}
		r.ProfileGroups = storableGroups(profile)
		if r.known, err = m.identities.CreateTx(tx, r.Principal, profile.Groups); err != nil {
			return err
		}
		r.registered = true
	}
	if !r.registered {
		return nil
	}
	next := r.known
	next.Keys = slices.DeleteFunc(slices.Clone(next.Keys), func(key registry.Key) bool { return hasEnded && !o.known.HasKey(key.Hash) })
	for _, key := range o.known.Keys {
		if key.DeviceCA && hasRenewed && !r.awaitsImport() {
			next.BindKey(key, key.Issued) // an expired key stays, because it shows that the device has expired
		}
	}
	if r.Suspended {
		next.SetState(registry.Disabled)
	}
	next.CatchUp(o.known)
	if reflect.DeepEqual(next, r.known) {
		return nil
	}
	r.known = next
	return m.identities.ChangeTx(tx, r.Principal, func(i *registry.Identity) { *i = next })
}

// awaitsImport reports whether the device has enrolled with a profile after a restored backup that did not list it. The entry then only
// knows its certificates, so that a revocation can list them.
func (e *Entry) awaitsImport() bool { return e.Profile.IsZero() && len(e.Certificates) > 0 }

// WarnOfForgotten returns a warning if the end of an identity's access may miss a certificate, because a restore or a quorum recovery has
// forgotten it. Nothing bounds that doubt: in the lost period, the device may have enrolled with any profile, and that profile may have
// had any lifetime. So it holds for each device of a namespace with a device CA, until an operator acknowledges the period.
func (s *Store) WarnOfForgotten(ctx context.Context, who identity.Principal) []string {
	if who.Kind != identity.Device {
		return nil
	}
	until, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (time.Time, error) { return forgottenUntil(tx, who.Namespace) })
	if err != nil {
		return []string{fmt.Sprintf("the node cannot check whether a restore has forgotten a certificate of %s; repeat the command", who)}
	}
	if until.IsZero() {
		return nil
	}
	const format = "brokers may admit %s, because no CRL has a certificate that the restore or quorum recovery of %s has forgotten; " +
		"bar its name at your brokers, or replace its CA; to accept this risk for all devices, run warder backup acknowledge"
	return []string{fmt.Sprintf(format, who, until.Format(time.RFC3339))}
}

// forgottenUntil returns the end of the unacknowledged period in which a CA of the namespace may have issued certificates, or zero.
func forgottenUntil(tx *kv.Tx, namespace identity.Name) (time.Time, error) {
	period, err := backup.ReadLostPeriod(tx)
	if err != nil || period.Until.IsZero() || period.IsAcknowledged {
		return time.Time{}, err
	}
	confirmed, err := ca.List(tx, namespace)
	kept, keptErr := ca.ListKept(tx, namespace)
	if len(confirmed)+len(kept) == 0 {
		return time.Time{}, errors.Join(err, keptErr)
	}
	return period.Until, nil
}

// ForgottenCertificateEnd returns by when the certificates of [Store.WarnOfForgotten] expire, or zero if there are none.
func ForgottenCertificateEnd(tx *kv.Tx, namespace identity.Name) (time.Time, error) {
	end, err := forgottenUntil(tx, namespace)
	if err != nil || end.IsZero() {
		return time.Time{}, err
	}
	confirmed, err := ca.List(tx, namespace)
	kept, keptErr := ca.ListKept(tx, namespace)
	for _, issuer := range append(confirmed, kept...) {
		if issuer.NotAfter().After(end) {
			end = issuer.NotAfter()
		}
	}
	return end, errors.Join(err, keptErr)
}
