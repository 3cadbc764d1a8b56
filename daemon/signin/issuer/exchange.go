package issuer

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/storage/kvread"
)

// Origin describes the verified token. An access token that is issued in exchange (RFC 8693) must carry this description.
func (v *Verified) Origin() token.Origin {
	registration := v.issuer.Registration + v.link.Registration
	return token.Origin{Issuer: v.SignIn.Issuer, Registration: registration, Subject: v.SignIn.Subject, Time: v.SignIn.Time.Unix()}
}

// NotAfter returns when an access token from such an exchange must expire.
// That is the verified token's expiry or the end of the issuer's TTL, whichever comes first.
func (v *Verified) NotAfter() time.Time {
	return v.SignIn.Time.Add(min(v.TTL, v.claims.time("exp").Sub(v.SignIn.Time)))
}

// CheckOrigin returns [token.ErrRevoked] if the issuer or the link of an exchanged token was removed.
func (s *Store) CheckOrigin(ctx context.Context, origin token.Origin) error {
	id, err := ParseID(origin.Issuer)
	if err != nil {
		return err
	}
	current, err := s.Get(ctx, id)
	var link Link
	if err == nil && current.HasLinks() {
		link, _, err = kvread.Find[Link](ctx, s.cfg.DB, linkKey(id, origin.Subject))
	}
	if errors.Is(err, ErrNotFound) || err == nil && (current.Removing || current.Registration+link.Registration != origin.Registration) {
		return token.ErrRevoked
	}
	return err
}
