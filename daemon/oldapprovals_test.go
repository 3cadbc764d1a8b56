package daemon_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// admission is a request that lets an identity in, and one that revokes that identity.
type admission struct{ body, revocation string }

// admissions prepares a node, and returns the admissions by their methods.
func admissions(t *testing.T, n *testnode.Node, csr []byte) map[string][]admission {
	for _, command := range []string{
		"identity create workload:default/web", "identity create operator:system/eve", "identity create device:default/meter",
		"identity create workload:default/bystander", "device ca create default/ca",
		"issuer add default/role --preset approle --identity workload:default/web",
		"device profile put default/servers --issuer ca --acme --subject CN={name} --lifetime 90d",
	} {
		n.WantOutput(t, 0, strings.Fields(command))
	}
	n.CallJSON(t, "FleetService/ImportDevices", `{"namespace":"default","entries":[{"name":"new","id":"1"},{"name":"spare","id":"2"}]}`)
	stub := stubissuer.New(t)
	n.CallJSON(t, "IssuerService/AddIssuer", fmt.Sprintf(
		`{"namespace":"system","name":"sso","settings":{"preset":"oidc","url":%q,"caCertificatePem":%q,"audience":"warder"}}`,
		stub.URL, stub.CA))
	const principal = `{"principal":{"kind":"PRINCIPAL_KIND_%s","namespace":%q,"name":%q}`
	web, eve := fmt.Sprintf(principal, "WORKLOAD", "default", "web"), fmt.Sprintf(principal, "OPERATOR", "system", "eve")
	ofIdentity := func(who, fields string) admission {
		return admission{who + fields + "}", "IdentityService/RevokeIdentity " + who + "}"}
	}
	ofDevice := func(name, fields string) admission {
		device := `{"namespace":"default","name":"` + name + `"`
		return admission{device + fields + "}", "FleetService/SetDeviceState " + device + `,"state":"DEVICE_STATE_REVOKED"}`}
	}
	withCSR := fmt.Sprintf(`,"csr":%q`, base64.StdEncoding.EncodeToString(csr))
	revokeWeb := ofIdentity(web, "").revocation
	return map[string][]admission{
		"CreateIdentity":       {{fmt.Sprintf(principal, "DEVICE", "default", "new") + withCSR + "}", ofDevice("new", "").revocation}},
		"SetIdentityGroups":    {ofIdentity(web, `,"groups":["a"]`)},
		"IssueCertificate":     {ofIdentity(web, withCSR)},
		"EnableIdentity":       {ofIdentity(web, ""), {web + "}", "IdentityService/DisableIdentity " + web + "}"}},
		"CreateACMEKey":        {ofIdentity(web, `,"profile":"servers","ttl":"60s"`)},
		"CreateInvitation":     {ofIdentity(eve, `,"ttl":"600s"`)},
		"LinkAccount":          {ofIdentity(eve, `,"namespace":"system","name":"sso","account":"eve"`)},
		"AddIssuer":            {{testnode.AddIssuerRequest(stub, "default", "web"), revokeWeb}},
		"AddSecretID":          {{`{"namespace":"default","name":"role"}`, revokeWeb}},
		"ApplyPlan":            {{`{"steps":[{"setIdentityGroups":` + web + `,"groups":["b"]}}]}`, revokeWeb}},
		"CreateEnrolmentToken": {ofDevice("meter", `,"ttl":"60s","reEnrol":true`), ofDevice("spare", `,"ttl":"60s"`)},
		"SetDeviceState":       {ofDevice("meter", `,"state":"DEVICE_STATE_PENDING","id":"3"`)},
		"DeleteDevice":         {ofDevice("spare", "")},
	}
}

// TestNoRPCUndoesARevocationWithAnOlderApproval walks all RPCs. One whose row controls an identity, or that loosens and returns a way
// to authenticate, must have an admission. Its approval must end with that identity's revocation, and outlast a bystander's.
//
//suite:slow
func TestNoRPCUndoesARevocationWithAnOlderApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, rows := startWithRows(t)
		key, csr := testnode.NewCSR(t)
		bob, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
			Principal: testnode.OperatorNamed("system", "bob"), Groups: []string{"admins"}, Csr: csr,
		})
		testnode.FailOn(t, err)
		requester, all := n.Caller(t, testnode.CertificateOf(t, bob.GetCertificate().GetChainPem(), key)), admissions(t, n, csr)
		n.Permit(t, "system", "review", `@approvals("1") forbid (principal == Operator::"system/bob", action, resource);`)
		// A profile names no identity, and admits no revoked device. For nodes, see TestRemovingANodeEndsTheApprovalOfItsJoinToken.
		exempt := []string{"PutDeviceProfile", "CreateJoinToken"}
		for _, path := range slices.Sorted(maps.Keys(rows)) {
			procedure := strings.TrimPrefix(path, "/warder.v1.")
			_, method, _ := strings.Cut(procedure, "/")
			admits := rows[path].ControlsIdentity || rows[path].Action.MayLoosen() && returnsProof(method)
			if admits && all[method] == nil && !slices.Contains(exempt, method) {
				t.Errorf("%s lets an identity in, so add it to admissions", procedure)
			}
			for _, a := range all[method] {
				request := procedure + " " + a.body
				for range 2 { // the identity's second revocation counts too
					if refusal := askFor(t, n, requester, request, "APPROVAL_REQUIRED"); strings.Contains(refusal, "is pending") {
						n.Admin().Approve(t, testnode.PendingHash(t, refusal))
						askFor(t, n, n.Operator, a.revocation, "")
					}
				}
				if refusal := askFor(t, n, requester, request, "APPROVAL_REQUIRED"); strings.Contains(refusal, "is pending") {
					n.Admin().Approve(t, testnode.PendingHash(t, refusal))
					testnode.FailOn(t, n.Admin().Revoke(t.Context(), testnode.WorkloadNamed("default", "bystander")))
					askFor(t, n, requester, request, "")
				}
				rejectAll(t, n)
			}
		}
	})
}

func TestRemovingANodeEndsTheApprovalOfItsJoinToken(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, other := testnode.NewMember(t, "one").StartCluster(t), testnode.NewMember(t, "two")
		other.Launch(t)
		testnode.FailOn(t, other.Join(t, n))
		bob := n.CreateOperator(t, n.Admin(), "system", "bob", "admins")
		n.Permit(t, "system", "review", `@approvals("1") forbid (principal, action == Action::"cluster.join-token", resource);`)
		invite := func(node, reason string) string {
			const request = `ClusterService/CreateJoinToken {"nodeId":%q,"ttl":"60s","hsmFingerprint":"sha256:%064d"}`
			return askFor(t, n, n.Operator, fmt.Sprintf(request, node, 1), reason)
		}
		bob.Approve(t, testnode.PendingHash(t, invite("two", "APPROVAL_REQUIRED")))
		bob.Approve(t, testnode.PendingHash(t, invite("three", "APPROVAL_REQUIRED")))
		n.CallJSON(t, "ClusterService/RemoveMember", `{"nodeId":"two"}`)
		invite("two", "APPROVAL_REQUIRED")
		invite("three", "")
	})
}

// rejectAll makes room for further requests.
func rejectAll(t *testing.T, n *testnode.Node) {
	listed, err := n.Client.Approvals.ListApprovals(t.Context(), &warderv1.ListApprovalsRequest{})
	testnode.FailOn(t, err)
	for _, a := range listed.GetApprovals() {
		if a.GetState() == warderv1.ApprovalState_APPROVAL_STATE_APPROVED {
			_, err := n.Client.Approvals.Reject(t.Context(), &warderv1.RejectRequest{Hash: a.GetHash()})
			testnode.FailOn(t, err)
		}
	}
}

func returnsProof(method string) bool {
	response, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("warder.v1." + method + "Response"))
	return err == nil && slices.ContainsFunc([]protoreflect.Name{"token", "certificate", "hmac_key"}, func(name protoreflect.Name) bool {
		return response.Descriptor().Fields().ByName(name) != nil
	})
}

// startWithRows returns a node, and the rows of all its RPCs.
func startWithRows(t *testing.T) (*testnode.Node, map[string]*access.Operation) {
	var rows atomic.Value
	n := testnode.New(t, "one")
	probe := func(*feature.Node) feature.Parts {
		return feature.Parts{Status: func(ctx context.Context, _ *warderv1.GetStatusResponse) { rows.Store(rpc.RowsOf(ctx)) }}
	}
	n.Features = []daemon.Feature{{Name: "rows", New: probe, Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList}}}
	n.Config.Issuers.PrivateNetworks = []string{"127.0.0.0/8"}
	n.Launch(t)
	n.InitCluster(t)
	n.CallJSON(t, "SystemService/GetStatus", "{}")
	return n, rows.Load().(map[string]*access.Operation)
}

func TestASecondSuspensionIsNoRevocation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.WantOutput(t, 0, strings.Fields("identity create device:default/meter"))
		for _, state := range []string{"SUSPENDED", "SUSPENDED", "ACTIVE"} { // a revoked device cannot be resumed
			askFor(t, n, n.Operator, `FleetService/SetDeviceState {"namespace":"default","name":"meter","state":"DEVICE_STATE_`+state+`"}`, "")
		}
	})
}
