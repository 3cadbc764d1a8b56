package signin_test

import (
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"warder/api/challenge"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestWorkloadDoesNotAvoidTheRequirementsOfOperators(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "key.destroy")
		f.Warder("identity create operator:system/ann --group staff --out $DIR/ann")
		f.Pipe(`permit (principal in Group::"system/staff", action, resource);`, "policy put system/staff -")
		const (
			marked = `, action in [Action::"credential.reveal", Action::"policy.write"], resource)`
			asAnn  = " --context $DIR/ann/context.yaml"
		)
		for i, c := range []struct {
			policy, want string
			// namesGroup means that the forbid names a group of the caller. Any identity outside the group escapes it, and a later permit
			// could give that identity the rights. So creating one needs the right to write the forbid.
			namesGroup bool
		}{
			{`@approvals("1") forbid (principal is Operator` + marked, "APPROVAL_REQUIRED", false},
			{`@second_factor("5m") forbid (principal is Operator in Group::"system/staff"` + marked, "SECOND_FACTOR_REQUIRED", true},
			{`@second_factor("5m") forbid (principal` + marked + ` when { principal is Operator }`, "SECOND_FACTOR_REQUIRED", false},
		} {
			f.Pipe(c.policy+";", "policy put system/marked - --socket $SOCKET")
			f.Fails("identity create workload:system/reader --group staff"+asAnn, c.want)
			if withoutRights := fmt.Sprint("identity create workload:system/without-rights-", i, asAnn); c.namesGroup {
				f.Fails(withoutRights, c.want)
			} else {
				f.Warder(withoutRights)
			}
		}
		f.Pipe(`@approvals("1") forbid (principal`+marked+";", "policy put system/marked - --socket $SOCKET")
		f.Warder("identity create workload:system/also-restricted --group staff" + asAnn)
	})
}

func TestStolenCertificateGetsNoSecondFactorFromAnIssuer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, flags := testnode.NewIssuerCommands(t)
		f.Warder("identity create workload:default/ci")
		f.Pipe(`@second_factor("5m") forbid (principal, action in [Action::"credential.reveal", Action::"policy.write"], resource);`,
			"policy put system/factor - --socket $SOCKET")
		f.Fails("issuer link sso operator:system/admin thief@example.com", "SECOND_FACTOR_REQUIRED")
		f.Fails("issuer add own --preset oidc --client-id thief"+flags, "SECOND_FACTOR_REQUIRED")
		f.Warder("issuer add ci --preset jwt --require sub=job --identity workload:default/ci" + flags)
	})
}

func TestRemovedFactorNoLongerCountsAsRecent(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, ctx := testnode.Start(t), t.Context()
		lostKey := n.AddSecurityKey(t, "admin")
		testnode.FailOn(t, n.Admin().Put(ctx, "system", "factor", `@second_factor("24h") forbid (principal, action == Action::"key.read", resource);`))
		key, csr := testnode.NewCSR(t)
		session, err := n.Client.Factors.SignInWithFactor(ctx, &warderv1.SignInWithFactorRequest{Proof: n.AddApp(t, "admin"), Csr: csr})
		testnode.FailOn(t, err)
		thieves := map[string]testnode.Caller{"certificate": n.Operator, "session": n.Caller(t, testnode.CertificateOf(t, session.GetCertificate().GetChainPem(), key))}
		for _, thief := range thieves {
			leaf, err := x509.ParseCertificate(thief.Certificate.Certificate[0])
			testnode.FailOn(t, err)
			proof := lostKey(challenge.SecondFactor(leaf.RawSubjectPublicKeyInfo))
			_, err = n.PersonClient(t, thief.Certificate).Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof})
			testnode.FailOn(t, err)
		}
		_, err = n.Client.Factors.RemoveFactor(ctx, &warderv1.RemoveFactorRequest{Principal: testnode.InvitationRequest("admin").GetPrincipal(), Name: "security-key"})
		testnode.FailOn(t, err)
		for name, thief := range thieves {
			if got := n.Post(t, thief, "/warder.v1.KeyService/ListKeys", `{"namespace":"default"}`); got.Reason != "SECOND_FACTOR_REQUIRED" {
				t.Errorf("the stolen %s got %s", name, got.Body)
			}
		}
	})
}

func TestPolicyPutWarnsOfAvoidableRequirements(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "key.destroy")
		f.Warder("policy delete system/review --yes")
		f.Warder("identity create operator:system/second --group admins --out $DIR/second")
		const (
			reveal = ` forbid (principal, action == Action::"credential.reveal", resource);`
			write  = ` forbid (principal, action == Action::"policy.write", resource);`
		)
		for text, want := range map[string][]string{
			reveal: {"!warning"},
			`@approvals("1") forbid (principal, action, resource);`:                       {"!warning"},
			`@second_factor("5m")` + reveal:                                               {"warning.*policy.write", "warning.*cluster.join-token"},
			`@approvals("1")` + write:                                                     {"!warning.*policy.write", "warning.*cluster.join-token"},
			`@approvals("1")` + reveal + `@second_factor("5m")` + write:                   {"warning.*policy.write"},
			`@approvals("1") forbid (principal, action, resource == Policy::"system/p");`: {"warning.*policy.write"},
		} {
			stdout, stderr, _ := f.Try("policy put system/p - --socket $SOCKET", text)
			f.Match(text, stdout+stderr, append(want, "revision"))
		}
	})
}

func TestApprovalsForASecretNeedAPolicyThatNobodyChangesAlone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		const reveal = `action == Action::"credential.reveal", resource)`
		const rule, asRoot = `@approvals("1") forbid (principal, ` + reveal + ";", " --socket $SOCKET"
		for text, isRefused := range map[string]bool{
			rule: true,
			`@approvals("1") forbid (principal is Operator, action, resource) when { context.reveals || context.destroys };`: true,
			`@approvals("1") forbid (principal, action, resource) when { context.destroys };`:                                false,
			`@approvals("1") forbid (principal, action, resource is Namespace) when { context.loosens };`:                    false,
			`@approvals("1") forbid (principal, action == Action::"key.sign", resource);`:                                    false,
			`@approvals("1") forbid (principal is Workload, ` + reveal + ";":                                                 false,
			`@approvals("1") forbid (principal == Operator::"system/bob", ` + reveal + ";":                                   false,
			`@approvals("1") forbid (principal, ` + reveal + ` unless { principal in Group::"system/admins" };`:              false,
			`@second_factor("5m") forbid (principal, ` + reveal + ";":                                                        false,
			rule + `@approvals("1") forbid (principal, action == Action::"policy.write", resource);`:                         false,
		} {
			_, stderr, code := f.Try("policy put system/p -", text)
			if (code != 0) != isRefused || strings.Contains(stderr, "policy protect --approvals") != isRefused {
				t.Fatalf("%s: exit code %d: %s", text, code, stderr)
			}
			if !isRefused {
				f.Warder("policy delete system/p --yes" + asRoot)
			}
		}
		f.Pipe(rule, "policy put system/p -"+asRoot)
		f.Pipe("// a stored rule can be edited\n"+rule, "policy put system/p -")
	})
}
