package fleet

import (
	"context"
	"crypto/x509"
	"errors"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// Credentials says what a client's enrolment token and certificate are for.
type Credentials struct {
	Namespace, Profile identity.Name // both are zero if neither leads to a profile
	Renews             bool          // the certificate decides about the request, and not the token
}

// InspectCredentials describes a token and a device's certificate. The token may be empty or invalid, and leaf may be nil.
// An unused token decides, so that a device can enrol again while it still presents its certificate.
func (s *Store) InspectCredentials(ctx context.Context, text string, device identity.Principal, leaf *x509.Certificate) (c Credentials, err error) {
	var issued, revoked bool
	if leaf != nil {
		if issued, revoked, err = s.Recognize(ctx, device, leaf); err != nil {
			return c, err
		}
	}
	token, err := s.cfg.Tokens.Inspect(ctx, text)
	if err != nil && !errors.Is(err, admission.ErrEnrolmentRefused) {
		return c, err
	}
	// With a used token and a revoked certificate, a device repeats the enrolment that has revoked that certificate.
	tokenDecides := err == nil && (token.Answer == "" || revoked)
	namespace, profile := token.Device.Namespace, token.Profile
	if c.Renews = issued && !tokenDecides; c.Renews {
		r, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (record, error) { return read(tx, device) })
		if err != nil {
			return c, err
		}
		namespace, profile = device.Namespace, r.Profile
	}
	if !profile.IsZero() {
		c.Namespace, c.Profile = namespace, profile
	}
	return c, nil
}
