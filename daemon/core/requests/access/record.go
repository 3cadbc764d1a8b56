package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/ratelimit"
)

// maxPolicies is how many policies an audit record names. If there are more, the last entry says how many were omitted.
const maxPolicies = 32

// recordDecision writes a decision to the audit log before the request takes effect. refused is nil if the request is allowed.
// Otherwise recordDecision returns it as a Refusal. If the log cannot be written, the error wraps ErrAudit.
//
// Refusals of unknown callers are only counted in memory and share records. Otherwise one address could fill the disk or keep it
// busy.
func (p *Pipeline) recordDecision(ctx context.Context, g *Grant, refused error) error {
	if refused == nil && g.operation.IsLongPoll {
		return nil
	}
	nobody := identity.Principal{}
	evidence := g.request.Evidence
	if refused != nil && g.caller.Principal == nobody && !g.evidenceChecked && evidence != nil &&
		(evidence.Verified() || !errors.Is(refused, ratelimit.ErrOverloaded)) { // an overloaded node does not verify new certificates
		_ = p.identifyCaller(ctx, g, evidence) // only for the record, because the request is refused in any case
	}
	if throttled := p.throttle(g, refused); throttled != nil {
		g.caller, g.target, g.change, g.policies, g.further, refused = Caller{}, Target{}, nil, nil, nil, throttled // counted like an unknown caller's refusal
	}
	known := refused == nil || g.caller.Principal != nobody
	policies := g.policies
	if len(policies) > maxPolicies {
		policies = append(slices.Clone(policies[:maxPolicies-1]), fmt.Sprintf("and-%d-more", len(policies)-maxPolicies+1))
		slices.Sort(policies)
	}
	record := p.newRecord(g)
	record.Policies = policies
	attributes := g.auditAttributes()
	restOfChange := addChangeParts(attributes, g.describeChange())
	inputs, err := verify.Inputs(attributes)
	record.Inputs = inputs
	hasRecord, refused := p.chargeReserve(g, record, refused)
	if known && !hasRecord {
		record = p.newRecord(&Grant{operation: g.operation, request: g.request}) // counted like an unknown caller's refusal
	}
	if refused != nil {
		record.Decision, record.Reason = verify.Deny, p.Reason(refused)
	}
	if err == nil && hasRecord {
		_, err = p.Audit.Append(context.WithoutCancel(ctx), record) // a caller that disconnects must not prevent its record
	} else if err == nil {
		err = p.Audit.CountRefusal(record)
	}
	if err == nil && refused == nil && len(restOfChange) > 0 {
		err = p.recordRestOfChange(context.WithoutCancel(ctx), g, restOfChange)
	}
	if err != nil {
		p.Logger.Error("cannot write the audit record, so the request is refused", "request", g.request.ID, "error", err)
		return errors.Join(ErrAudit, err)
	}
	p.tellWatcher(g, refused)
	if refused == nil {
		return nil
	}
	refusal := &Refusal{Cause: refused, UnknownCaller: !known, Caller: g.caller.Principal}
	if g.caller.Principal.Kind == identity.Operator {
		refusal.Policies = g.policies
	}
	return refusal
}

// newRecord returns an audit record that allows the request. It has no policies and no attributes.
func (p *Pipeline) newRecord(g *Grant) audit.Record {
	record := audit.Record{
		Time: p.Clock(), RequestID: g.request.ID, Authn: cmp.Or(g.caller.Method, "none"), Method: g.operation.Name, Action: string(g.operation.Action),
		Decision: verify.Allow, Certificate: g.caller.CertificateHash, Remote: g.request.Remote,
		BrokerMethod: g.target.Upstream.Method, BrokerPath: g.target.Upstream.Path,
	}
	if g.caller.Principal != (identity.Principal{}) {
		record.Principal = g.caller.Principal.String()
	}
	if g.caller.Scope != nil {
		record.TokenID = g.caller.Scope.ID()
	}
	if on := g.target.Resource; on != (policy.Resource{}) {
		record.Resource = verify.Resource{Type: ResourceTypeName(on.Type), Namespace: on.Namespace.String(), Name: on.Name.String()}
	}
	return record
}

// outcomeSuffix is added to an operation's name in the record of its outcome.
const outcomeSuffix = "/outcome"

// RecordOutcome writes a second audit record for a granted request, with what became of its [Upstream] request. [AuditAttributeKinds]
// must have the names of the facts. It removes the texts that are empty, or that the log cannot store. It does not wait for the disk.
func (g *Grant) RecordOutcome(ctx context.Context, facts map[string]any) error {
	maps.DeleteFunc(facts, func(_ string, value any) bool {
		text, isText := value.(string)
		return isText && (text == "" || !isRecordable(text))
	})
	inputs, err := verify.Inputs(facts)
	if err != nil {
		return err
	}
	record := g.pipeline.newRecord(g)
	record.Method, record.Inputs = g.operation.Name+outcomeSuffix, inputs
	return g.pipeline.Audit.AppendAsync(context.WithoutCancel(ctx), record)
}

// maxFact is the longest request attribute that the audit log can store, in bytes.
const maxFact = 128

// checkRecordable returns an error if the audit log cannot store one of the request attributes that policies would read.
func checkRecordable(facts map[string]any) error {
	for name, value := range asAudited(facts) {
		if text, ok := value.(string); ok && !isRecordable(text) {
			return fmt.Errorf("%w: the request's %s must be at most %d printable ASCII characters", ErrFact, name, maxFact)
		}
	}
	return nil
}

// asAudited returns a request's attributes as the audit log stores them. The log stores only short texts in ASCII, and symbols and paths can
// have other letters. It does not modify facts.
func asAudited(facts map[string]any) map[string]any {
	symbol, _ := facts["symbol"].(string)
	if escaped := EscapeNonASCII(symbol); escaped != symbol && utf8.ValidString(symbol) {
		facts = maps.Clone(facts)
		facts["symbol"] = escaped
	}
	for _, name := range []string{policy.VaultPathAttribute, policy.RestoredPathAttribute, policy.AudienceAttribute} {
		if text, _ := facts[name].(string); !isRecordable(text) {
			facts = maps.Clone(facts)
			facts[name] = sanitizeForAudit(EscapeNonASCII(text))
		}
	}
	return facts
}

// EscapeNonASCII percent-encodes the bytes of a text that are not ASCII (RFC 3987, section 3.1).
func EscapeNonASCII(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return text
	}
	var escaped []byte
	for _, b := range []byte(text) {
		if b > unicode.MaxASCII {
			escaped = fmt.Appendf(escaped, "%%%02X", b)
		} else {
			escaped = append(escaped, b)
		}
	}
	return string(escaped)
}

// maxRecordedPath is the longest path of an upstream request that the audit log stores, in bytes.
const maxRecordedPath = 255

// PathForAudit returns the path of an upstream request's URL for the audit log, even if the URL is malformed. It leaves out the query,
// because that may contain secrets.
func PathForAudit(url string) string {
	_, rest, _ := strings.Cut(url, "://")
	if end := strings.IndexAny(rest, "?#"); end >= 0 {
		rest = rest[:end]
	}
	_, rest, _ = strings.Cut(rest, "/")
	path := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:", r) {
			return r
		}
		return '_'
	}, "/"+rest)
	return path[:min(len(path), maxRecordedPath)]
}

// isRecordable reports whether the audit log can store text as an attribute value.
func isRecordable(text string) bool {
	return len(text) <= maxFact && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// AuditAttributeKinds returns the attributes that audit records may contain: every attribute that an action declares for its policies, and those of
// outcomes and notes.
func AuditAttributeKinds() map[string]verify.Kind {
	kinds := map[policy.ContextType]verify.Kind{
		policy.TypeString: verify.Text, policy.TypeLong: verify.Number, policy.TypeBool: verify.Flag,
	}
	inputs := map[string]verify.Kind{
		"outcome": verify.Text, "status": verify.Number, "order_id": verify.Text, "node_us": verify.Number, "broker_us": verify.Number, verify.NoteResult: verify.Text,
		verify.NoteSignIn: verify.Text, verify.NoteSignInIssuer: verify.Text, verify.NoteSignInSubject: verify.Text,
		verify.NoteApproval: verify.Text, verify.NoteClientID: verify.Text, verify.NoteBatchSize: verify.Number,
		verify.NoteWouldRefuse: verify.Text, verify.NoteValue: verify.Text, verify.NotePosition: verify.Text, verify.NoteLoss: verify.Text,
		verify.NoteTrigger: verify.Text, verify.NoteDryRun: verify.Text, verify.NoteProfile: verify.Text, verify.NoteDigest: verify.Text, verify.NoteKeyVersion: verify.Text,
		verify.NoteDatabaseUser: verify.Text, verify.NoteSerial: verify.Text, NoteAlso: verify.Text, verify.NoteTurnover: verify.Text,
		verify.NoteVersion: verify.Text, verify.NoteStored: verify.Text, verify.NoteConsumer: verify.Text, NoteNoCertificate: verify.Text,
		verify.NoteSignerKey: verify.Text, verify.NoteSSHKey: verify.Text, verify.NoteForwards: verify.Text,
		verify.NoteSignInRun: verify.Text, NoteEndpoint: verify.Text, NoteTokenPermits: verify.Text,
		verify.NoteAlert: verify.Text, verify.NoteAlertKind: verify.Text, verify.NoteAlertResponse: verify.Text, verify.NoteAlertIdentity: verify.Text,
		verify.NoteDeletedFrom: verify.Number, verify.NoteDeletedTo: verify.Number, verify.NoteRetention: verify.Text, verify.NoteArchived: verify.Flag,
	}
	freeTexts := []string{verify.NoteRejection, verify.NoteBreakGlass, verify.NoteReason, verify.NoteNewLimit, verify.NoteIssuedFor}
	for _, note := range append(freeTexts, verify.NoteSignInGroups, verify.NoteLimits, verify.NoteChanged) {
		for _, name := range verify.FreeTextNames(note) {
			inputs[name] = verify.Text
		}
	}
	for i := range maxNotedParts {
		inputs[partNoteName(i)] = verify.Text
	}
	for i := range maxChangeParts {
		inputs[verify.ChangePartName(i)] = verify.Text
	}
	for action := range policy.Actions() {
		for _, attribute := range action.Context {
			inputs[attribute.Name] = kinds[attribute.Type]
		}
	}
	return inputs
}
