package pki_test

import (
	"context"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/custody/backup"
	"warder/keystore/kv"
)

// copyState returns an authority with the same records.
func (r *rotationTest) copyState() *rotationTest {
	other := newRotationTest(r.t)
	r.check(r.db.View(r.t.Context(), func(from *kv.Tx) error {
		record, _, err := from.Get(kv.K("pki", "authority"))
		r.check(err, nil)
		return other.db.Update(r.t.Context(), func(to *kv.Tx) error { to.Put(kv.K("pki", "authority"), record); return nil })
	}), nil)
	return other
}

// keep merges a later state, and reports whether it had a CA to keep.
func (r *rotationTest) keep(later *rotationTest) (isKept bool) {
	r.check(later.db.View(r.t.Context(), func(tx *kv.Tx) error {
		report := func(*warderv1.LostKey) { isKept = true }
		return pki.KeepAuthority(r.t.Context(), backup.Merge{Restored: r.db, Other: tx, ReportUnconfirmed: report})
	}), nil)
	return isKept
}

func TestKeptCAIsTrustedOnlyAfterItsConfirmation(t *testing.T) {
	restored := newRotationTest(t)
	later := restored.copyState()
	if restored.keep(later) {
		t.Error("the present CA is kept as a later one")
	}
	later.check(later.StartRotation(t.Context(), later), nil)
	issued := later.issue()
	if !restored.keep(later) || restored.keep(later) {
		t.Error("the later CA must be kept once")
	}
	restored.checkTrusted(issued, restored.roots(), true) // through its cross-certificate, which a caller can send
	issued.PEM = pki.EncodePEM(issued.DER)
	restored.checkTrusted(issued, restored.roots(), false)
	restored.check(restored.ConfirmKept(t.Context(), restored), nil)
	restored.checkTrusted(issued, restored.roots(), true)
}

func TestKeptCAOfAnotherAncestorIsRefused(t *testing.T) {
	restored, stranger := newRotationTest(t), newRotationTest(t)
	stranger.check(stranger.StartRotation(t.Context(), stranger), nil)
	restored.keep(stranger)
	if restored.ConfirmKept(t.Context(), restored) == nil {
		t.Error("the cluster has rotated to a CA that its callers cannot verify")
	}
}

func TestKeptCADelaysTheRotationByAge(t *testing.T) {
	r := newRotationTest(t)
	later := r.copyState()
	later.check(later.StartRotation(t.Context(), later), nil)
	r.keep(later)
	r.now = noon.Add(pki.RootTTL - pki.RotateBefore/2 - time.Hour)
	r.check(r.AdvanceRotation(t.Context(), r, r.now, func(context.Context, pki.Phase) error { return nil }), nil)
	_, err := r.RotationStatus(t.Context(), r)
	r.check(err, pki.ErrNoRotation)
	r.now = r.now.Add(2 * time.Hour)
	r.advance(pki.PhaseNodes, 0)
}
