package fleet

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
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

// AnchorsPEM returns both parts of [Store.CACertificates] for a device: what verifies the nodes for as long as its profile lets it stay
// away, and what verifies its servers. The second is empty without a profile.
func (s *Store) AnchorsPEM(ctx context.Context, device identity.Principal) (ofNodes, ofServers string, _ error) {
	var profile ca.Profile
	issuers, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([][]byte, error) {
		r, err := read(tx, device)
		if err != nil || r.Profile.IsZero() {
			return nil, err
		}
		if profile, err = ca.GetProfile(tx, device.Namespace, r.Profile); err != nil {
			return nil, err
		}
		return profile.Issuers(tx, s.cfg.Clock())
	})
	if err != nil && !errors.Is(err, ca.ErrNoProfile) && !errors.Is(err, ca.ErrNotValid) {
		return "", "", err
	}
	anchors, err := s.cfg.Authority.Anchors(ctx, profile.Absence())
	return string(pki.EncodePEM(anchors...)), string(pki.EncodePEM(issuers...)), err
}
