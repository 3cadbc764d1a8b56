package signin_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/challenge"
	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestFactorWorksOnceInTheCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, _ := testnode.StartTwo(t)
		two.Roots = one.Roots
		two.AwaitReady(t)
		nodes := []*client.Client{one.PersonClient(t, &tls.Certificate{}), two.PersonClient(t, &tls.Certificate{})}
		key, csr := testnode.NewCSR(t)
		public, _ := x509.MarshalPKIXPublicKey(key.Public())
		assertion, app := one.AddSecurityKey(t, "alice")(challenge.SignIn(public)), one.AddApp(t, "bob")
		if _, otherCSR := testnode.NewCSR(t); testnode.TryFactor(t, nodes[1], assertion, otherCSR) == nil {
			t.Error("an assertion was accepted for another certificate request")
		}
		for _, proof := range []*warderv1.FactorProof{assertion, app} {
			var attempts sync.WaitGroup
			var accepted atomic.Int32
			for i := range 40 {
				attempts.Go(func() {
					if err := testnode.TryFactor(t, nodes[i%2], proof, csr); err == nil {
						accepted.Add(1)
					} else if client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
						t.Error(err)
					}
				})
			}
			if attempts.Wait(); accepted.Load() != 1 {
				t.Errorf("a proof was accepted %d times", accepted.Load())
			}
			before := one.AuditRecords(t) + two.AuditRecords(t)
			if testnode.TryFactor(t, nodes[0], proof, csr); (one.AuditRecords(t)+two.AuditRecords(t) > before) != (proof == app) {
				t.Error("a refusal must have its own audit record exactly if the password was right")
			}
		}
		for i, padded := range []string{" %s", "%s ", "0%s", "+%s", "%s\n", "%s\x00"} {
			want := warderv1.Reason_REASON_FACTOR_REFUSED
			if i == 5 { // the nodes share the count of wrong codes
				want = warderv1.Reason_REASON_FACTOR_LOCKED
			}
			if err := testnode.TryFactor(t, nodes[i%2], &warderv1.FactorProof{Password: app.Password, Code: fmt.Sprintf(padded, app.Code)}, csr); client.Reason(err) != want {
				t.Errorf("%q: got %v, want %v", padded, err, want)
			}
		}
	})
}

// Each wrong password must get the same error, and must cause neither a change nor an audit record, which would take longer.
func TestSignInRevealsNoOperator(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Audit.AnchorInterval = 10 * time.Minute // anchors would change the state
		n.Launch(t)
		n.InitCluster(t)
		alice, disabled, stranger := n.AddApp(t, "alice"), n.AddApp(t, "bob"), n.PersonClient(t, &tls.Certificate{})
		_, err := n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{Principal: testnode.InvitationRequest("bob").GetPrincipal()})
		testnode.FailOn(t, err)
		for _, spelling := range []string{"Alice", "alice ", "\u0430lice", "ali\u200bce"} {
			if _, err := n.Client.Factors.CreateInvitation(t.Context(), testnode.InvitationRequest(spelling)); client.Reason(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
				t.Errorf("invite %q: %v", spelling, err)
			}
		}
		_, csr := testnode.NewCSR(t)
		state, records, answers := n.StateHash(t), n.AuditRecords(t), map[string]bool{}
		for _, password := range []string{
			"operator:system/alice", "operator:system/nobody", disabled.Password, strings.ToUpper(alice.Password), strings.ToLower(alice.Password), alice.Password + " ", alice.Password[:30],
		} {
			err := testnode.TryFactor(t, stranger, &warderv1.FactorProof{Password: password, Code: alice.Code}, csr)
			info, refused := reason.Info(err)
			if !refused {
				t.Fatalf("%q: %v", password, err)
			}
			answers[strings.ReplaceAll(fmt.Sprint(err, info), info.GetIncidentId(), "")] = true
		}
		if len(answers) != 1 {
			t.Errorf("the answers differ: %v", answers)
		}
		if n.AuditRecords(t) != records || string(n.StateHash(t)) != string(state) {
			t.Error("the node has stored something for a stranger")
		}
		testnode.FailOn(t, testnode.TryFactor(t, stranger, alice, csr))
		testnode.NoCanary(t, "the log", []byte(n.Output.String()), alice.Password, testnode.AppSecret)
	})
}

func TestStolenCertificateGetsNoSecondFactor(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, ctx := testnode.Start(t), t.Context()
		ownersKey, thiefsKey := n.AddSecurityKey(t, "admin"), n.AddSecurityKey(t, "mallory")
		_, err := n.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{
			Namespace: "system", Name: "fresh", Text: `@second_factor("5m") forbid (principal, action == Action::"key.read", resource);`,
		})
		testnode.FailOn(t, err)
		wantReason := func(method, body, want string) {
			t.Helper()
			if got := n.Post(t, n.Operator, "/warder.v1."+method, body); got.Reason != want {
				t.Errorf("%s: got %s, want reason %q", method, got.Body, want)
			}
		}
		purpose := challenge.SecondFactor(n.Operator.Certificate.Leaf.RawSubjectPublicKeyInfo)
		for name, proof := range map[string]*warderv1.FactorProof{
			"the thief's key": thiefsKey(purpose), "the thief's app": n.AddApp(t, "mallory"), "a proof for another certificate": ownersKey(challenge.SecondFactor(nil)),
		} {
			if _, err := n.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof}); client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
				t.Errorf("%s: %v", name, err)
			}
		}
		wantReason("KeyService/ListKeys", `{"namespace":"default"}`, "SECOND_FACTOR_REQUIRED")
		_, err = n.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: ownersKey(purpose)})
		testnode.FailOn(t, err)
		wantReason("KeyService/ListKeys", `{"namespace":"default"}`, "")

		// The owner's recent factor does not help the thief to add one.
		invitation, err := n.Client.Factors.CreateInvitation(ctx, testnode.InvitationRequest("admin"))
		testnode.FailOn(t, err)
		confirmation := challenge.Confirmation(invitation.GetToken())
		for _, proof := range []*warderv1.FactorProof{thiefsKey(confirmation), ownersKey(purpose), ownersKey(confirmation)} {
			wantReason("FactorService/AddFactor", testnode.AddAppBody(invitation.GetToken()), "UNAUTHENTICATED")
			_, err = n.Client.Factors.ConfirmInvitation(ctx, &warderv1.ConfirmInvitationRequest{Token: invitation.GetToken(), Proof: proof})
		}
		testnode.FailOn(t, err) // only the last proof is right
		wantReason("FactorService/AddFactor", testnode.AddAppBody(invitation.GetToken()), "")
	})
}
