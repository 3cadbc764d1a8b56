package rpc

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/ratelimit"
)

// TestTheTableOfRPCsIsComplete removes each row and each service, adds a row for an unknown RPC, removes a row's action, and registers a
// service twice. Each must be an error that names the RPC.
func TestTheTableOfRPCsIsComplete(t *testing.T) {
	s := newServer(t)
	wantError := func(mistake, text string, services ...*Service) {
		t.Helper()
		if _, err := New(Config{Services: services, Package: "warder.v1"}); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: got %v, want an error with %q", mistake, err, text)
		}
	}
	services := s.services()
	for i, service := range services {
		path, _ := service.handler()
		wantError("without a service", path, slices.Delete(slices.Clone(services), i, i+1)...)
		for method, row := range maps.Clone(service.rows) {
			delete(service.rows, method)
			wantError("without a row", path+method+" has no row", services...)
			service.rows[method] = row
		}
	}
	keys := NewKeyService(nil)
	wantError("with a service twice", "is registered twice", append(services, keys)...)
	row := keys.rows["GetKey"]
	keys.rows["Invented"] = row
	wantError("with a row for an unknown RPC", "Invented is not an RPC", keys)
	row.Action = ""
	keys.rows["GetKey"] = row
	wantError("with a row without an action", "GetKey has an incomplete row", keys)
}

// TestFewMethodsNeedNoCertificate checks which methods a caller can use with only a single-use token.
func TestFewMethodsNeedNoCertificate(t *testing.T) {
	var open []string
	for procedure, operation := range newServer(t).operations {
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
}

// TestUrgentRequestsHaveTheirOwnLane checks that administration and revocation do not wait for everyday requests, and that requests
// that one node can answer do not wait for requests that need other nodes.
func TestUrgentRequestsHaveTheirOwnLane(t *testing.T) {
	table := newServer(t).operations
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
}

// TestReflectionHasALowRate checks the rate limit of server reflection. Every caller may use it, and one response takes up to a
// millisecond of CPU time. At the rate of other reads, one caller without any rights could keep a node busy.
func TestReflectionHasALowRate(t *testing.T) {
	for _, procedure := range []string{reflectionV1, reflectionV1Alpha} {
		if rate := ratelimit.DefaultRates()[newServer(t).operations[procedure].Limit]; rate.PerSecond <= 0 || rate.PerSecond > 100 {
			t.Errorf("%s: %v requests per second", procedure, rate.PerSecond)
		}
	}
}

// TestInvalidAddressesAreRefused checks addresses that must not get into a node's certificate.
func TestInvalidAddressesAreRefused(t *testing.T) {
	for _, bad := range [][2]string{
		{"", "https://a:1"}, {"a", "https://a:1"}, {"a:0", "https://a:1"}, {"a:99999", "https://a:1"}, {"*.a:1", "https://a:1"},
		{"a:1", "http://a:1"}, {"a:1", "https://a:1/path"}, {"a:1", "https://user@a:1"}, {"a:1", "https://a:1?q"}, {"a:1", "https://"},
		{"A:1", "https://a:1"}, {"-a:1", "https://a:1"}, {"a b:1", "https://a:1"},
	} {
		if hosts, err := CertificateHosts(bad[0], bad[1]); err == nil {
			t.Errorf("%q and %q are accepted as %v", bad[0], bad[1], hosts)
		}
	}
	hosts, err := CertificateHosts("10.0.0.1:8444", "https://warder.example.org:8443")
	if err != nil || len(hosts) != 2 {
		t.Errorf("valid addresses are refused: got the hosts %v, %v", hosts, err)
	}
}
