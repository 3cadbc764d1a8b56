package policy

import (
	"cmp"
	"encoding/binary"
	"time"

	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/base/identity"
)

// SignInAttribute is the principal's attribute that holds a [SignIn].
const SignInAttribute = "sign_in"

const signInSchema = `// How the principal proved its identity, as principal.sign_in.
type SignIn = {
    method: String, // certificate, oidc, jwt, approle, x509-svid, security-key, totp, oauth or telegram
    issuer: String, // name of the registered issuer; empty if there is none
    subject: String, // the caller's name at that issuer
    factors: Set<String>, // such as security-key or totp, and those that the issuer reports
    age: Long, // seconds since the sign-in; 9999999999 if unknown, as for the method certificate
    second_factor_age: Long, // seconds since the last second factor; 9999999999 if there was none
};

`

// signInMembers returns the names of the attributes in signInSchema, for hints.
func signInMembers() []string {
	return []string{SignInAttribute, "issuer", "subject", "factors", "age", "second_factor_age"}
}

// SignIn contains what policies know about a principal's sign-in. The zero value describes an ordinary certificate.
type SignIn struct {
	Method, Issuer, Subject string
	Factors                 []string
	Age, SecondFactorAge    Age

	// Only the built-in rules read these two: see provider.go.
	Groups    identity.MappedGroups
	IsCreated bool
}

// Age is the time since an event. The zero value means that the event has not happened.
type Age struct {
	Seconds int64
	Known   bool
}

// unknownAge is what policies read for an event that has not happened. The value is so large that a condition such as age <= 300 is false.
const unknownAge = 9_999_999_999

// SignInAt returns the facts of a sign-in at the given time.
func SignInAt(s identity.SignIn, now time.Time) SignIn {
	age := func(event time.Time) Age {
		if event.IsZero() || now.IsZero() {
			return Age{}
		}
		return Age{Seconds: max(0, int64(now.Sub(event)/time.Second)), Known: true} // another node's clock may be ahead
	}
	return SignIn{
		Method: s.Method, Issuer: s.Issuer, Subject: s.Subject, Factors: s.Factors, Age: age(s.Time), SecondFactorAge: age(s.SecondFactorTime),
		Groups: s.Groups, IsCreated: s.IsCreated,
	}
}

func (a Age) toCedar() types.Long {
	if !a.Known {
		return unknownAge
	}
	return types.Long(a.Seconds)
}

func (s SignIn) method() string { return cmp.Or(s.Method, identity.MethodCertificate) }

// addTo returns the principal's entity with the attribute sign_in.
func (s SignIn) addTo(principal types.Entity) types.Entity {
	factors := make([]types.Value, len(s.Factors))
	for i, factor := range s.Factors {
		factors[i] = types.String(factor)
	}
	attributes := principal.Attributes.Map()
	attributes[SignInAttribute] = types.NewRecord(types.RecordMap{
		"method": types.String(s.method()), "issuer": types.String(s.Issuer), "subject": types.String(s.Subject),
		"factors": types.NewSet(factors...), "age": s.Age.toCedar(), "second_factor_age": s.SecondFactorAge.toCedar(),
	})
	principal.Attributes = types.NewRecord(attributes)
	return principal
}

// appendSignIn appends a sign-in to a cache key. If no policy reads sign-ins, it appends nothing, and all sessions of an identity share
// their decisions.
func (s *Set) appendSignIn(key []byte, signIn *SignIn) []byte {
	if !s.readsSignIn {
		return key
	}
	for _, part := range []string{signIn.Method, signIn.Issuer, signIn.Subject} {
		key = appendLengthPrefixed(key, part)
	}
	key = binary.AppendUvarint(key, uint64(len(signIn.Factors)))
	for _, factor := range signIn.Factors {
		key = appendLengthPrefixed(key, factor)
	}
	key = binary.AppendVarint(key, int64(signIn.Age.toCedar()))
	return binary.AppendVarint(key, int64(signIn.SecondFactorAge.toCedar()))
}
