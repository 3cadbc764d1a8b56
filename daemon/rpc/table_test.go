package rpc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/access"
	"warder/daemon/ratelimit"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// TestAnErrorAfterAChangeIsOfUnknownOutcome checks that every error after a committed change becomes OUTCOME_UNKNOWN. After
// SEALED or NO_LEADER, a caller would make the change a second time.
func TestAnErrorAfterAChangeIsOfUnknownOutcome(t *testing.T) {
	for _, row := range errorTable() {
		if got := reasonOf(fmt.Errorf("read it back: %w", kv.WrapPostCommitReadError(row.match))); got != warderv1.Reason_REASON_OUTCOME_UNKNOWN {
			t.Errorf("%v after a change is %v", row.match, got)
		}
	}
}

// TestTheTableOfRPCsIsComplete removes each row, adds a row for an unknown RPC, and removes a row's action. Each must be an error that
// names the RPC.
func TestTheTableOfRPCsIsComplete(t *testing.T) {
	complete := new(Server).operationTable()
	if err := checkOperationTable(complete); err != nil {
		t.Fatal(err)
	}
	for procedure := range complete {
		table := maps.Clone(complete)
		delete(table, procedure)
		if err := checkOperationTable(table); err == nil || !strings.Contains(err.Error(), procedure) {
			t.Errorf("without a row for %s: %v", procedure, err)
		}
	}
	table := maps.Clone(complete)
	table["/warder.v1.KeyService/Invented"] = table[warderv1connect.KeyServiceGetKeyProcedure]
	if err := checkOperationTable(table); err == nil || !strings.Contains(err.Error(), "Invented") {
		t.Errorf("with a row for an unknown RPC: %v", err)
	}
	table = maps.Clone(complete)
	withoutAction := *table[warderv1connect.KeyServiceGetKeyProcedure]
	withoutAction.Action = ""
	table[warderv1connect.KeyServiceGetKeyProcedure] = &withoutAction
	if err := checkOperationTable(table); err == nil || !strings.Contains(err.Error(), "GetKey") {
		t.Errorf("with a row without an action: %v", err)
	}
}

// TestFewMethodsNeedNoCertificate checks which methods a caller can use with only a single-use token.
func TestFewMethodsNeedNoCertificate(t *testing.T) {
	var open []string
	for procedure, operation := range new(Server).operationTable() {
		if operation.Callers&access.Admitted != 0 {
			open = append(open, procedure)
		}
	}
	slices.Sort(open)
	if want := []string{warderv1connect.ClusterServiceJoinClusterProcedure, warderv1connect.DeviceServiceEnrolDeviceProcedure,
		warderv1connect.FactorServiceAddFactorProcedure, warderv1connect.FactorServiceGetInvitationProcedure, warderv1connect.FactorServiceSignInWithFactorProcedure,
		warderv1connect.IssuerServiceExchangeProofProcedure}; !slices.Equal(open, want) {
		t.Errorf("a single-use token is enough for %v; want %v", open, want)
	}
}

// TestUrgentRequestsHaveTheirOwnLane checks that administration and revocation do not wait for everyday requests, and that requests
// that one node can answer do not wait for requests that need other nodes.
func TestUrgentRequestsHaveTheirOwnLane(t *testing.T) {
	table := new(Server).operationTable()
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
		if rate := ratelimit.DefaultRates()[new(Server).operationTable()[procedure].Limit]; rate.PerSecond <= 0 || rate.PerSecond > 100 {
			t.Errorf("%s: %v requests per second", procedure, rate.PerSecond)
		}
	}
}

// TestEveryErrorHasOneReason checks that each error is in the table once, with a reason that exists. A wrapped error must have the same
// reason, and an error that is not in the table must be INTERNAL.
func TestEveryErrorHasOneReason(t *testing.T) {
	seen := map[error]bool{}
	for _, row := range errorTable() {
		if seen[row.match] {
			t.Errorf("%v has two rows", row.match)
		}
		seen[row.match] = true
		if !reason.Known(row.reason) {
			t.Errorf("%v has the reason %v, which does not exist", row.match, row.reason)
		}
		if got := reasonOf(fmt.Errorf("wrapped: %w", row.match)); got != row.reason {
			t.Errorf("%v, wrapped: %v; want %v", row.match, got, row.reason)
		}
	}
	for _, fault := range []error{errors.New("an unexpected fault"), keyring.ErrDamaged, keyring.ErrUnknownKey} {
		if got := reasonOf(fault); got != warderv1.Reason_REASON_INTERNAL {
			t.Errorf("%v: %v; want INTERNAL", fault, got)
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
