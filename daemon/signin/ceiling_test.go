package signin_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/daemon/core/authorization/policy"
	"warder/internal/testkit/testnode"
)

const permitEverything = `permit (principal, action, resource);`

// reservedActions are those that lead to more rights, by the reason. The ones for other kinds of callers are among them.
var reservedActions = map[string]string{
	"changes or exports the cluster": `system.debug system.seal cluster.remove cluster.upgrade cluster.step-down cluster.rotate-root
		cluster.rotate-authority cluster.rotate-data cluster.rotate-tokens cluster.rotate-delegation cluster.exposure cluster.set-product
		cluster.recovery-window recovery.challenge recovery.drill backup.create backup.export backup.schedule
		audit.acknowledge exchange.configure`,
	"changes signers, databases or device CAs": `signer.write signer.revoke database.write device.configure`,
	"changes policies, identities or issuers": `policy.write identity.create identity.update identity.set-groups identity.revoke
		identity.issue-certificate issuer.add issuer.remove device.import device.set-state alert.configure`,
	"issues what outlasts a session":   `certificate.issue`,
	"approves":                         `approval.approve approval.break-glass`,
	"creates join or enrolment tokens": `cluster.join-token device.enrolment-token`,
	"is not for people":                `device.renew acme.order database-role.write database-role.read plan.check credential.destroy`,
}

// openActions are those that a team needs for its own secrets, keys and bots. Those for grants count only with the role owner.
const openActions = `system.status cluster.read backup.read audit.read identity.read issuer.read policy.read policy.test policy.review
	credential.write credential.read credential.reveal credential.rotate credential.sign credential.use credential.delete credential.restore
	rotation.configure rotation.run key.create key.read key.rotate key.sign key.encrypt key.decrypt key.rewrap key.destroy key.certify
	key.reset-version token.issue token.inspect token.revoke token.federate token.delegate database.read database.connect database.revoke
	signer.read ssh.sign ssh.forward device.read trading.halt trading.resume trading.close limit.write limit.read alert.read
	alert.acknowledge notify.read notify.write grant.read grant.write certificate.revoke`

func isReserved(action string) bool {
	for _, actions := range reservedActions {
		if slices.Contains(strings.Fields(actions), action) {
			return true
		}
	}
	return false
}

func TestEachActionIsClassifiedForProviders(t *testing.T) {
	for spec := range policy.Actions() {
		reserved, open := isReserved(string(spec.Name)), slices.Contains(strings.Fields(openActions), string(spec.Name))
		if reserved == open {
			t.Errorf("%s: add it to reservedActions if it can lead to more rights, and otherwise to openActions", spec.Name)
		} else if spec.Name.IsReserved() != reserved {
			t.Errorf("%s: IsReserved is %t; want %t", spec.Name, !reserved, reserved)
		}
	}
}

// permitByName returns a permit that names each action for people, because some count only then.
func permitByName(principal string) string {
	var text strings.Builder
	for spec := range policy.Actions() {
		if !slices.Contains(strings.Fields(reservedActions["is not for people"]), string(spec.Name)) {
			condition := ""
			if spec.Name == policy.SSHSign {
				condition = ` when { context.ssh_principal like "*" }`
			}
			fmt.Fprintf(&text, "permit (%s, action == Action::%q, resource)%s;\n", principal, spec.Name, condition)
		}
	}
	return text.String()
}

// TestProviderThatClaimsEverythingGainsNoReservedRight calls every RPC as an invented person under policies that permit everything,
// and as a linked operator whose mapped groups they permit everything. The audit log shows which actions were granted.
//
//suite:slow
func TestProviderThatClaimsEverythingGainsNoReservedRight(t *testing.T) {
	for _, c := range []struct{ name, permitted, namespace string }{
		{"invented", "principal", "shop"},
		{"invented", "principal", "people"},
		{"linked", `principal in Group::"shop/admins"`, "shop"},
	} {
		testnode.Subtest(t, c.name+" in "+c.namespace, func(t *testing.T) {
			f, stub, add := testnode.NewProviderFixture(t)
			f.Warder(add + " --people-namespace people --map-group admins=shop/admins --map-group admins=people/admins")
			f.Warder("identity create operator:system/linked")
			f.Warder("issuer link sso operator:system/linked linked@example.com")
			for _, namespace := range []string{"system", c.namespace} {
				f.Pipe(fmt.Sprintf("permit (%s, action, resource);\n", c.permitted)+permitByName(c.permitted), "policy put "+namespace+"/all -")
			}
			person := f.MustSignIn(stub, claimsOf(c.name, "admins", "system/admins", "system", "*"))
			bodies := testnode.SampleRequests(t, c.namespace)
			for _, procedure := range testnode.Procedures(t, bodies) {
				if procedure != "IdentityService/EndSession" {
					f.Node.Post(t, person.Caller, "/warder.v1."+procedure, bodies[procedure])
				}
			}
			granted, refused := map[string]bool{}, map[string]bool{}
			for _, record := range auditRecordsOf(f, person) {
				granted[record.Action] = granted[record.Action] || record.Decision == "DECISION_ALLOW"
				refused[record.Action] = true
			}
			for action, isGranted := range granted {
				if isGranted && isReserved(action) {
					t.Errorf("%s was granted", action)
				}
			}
			if !granted["credential.reveal"] || !refused["policy.write"] || len(refused) < 60 {
				t.Errorf("the walk has covered too little: %v", granted)
			}
			f.Fails("identity create workload:"+c.namespace+"/x"+person.Flags, "never get identity.create")
		})
	}
}

type auditRecord struct{ Action, Decision string }

func auditRecordsOf(f *testnode.Fixture, person testnode.Person) (records []auditRecord) {
	for line := range strings.Lines(f.Warder("audit search --format json --identity operator:" + person.Name)) {
		var entry struct{ Record auditRecord }
		f.Check(json.Unmarshal([]byte(line), &entry))
		records = append(records, entry.Record)
	}
	return records
}

func TestProviderMakesNoApproverAndLiftsNoForbid(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := newTeams(t)
		f.Warder(add + twoTeams + " --replace --provider-only=false")
		f.Warder("identity create operator:shop/lead --group developers --out $DIR/lead")
		f.Warder("issuer link sso operator:shop/lead lead@example.com")
		const demand = `@approvals("%d") forbid (principal, action == Action::"credential.reveal", resource);`
		ann, bob := f.MustSignIn(stub, claimsOf("ann", "shop-devs")), f.MustSignIn(stub, claimsOf("bob", "shop-devs"))
		_, stderr, _ := f.Try("policy put shop/four-eyes - --socket $SOCKET", fmt.Sprintf(demand, 3))
		f.Match("a demand that only created people could meet", stderr, []string{"has only 2 approvers"})
		f.Pipe(fmt.Sprintf(demand, 1), "policy put shop/four-eyes - --socket $SOCKET")
		_, stderr, _ = f.Try("secret get shop/db"+ann.Flags, "")
		hash := testnode.PendingHash(t, stderr)
		f.Fails("approval approve " + hash + " --yes" + bob.Flags)
		f.Fails("secret get shop/db"+ann.Flags, "APPROVAL_REQUIRED")
		f.Warder("approval approve " + hash + " --yes --context $DIR/lead/context.yaml")
		f.Warder("secret get shop/db" + ann.Flags)

		f.Pipe(`forbid (principal in Namespace::"shop", action == Action::"identity.create", resource)
			unless { principal in Group::"bank/developers" };`, "policy put system/only-bank -")
		f.Fails("identity create workload:shop/x"+f.MustSignIn(stub, claimsOf("lead", "bank-devs")).Flags, "system/only-bank")

		f.Pipe("123:abc", "secret put shop/chat --field token=-")
		f.Warder("policy delete shop/four-eyes --yes")
		f.Fails("notify add shop/chat --type telegram --commands"+ann.Flags, "no chat can act as you")
	})
}

// What a session gets from an RPC whose response has a certificate, a token, a lease or an expiry.
var (
	expireWithSession = []string{
		"TokenService/IssueToken", "LeaseService/CreateLease", "LeaseService/RenewLease", "SignerService/FederateToken",
		"SignerService/SignSSHKey", "DelegationService/IssueDelegatedToken", "FirmwareService/CreateSigningGrant",
		"DatabaseService/CreateDatabaseUser", "DatabaseService/RenewDatabaseUser",
	}
	refusedToSession = []string{
		"IdentityService/CreateIdentity", "IdentityService/IssueCertificate", "IdentityService/RenewCertificate",
		"DeviceService/CreateEnrolmentToken", "DeviceService/EnrolDevice", "ACMEService/CreateACMEKey",
		"ClusterService/CreateJoinToken", "FactorService/CreateInvitation", "FactorService/SignInWithFactor",
		"IssuerService/ExchangeProof", "EndpointService/SignInThroughEndpoint", "SystemService/IssueOperatorCertificate",
		"BotService/AddBot", "CertificateService/IssueServiceCertificate",
		"CertificateService/RevokeServiceCertificate", // it issues nothing, and the sample has no certificate
		"TokenService/InspectToken",                   // it issues nothing, and the sample is no token
	}
)

func issuesSomething(t *testing.T, procedure string) bool {
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("warder.v1." + strings.Replace(procedure, "/", ".", 1)))
	testnode.FailOn(t, err)
	fields := found.(protoreflect.MethodDescriptor).Output().Fields()
	signs := []protoreflect.Name{"certificate", "token", "lease", "expires_at", "expires_in"}
	return slices.ContainsFunc(signs, func(name protoreflect.Name) bool { return fields.ByName(name) != nil })
}

//suite:slow
func TestWhatASessionGetsExpiresWithIt(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t, func(n *testnode.Node) { n.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"} })
		server := testnode.StartDatabase(t)
		f.Warder(add + " --people-namespace people --map-group devs=shop/developers --ttl 10m")
		f.Pipe(permitEverything+permitByName("principal"), "policy put system/all -")
		f.Pipe(testnode.CanarySecret, "database put shop/main --dbname postgres --admin warder --password - --address "+server.Address+
			" --database-ca "+server.CAFile)
		f.Warder("database role put shop/app --database main --rights-of app")
		f.Warder("device ca create shop/pki --services --custody sealed")
		f.Warder("device profile put shop/services --issuer pki --allow-dns api.example")
		f.Warder("signer put shop/servers --ssh")
		f.Warder("signer put shop/cloud --issuer-url https://id.example.com")
		f.Warder("key create shop/firmware --owner workload:shop/build --purpose firmware --custody sealed")

		ann := f.MustSignIn(stub, claimsOf("ann", "devs"))
		testnode.PutBinanceKey(t, f.Node.Dial(t, ann.Caller), "shop", "binance", "key")
		samples := testnode.SampleRequests(t, "shop")
		withName := func(procedure, name string) string {
			return strings.ReplaceAll(samples[procedure], testnode.CanaryName, name)
		}
		forAnHour := strings.NewReplacer(`"60s"`, `"3600s"`)
		bodies := map[string]string{
			"TokenService/IssueToken":            fmt.Sprintf(testnode.IssueRevealToken, ""),
			"LeaseService/CreateLease":           withName("LeaseService/CreateLease", "binance"),
			"SignerService/FederateToken":        withName("SignerService/FederateToken", "cloud"),
			"SignerService/SignSSHKey":           withName("SignerService/SignSSHKey", "servers"),
			"FirmwareService/CreateSigningGrant": withName("FirmwareService/CreateSigningGrant", "firmware"),
			"DatabaseService/CreateDatabaseUser": withName("DatabaseService/CreateDatabaseUser", "app"),

			"DelegationService/IssueDelegatedToken": samples["DelegationService/IssueDelegatedToken"],
		}
		for _, procedure := range testnode.Procedures(t, samples) {
			switch {
			case slices.Contains(refusedToSession, procedure):
				if got := f.Node.Post(t, ann.Caller, "/warder.v1."+procedure, samples[procedure]); got.Reason == "" {
					t.Errorf("%s: got %s; want a refusal", procedure, got.Body)
				}
			case slices.Contains(expireWithSession, procedure):
				issued := issue(f, ann, procedure, forAnHour.Replace(bodies[procedure]))
				if off := ann.Ends.Sub(issued.ExpiresAt); off < -time.Second || off > 5*time.Second || issued.Lease.Replace {
					t.Errorf("%s: got %+v; want an expiry with the session, at %s", procedure, issued, ann.Ends)
				}
				if issued.User != "" {
					bodies["DatabaseService/RenewDatabaseUser"] = `{"namespace":"shop","name":"app","ttl":"60s","user":"` + issued.User + `"}`
				} else if len(issued.Fields) > 0 {
					text, _ := base64.StdEncoding.DecodeString(issued.Fields[0].Value)
					bodies["LeaseService/RenewLease"] = fmt.Sprintf(`{"lease":%q,"ttl":"60s"}`, text)
				}
			case issuesSomething(t, procedure):
				t.Errorf("%s: add it to expireWithSession or to refusedToSession", procedure)
			}
		}
		f.Fails("identity issue operator:people/ann --out $DIR/ann", "gets no certificate")
		limit := server.SQL(t, "postgres",
			"SELECT count(*) FROM pg_roles WHERE rolname LIKE '%ann%' AND rolvaliduntil < now() + interval '1 hour'")
		f.Match("users that the server itself ends", fmt.Sprint(limit), []string{"1"})
	})
}

type issued struct {
	ExpiresAt time.Time
	User      string
	Fields    []struct{ Value string }
	Lease     struct {
		ExpiresIn string
		Replace   bool
	}
}

func issue(f *testnode.Fixture, who testnode.Person, procedure, body string) (result issued) {
	got := f.Node.Post(f.T, who.Caller, "/warder.v1."+procedure, body)
	if got.Reason != "" {
		f.T.Fatalf("%s: %s", procedure, got.Body)
	}
	f.Check(json.Unmarshal(got.Body, &result))
	if left, err := time.ParseDuration(result.Lease.ExpiresIn); err == nil {
		result.ExpiresAt = time.Now().Add(left)
	}
	return result
}
