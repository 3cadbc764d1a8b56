package rpctest_test

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/ruletest"
	"warder/internal/testkit/seedtest"
	"warder/keystore"
)

const (
	plainValue, keyValue = "the plain secret", "the key of an exchange"
	// shareSecret gives a workload of another namespace the plain secret shop/db, as "warder secret allow" does.
	shareSecret = `@id("read") @share("read")
		permit (principal == Workload::"bank/web", action == Action::"credential.reveal", resource == Credential::"shop/db");
		@id("token") permit (principal == Workload::"bank/web", action == Action::"token.issue", resource);`
)

// sharedName is a server at which the name shop/db belongs to a shared secret, or to an exchange's key. Its policies look no key up by
// themselves, so only the snapshot of a read tells them which of the two it is.
type sharedName struct {
	*testServer
	t *testing.T
}

func newSharedName(t *testing.T) sharedName {
	s := sharedName{newServer(t), t}
	s.PutPolicy(t, "system", shareSecret+`permit (principal is Operator, action, resource);`)
	s.store(credential.Static, plainValue)
	return s
}

// store replaces what has the name.
func (s sharedName) store(profile, value string) {
	name := ruletest.Must(credential.ParseHandle("shop/db"))
	_, _ = s.Credentials.Delete(s.t.Context(), name, credential.Deletion{IsFinal: true}, time.Now()) // at first, there is nothing
	values := credential.Values{"api_key": keystore.NewSecret([]byte("id")), "secret": keystore.NewSecret([]byte(value))}
	if _, err := s.Credentials.CreateIn(s.t.Context(), name, profile, "", credential.Change{Values: values}, time.Now()); err != nil {
		s.t.Error(err)
	}
}

// read returns the value, or "" if the read has failed. A caller without a scope asks for an inline token.
func (s sharedName) read(server *rpctest.Server, scope access.Scope) string {
	body := strings.NewReader(`{"namespace":"shop","name":"db"}`)
	request := httptest.NewRequest(http.MethodPost, "/warder.v1.CredentialService/RevealCredential", body)
	request.Header.Set("Content-Type", "application/json")
	caller, response := accesstest.CallerNamed(identity.Workload, "bank", "web"), httptest.NewRecorder()
	if caller.Scope = scope; scope == nil {
		request.Header.Set(rpc.InlineTokenHeader, "true")
	}
	server.ServeAs(caller).ServeHTTP(response, request)
	for _, value := range []string{plainValue, keyValue} {
		if strings.Contains(response.Body.String(), base64.StdEncoding.EncodeToString([]byte(value))) {
			return value
		}
	}
	return ""
}

func noteOf(record audit.Record, name string) string {
	if at := slices.IndexFunc(record.Inputs, func(in verify.Input) bool { return in.Name == name }); at >= 0 {
		return record.Inputs[at].Text
	}
	return ""
}

func TestAReadWithAnInlineTokenLeavesOneRecord(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSharedName(t)
		ruletest.Equal(t, "the value", s.read(s.Server, nil), plainValue)
		s.PutPolicy(t, "bank", `forbid (principal, action == Action::"token.issue", resource) when { context.ttl == 60 };`)
		ruletest.Equal(t, "the value without a token", s.read(s.Server, nil), "")
		records := s.AuditRecords(t)
		if len(records) != 2 {
			t.Fatalf("two reads have left %d records", len(records))
		}
		allowed, refused := records[0], records[1]
		ruletest.Equal(t, "the read's permit", strings.Join(allowed.Policies, " "), "system/test/read")
		ruletest.Equal(t, "the token's permit", noteOf(allowed, access.NoteTokenPermits), "system/test/token")
		ruletest.Equal(t, "the version", noteOf(allowed, verify.NoteVersion), "1")
		ruletest.Equal(t, "what was refused", refused.Action+" "+refused.Reason, "token.issue permission_denied")
	})
}

// scopeWithHook is a token that calls a function whenever the pipeline consults it, which is while the policies decide.
type scopeWithHook struct {
	accesstest.Scope
	hook func()
}

func (s scopeWithHook) Covers(policy.Action, policy.Resource) bool {
	s.hook()
	return true
}

func TestTheDecisionAndTheValueComeFromOneSnapshot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSharedName(t)
		takeName := func(profile, value string) access.Scope {
			return scopeWithHook{hook: sync.OnceFunc(func() { s.store(profile, value) })}
		}
		ruletest.Equal(t, "a key takes the name meanwhile", s.read(s.Server, takeName("binance", keyValue)), plainValue)
		ruletest.Equal(t, "the key has the name", s.read(s.Server, nil), "")
		ruletest.Equal(t, "a secret takes the name meanwhile", s.read(s.Server, takeName(credential.Static, plainValue)), "")
		ruletest.Equal(t, "the secret has the name", s.read(s.Server, nil), plainValue)
	})
}

//suite:race
func TestNoReadReturnsAKeyThatTakesASharedName(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSharedName(t)
		var readers sync.WaitGroup
		turns := make(chan struct{})
		for range 4 {
			server := rpctest.New(t, s.Pipeline, services(s.Pipeline, s.Credentials)...) // a server notes its requests without a lock
			readers.Go(func() {
				for range turns {
					for _, scope := range []access.Scope{nil, scopeWithHook{hook: runtime.Gosched}} {
						if s.read(server, scope) == keyValue {
							t.Error("a read has returned the exchange's key")
						}
					}
				}
			})
		}
		for range seedtest.Size(20, 1000) {
			for _, next := range [][2]string{{"binance", keyValue}, {credential.Static, plainValue}} {
				for range 4 {
					turns <- struct{}{}
				}
				s.store(next[0], next[1])
			}
		}
		close(turns)
		readers.Wait()
		ruletest.Equal(t, "the last value", s.read(s.Server, nil), plainValue)
	})
}
