package ca_test

import (
	"crypto/x509"
	"fmt"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/devices/ca"
	"warder/daemon/secrets/signingkey"
	"warder/hsm"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const day = 24 * time.Hour

var plant, devices, gateways = identity.MustName("plant"), identity.MustName("devices"), identity.MustName("gateways")

// authorities has the CAs plant/devices and plant/gateways, and a clock that the test sets.
type authorities struct {
	*ca.Store
	t   *testing.T
	db  *kv.DB
	now time.Time
}

var start = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func newAuthorities(t *testing.T) *authorities {
	a := &authorities{t: t, now: start}
	clock := func() time.Time { return a.now }
	a.db, _ = keystoretest.Open(t)
	a.Store = ca.New(a.db, signingkey.NewKeys(a.db, nil, clock), "warder.test", clock)
	for _, name := range []identity.Name{devices, gateways} {
		key := signingkey.Spec{Algorithm: hsm.ECDSAP256SHA256, Custody: signingkey.CustodySealed}
		_, err := a.Create(t.Context(), ca.CA{Namespace: plant, Name: name, Key: key, Subject: "CN=" + name.String(), CRLLifetime: 30 * day}, 3650*day)
		a.check(err)
	}
	return a
}

func (a *authorities) check(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// revoke revokes a certificate that expires after lifetime, counted from the start of the test.
func (a *authorities) revoke(issuer identity.Name, serial string, lifetime time.Duration, reason ca.Reason) {
	a.t.Helper()
	a.check(a.db.Update(a.t.Context(), func(tx *kv.Tx) error {
		return ca.Revoke(tx, plant, ca.Issued{CA: issuer, Serial: serial, NotAfter: start.Add(lifetime)}, reason, a.now)
	}))
}

// wantListed checks the entries of a CA's list, each written as SERIAL:REASON.
func (a *authorities) wantListed(issuer identity.Name, want ...string) {
	a.t.Helper()
	der, err := a.CRL(a.t.Context(), plant, issuer)
	a.check(err)
	list, err := x509.ParseRevocationList(der)
	a.check(err)
	var got []string
	for _, entry := range list.RevokedCertificateEntries {
		got = append(got, fmt.Sprintf("%x:%d", entry.SerialNumber, entry.ReasonCode))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		a.t.Errorf("after %s, %s lists %q, want %q", a.now.Sub(start), issuer, got, want)
	}
	if a.now.Before(list.ThisUpdate) || !a.now.Before(list.NextUpdate) {
		a.t.Errorf("at %s, the list is valid from %s to %s", a.now, list.ThisUpdate, list.NextUpdate)
	}
}

func (a *authorities) cleanUpAfter(age time.Duration) {
	a.t.Helper()
	a.now = start.Add(age)
	a.check(a.DeleteExpired(a.t.Context(), a.now))
}

func TestCleanUpKeepsRevocationsUntilTheCertificateHasExpired(t *testing.T) {
	a := newAuthorities(t)
	a.revoke(devices, "a", 365*day, ca.Unspecified)
	a.revoke(devices, "b", 365*day, ca.OnHold)
	a.revoke(devices, "c", 20*day, ca.Superseded)
	for _, age := range []time.Duration{0, 5 * day, 20 * day, 22 * day} { // RFC 5280, section 3.3, demands one list after the expiry
		a.cleanUpAfter(age)
		a.wantListed(devices, "a:0", "b:6", "c:4")
	}
	for _, age := range []time.Duration{23 * day, 365 * day} {
		a.cleanUpAfter(age)
		a.wantListed(devices, "a:0", "b:6")
	}
	a.cleanUpAfter(368 * day)
	a.wantListed(devices)
}

// The test sets the clock back to see whether the record still exists.
func TestCleanUpSparesWhatANodeWithASlowClockLists(t *testing.T) {
	a := newAuthorities(t)
	a.revoke(devices, "a", day, ca.Unspecified)
	a.cleanUpAfter(5 * day)
	a.now = start.Add(3 * day)
	a.wantListed(devices, "a:0")
	a.cleanUpAfter(6 * day)
	a.now = start
	a.wantListed(devices)
}

func TestEachChangeReachesOnlyItsOwnList(t *testing.T) {
	a := newAuthorities(t)
	a.wantListed(devices)
	a.revoke(devices, "a", 30*day, ca.OnHold)
	a.revoke(devices, "b", 30*day, ca.OnHold)
	a.revoke(gateways, "a", 30*day, ca.Unspecified)
	a.wantListed(devices, "a:6", "b:6")
	a.revoke(devices, "a", 30*day, ca.Released)
	a.revoke(devices, "b", 30*day, ca.Unspecified)
	a.wantListed(devices, "b:0")
	a.wantListed(gateways, "a:0")
}
