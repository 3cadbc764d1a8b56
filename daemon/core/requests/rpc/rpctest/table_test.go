package rpctest_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
)

// TestTheTableOfRPCsIsComplete removes each row and each service, adds a row for an unknown RPC, removes a row's action, and registers a
// service twice. Each must be an error that names the RPC.
func TestTheTableOfRPCsIsComplete(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		wantError := func(mistake, text string, services ...*rpc.Service) {
			t.Helper()
			if _, err := rpc.New(rpc.Config{Services: services, Package: "warder.v1"}); err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%s: got %v, want an error with %q", mistake, err, text)
			}
		}
		services := services(s.Pipeline, s.Credentials)
		for i, service := range services {
			path := service.Path()
			wantError("without a service", path, slices.Delete(slices.Clone(services), i, i+1)...)
			methods := slices.Sorted(maps.Keys(service.Rows()))
			for _, method := range seedtest.Size(methods[:1], methods) {
				row := service.Rows()[method]
				delete(service.Rows(), method)
				wantError("without a row", path+method+" has no row", services...)
				service.Rows()[method] = row
			}
		}
		keys := secrets.NewKeyService(nil, nil)
		wantError("with a service twice", "is registered twice", append(services, keys)...)
		row := keys.Rows()["GetKey"]
		keys.Rows()["Invented"] = row
		wantError("with a row for an unknown RPC", "Invented is not an RPC", keys)
		row.Action = ""
		keys.Rows()["GetKey"] = row
		wantError("with a row without an action", "GetKey has an incomplete row", keys)
		for want, spoil := range map[string]func(*access.Operation){
			"has no Judge":                           func(o *access.Operation) { o.Judge, o.JudgedFields = nil, 0 },
			"has 2 fields, but its Judge knows 1":    func(o *access.Operation) { o.JudgedFields-- },
			"asks about the unknown action key.raed": func(o *access.Operation) { o.Asks = access.Asks{access.Shows: {"key.raed"}} },
		} {
			keys = secrets.NewKeyService(nil, nil)
			row = keys.Rows()["RotateKey"]
			spoil(&row)
			keys.Rows()["RotateKey"] = row
			wantError("with a wrong part of a row", "RotateKey "+want, keys)
		}
	})
}

// TestFewMethodsNeedNoCertificate checks which methods a caller can use with only a single-use token.
func TestFewMethodsNeedNoCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var open []string
		for procedure, operation := range newServer(t).RPC.Operations() {
			if operation.Callers&access.Admitted != 0 {
				open = append(open, procedure)
			}
		}
		slices.Sort(open)
		if want := []string{warderv1connect.ClusterServiceJoinClusterProcedure, warderv1connect.DeviceServiceChallengeTPMProcedure, warderv1connect.DeviceServiceEnrolDeviceProcedure,
			warderv1connect.FactorServiceAddFactorProcedure, warderv1connect.FactorServiceGetInvitationProcedure, warderv1connect.FactorServiceSignInWithFactorProcedure,
			warderv1connect.IssuerServiceExchangeProofProcedure}; !slices.Equal(open, want) {
			t.Errorf("a single-use token is enough for %v; want %v", open, want)
		}
	})
}

// TestUrgentRequestsHaveTheirOwnLane checks that administration and revocation do not wait for everyday requests, and that requests
// that one node can answer do not wait for requests that need other nodes.
func TestUrgentRequestsHaveTheirOwnLane(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		table := newServer(t).RPC.Operations()
		for _, test := range []struct {
			procedure    string
			linearizable bool
			want         ratelimit.Lane
		}{
			{warderv1connect.CredentialServiceRevealCredentialProcedure, false, ratelimit.Local},
			{warderv1connect.CredentialServiceRevealCredentialProcedure, true, ratelimit.Cluster},
			{warderv1connect.CredentialServiceSignWithCredentialProcedure, false, ratelimit.Local},
			{warderv1connect.TokenServiceIssueTokenProcedure, false, ratelimit.Local},
			{warderv1connect.CredentialServicePutCredentialProcedure, false, ratelimit.Cluster},
			{warderv1connect.DeviceServiceEnrolDeviceProcedure, false, ratelimit.Cluster},
			{warderv1connect.KeyServiceSignWithKeyProcedure, false, ratelimit.Hardware},
			{warderv1connect.TokenServiceRevokeTokenProcedure, false, ratelimit.Reserved},
			{warderv1connect.IdentityServiceRevokeIdentityProcedure, true, ratelimit.Reserved},
			{warderv1connect.IdentityServiceDisableIdentityProcedure, false, ratelimit.Reserved},
			{warderv1connect.PolicyServiceDeletePolicyProcedure, false, ratelimit.Reserved},
			{warderv1connect.ClusterServiceRemoveMemberProcedure, false, ratelimit.Reserved},
			{warderv1connect.CredentialServiceDeleteCredentialProcedure, false, ratelimit.Reserved},
			{warderv1connect.CredentialServiceDestroyCredentialVersionProcedure, false, ratelimit.Reserved},
			{warderv1connect.KeyServiceDestroyKeyVersionProcedure, false, ratelimit.Reserved},
			{warderv1connect.SystemServiceGetStatusProcedure, false, ratelimit.Reserved},
		} {
			if got := table[test.procedure].Lane(false, test.linearizable); got != test.want {
				t.Errorf("%s, linearizable %v, uses the %s lane; want %s", test.procedure, test.linearizable, got, test.want)
			}
		}
		for procedure, operation := range table {
			if got := operation.Lane(true, false); got != ratelimit.Reserved {
				t.Errorf("%s on the local socket uses the %s lane", procedure, got)
			}
			if operation.Limit == ratelimit.Admin && operation.Lane(false, false) != ratelimit.Reserved {
				t.Errorf("%s is administration, but does not use the reserved lane", procedure)
			}
		}
	})
}

// TestReflectionHasALowRate checks the rate limit of server reflection. Every caller may use it, and one response takes up to a
// millisecond of CPU time. At the rate of other reads, one caller without any rights could keep a node busy.
func TestReflectionHasALowRate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, version := range []string{"v1", "v1alpha"} {
			procedure := "/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo"
			if rate := ratelimit.DefaultRates()[newServer(t).RPC.Operations()[procedure].Limit]; rate.PerSecond <= 0 || rate.PerSecond > 100 {
				t.Errorf("%s: %v requests per second", procedure, rate.PerSecond)
			}
		}
	})
}

func TestAFullDiskDelaysNoHalt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		table := newServer(t).RPC.Operations()
		for procedure, want := range map[string]access.Priority{
			warderv1connect.RiskServiceHaltTradingProcedure:      access.Urgent,
			warderv1connect.RiskServiceCancelOpenOrdersProcedure: access.Urgent,
			warderv1connect.RiskServiceResumeTradingProcedure:    access.Routine,
		} {
			request := &warderv1.HaltTradingRequest{Scope: &warderv1.HaltScope{Namespace: "desk"}} // all three read only the scope
			if target, err := table[procedure].Resolve(t.Context(), access.Caller{}, request); err != nil || target.Priority != want {
				t.Errorf("%s has the priority %d, %v; want %d", procedure, target.Priority, err, want)
			}
		}
	})
}
