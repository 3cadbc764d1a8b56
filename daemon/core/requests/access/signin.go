package access

import (
	"strconv"
	"strings"

	"warder/daemon/core/authorization/policy"
)

// hasSignInFacts reports whether the caller has proved more than the possession of a registered key.
func (c *Caller) hasSignInFacts() bool {
	return c.SignIn.IsTemporary() || !c.SignIn.SecondFactorTime.IsZero()
}

// signInFacts returns the caller's sign-in as policies see it.
func (c *Caller) signInFacts() policy.SignIn { return policy.SignInAt(c.SignIn, c.authenticated) }

// summarizeSignIn returns the method, the ages and the factors of a sign-in as one text.
// An audit record has a limited number of attributes, and a batch of orders needs most of them.
func summarizeSignIn(signIn policy.SignIn) string {
	summary := "method=" + signIn.Method
	if signIn.Age.Known {
		summary += " age=" + strconv.FormatInt(signIn.Age.Seconds, 10)
	}
	if signIn.SecondFactorAge.Known {
		summary += " second_factor_age=" + strconv.FormatInt(signIn.SecondFactorAge.Seconds, 10)
	}
	if len(signIn.Factors) > 0 {
		summary += " factors=" + strings.Join(signIn.Factors, ",")
	}
	return summary
}
