package fleet

import (
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/admission"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/enrolment"
	"warder/daemon/secrets/signingkey"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	noon          = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	plant, meters = identity.MustName("plant"), identity.MustName("meters")
	meter         = Principal(plant, identity.MustName("meter"))
)

// keyUntil returns an identity whose certificate ends at a time.
func keyUntil(end time.Time) registry.Identity {
	return registry.Identity{Principal: meter, State: registry.Enabled, Keys: []registry.Key{{Ends: end}}}
}

func TestTheStateOfADevice(t *testing.T) {
	state := func(entry Entry, known registry.Identity) State {
		return (&record{Entry: entry, known: known, registered: known.State != ""}).state(noon)
	}
	ruletest.Equal(t, "listed", state(Entry{}, registry.Identity{}), Pending)
	ruletest.Equal(t, "in its last second", state(Entry{}, keyUntil(noon)), Active)
	ruletest.Equal(t, "a second later", state(Entry{}, keyUntil(noon.Add(-time.Second))), Expired)
	ruletest.Equal(t, "revoked", state(Entry{Revoked: true}, registry.Identity{}), Revoked)
	ruletest.Equal(t, "revoked, with a new key", state(Entry{Revoked: true}, keyUntil(noon)), Active)
	ruletest.Equal(t, "suspended before it enrols", state(Entry{Suspended: true}, registry.Identity{}), Suspended)
	ruletest.Equal(t, "its identity was enabled again", state(Entry{Suspended: true}, keyUntil(noon)), Active)
	ruletest.Equal(t, "its identity is disabled", state(Entry{}, registry.Identity{State: registry.Disabled}), Suspended)
}

func TestWhichTransitionsExist(t *testing.T) {
	ruletest.Accepted(t, map[string]error{
		"a replacement": Transition{To: Pending, ID: "2", KeepsReadings: true}.check(),
		"a revocation":  Transition{To: Revoked, KeepsReadings: true}.check(),
	})
	ruletest.RefusedAs(t, signingkey.ErrInput, map[string]error{
		"a replacement without an ID":      Transition{To: Pending}.check(),
		"a revocation with an ID":          Transition{To: Revoked, ID: "2"}.check(),
		"an expiry":                        Transition{To: Expired}.check(),
		"a suspension that keeps readings": Transition{To: Suspended, KeepsReadings: true}.check(),
	})
}

func TestWhichHardwareIsBarred(t *testing.T) {
	isBarred := func(holder Entry) bool { return knownID{"ab", record{Entry: holder}}.isBarred() }
	ruletest.True(t, map[string]bool{
		"revoked": isBarred(Entry{ID: "ab", Revoked: true}),
		"suspended": isBarred(Entry{
			ID: "ab", Suspended: true,
		}),
		"replaced": isBarred(Entry{ID: "cd"}),
	})
	ruletest.False(t, map[string]bool{"in use": isBarred(Entry{ID: "AB"}), "unknown": knownID{}.isBarred()})
}

func TestWhichUnknownCertificateIsNewerThanTheEntry(t *testing.T) {
	predates := func(r record, after time.Duration) bool {
		return r.predates(&x509.Certificate{NotBefore: noon.Add(after)})
	}
	enrolled := record{registered: true, Certificates: []certificate{{}}, Latest: answer{Time: noon}}
	ruletest.True(t, map[string]bool{
		"the device never enrolled": predates(record{Profile: meters}, 0),
		"a later one":               predates(enrolled, 61*time.Second),
	})
	ruletest.False(t, map[string]bool{
		"the device was revoked before it enrolled": predates(record{Profile: meters, Generation: 1}, 0),
		"the device has no profile":                 predates(record{}, 0),
		"within the clocks' difference":             predates(enrolled, time.Minute),
		"all its certificates were revoked":         predates(record{registered: true}, time.Hour),
	})
}

func TestWhichCACanHaveIssuedADevicesNextCertificate(t *testing.T) {
	first, second, third := identity.MustName("first"), identity.MustName("second"), identity.MustName("third")
	profile := ca.Profile{FormerCAs: []identity.Name{first, second}, CA: third}
	entry := Entry{Certificates: []certificate{{CA: second}}}
	ruletest.True(t, map[string]bool{
		"its present one": entry.mayHaveUsed(profile, second),
		"a later one":     entry.mayHaveUsed(profile, third),
	})
	ruletest.False(t, map[string]bool{
		"an earlier one":    entry.mayHaveUsed(profile, first),
		"another profile's": entry.mayHaveUsed(profile, meters),
	})
}

func TestWhenAnEnrolmentTokenIsStillGood(t *testing.T) {
	apply := func(change func(*enrolment.Token, *plan)) error {
		token, p := &enrolment.Token{Device: meter, Generation: 1, Round: 1}, &plan{}
		p.Generation, p.TokenRound, p.Latest = 1, 1, answer{Serial: "a1", Key: registry.KeyHash{1}}
		change(token, p)
		return (&Store{}).planByToken(nil, Application{Device: meter, key: registry.KeyHash{1}}, token, p)
	}
	ruletest.Accepted(t, map[string]error{
		"a token to enrol again": apply(func(token *enrolment.Token, p *plan) { token.Registered, p.registered = true, true }),
		"a repeated request":     apply(func(token *enrolment.Token, p *plan) { token.Answer, p.Generation = "a1", 2 }),
	})
	ruletest.RefusedAs(t, admission.ErrEnrolmentRefused, map[string]error{
		"for another device": apply(func(token *enrolment.Token, _ *plan) { token.Device.Name = meters }),
		"repeated with another key": apply(func(token *enrolment.Token, p *plan) {
			token.Answer, p.Latest.Key = "a1", registry.KeyHash{2}
		}),
		"repeated after a renewal":       apply(func(token *enrolment.Token, p *plan) { token.Answer, p.Latest.Serial = "a1", "a2" }),
		"after a revocation":             apply(func(token *enrolment.Token, p *plan) { token.Generation, p.Generation = 1, 2 }),
		"after a later token revoked it": apply(func(token *enrolment.Token, p *plan) { token.Round, p.TokenRound = 1, 2 }),
	})
	ruletest.RefusedAs(t, ErrEnrolled, map[string]error{
		"a first token for an enrolled device": apply(func(token *enrolment.Token, p *plan) {
			token.Registered, p.registered = false, true
		}),
	})
}

// fleetCase is what the store holds about a device, and what the device presents.
type fleetCase struct {
	entry     Entry
	profile   ca.Profile
	key       registry.KeyHash
	presented int // of the entry's certificates
}

// decideIn stores a case, and calls a rule in the same transaction.
func decideIn(t *testing.T, db *kv.DB, c *fleetCase, rule func(*Store, *kv.Tx) error) (refusal error) {
	err := db.Update(t.Context(), func(tx *kv.Tx) error {
		err := errors.Join(
			c.entry.put(tx), kvjson.Put(
				tx, kv.K("device-profile", "plant", "meters"), c.profile,
			), kvjson.Put(tx, idKey(plant, "ab"), meter.Name),
		)
		refusal = rule(&Store{cfg: Config{Clock: func() time.Time { return noon }}}, tx)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return refusal
}

func TestWhenADeviceMayRenew(t *testing.T) {
	db, _ := keystoretest.Open(t)
	// The device's certificates end at these times, and it got the last one an hour ago.
	renew := func(ends []time.Duration, change func(*fleetCase)) error {
		usual := fleetCase{entry: Entry{Principal: meter, Profile: meters}, key: registry.KeyHash{2}}
		usual.profile = ca.Profile{Name: meters, Lifetime: 8 * time.Hour, RenewAfterExpiry: time.Hour}
		var leaves []*x509.Certificate
		for i, end := range ends {
			leaves = append(leaves, &x509.Certificate{Raw: []byte{byte(i)}, SerialNumber: big.NewInt(int64(i)), NotAfter: noon.Add(end)})
			issued := pki.Certificate{DER: leaves[i].Raw, Serial: fmt.Sprint(i), NotAfter: noon.Add(end), Issued: noon.Add(-time.Hour)}
			usual.entry.add(usual.profile, issued, "")
		}
		c := ruletest.With(usual, change)
		return decideIn(t, db, c, func(s *Store, tx *kv.Tx) error {
			return ruletest.Err(s.planRenewal(tx, meter, leaves[c.presented], c.key))
		})
	}
	valid, expiredAndValid := []time.Duration{time.Hour}, []time.Duration{-time.Minute, time.Hour}
	tooSoon := func(c *fleetCase) { c.entry.Latest.Time = noon.Add(-59 * time.Minute) }
	ruletest.Accepted(t, map[string]error{
		"a valid certificate":              renew(valid, nil),
		"as late as the profile allows":    renew([]time.Duration{-time.Hour}, nil),
		"an older one that is valid":       renew([]time.Duration{0, time.Hour}, nil),
		"the latest one has never arrived": renew(expiredAndValid, func(c *fleetCase) { c.entry.Latest.Renews = "0" }),
		"the key that the TPM has attested": renew(valid, func(c *fleetCase) {
			c.profile.TPMMakers, c.entry.AttestedKey = [][]byte{{1}}, c.key
		}),
		"an eighth certificate":                    renew(slices.Repeat(valid, 7), tooSoon),
		"a ninth, after an eighth of the lifetime": renew(slices.Repeat(valid, 8), nil),
		"a ninth, with the latest key": renew(slices.Repeat(valid, 8), func(c *fleetCase) {
			tooSoon(c)
			c.key = c.entry.Latest.Key
		}),
	})
	ruletest.RefusedAs(t, ErrExpired, map[string]error{
		"later than the profile allows": renew([]time.Duration{-time.Hour - time.Second}, nil),
		"expired, and not the latest":   renew(expiredAndValid, nil),
	})
	ruletest.RefusedAs(t, ErrNotAdmitted, map[string]error{
		"suspended":             renew(valid, func(c *fleetCase) { c.entry.Suspended = true }),
		"a revoked certificate": renew(valid, func(c *fleetCase) { c.entry.Certificates = nil }),
		"a key outside the TPM": renew(valid, func(c *fleetCase) { c.profile.TPMMakers = [][]byte{{1}} }),
	})
	ruletest.RefusedAs(t, ErrTooOften, map[string]error{"a ninth, too soon": renew(slices.Repeat(valid, 8), tooSoon)})
}

func TestWhomAManufacturersCertificateAdmits(t *testing.T) {
	db, _ := keystoretest.Open(t)
	enrol := func(change func(*fleetCase)) error {
		c := ruletest.With(fleetCase{
			entry: Entry{Principal: meter, Profile: meters, ID: "AB"}, profile: ca.Profile{Name: meters, ListedOnly: true},
		}, change)
		return decideIn(t, db, c, func(s *Store, tx *kv.Tx) error {
			return ruletest.Err(s.plan(tx, Application{Device: meter, ID: "ab", Profile: meters}, nil))
		})
	}
	ruletest.Accepted(t, map[string]error{"a listed device": enrol(nil)})
	ruletest.RefusedAs(t, ErrNotAdmitted, map[string]error{
		"listed with another profile": enrol(func(c *fleetCase) { c.entry.Profile = plant }),
		"replaced":                    enrol(func(c *fleetCase) { c.entry.ID = "cd" }),
		"revoked":                     enrol(func(c *fleetCase) { c.entry.Revoked = true }),
		"suspended":                   enrol(func(c *fleetCase) { c.entry.Suspended = true }),
		"it needs a token":            enrol(func(c *fleetCase) { c.entry.NeedsToken = true }),
	})
}
