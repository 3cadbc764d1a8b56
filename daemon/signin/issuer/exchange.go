package issuer

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/token"
)

// Origin describes the verified token. An access token that is issued in exchange (RFC 8693) must carry this description.
func (v *Verified) Origin() token.Origin {
	return token.Origin{Issuer: v.SignIn.Issuer, Registration: v.issuer.Registration, Subject: v.SignIn.Subject, Time: v.SignIn.Time.Unix()}
}

// NotAfter returns when an access token from such an exchange must expire.
// That is the verified token's expiry or the end of the issuer's TTL, whichever comes first.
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
