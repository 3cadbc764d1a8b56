package approval_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/approval"
	"warder/keystore/kv"
)

// fixture has the requester ann, and the approvers bob and eve.
type fixture struct {
	*accesstest.Pipeline
	t             testing.TB
	store         *approval.Store
	now           time.Time
	demand        policy.Demand
	ann, bob, eve access.Caller
}

func newFixture(t testing.TB) *fixture {
	f := &fixture{Pipeline: accesstest.New(t, nil), t: t, now: time.Now()}
	f.demand = policy.Demand{Namespace: identity.MustName("system"), Name: identity.MustName("test"), Count: 2}
	f.store = approval.New(approval.Config{DB: f.DB, Registry: f.Registry, Policies: f.Policies, Clock: func() time.Time { return f.now }, Logger: f.Logger})
	f.ann, f.bob, f.eve = f.operator("system", "ann"), f.operator("system", "bob"), f.operator("system", "eve")
	f.PutPolicy(t, "system", `permit (principal in Group::"system/team", action, resource); permit (principal in Group::"other/team", action, resource);`)
	return f
}

func (f *fixture) must(_ any, err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) operator(namespace, name string) access.Caller {
	created, err := f.Registry.Create(f.t.Context(), accesstest.CallerNamed(identity.Operator, namespace, name).Principal, []identity.Name{identity.MustName("team")})
	f.must(nil, err)
	return access.Caller{Identity: created}
}

func (f *fixture) send(message proto.Message) (access.ApprovalNotes, error) {
	return f.store.Redeem(f.t.Context(), access.ApprovalRequest{
		Caller: f.ann, Operation: &access.Operation{Name: string(proto.MessageName(message))}, Message: message, Demands: []policy.Demand{f.demand},
	})
}

// pending sends a request that must not run, and then lets the approvers approve it.
func (f *fixture) pending(message proto.Message, approvers ...access.Caller) (request approval.Request, text string) {
	f.t.Helper()
	notes, err := f.send(message)
	if !errors.Is(err, access.ErrApprovals) {
		f.t.Fatalf("got %v; want a pending request", err)
	}
	request, text, err = f.store.Get(f.t.Context(), f.ann, notes.Hash)
	f.must(nil, err)
	for _, approver := range approvers {
		f.must(f.store.Approve(f.t.Context(), approver, request))
	}
	return request, text
}

func putSecret(value string) proto.Message {
	return &warderv1.PutCredentialRequest{Name: "db", Fields: []*warderv1.SecretField{{Name: "password", Value: []byte(value)}}}
}

func TestOnlyTheApprovedRequestRunsAndOnlyOnce(t *testing.T) {
	f := newFixture(t)
	first, text := f.pending(putSecret("one"), f.bob, f.bob)
	if want := "name: \"db\"\nfields[0].name: \"password\"\nfields[0].value: (secret, not shown)\n"; text != want {
		t.Errorf("approvers see %q", text)
	}
	if _, err := f.store.Approve(t.Context(), f.ann, first); !errors.Is(err, approval.ErrOwnRequest) {
		t.Errorf("the requester approves: %v", err)
	}
	f.pending(putSecret("one"), f.eve)
	f.pending(putSecret("two"))
	f.pending(&warderv1.RotateCredentialRequest{Name: "db", Fields: []*warderv1.SecretField{{Name: "password", Value: []byte("one")}}})
	f.must(f.send(putSecret("one")))
	if again, _ := f.pending(putSecret("one")); again.Hash == first.Hash {
		t.Error("the hash depends only on the request, so approvers can test guesses of the secret")
	}
}

func TestRepeatedRequestNamesItsRejection(t *testing.T) {
	f := newFixture(t)
	withdrawn, _ := f.pending(putSecret("one"))
	f.must(f.store.Reject(t.Context(), f.ann, withdrawn, "a slip"))
	rejected, _ := f.pending(putSecret("one"))
	if rejected.EarlierRejection != nil {
		t.Errorf("a withdrawal counts as a rejection: %v", rejected.EarlierRejection)
	}
	f.must(f.store.Reject(t.Context(), f.bob, rejected, "not on a Friday"))

	const want = "operator:system/bob has rejected the same request before: not on a Friday"
	if _, err := f.send(putSecret("one")); err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("the requester gets %v, want %q", err, want)
	}
	if repeated, _ := f.pending(putSecret("one")); repeated.EarlierRejection == nil {
		t.Error("the stored request lacks the rejection")
	}
	if other, _ := f.pending(putSecret("two")); other.EarlierRejection != nil {
		t.Errorf("another request has the rejection %v", other.EarlierRejection)
	}
}

func TestApprovalsStopCounting(t *testing.T) {
	ctx := t.Context()
	for name, change := range map[string]func(*fixture, approval.Request){
		"approver revoked": func(f *fixture, _ approval.Request) { f.must(f.Registry.Revoke(ctx, f.bob.Principal)) },
		"approver disabled": func(f *fixture, _ approval.Request) {
			f.must(f.Registry.SetState(ctx, f.bob.Principal, registry.Disabled))
		},
		"approver left the group": func(f *fixture, _ approval.Request) { f.must(f.Registry.SetGroups(ctx, f.bob.Principal, nil)) },
		"requester revoked":       func(f *fixture, _ approval.Request) { f.ann.Epoch++ },
		"another requester":       func(f *fixture, _ approval.Request) { f.ann = f.bob },
		"higher demand":           func(f *fixture, _ approval.Request) { f.demand.Count++ },
		"expired":                 func(f *fixture, _ approval.Request) { f.now = f.now.Add(approval.Lifetime) },
		"rejected":                func(f *fixture, r approval.Request) { f.must(f.store.Reject(ctx, f.eve, r, "")) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			request, _ := f.pending(putSecret("one"), f.bob, f.eve)
			change(f, request)
			f.pending(putSecret("one"))
		})
	}
}

func TestOthersSeeNothing(t *testing.T) {
	f := newFixture(t)
	request, _ := f.pending(putSecret("one"))
	f.eve.Groups = nil
	for _, other := range []access.Caller{f.eve, f.operator("other", "approver")} {
		listed, _ := f.store.List(t.Context(), other)
		if _, _, err := f.store.Get(t.Context(), other, request.Hash); !errors.Is(err, approval.ErrUnknown) || len(listed) > 0 {
			t.Errorf("%s gets %v and lists %d requests", other.Principal, err, len(listed))
		}
	}
}

func TestRequestsAreBoundedAndDeleted(t *testing.T) {
	f := newFixture(t)
	wantAfterSweep := func(want int) {
		t.Helper()
		f.must(nil, f.store.DeleteExpired(t.Context(), f.now))
		for _, prefix := range []string{"approval", "approval-content"} {
			found := 0
			f.must(nil, f.DB.View(t.Context(), func(tx *kv.Tx) error {
				for range tx.Scan(kv.K(prefix)) {
					found++
				}
				return nil
			}))
			if found != want {
				t.Errorf("%d records below %s; want %d", found, prefix, want)
			}
		}
	}
	if _, err := f.send(&warderv1.PutPolicyRequest{Text: strings.Repeat("x", 720<<10)}); !errors.Is(err, approval.ErrTooLarge) {
		t.Errorf("a large request: %v", err)
	}
	last, _ := f.pending(&warderv1.PutPolicyRequest{Text: strings.Repeat("x", 719<<10)})
	for i := range approval.MaxPerRequester - 1 {
		last, _ = f.pending(putSecret(fmt.Sprint(i)))
	}
	if _, err := f.send(putSecret("more")); !errors.Is(err, approval.ErrTooMany) {
		t.Errorf("beyond the limit: %v", err)
	}
	f.must(f.store.Reject(t.Context(), f.ann, last, ""))
	f.now = f.now.Add(time.Second)
	f.pending(putSecret("more"))
	wantAfterSweep(approval.MaxPerRequester)
	f.now = last.Expires
	wantAfterSweep(1)
}

func TestRestoreReportsUsedRequests(t *testing.T) {
	f := newFixture(t)
	used, _ := f.pending(putSecret("one"), f.bob, f.eve)
	f.pending(putSecret("two"))
	var reported string
	f.must(nil, f.DB.View(t.Context(), func(earlier *kv.Tx) error {
		f.must(f.send(putSecret("one")))
		f.pending(putSecret("two"), f.bob)
		return f.DB.View(t.Context(), func(later *kv.Tx) error {
			return approval.FindRevocations(earlier, later, func(object, _ string) { reported += object })
		})
	}))
	if reported != "approval "+used.Hash {
		t.Errorf("reported %q", reported)
	}
}

// FuzzContent checks that approvers see different texts differently, in printable ASCII, and that no text can add a field.
func FuzzContent(fuzz *testing.F) {
	fuzz.Add("\x1b[2K\r", `\x1b[2K\r`)
	fuzz.Add("a\nname: \"other\"\x1b", "a\nname: \\\"other\"\x1b")
	fuzz.Add("\u202eadmin\u200b", "\u0430dmin\u009b")
	oneField := regexp.MustCompile(`^(text:[ -~]*\n(  \| [ -~]*\n)*)?$`)
	fuzz.Fuzz(func(t *testing.T, a, b string) {
		a, b = a[:min(len(a), 4096)], b[:min(len(b), 4096)]
		f := newFixture(t)
		one, shownA := f.pending(&warderv1.PutPolicyRequest{Text: a})
		two, shownB := f.pending(&warderv1.PutPolicyRequest{Text: b})
		if (shownA == shownB) != (a == b) || (one.Hash == two.Hash) != (a == b) || !oneField.MatchString(shownA) || !oneField.MatchString(shownB) {
			t.Errorf("%q is shown as %q, and %q as %q", a, shownA, b, shownB)
		}
	})
}
