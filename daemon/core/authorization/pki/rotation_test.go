package pki_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"iter"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// rotationTest is an authority without members. It has one caller with one key.
type rotationTest struct {
	*pki.Authority
	t   *testing.T
	db  *kv.DB
	now time.Time
	key registry.Key
}

func newRotationTest(t *testing.T) *rotationTest {
	r := &rotationTest{t: t, now: noon}
	r.db, _ = keystoretest.Open(t)
	r.check(r.db.Update(t.Context(), newCA(t).Store), nil)
	r.Authority = pki.NewAuthority(r.db, domain, func() time.Time { return r.now })
	return r
}

func (r *rotationTest) Problem() error { return nil }

func (r *rotationTest) All() iter.Seq[registry.Identity] {
	return slices.Values([]registry.Identity{{Principal: bot, Keys: []registry.Key{r.key}}})
}

func (r *rotationTest) check(got, want error) {
	r.t.Helper()
	if !errors.Is(got, want) {
		r.t.Fatalf("got %v; want %v", got, want)
	}
}

func (r *rotationTest) issue() pki.Certificate {
	r.t.Helper()
	issued, err := r.Issue(r.t.Context(), newCSR(r.t, newKey(r.t)), bot, pki.DefaultTTL)
	r.check(err, nil)
	r.key = registry.Key{Ends: issued.NotAfter, Authority: issued.Authority}
	return issued
}

func (r *rotationTest) roots() []byte {
	r.t.Helper()
	roots, err := r.RootsPEM(r.t.Context())
	r.check(err, nil)
	return roots
}

// advance calls AdvanceRotation, and checks the phase and the number of callers that have not renewed.
func (r *rotationTest) advance(phase pki.Phase, callers int) {
	r.t.Helper()
	r.check(r.AdvanceRotation(r.t.Context(), r, r.now, func(context.Context, pki.Phase) error { return nil }), nil)
	if status, err := r.RotationStatus(r.t.Context(), r); err != nil || status.Phase != phase || len(status.Callers) != callers {
		r.t.Fatalf("got %+v, %v; want phase %s and %d callers", status, err, phase, callers)
	}
}

// checkTrusted checks whether Go and OpenSSL accept an issued chain with the given roots.
func (r *rotationTest) checkTrusted(issued pki.Certificate, roots []byte, want bool) {
	r.t.Helper()
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: r.now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	options.Roots.AppendCertsFromPEM(roots)
	options.Intermediates.AppendCertsFromPEM(issued.PEM)
	if _, err := parse(r.t, issued.DER).Verify(options); (err == nil) != want {
		r.t.Errorf("Go: got %v; want trusted %t", err, want)
	}
	if _, err := exec.LookPath("openssl"); err != nil {
		r.t.Log("openssl is not installed")
		return
	}
	root, chain := filepath.Join(r.t.TempDir(), "root.pem"), filepath.Join(r.t.TempDir(), "chain.pem")
	r.check(errors.Join(os.WriteFile(root, roots, 0o600), os.WriteFile(chain, issued.PEM, 0o600)), nil)
	out, err := exec.Command("openssl", "verify", "-x509_strict", "-attime", strconv.FormatInt(r.now.Unix(), 10), "-CAfile", root, "-untrusted", chain, chain).CombinedOutput()
	if (err == nil) != want {
		r.t.Errorf("OpenSSL: got %s; want trusted %t", out, want)
	}
}

func TestOldCAIsTrustedUntilItsCertificatesExpire(t *testing.T) {
	r := newRotationTest(t)
	old := r.issue()
	r.check(r.StartRotation(t.Context(), r), nil)
	r.check(r.StartRotation(t.Context(), r), pki.ErrRotating)
	r.advance(pki.PhaseCallers, 1)
	r.now = old.NotAfter.Add(-time.Second)
	renewed := r.issue()
	r.advance(pki.PhaseCallers, 0)
	r.checkTrusted(old, r.roots(), true)
	r.now = r.now.Add(25 * time.Hour)
	r.advance(pki.PhaseDrop, 0)
	r.advance(pki.PhaseDone, 0)
	r.checkTrusted(renewed, r.roots(), true)
}

func TestOldCAFileWorksForThreeRotations(t *testing.T) {
	r := newRotationTest(t)
	first := r.roots()
	for rotation := 1; rotation <= 4; rotation++ {
		old := r.issue()
		r.check(r.DropOld(t.Context(), parse(t, old.DER)), pki.ErrNoOldCA)
		r.check(r.StartRotation(t.Context(), r), nil)
		r.check(r.DropOld(t.Context(), parse(t, old.DER)), pki.ErrSelfLockout)
		renewed := r.issue()
		r.check(r.DropOld(t.Context(), parse(t, renewed.DER)), nil)
		r.checkTrusted(renewed, first, rotation <= 3)
		old.PEM = append(old.PEM, renewed.PEM...) // the new cross-certificates must not help an old certificate
		r.checkTrusted(old, r.roots(), false)
	}
}

func TestClockFarAheadLocksNobodyOut(t *testing.T) {
	r := newRotationTest(t)
	old, first := r.issue(), r.roots()
	r.now = noon.Add(2 * pki.RootTTL)
	r.advance(pki.PhaseNodes, 0)
	r.advance(pki.PhaseCallers, 0)
	r.advance(pki.PhaseCallers, 0)
	r.now = noon
	r.checkTrusted(old, r.roots(), true)
	r.checkTrusted(r.issue(), first, true)
}

func TestAbsentMemberDoesNotLetTheCAExpire(t *testing.T) {
	r := newRotationTest(t)
	r.check(r.db.Update(t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("seal-member", "absent"), []byte(`{"node":"absent"}`))
		return nil
	}), nil)
	r.check(r.StartRotation(t.Context(), r), nil)
	r.now = noon.Add(pki.RootTTL - pki.RotateBefore - time.Hour)
	r.advance(pki.PhaseNodes, 0)
	r.now = r.now.Add(2 * time.Hour)
	r.advance(pki.PhaseDrop, 0)
	r.advance(pki.PhaseNodes, 0)
	r.now = noon.Add(pki.RootTTL + time.Hour)
	r.checkTrusted(r.issue(), r.roots(), true)
}

func TestNoRotationWithoutAuditRecord(t *testing.T) {
	r, diskFull := newRotationTest(t), errors.New("the disk is full")
	r.now = r.now.Add(pki.RootTTL - time.Hour)
	r.check(r.AdvanceRotation(t.Context(), r, r.now, func(context.Context, pki.Phase) error { return diskFull }), diskFull)
	_, err := r.RotationStatus(t.Context(), r)
	r.check(err, pki.ErrNoRotation)
}

func TestOnlyAnExpiredCAIsReplaced(t *testing.T) {
	r := newRotationTest(t)
	first := r.issue()
	r.check(r.StartRotation(t.Context(), r), nil)
	second := r.issue()
	for _, age := range []time.Duration{-pki.RootTTL, pki.RootTTL - time.Hour, pki.RootTTL} {
		r.now = noon.Add(age)
		if replaced, err := r.ReplaceExpired(t.Context()); err != nil || replaced != (age == pki.RootTTL) {
			t.Fatalf("after %s: replaced is %t: %v", age, replaced, err)
		}
	}
	r.advance(pki.PhaseDone, 0)
	r.now = noon // an attacker sets the clock back
	r.checkTrusted(first, r.roots(), false)
	r.checkTrusted(second, r.roots(), false)
	r.checkTrusted(r.issue(), r.roots(), true)
}

func TestAnchorsLastForTheWholeAbsence(t *testing.T) {
	r := newRotationTest(t)
	const period = pki.RootTTL - pki.RotateBefore
	r.now = noon.Add(period - time.Hour)
	anchors, err := r.Anchors(t.Context(), pki.MaxAbsence)
	r.check(err, nil)
	plain, away := r.roots(), r.now
	if short, _ := r.Anchors(t.Context(), pki.RotateBefore); string(pki.EncodePEM(short...)) != string(plain) {
		t.Error("a short absence gets other certificates than the CA file has")
	}
	for range 3 {
		r.now = r.now.Add(2 * time.Hour)
		r.advance(pki.PhaseNodes, 0)
		r.check(r.DropOld(t.Context(), parse(t, r.issue().DER)), nil)
		r.now = r.now.Add(period - time.Hour)
	}
	r.now = away.Add(pki.MaxAbsence)
	r.checkTrusted(r.issue(), pki.EncodePEM(anchors...), true)
	r.checkTrusted(r.issue(), plain, false)
}

// The cluster begins with a CA as earlier releases made it, whose path length allows three rotations.
func TestNodesOutlastEightRotations(t *testing.T) {
	r, key := newRotationTest(t), newKey(t)
	block, _ := pem.Decode(r.roots())
	template := parse(t, block.Bytes)
	template.MaxPathLen, template.PublicKey = 3, key.Public()
	root, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	r.check(err, nil)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	r.check(err, nil)
	r.check(r.db.Update(t.Context(), func(tx *kv.Tx) error {
		return kvjson.Put(tx, kv.K("pki", "authority"), map[string][]byte{"certificate": root, "key": private})
	}), nil)
	anchors, err := r.Anchors(t.Context(), pki.RootTTL)
	r.check(err, nil)
	rotate := func(times int, every time.Duration) pki.Certificate {
		for range times {
			r.now = r.now.Add(every)
			r.check(r.StartRotation(t.Context(), r), nil)
			r.check(r.DropOld(t.Context(), parse(t, r.issue().DER)), nil)
		}
		node, err := r.IssueNode(t.Context(), newCSR(t, key), "one", []string{"localhost"}, [32]byte{})
		r.check(err, nil)
		return node
	}
	r.checkTrusted(rotate(8, time.Hour), pki.EncodePEM(anchors...), true)
	if ofNode, ofCaller := len(rotate(1, time.Hour).Chain), len(r.issue().Chain); ofNode != 9 || ofCaller != 4 {
		t.Errorf("a node sends %d certificates, and a caller %d", ofNode, ofCaller)
	}
	if sent := len(rotate(5, pki.RootTTL-pki.RotateBefore).Chain); sent != 4 {
		t.Errorf("after rotations at the usual pace, a node sends %d certificates", sent)
	}
}

func TestOnlyItsOwnCertificatesDelayTheDropOfACA(t *testing.T) {
	r := newRotationTest(t)
	r.key = registry.Key{Ends: noon.Add(pki.RootTTL), DeviceCA: true}
	r.check(r.StartRotation(t.Context(), r), nil)
	r.advance(pki.PhaseCallers, 0)
	r.now = r.now.Add(25 * time.Hour)
	r.advance(pki.PhaseDrop, 0)
}

func TestAWrongClockDoesNotDropTheOldCA(t *testing.T) {
	r := newRotationTest(t)
	r.issue()
	r.check(r.StartRotation(t.Context(), r), nil)
	r.advance(pki.PhaseCallers, 1)
	r.now = noon.AddDate(0, 0, 400)
	r.check(r.AdvanceRotation(t.Context(), r, noon, func(context.Context, pki.Phase) error { return nil }), nil)
	r.now = noon
	r.advance(pki.PhaseCallers, 1)
}
