package issuer

import (
	"context"
	"errors"
	"time"

	"warder/daemon/token"
)

// Origin returns what an access token must carry if it is issued for the verified token (RFC 8693).
func (v *Verified) Origin() token.Origin {
	return token.Origin{Issuer: v.SignIn.Issuer, Registration: v.issuer.Registration, Subject: v.SignIn.Subject, Time: v.SignIn.Time.Unix()}
}

// NotAfter returns the latest expiry time of such an access token: that of the verified token, or the end of the issuer's TTL.
func (v *Verified) NotAfter() time.Time {
	return v.SignIn.Time.Add(min(v.TTL, v.claims.time("exp").Sub(v.SignIn.Time)))
}

// CheckOrigin returns [token.ErrRevoked] if the issuer of an exchanged token was removed.
func (s *Store) CheckOrigin(ctx context.Context, origin token.Origin) error {
	id, err := ParseID(origin.Issuer)
	if err != nil {
		return err
	}
	current, err := s.Get(ctx, id)
	if errors.Is(err, ErrNotFound) || err == nil && (current.Removing || current.Registration != origin.Registration) {
		return token.ErrRevoked
	}
	return err
}
