package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/core/pki"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
)

// CACertificates returns all that a device of a profile must trust, in DER (RFC 7030, section 4.1.3): the issuers of the devices'
// certificates, and then the cluster's CA, which verifies the nodes.
//
// It has no certificate of a new CA by the old one (RFC 4210, section 4.4.1). Nodes send those in TLS. A client that stored one could
// prefer it to the new CA's own certificate, and fail once the old CA has ended.
func (s *Store) CACertificates(ctx context.Context, profile ca.Profile) ([][]byte, error) {
	issuers, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([][]byte, error) { return profile.Issuers(tx, s.cfg.Clock()) })
	if err != nil {
		return nil, err
	}
	anchors, err := s.cfg.Authority.Anchors(ctx, profile.Absence())
	return slices.Concat(issuers, anchors), err
}

// AnchorsPEM returns the certificates with which a device verifies the nodes, for as long as its profile lets it stay away.
func (s *Store) AnchorsPEM(ctx context.Context, device identity.Principal) (string, error) {
	absence, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (time.Duration, error) {
		r, err := read(tx, device)
		if err != nil || r.Profile.IsZero() {
			return 0, err
		}
		profile, err := ca.GetProfile(tx, device.Namespace, r.Profile)
		return profile.Absence(), err
	})
	if err != nil && !errors.Is(err, ca.ErrNoProfile) {
		return "", err
	}
	anchors, err := s.cfg.Authority.Anchors(ctx, absence)
	return string(pki.EncodePEM(anchors...)), err
}
