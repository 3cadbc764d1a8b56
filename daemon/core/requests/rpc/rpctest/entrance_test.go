package rpctest_test

import (
	"context"
	"net/http"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/internal/testkit/memnet"
)

// password is the evidence of an authentication method that exists only in these tests. Everybody's password is its principal.
type password string

func (password) Method() string { return "password" }
func (password) Verified() bool { return false }

type passwords struct{ identities *registry.Registry }

func (passwords) Method() string            { return "password" }
func (passwords) Proves() access.CallerKind { return access.Registered }

func (p passwords) Authenticate(_ context.Context, evidence access.Evidence) (access.Caller, error) {
	principal, err := identity.ParsePrincipal(string(evidence.(password)))
	known, ok := p.identities.Lookup(principal)
	if err != nil || !ok {
		return access.Caller{}, access.ErrUnauthenticated
	}
	return access.Caller{Identity: known, Method: "password"}, nil
}

// textService receives requests such as "default/one" and returns the credential's password. It uses neither HTTP nor protobuf.
type textService struct {
	access      *access.Pipeline
	credentials *exchangekey.Store
}

func (s textService) reveal(ctx context.Context, caller access.Evidence, line string) (string, error) {
	operation := &access.Operation{
		Name: "text/reveal", Callers: access.Registered, Action: policy.CredentialReveal, Limit: ratelimit.Read,
		Resolve: func(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
			namespace, name, _ := strings.Cut(message.(string), "/")
			wanted := policy.Resource{Type: policy.Credential, Namespace: identity.MustName(namespace), Name: identity.MustName(name)}
			notes := map[string]string{}
			return access.Target{Resource: wanted, Notes: notes, Check: func(access.Caller) error {
				stored, err := s.credentials.Get(ctx, credential.Handle{Namespace: wanted.Namespace, Name: wanted.Name})
				consumer.Read{Version: consumer.NewVersion(stored.ActiveVersion(), stored.Active().Created)}.Describe(notes)
				return err
			}}, nil
		},
	}
	grant, err := s.access.Authorize(ctx, operation, &access.Request{
		ID: "one", Remote: netip.MustParseAddrPort("192.0.2.1:1234"), Evidence: caller, Message: line,
	})
	if err != nil {
		return "", err
	}
	defer grant.Release()
	values, _, err := s.credentials.Reveal(ctx, credential.Handle{Namespace: grant.Resource().Namespace, Name: grant.Resource().Name}, 0, time.Now())
	if err != nil {
		return "", err
	}
	defer values.Wipe()
	return string(values["password"].Reveal()), nil
}

// TestEveryWayInIsTheSame sends the same requests over Connect and to a second service, with two authentication methods. Decisions, audit
// records and rate limits must not depend on the way in.
func TestEveryWayInIsTheSame(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t, func(identities *registry.Registry, _ *token.Service) []access.Authenticator {
			return []access.Authenticator{passwords{identities}}
		})
		text := textService{s.Pipeline.Pipeline, s.Credentials}
		operator := accesstest.CallerNamed(identity.Operator, "default", "op")
		s.PutPolicy(t, "default", `permit (principal == Operator::"default/op", action, resource);`)
		if response := s.Post(operator, "CredentialService/PutCredential", `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`); response.Code != http.StatusOK {
			t.Fatalf("%d %s", response.Code, response.Body)
		}

		// Each way returns the password or the reason of the refusal.
		ways := map[string]func(access.Evidence) string{
			"Connect": func(caller access.Evidence) string {
				response := s.Post(caller, "CredentialService/RevealCredential", `{"namespace":"default","name":"one"}`)
				var revealed warderv1.RevealCredentialResponse
				if response.Code == http.StatusOK && protojson.Unmarshal(response.Body.Bytes(), &revealed) == nil {
					return string(revealed.GetFields()[0].GetValue())
				}
				return s.Observed[len(s.Observed)-1]
			},
			"text": func(caller access.Evidence) string {
				revealed, err := text.reveal(t.Context(), caller, "default/one")
				if err != nil {
					return rpc.ReasonText(err)
				}
				return revealed
			},
		}
		for _, test := range []struct {
			kind            identity.Kind
			namespace, name string
			want            string
		}{
			{identity.Operator, "default", "op", "x"},
			{identity.Operator, "default", "other", "permission_denied"},
			{identity.Operator, "plant", "op", "namespace_foreign"},
		} {
			claim := accesstest.CallerNamed(test.kind, test.namespace, test.name)
			if _, err := s.Registry.Create(t.Context(), claim.Principal, nil); err != nil {
				t.Fatal(err)
			}
			var first *audit.Record
			for way, ask := range ways {
				for _, evidence := range []access.Evidence{claim, password(claim.Principal.String())} {
					if got := ask(evidence); got != test.want {
						t.Errorf("%s over %s with a %s: %s; want %s", claim.Principal, way, evidence.Method(), got, test.want)
					}
					records := s.AuditRecords(t)
					record := records[len(records)-1]
					if record.Authn != evidence.Method() {
						t.Errorf("%s over %s: recorded as authenticated by %s; want %s", claim.Principal, way, record.Authn, evidence.Method())
					}
					record.Time, record.Authn, record.Method = time.Time{}, "", "" // these may differ
					if first == nil {
						first = &record
					} else if !reflect.DeepEqual(record, *first) {
						t.Errorf("%s over %s with a %s: recorded as\n%+v; want\n%+v", claim.Principal, way, evidence.Method(), record, *first)
					}
				}
			}
		}

		one := ratelimit.Rate{PerSecond: 0.001, Burst: 1}
		for _, test := range []struct {
			first, second access.Evidence
			want          string
		}{{operator, password(operator.Principal.String()), "x"}, {password("nobody"), password("nobody"), "unauthenticated"}} {
			for first, second := range map[string]string{"Connect": "text", "text": "Connect"} {
				s.Limiter = ratelimit.New(ratelimit.Rates{ratelimit.Read: one, ratelimit.Unauthenticated: one}, time.Now)
				if got := ways[first](test.first); got != test.want {
					t.Errorf("first request, over %s: %s; want %s", first, got, test.want)
				}
				if got := ways[second](test.second); got != "rate_limited" {
					t.Errorf("second request, over %s: %s; want rate_limited", second, got)
				}
			}
		}
	})
}
