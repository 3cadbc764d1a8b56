package devices

import (
	"context"
	"errors"

	"warder/daemon/core/custody/backup"
	"warder/daemon/core/feature"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/enrolment"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

// Restores is the part of devices in a restore.
var Restores = feature.Restores{"public keys": {feature.NothingToList}, "CAs": {ca.FindRevocations}, "devices": {
	enrolment.FindRevocations, fleet.FindRevocations, delegation.FindRevocations, acme.FindRevocations,
}}

// KeepRevocations keeps certificates and tokens revoked in a restored state. Servers and verifiers outside the cluster rely on
// these revocations, and nobody can repeat that of a certificate which the restored state has never seen.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	spared, err := kvread.View(ctx, m.Restored, func(tx *kv.Tx) (map[string]bool, error) { return fleet.SerialsOf(tx, m.Readmitted) })
	return errors.Join(
		err,
		ca.KeepRevocations(ctx, m, spared), // first, because the next three read the lists
		ca.KeepServiceCertificates(ctx, m),
		fleet.KeepRevocations(ctx, m),
		acme.KeepRevocations(ctx, m),
		delegation.KeepRevocations(ctx, m),
	)
}

// KeyKeepers returns what keeps the device CAs and the delegation keys of later backups.
func KeyKeepers() []backup.KeyKeeper { return []backup.KeyKeeper{fleet.KeepCAs, delegation.KeepKeys} }

// LossFinders returns what names the device CAs, the moves to them, and the delegation keys that a restore loses.
func LossFinders() []backup.LossFinder {
	return []backup.LossFinder{fleet.FindLostCAs, fleet.FindLostMoves, delegation.FindLostKeys}
}
