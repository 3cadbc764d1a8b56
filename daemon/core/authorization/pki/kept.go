package pki

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errNoKeptCA = problem.Public(problem.NotFound, "no restore has kept a successor of the present authority",
	problem.Hint("to create a new authority, run the command without --confirm-kept"))

// keptKey holds the CA that a restore has found in a later backup. An intruder may have made it, so only [Authority.ConfirmKept] uses it.
func keptKey() kv.Key { return kv.K("pki-kept") }

// KeepAuthority adds to a restored state the newest CA of a later state, if the restored state has only earlier ones.
func KeepAuthority(ctx context.Context, m backup.Merge) error {
	later, err := newestRecord(m.Other)
	if err != nil {
		return err
	}
	return m.Restored.Update(ctx, func(tx *kv.Tx) error {
		own, err := newestRecord(tx)
		if err != nil || own.Generation >= later.Generation {
			return err
		}
		m.ReportUnconfirmed(&warderv1.LostKey{
			Object: "the cluster's later certificate authority",
			Effect: "it issues nothing, and a caller that trusts only this authority refuses the nodes",
			Next:   "if you made this authority, run warder operator rotate authority --confirm-kept",
		})
		return kvjson.Put(tx, keptKey(), later)
	})
}

// newestRecord returns the kept CA of a state if it has one, and otherwise its present CA. Each rotation deletes the kept CA.
func newestRecord(tx *kv.Tx) (record caRecord, _ error) {
	if isKept, err := kvjson.Find(tx, keptKey(), &record); err != nil || isKept {
		return record, err
	}
	return kvjson.Get[caRecord](tx, recordKey())
}

// ConfirmKept is like [Authority.StartRotation], but the CA that a restore has kept becomes the new one.
func (a *Authority) ConfirmKept(ctx context.Context, callers Callers) error {
	return a.update(ctx, func(tx *kv.Tx, s state) error {
		kept, err := a.readRecord(tx, keptKey())
		if errors.Is(err, kv.ErrNotFound) {
			return errNoKeptCA
		}
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(kept.ca.cross, s.ca.hasSigned) { // callers that know only the present CA could not verify the nodes
			return errNoKeptCA
		}
		kept.ca.generation = s.ca.generation + 1 // the restore has forgotten any CA between the two
		return s.rotateTo(tx, kept.ca, callers, a.clock())
	})
}

func (c *CA) hasSigned(der []byte) bool {
	certificate, err := x509.ParseCertificate(der)
	return err == nil && certificate.CheckSignatureFrom(c.certificate) == nil
}

// isRotationDue reports whether the CA must be replaced because of its age. A rotation would discard a kept CA, so it then waits longer.
func (s state) isRotationDue(tx *kv.Tx, now time.Time) (bool, error) {
	left := s.ca.certificate.NotAfter.Sub(now)
	if left >= RotateBefore {
		return false, nil
	}
	isKept, err := kvjson.Find(tx, keptKey(), new(caRecord))
	return !isKept || left < RotateBefore/2, err
}
