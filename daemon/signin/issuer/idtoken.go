package issuer

import (
	"encoding/hex"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
)

// maxIDTokenAge is how long after its issue an ID token is accepted. A client presents the token at once.
const maxIDTokenAge = 5 * time.Minute

// entraBackdating is how long before its issue Microsoft Entra ID dates a token. Its tokens name their tenant in the claim "tid".
const entraBackdating = 5 * time.Minute

// checkIDToken checks the age and the nonce of a person's ID token. It copies the time and the factors of the sign-in to v.SignIn.
//
// The nonce binds a token to the caller's key even before its first use. The device flow has no nonce (RFC 8628).
func (v *Verified) checkIDToken(now time.Time, leeway time.Duration) error {
	issued := v.claims.time("iat")
	if v.claims["tid"] != nil {
		issued = issued.Add(entraBackdating)
	}
	if now.Sub(issued) > maxIDTokenAge+leeway {
		return refusef("the ID token is older than %s", maxIDTokenAge)
	}
	if v.claims["nonce"] != nil && v.claims.text("nonce") != hex.EncodeToString(v.key[:]) {
		return refusef("the nonce in the ID token of %q belongs to another key", v.SignIn.Subject)
	}
	v.SignIn.Method, v.SignIn.Factors = identity.MethodOIDC, standardMethods(v.claims.values("amr"))
	// Without auth_time, the time of the sign-in is zero, which means unknown.
	// The current time would be wrong, because the person may have signed in weeks ago.
	// A thief could hide that age by requesting a token without auth_time.
	if authenticated := v.claims.time("auth_time"); authenticated.Before(v.SignIn.Time) { // the provider's clock may be ahead
		v.SignIn.Time = authenticated
	}
	if isMultiFactor(v.SignIn.Factors) {
		v.SignIn.SecondFactorTime = v.SignIn.Time
	}
	return nil
}

// standardMethods returns the authentication methods in the claim "amr" that RFC 8176, section 2 defines.
// A provider therefore cannot claim one of Warder's own factors.
func standardMethods(amr []string) []string {
	standard := []string{
		"face", "fpt", "geo", "hwk", "iris", "kba", "mca", "mfa", "otp", "pin", "pwd", "rba", "retina", "sc", "sms", "swk", "tel", "user", "vbm", "wia",
	}
	return slices.DeleteFunc(standard, func(method string) bool { return !slices.Contains(amr, method) })
}

// isMultiFactor reports whether the provider says "mfa", or names both something that the person knows and something that they have.
func isMultiFactor(methods []string) bool {
	hasAny := func(wanted ...string) bool {
		return slices.ContainsFunc(wanted, func(method string) bool { return slices.Contains(methods, method) })
	}
	return hasAny("mfa") || hasAny("pwd", "pin") && hasAny("otp", "hwk", "swk", "sc")
}
