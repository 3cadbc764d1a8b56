package authorization

import (
	"fmt"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/socket"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// TestWhoSeesEndingCertificates gets the status as callers that may list all identities, those of one namespace, or none. Each
// must see only the ending certificates of identities that it may list.
func TestWhoSeesEndingCertificates(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		if err := s.DB.Update(t.Context(), func(tx *kv.Tx) error { return policy.StoreBootstrapPolicy(tx, time.Now()) }); err != nil {
			t.Fatal(err)
		}
		s.PutPolicy(t, "trading", `permit (principal == Operator::"trading/lead", action == Action::"identity.read", resource);`)
		ended := registry.Key{Issued: time.Now().Add(-time.Hour), Ends: time.Now()}
		for i := range rpc.MaxNotices + 5 {
			for _, namespace := range []string{"trading", "plant"} {
				operator := accesstest.CallerNamed(identity.Operator, namespace, fmt.Sprint("n", i)).Principal
				if _, err := s.Registry.Create(t.Context(), operator, nil, ended); err != nil {
					t.Fatal(err)
				}
			}
		}
		rescue := accesstest.CallerNamed(identity.Operator, "system", "rescue").Principal
		if _, err := s.Registry.RecoverOperator(t.Context(), rescue, nil, registry.Key{}, "n1"); err != nil {
			t.Fatal(err)
		}
		admin := accesstest.CallerNamed(identity.Operator, "system", "admin").Caller
		admin.Groups = []identity.Name{identity.MustName(policy.AdminGroup)}
		withToken := admin
		withToken.Scope = accesstest.Scope(policy.KeySign)
		getStatus := &access.Operation{Name: "GetStatus", Action: policy.SystemStatus, Callers: access.Local, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget}
		local, err := s.Authorize(t.Context(), getStatus, &access.Request{ID: "one", Evidence: socket.Evidence{}})
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range []struct {
			name         string
			caller       access.Caller
			ending, more int
			recovered    int
		}{
			{"the local socket", local.Caller(), rpc.MaxNotices, rpc.MaxNotices + 10, 1},
			{"an administrator", admin, rpc.MaxNotices, rpc.MaxNotices + 10, 1},
			{"an administrator with a token for something else", withToken, 0, 0, 0},
			{"an operator of one namespace", accesstest.CallerNamed(identity.Operator, "trading", "lead").Caller, rpc.MaxNotices, 5, 0},
			{"an operator without rights", accesstest.CallerNamed(identity.Operator, "trading", "other").Caller, 0, 0, 0},
		} {
			status := &warderv1.GetStatusResponse{}
			AddIdentityNotices(s.Pipeline.Pipeline, test.caller, status)
			if len(status.EndingCertificates) != test.ending || int(status.MoreEndingCertificates) != test.more || len(status.RecoveredOperators) != test.recovered {
				t.Errorf("%s sees %d certificates, %d more and %d recovered operators; want %d, %d and %d", test.name,
					len(status.EndingCertificates), status.MoreEndingCertificates, len(status.RecoveredOperators), test.ending, test.more, test.recovered)
			}
		}
	})
}
