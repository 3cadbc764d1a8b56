package access

import (
	"maps"
	"strconv"
	"strings"

	"warder/api/verify"
	"warder/daemon/policy"
)

// hasSignInFacts reports whether the caller has proved more than the possession of a registered key.
func (c *Caller) hasSignInFacts() bool {
	return c.SignIn.IsTemporary() || !c.SignIn.SecondFactorTime.IsZero()
}

// signInFacts returns the caller's sign-in as policies see it.
func (c *Caller) signInFacts() policy.SignIn { return policy.SignInAt(c.SignIn, c.authenticated) }

// addSignInNotes returns an audit record's attributes with the caller's sign-in added. It does not modify facts.
func (c *Caller) addSignInNotes(facts map[string]any) map[string]any {
	if !c.hasSignInFacts() {
		return facts
	}
	signIn := c.signInFacts()
	// The method, the ages and the factors share one attribute.
	// An audit record has a limited number of attributes, and a batch of orders needs most of them.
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
	all := map[string]any{verify.NoteSignIn: sanitizeForAudit(summary)}
	maps.Copy(all, facts)
	if signIn.Issuer != "" {
		all[verify.NoteSignInIssuer] = sanitizeForAudit(signIn.Issuer)
	}
	if signIn.Subject != "" {
		all[verify.NoteSignInSubject] = sanitizeForAudit(signIn.Subject)
	}
	return all
}

// signInAttributeKinds returns the names and types of the attributes that addSignInNotes adds.
func signInAttributeKinds() map[string]verify.Kind {
	return map[string]verify.Kind{verify.NoteSignIn: verify.Text, verify.NoteSignInIssuer: verify.Text, verify.NoteSignInSubject: verify.Text}
}
