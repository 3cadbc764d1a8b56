package access

import (
	"fmt"
	"maps"
	"strings"

	"warder/api/verify"
)

// NoteNoCertificate marks the creation of an identity that gets no certificate with it.
const NoteNoCertificate = "note_no_certificate"

// NoteEndpoint names the workload that has made a request for the caller.
const NoteEndpoint = "note_endpoint"

// maxNotedParts is the maximum number of parts that one audit record describes for a batch request.
const maxNotedParts = 16

// maxAttributes is how many attributes package verify allows in one audit record.
const maxAttributes = 32

func partNoteName(i int) string { return fmt.Sprintf("%s%02d", verify.NoteOrder, i+1) }

// auditAttributes returns the request's attributes for its audit record, with notes for those who read the log. Policies do not see the notes.
func (g *Grant) auditAttributes() map[string]any {
	all := map[string]any{}
	maps.Copy(all, asAudited(g.target.Context))
	note := func(name, text string) {
		if text != "" {
			all[name] = sanitizeForAudit(text)
		}
	}
	if g.caller.hasSignInFacts() {
		signIn := g.caller.signInFacts()
		note(verify.NoteSignIn, summarizeSignIn(signIn))
		note(verify.NoteSignInIssuer, signIn.Issuer)
		note(verify.NoteSignInSubject, EscapeNonASCII(signIn.Subject))
	}
	if approval := g.target.Approval; approval != nil && approval.Hash != "" {
		all[verify.NoteApproval] = approval.Hash
		for name, reason := range map[string]string{verify.NoteRejection: approval.Rejection, verify.NoteBreakGlass: approval.BreakGlass} {
			parts, _ := verify.EncodeFreeText(name, reason) // a reason that does not fit is refused
			for name, part := range parts {
				note(name, part)
			}
		}
	}
	if inline, ok := g.caller.Scope.(*inlineScope); ok {
		note(NoteTokenPermits, strings.Join(inline.permits, " "))
	}
	for name, text := range g.target.Notes {
		note(name, text)
	}
	if parts, _ := verify.EncodeFreeText(verify.NoteLimits, g.limits); len(all)+len(parts) < maxAttributes-1 { // it can quote a halt's reason
		for name, part := range parts {
			note(name, part)
		}
	} else {
		note(verify.NoteLimits, EscapeNonASCII(g.limits))
	}
	if len(g.caller.SignIn.Groups) > 0 {
		if groups := g.groupNotes(); len(all)+len(groups) < maxAttributes {
			for name, part := range groups {
				note(name, part)
			}
		}
	}
	if len(g.further) > 0 && len(all) < maxAttributes-1 { // a batch's size needs room too
		note(NoteAlso, g.describeChecks())
	}
	if len(all) < maxAttributes-1 {
		note(verify.NoteSignInRun, g.caller.SignIn.Run)
	}
	if g.caller.SignIn.IsThroughEndpoint() && len(all) < maxAttributes-1 {
		note(NoteEndpoint, g.caller.SignIn.Endpoint.String())
	}
	if parts := g.target.PartNotes; len(parts) > 0 { // last, because the parts fill the remaining room
		all[verify.NoteBatchSize] = int64(len(parts))
		room := max(0, maxAttributes-len(all))
		for i, part := range parts[:min(len(parts), maxNotedParts, room)] {
			all[partNoteName(i)] = sanitizeForAudit(EscapeNonASCII(part))
		}
	}
	return all
}

// sanitizeForAudit shortens a text and replaces the characters that the audit log cannot store.
func sanitizeForAudit(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, text)
	if len(text) > maxFact {
		return text[:maxFact-3] + "..."
	}
	return text
}
