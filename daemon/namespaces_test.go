package daemon_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// The objects of the other namespace have these names.
const markedNamespace, markedName = "faraway", "zebra"

// fillMarkedNamespace stores objects of many kinds, and causes warnings about them.
func fillMarkedNamespace(t *testing.T, n *testnode.Node) {
	bodies := testnode.SampleRequests(t, markedNamespace)
	const object = `"namespace":"faraway","name":"zebra"`
	const operator = `"principal":{"kind":"PRINCIPAL_KIND_OPERATOR",` + object + `}`
	const fields = `"fields":[{"name":"api_key","value":"YQ=="},{"name":"secret","value":"YQ=="}]`
	stub := stubissuer.New(t)
	_, csr := testnode.NewCSR(t)
	for _, call := range [][2]string{
		{"IdentityService/CreateIdentity"}, {"KeyService/CreateKey"}, {"IssuerService/AddIssuer"}, {"RotationService/SetKeySchedule"},
		{"IdentityService/CreateIdentity", fmt.Sprintf(`{%s,"ttl":"3600s","csr":%q}`, operator, base64.StdEncoding.EncodeToString(csr))},
		{"IssuerService/AddIssuer", fmt.Sprintf(`{"namespace":"system","name":"zebro","settings":{"preset":"oidc","url":%q,"caCertificatePem":%q,"audience":"warder"}}`, stub.URL, stub.CA)},
		{"IssuerService/LinkAccount", `{"namespace":"system","name":"zebro","account":"zebra@example.com",` + operator + `}`},
		{"CredentialService/PutCredential", `{` + object + `,"profile":"luno",` + fields + `}`},
		{"RiskService/SetLimit", `{"limit":{` + object + `,"symbols":["XBTZAR"],"observe":true}}`}, {"RiskService/HaltTrading"},
		{"CredentialService/PutCredential", `{"namespace":"faraway","name":"zebra-url","profile":"static","fields":[{"name":"url","value":"aHR0cHM6Ly9yZWNlaXZlci5pbnZhbGlkL2E="}]}`},
		{"NotificationService/PutReceiver", `{` + object + `,"type":"slack","credential":"zebra-url","events":["loss-limit"]}`},
		{"CredentialService/DeleteCredential", `{"namespace":"faraway","name":"zebra-url"}`},
		{"DeviceCAService/CreateDeviceCA", strings.Replace(bodies["DeviceCAService/CreateDeviceCA"], "86400000s", "8640000s", 1)},
		{"DeviceCAService/PutDeviceProfile"}, {"FleetService/ImportDevices"}, {"AlertService/MuteAlerts"},
	} {
		if call[1] == "" {
			call[1] = bodies[call[0]]
		}
		n.CallJSON(t, call[0], strings.ReplaceAll(call[1], testnode.CanaryName, markedName))
	}
	n.Permit(t, markedNamespace, markedName, `permit (principal is Workload, action, resource); permit (principal == Operator::"faraway/zebra-typo", action, resource);`)
	n.Permit(t, "system", "others", `permit (principal == Workload::"faraway/zebra", action == Action::"key.read", resource);`)

	var created warderv1.CreateLeaseResponse
	testnode.FailOn(t, json.Unmarshal(n.Post(t, n.Workload(t, markedNamespace, "zebra-owner"), "/warder.v1.LeaseService/CreateLease", `{`+object+`,"ttl":"7200s"}`).Body, &created))
	lease := created.GetFields()[0].GetValue()
	n.Post(t, n.Workload(t, markedNamespace, "zebra-thief"), "/warder.v1.LeaseService/RenewLease", fmt.Sprintf(`{"lease":%q,"ttl":"60s"}`, lease))
}

// withAllSwitches sets the Boolean fields of a request that widen a list, such as all_namespaces.
func withAllSwitches(t *testing.T, procedure, body string) string {
	method, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("warder.v1." + strings.Replace(procedure, "/", ".", 1)))
	testnode.FailOn(t, err)
	var request map[string]any
	testnode.FailOn(t, json.Unmarshal([]byte(body), &request))
	for i, fields := 0, method.(protoreflect.MethodDescriptor).Input().Fields(); i < fields.Len(); i++ {
		if field := fields.Get(i); field.Kind() == protoreflect.BoolKind && strings.Contains(string(field.Name()), "namespaces") {
			request[field.JSONName()] = true
		}
	}
	text, err := json.Marshal(request)
	testnode.FailOn(t, err)
	return string(text)
}

// TestNoViewShowsAnotherNamespace calls every RPC as an operator whom a policy of "system" permits to read and to halt everywhere. No answer
// may name the other namespace or its objects, and no warning may stem from there.
func TestNoViewShowsAnotherNamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var offset atomic.Int64
		n := testnode.New(t, "one")
		n.Clock = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		n.Config.Issuers.PrivateNetworks = []string{"127.0.0.0/8"} // for the stub
		n.StartCluster(t)
		key, csr := testnode.NewCSR(t)
		made, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: testnode.OperatorNamed("own", "anna"), Csr: csr})
		testnode.FailOn(t, err)
		anna := n.Caller(t, testnode.CertificateOf(t, made.GetCertificate().GetChainPem(), key))
		actions := strings.Fields(`system.status cluster.read backup.read identity.read issuer.read policy.read policy.test credential.read key.read device.read
		database.read limit.read limit.write alert.read notify.read token.inspect trading.halt trading.resume trading.close`)
		n.Permit(t, "system", "readers", `permit (principal in Namespace::"own", action in [Action::"`+strings.Join(actions, `", Action::"`)+`"], resource);
		forbid (principal in Namespace::"own", action == Action::"policy.read", resource in Namespace::"system");`)
		warnings := func(who testnode.Caller) []string {
			var answers struct {
				Warnings []string
				Findings []struct{ Severity, Message string }
			}
			for _, procedure := range []string{"SystemService/GetStatus", "DiagnosisService/Diagnose"} {
				testnode.FailOn(t, json.Unmarshal(n.Post(t, who, "/warder.v1."+procedure, `{}`).Body, &answers))
			}
			for _, f := range answers.Findings {
				if f.Severity != "SEVERITY_OK" {
					answers.Warnings = append(answers.Warnings, f.Message)
				}
			}
			return answers.Warnings
		}
		before := warnings(anna)
		fillMarkedNamespace(t, n)
		offset.Store(int64(55 * time.Minute))
		all := strings.Join(warnings(n.Operator), "\n")
		for _, want := range []string{"was probably stolen", "is not enforced", "misses notifications", "device CA ends", "zebra-typo", "certificate expires soon"} {
			if !strings.Contains(all, want) {
				t.Errorf("the administrator gets no warning with %q:\n%s", want, all)
			}
		}
		for _, warning := range warnings(anna) {
			if !slices.Contains(before, warning) {
				t.Errorf("the other namespace causes the warning: %s", warning)
			}
		}

		check := func(procedure, body string) {
			got := n.Post(t, anna, "/warder.v1."+procedure, body)
			for _, mark := range []string{markedNamespace, markedName} {
				if strings.Contains(string(got.Body), mark) && !strings.Contains(body, mark) || got.Reason == "RATE_LIMITED" {
					t.Errorf("%s %s: %.600s", procedure, body, got.Body)
				}
			}
		}
		for _, namespace := range []string{"own", "system", markedNamespace} {
			bodies := testnode.SampleRequests(t, namespace)
			for _, procedure := range testnode.Procedures(t, bodies) {
				if procedure != "IdentityService/RenewCertificate" { // it would replace the caller's key
					check(procedure, withAllSwitches(t, procedure, strings.ReplaceAll(bodies[procedure], testnode.CanaryName, "zebro"))) // an error may suggest a similar name
				}
			}
		}
		for _, procedure := range []string{"RiskService/HaltTrading", "RiskService/CancelOpenOrders", "RiskService/ResumeTrading", "CloseService/ClosePositions"} {
			check(procedure, `{"scope":{}}`)
		}
		n.CheckReason(t, "closing in all namespaces", anna, "/warder.v1.CloseService/ClosePositions", `{"scope":{}}`, "NAMESPACE_FOREIGN")
	})
}
