package identity

import (
	"cmp"
	"time"
)

// The values of [SignIn].Method.
const (
	MethodCertificate = "certificate"  // a certificate whose key is registered for the identity
	MethodOIDC        = "oidc"         // a person's ID token
	MethodJWT         = "jwt"          // a workload's token
	MethodAppRole     = "approle"      // a workload's secret ID
	MethodX509SVID    = "x509-svid"    // a certificate of another SPIFFE trust domain
	MethodSecurityKey = "security-key" // WebAuthn
	MethodTOTP        = "totp"
	MethodOAuth       = "oauth"    // an OAuth client's own credentials
	MethodTelegram    = "telegram" // a listed user's command in a receiver's chat
)

// SignIn says how and when a caller proved its identity.
type SignIn struct {
	Method  string `json:"method"`
	Issuer  string `json:"issuer,omitempty"`  // the name of the registered issuer that signed the proof
	Subject string `json:"subject,omitempty"` // the caller's name at that issuer
	Run     string `json:"run,omitempty"`     // the ID of a CI job's run; only for the audit log
	// Time is when the caller signed in, or zero if that is unknown.
	// It is zero for MethodCertificate: a holder can renew a certificate at any time, so its date proves nothing.
	Time    time.Time `json:"time,omitzero"`
	Factors []string  `json:"factors,omitempty"`
	// SecondFactorTime is when the caller last presented a second factor. It is zero if the caller presented none.
	SecondFactorTime time.Time `json:"second_factor_time,omitzero"`
	// Groups are those that the identity provider has given to this sign-in.
	Groups MappedGroups `json:"groups,omitempty"`
	// IsCreated means that the caller is a person whom an issuer has created, and not a registered operator.
	IsCreated bool `json:"created,omitempty"`
	// Endpoint is the workload that has got the proof from the caller, and that alone can use the session. It is zero for all others.
	Endpoint Principal `json:"endpoint,omitzero"`
	// EndpointEpoch is that workload's epoch at the sign-in, so that disabling or revoking it ends the session for good.
	EndpointEpoch uint64 `json:"endpoint_epoch,omitempty"`
}

// SignInSource is the part of a [SignIn] that stays the same each time a program signs in. The zero value means that it is unknown.
type SignInSource struct {
	Method  string `json:"method"`
	Issuer  string `json:"issuer,omitempty"`
	Subject string `json:"subject,omitempty"`
	// MaxAge is the age that a sign-in reaches before it expires. It has whole minutes, so that replicas share one source.
	MaxAge time.Duration `json:"max_age,omitempty"`
}

// Source returns how the caller signs in. end is when its certificate or token expires.
func (s SignIn) Source(end time.Time) SignInSource {
	source := SignInSource{Method: cmp.Or(s.Method, MethodCertificate), Issuer: s.Issuer, Subject: s.Subject}
	if !s.Time.IsZero() {
		source.MaxAge = max(0, end.Sub(s.Time)-time.Second).Truncate(time.Minute)
	}
	return source
}

// IsThroughEndpoint reports whether an endpoint makes the caller's requests.
func (s SignIn) IsThroughEndpoint() bool { return s.Endpoint != Principal{} }

// IsTemporary reports whether the caller's access comes from a sign-in, and not from a registered key.
func (s SignIn) IsTemporary() bool { return s.Method != "" && s.Method != MethodCertificate }
