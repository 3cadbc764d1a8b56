package access_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/verify"
	"warder/cluster"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/signin/authn/mtls"
	"warder/hsm"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// TestOnlyAValidTokenCounts sends other things in place of a token. They must be refused and not ignored: a caller that sends a
// token wants to be limited by it.
func TestOnlyAValidTokenCounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, kind := range []identity.Kind{identity.Workload, identity.Device, identity.Operator} {
			v := newVisitor(t, kind, 0)
			v.PutPolicy(t, "default", permitAll)
			var withToken, withoutToken error
			if kind != identity.Operator {
				withoutToken = access.ErrTokenNeeded
			}
			if kind == identity.Device {
				withToken = access.ErrDenied // no policy can permit devices to read secrets
			}
			for _, test := range []struct {
				name    string
				headers []string
				want    error
			}{
				{"its token", []string{v.header}, withToken},
				{"no token", nil, withoutToken},
				{"a password", []string{"Basic b25lOnR3bw=="}, token.ErrInvalid},
				{"its token twice", []string{v.header, v.header}, token.ErrInvalid},
			} {
				_, err := v.ask(t, reveal(), test.headers...)
				expect(t, kind.String()+" with "+test.name, err, test.want)
			}
		}
	})
}

// TestRefusedRequestIsNotCountedAsUse checks that a token with one use still has it after a refused request.
func TestRefusedRequestIsNotCountedAsUse(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 1)
		_, err := v.ask(t, reveal(), v.header)
		expect(t, "without a policy", err, access.ErrDenied)
		v.PutPolicy(t, "default", permitAll)
		_, err = v.ask(t, reveal(), v.header)
		expect(t, "the only use", err, nil)
		_, err = v.ask(t, reveal(), v.header)
		expect(t, "a second use", err, token.ErrUsedUp)
	})
}

// TestEveryCallerIsRateLimited checks callers that are authenticated, and callers that are not.
func TestEveryCallerIsRateLimited(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		v.PutPolicy(t, "default", permitAll)
		one := ratelimit.Rate{PerSecond: 0.001, Burst: 1}
		v.Limiter = ratelimit.New(ratelimit.Rates{ratelimit.Read: one, ratelimit.Unauthenticated: one}, time.Now)
		_, err := v.ask(t, reveal(), v.header)
		expect(t, "first request", err, nil)
		_, err = v.ask(t, reveal(), v.header)
		expect(t, "second request", err, ratelimit.ErrLimited)
		v.connection = nil
		_, err = v.ask(t, reveal())
		expect(t, "first request without a certificate", err, access.ErrUnauthenticated)
		_, err = v.ask(t, reveal())
		expect(t, "second request without a certificate", err, ratelimit.ErrLimited)
	})
}

// TestSingleUseTokensCannotBeGuessedQuickly limits the callers of an operation for new devices and nodes, also if their token is valid:
// otherwise parallel guesses would get past the limit.
func TestSingleUseTokensCannotBeGuessedQuickly(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal, func(*registry.Registry, *token.Service) []access.Authenticator {
			return []access.Authenticator{invitations{}}
		})
		p.Limiter = ratelimit.New(ratelimit.Rates{ratelimit.Read: {PerSecond: 1000, Burst: 1000}, ratelimit.Unauthenticated: {PerSecond: 0.001, Burst: 1}}, time.Now)
		enrol := reveal()
		enrol.Callers, enrol.Action, enrol.NeedsToken = access.Admitted, "", false
		enrol.EvidenceInMessage = func(any) access.Evidence { return invitation{} }
		for _, want := range []error{nil, ratelimit.ErrLimited} {
			_, err := p.Authorize(t.Context(), enrol, &access.Request{ID: "one", Remote: netip.MustParseAddrPort("192.0.2.1:1")})
			expect(t, "an invitation", err, want)
		}
	})
}

// TestCallersCannotPreventTheirRecord sends a request whose caller has already disconnected.
func TestCallersCannotPreventTheirRecord(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		ctx, disconnect := context.WithCancel(t.Context())
		operation := reveal()
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
			disconnect()
			return access.Target{Resource: credential}, nil
		}
		_, err := p.Authorize(ctx, operation, &access.Request{ID: "one", Evidence: accesstest.CallerNamed(identity.Operator, "default", "bot")})
		expect(t, "without a policy", err, access.ErrDenied)
		if records := p.AuditRecords(t); len(records) != 1 {
			t.Errorf("%d audit records; want 1", len(records))
		}
	})
}

// TestRightsAreCheckedAgainAfterWaiting takes rights away from a caller while its request waits until the node is up to date. A change
// that was acknowledged before the response must affect the response.
func TestRightsAreCheckedAgainAfterWaiting(t *testing.T) {
	readers := []identity.Name{identity.MustName("readers")}
	for name, test := range map[string]struct {
		change func(context.Context, visitor) error
		want   error
	}{
		"no change":     {func(context.Context, visitor) error { return nil }, nil},
		"token revoked": {func(ctx context.Context, v visitor) error { return v.Tokens.Revoke(ctx, v.principal, v.tokenID) }, token.ErrRevoked},
		"groups changed": {func(ctx context.Context, v visitor) error {
			_, err := v.Registry.SetGroups(ctx, v.principal, readers)
			return err
		}, nil},
		"identity disabled": {func(ctx context.Context, v visitor) error {
			_, err := v.Registry.SetState(ctx, v.principal, registry.Disabled)
			return err
		}, mtls.ErrDisabled},
		"identity revoked": {func(ctx context.Context, v visitor) error {
			_, err := v.Registry.Revoke(ctx, v.principal)
			return err
		}, mtls.ErrWrongKey},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				v := newVisitor(t, identity.Workload, 0)
				v.PutPolicy(t, "default", permitAll)
				v.Node.Waiting = func() {
					if err := test.change(t.Context(), v); err != nil {
						t.Error(err)
					}
				}
				request := &access.Request{ID: "one", Evidence: v.evidence(v.header), Linearizable: true}
				grant, err := v.Authorize(t.Context(), reveal(), request)
				expect(t, "after waiting", err, test.want)
				if now, _ := v.Registry.Lookup(v.principal); err == nil && !slices.Equal(grant.Caller().Groups, now.Groups) {
					t.Errorf("authorized with the groups %v; the caller is now in %v", grant.Caller().Groups, now.Groups)
				}
			})
		})
	}
}

// TestStreamEndsWhenItsPermissionIsRevoked takes away what a stream's request needed, after the request was granted.
func TestStreamEndsWhenItsPermissionIsRevoked(t *testing.T) {
	for name, test := range map[string]struct {
		change func(context.Context, visitor) error
		want   error
	}{
		"token revoked": {func(ctx context.Context, v visitor) error { return v.Tokens.Revoke(ctx, v.principal, v.tokenID) }, token.ErrRevoked},
		"policy deleted": {func(ctx context.Context, v visitor) error {
			return v.Policies.Delete(ctx, identity.MustName("default"), identity.MustName("test"), nil)
		}, access.ErrDenied},
		"node sealed": {func(_ context.Context, v visitor) error { v.Node.SealError = seal.ErrSealedByOperator; return nil }, access.ErrSealed},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				v := newVisitor(t, identity.Workload, 1)
				v.PutPolicy(t, "default", permitAll)
				grant, err := v.ask(t, reveal(), v.header)
				if err != nil {
					t.Fatal(err)
				}
				expect(t, "before", grant.Reauthorize(t.Context()), nil) // though the token has no uses left
				if err := test.change(t.Context(), v); err != nil {
					t.Fatal(err)
				}
				expect(t, "after", grant.Reauthorize(t.Context()), test.want)
				if records := v.AuditRecords(t); len(records) != 1 {
					t.Errorf("%d audit records; want 1", len(records))
				}
			})
		})
	}
}

// TestCachesAreNoOlderThanTheStalenessBound changes an identity on another node while this node is disconnected.
func TestCachesAreNoOlderThanTheStalenessBound(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		ask := func() {
			_, _ = p.Authorize(t.Context(), reveal(), &access.Request{ID: "one"}) // refused, but the node must be up to date before that
		}
		p.Node.Stale = p.StalenessBound + time.Second
		ask()
		late := accesstest.CallerNamed(identity.Workload, "default", "late").Principal
		if _, err := registry.New(p.DB, time.Now, nil).Create(t.Context(), late, nil); err != nil { // as if another node had made the change
			t.Fatal(err)
		}
		if _, known := p.Registry.Lookup(late); known {
			t.Fatal("the cached identities already include the change, so the test proves nothing")
		}
		p.Node.Stale = 0
		ask()
		if _, known := p.Registry.Lookup(late); !known {
			t.Error("a request was decided with identities that are older than the staleness bound")
		}
	})
}

// TestTheNodesStateDecidesFirst checks requests to a node that cannot decide about them. The reason must be the node's state, not a
// missing permission.
func TestTheNodesStateDecidesFirst(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot := accesstest.CallerNamed(identity.Operator, "default", "bot")
		wrongClock := errors.New("five minutes behind")
		for name, test := range map[string]struct {
			state func(*accesstest.Pipeline)
			want  error
		}{
			"healthy":                 {func(*accesstest.Pipeline) {}, nil},
			"at the staleness bound":  {func(p *accesstest.Pipeline) { p.Node.Stale = p.StalenessBound }, nil},
			"beyond it":               {func(p *accesstest.Pipeline) { p.Node.Stale = p.StalenessBound + 1 }, access.ErrStale},
			"never up to date":        {func(p *accesstest.Pipeline) { p.Node.Stale = cluster.NeverFresh }, access.ErrStale},
			"wrong clock":             {func(p *accesstest.Pipeline) { p.Node.ClockError = wrongClock }, access.ErrClock},
			"sealed":                  {func(p *accesstest.Pipeline) { p.Node.SealError = seal.ErrSealedByOperator }, access.ErrSealed},
			"identities not readable": {func(p *accesstest.Pipeline) { p.Log.Keys().Clear(); _ = p.Reload(t.Context()) }, access.ErrNotReady},
		} {
			p := accesstest.New(t, internal)
			p.PutPolicy(t, "default", permitAll)
			test.state(p)
			_, err := p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: bot})
			expect(t, name, err, test.want)
			if !errors.Is(test.want, access.ErrNotReady) { // only matters for authorization
				expect(t, name+", CheckCurrent", p.CheckNodeHealthy(), test.want)
			}

			// The node's state changes while the pipeline resolves the request. The request must then be refused for the same reason.
			p = accesstest.New(t, internal)
			p.PutPolicy(t, "default", permitAll)
			operation := reveal()
			operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
				test.state(p)
				return access.Target{Resource: credential}, nil
			}
			if errors.Is(test.want, access.ErrStale) || errors.Is(test.want, access.ErrSealed) {
				continue // the decision was right when it was made
			}
			_, err = p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: bot})
			expect(t, name+" since the request began", err, test.want)
		}
	})
}

// TestAStaleNodeRefusesNoIdentity sends a certificate that this node does not accept. While the node is stale, the certificate may be valid:
// the node may have lost its state, for example, and not received it again yet.
func TestAStaleNodeRefusesNoIdentity(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		if _, err := v.Registry.Revoke(t.Context(), v.principal); err != nil {
			t.Fatal(err)
		}
		_, err := v.ask(t, reveal())
		expect(t, "up to date", err, mtls.ErrWrongKey)
		v.Node.Stale = v.StalenessBound + time.Second
		_, err = v.ask(t, reveal())
		expect(t, "stale", err, access.ErrStale)
	})
}

// TestASealedNodeExplainsItself asks a sealed node for something that it serves while it is sealed.
func TestASealedNodeExplainsItself(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Operator, 0)
		v.PutPolicy(t, "default", permitAll)
		operation := reveal()
		operation.WhileSealed = true
		_, err := v.ask(t, operation)
		expect(t, "unsealed", err, nil)
		v.Log.Keys().Clear()
		_ = v.Reload(t.Context()) // it fails, because the node has no keys
		v.Node.SealError = errors.Join(hsm.ErrPINRefused, errors.New("module /usr/lib/secret.so"))
		_, err = v.ask(t, operation)
		expect(t, "a caller that was known before", err, hsm.ErrPINRefused)
		if strings.Contains(err.Error(), "secret.so") {
			t.Errorf("the caller learns too much: %v", err)
		}
		v.connection = nil
		if _, err = v.ask(t, operation); !errors.Is(err, access.ErrSealed) || errors.Is(err, hsm.ErrPINRefused) {
			t.Errorf("an unknown caller: %v", err)
		}
	})
}

// TestEveryDecisionIsRecordedOnce compares what a caller gets with the audit log.
func TestEveryDecisionIsRecordedOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		v.Reason = func(err error) string {
			if errors.Is(err, access.ErrDenied) {
				return "permission_denied"
			}
			return "other"
		}
		_, denied := v.ask(t, reveal(), v.header)
		expect(t, "denied", denied, access.ErrDenied)
		v.PutPolicy(t, "default", permitAll)
		grant, err := v.ask(t, reveal(), v.header)
		expect(t, "permitted", err, nil)
		if grant.Resource() != credential || grant.Caller().Principal != v.principal {
			t.Errorf("the grant is for %v by %v", grant.Resource(), grant.Caller().Principal)
		}
		expect(t, "refused before authentication", v.Refuse(t.Context(), "unknown", &access.Request{ID: "one", Evidence: v.connection}, access.ErrFact), access.ErrFact)
		v.connection = nil
		_, unknown := v.ask(t, reveal())
		if refusal, ok := errors.AsType[*access.Refusal](unknown); !ok || !refusal.UnknownCaller {
			t.Errorf("a request without a certificate: %v; want a refusal of an unknown caller", unknown)
		}
		records := v.AuditRecords(t)
		if len(records) != 3 {
			t.Fatalf("%d records; want 3", len(records))
		}
		for i, want := range []struct {
			decision              verify.Decision
			reason, authn, method string
		}{{verify.Deny, "permission_denied", "token", "test/Reveal"}, {verify.Allow, "", "token", "test/Reveal"}, {verify.Deny, "other", "mtls", "unknown"}} {
			got := records[i]
			if got.Decision != want.decision || got.Reason != want.reason || got.Authn != want.authn || got.Method != want.method || got.Principal != v.principal.String() {
				t.Errorf("record %d is %+v; want %+v", i, got, want)
			}
		}
		if err := v.Audit.Close(); err != nil {
			t.Fatal(err)
		}
		if grant, err := v.ask(t, reveal()); grant != nil || !errors.Is(err, access.ErrAudit) {
			t.Errorf("without an audit log: %v, %v", grant, err)
		}
	})
}

// TestARefusalFreesItsSlot sends more refused requests than the lane has slots.
func TestARefusalFreesItsSlot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		p.Lanes = ratelimit.NewLanes(map[ratelimit.Lane]ratelimit.LaneLimits{ratelimit.Local: {Slots: 1}})
		bot := accesstest.CallerNamed(identity.Operator, "default", "bot")
		for range 3 {
			_, err := p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: bot})
			expect(t, "without a policy", err, access.ErrDenied)
		}
		p.PutPolicy(t, "default", permitAll)
		grant, err := p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: bot})
		if err != nil {
			t.Fatal(err)
		}
		_, err = p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: bot})
		expect(t, "while another request is served", err, ratelimit.ErrOverloaded)
		grant.Release()
		grant.Release() // has no effect
		_, err = p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: bot})
		expect(t, "after it", err, nil)
	})
}

// TestAPanicFreesItsSlot panics while the pipeline resolves a request. The listener recovers from it, so the slot must be free again.
func TestAPanicFreesItsSlot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p := accesstest.New(t, internal)
		operation := reveal()
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) { panic("a fault") }
		func() {
			defer func() { _ = recover() }()
			_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: accesstest.CallerNamed(identity.Operator, "default", "bot")})
			t.Errorf("the request did not panic: %v", err)
		}()
		if used := p.Lanes.InUse(ratelimit.Local); used != 0 {
			t.Errorf("%d slots are in use; want 0", used)
		}
	})
}

// TestAHiddenFaultIsLogged checks errors about a resource that the caller may not know. The caller gets no details, so a fault must be
// in the log.
func TestAHiddenFaultIsLogged(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		damaged := errors.New("damaged")
		p := accesstest.New(t, func(err error) string {
			if errors.Is(err, kv.ErrNotFound) {
				return "not_found"
			}
			return "internal"
		})
		var log bytes.Buffer
		p.Logger = slog.New(slog.NewTextHandler(&log, nil))
		for cause, logged := range map[error]bool{damaged: true, kv.ErrNotFound: false} {
			log.Reset()
			operation := reveal()
			operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
				return access.Target{Resource: credential}, cause
			}
			_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "theid", Evidence: accesstest.CallerNamed(identity.Operator, "default", "bot")})
			expect(t, cause.Error(), err, access.ErrDenied)
			if strings.Contains(log.String(), "theid") != logged {
				t.Errorf("%v: the log has %q", cause, log.String())
			}
		}
	})
}

// Further checks can wait for seconds, so a decision occupies no slot. The audit log gets their result in the request's only record.
func TestDecisionIsRecordedAfterFurtherChecks(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		v.PutPolicy(t, "default", permitAll)
		exceeded := errors.New("a limit is exceeded")
		for i, want := range []verify.Decision{verify.Allow, verify.Deny} {
			decision, err := v.Decide(t.Context(), reveal(), &access.Request{ID: "one", Evidence: v.evidence(v.header)})
			if err != nil {
				t.Fatal(err)
			}
			if slots, records := v.Lanes.InUse(ratelimit.Local), len(v.AuditRecords(t)); slots != 0 || records != i {
				t.Errorf("a decision holds %d slots, and the log has %d records; want none and %d", slots, records, i)
			}
			if want == verify.Allow {
				_, err = decision.Grant(t.Context(), "the limit")
				expect(t, "Grant", err, nil)
			} else {
				expect(t, "Refuse", decision.Refuse(t.Context(), "the limit", exceeded), exceeded)
			}
			if records := v.AuditRecords(t); len(records) != i+1 || records[i].Decision != want || !strings.Contains(fmt.Sprint(records[i].Inputs), "the limit") {
				t.Errorf("the log has %+v, want a last record with %v and the limit", records, want)
			}
		}
	})
}

// A target's Check can read policies too. If they change in between, the caller must learn that it has lost its permission.
func TestPermissionThatEndsDuringARequest(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		v.PutPolicy(t, "default", permitAll)
		operation := reveal()
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
			return access.Target{Resource: credential, Check: func(access.Caller) error {
				v.PutPolicy(t, "default", `forbid (principal, action, resource);`)
				return errors.New("the caller may not use every class of requests")
			}}, nil
		}
		_, err := v.ask(t, operation, v.header)
		expect(t, "after the policy has changed", err, access.ErrDenied)
	})
}

// A batch must not be refused because its record is too long.
func TestNotesOnOrdersFillOnlyTheRemainingRoom(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Workload, 0)
		v.PutPolicy(t, "default", permitAll)
		facts := map[string]any{}
		for name, kind := range access.AuditAttributeKinds() {
			if !strings.HasPrefix(name, verify.NotePrefix) && len(facts) < 20 {
				facts[name] = map[verify.Kind]any{verify.Text: "a", verify.Number: int64(1), verify.Flag: true}[kind]
			}
		}
		operation := reveal()
		operation.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
			orders := slices.Repeat([]string{"buy 1 BTCUSDT"}, 20)
			return access.Target{Resource: credential, Context: facts, Parts: []map[string]any{nil}, PartNotes: orders}, nil
		}
		_, err := v.ask(t, operation, v.header)
		expect(t, "a long batch", err, nil)
		if records := v.AuditRecords(t); len(records) != 1 || len(records[0].Inputs) != 32 {
			t.Errorf("the log has %+v, want one full record", records)
		}
	})
}
