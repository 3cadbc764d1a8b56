package daemon_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/challenge"
	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/signin/factor/factortest"
	"warder/keystore/kv"
)

const appSecret = "twenty bytes exactly"

// appCode returns the code that the authenticator app shows after some time steps.
func appCode(steps time.Duration) string {
	return factortest.Code([]byte(appSecret), time.Now().Add(steps*30*time.Second))
}

func invitationRequest(name string) *warderv1.CreateInvitationRequest {
	return &warderv1.CreateInvitationRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "system", Name: name}, Ttl: durationpb.New(time.Hour),
	}
}

// invite registers an administrator unless it exists, and returns an invitation from root.
func (n *testNode) invite(t testing.TB, name string) string {
	t.Helper()
	request := invitationRequest(name)
	n.client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: request.GetPrincipal(), Groups: []string{"admins"}})
	reply, err := n.socketClient(t).Factors.CreateInvitation(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return reply.GetToken()
}

func addAppBody(invitation string) string {
	return fmt.Sprintf(`{"token":%q,"app":{"secret":%q,"code":%q}}`, invitation, base64.StdEncoding.EncodeToString([]byte(appSecret)), appCode(0))
}

// addApp gives an administrator an authenticator app, and returns an unused proof of it.
func (n *testNode) addApp(t *testing.T, name string) *warderv1.FactorProof {
	t.Helper()
	added := n.callJSON(t, "FactorService/AddFactor", addAppBody(n.invite(t, name)))
	return &warderv1.FactorProof{Password: added["password"].(string), Code: appCode(1)}
}

// addSecurityKey gives an administrator a security key, and returns a function that uses the key.
func (n *testNode) addSecurityKey(t *testing.T, name string) func(challenge.Purpose) *warderv1.FactorProof {
	t.Helper()
	key, token, stranger := factortest.NewKey(), n.invite(t, name), n.personClient(t, &tls.Certificate{})
	_, err := stranger.Factors.AddFactor(t.Context(), &warderv1.AddFactorRequest{
		Token: token, Factor: &warderv1.AddFactorRequest_Registration{Registration: key.Register(challenge.Enrolment(token))},
	})
	failOn(t, err)
	_, csr := newRequest(t)
	return func(purpose challenge.Purpose) *warderv1.FactorProof {
		refusal, _ := reason.Info(tryFactor(t, stranger, nil, csr))
		return &warderv1.FactorProof{Nonce: refusal.GetNonce(), Assertion: key.Sign(purpose.Challenge(refusal.GetNonce()))}
	}
}

func (n *testNode) personClient(t *testing.T, certificate *tls.Certificate) *client.Client {
	c, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + n.cfg.API.Advertise}, CA: n.roots, TrustDomain: trustDomain, Certificate: client.StaticCertificate(*certificate), Timeout: testTimeout,
	})
	failOn(t, err)
	t.Cleanup(c.Close)
	return c
}

func tryFactor(t *testing.T, c *client.Client, proof *warderv1.FactorProof, csr []byte) error {
	_, err := c.Factors.SignInWithFactor(t.Context(), &warderv1.SignInWithFactorRequest{Proof: proof, Csr: csr})
	return err
}

func TestFactorWorksOnceInTheCluster(t *testing.T) {
	t.Parallel()
	one, two, _ := startTwoNodes(t)
	two.roots = one.roots
	two.awaitReady(t)
	nodes := []*client.Client{one.personClient(t, &tls.Certificate{}), two.personClient(t, &tls.Certificate{})}
	key, csr := newRequest(t)
	public, _ := x509.MarshalPKIXPublicKey(key.Public())
	assertion, app := one.addSecurityKey(t, "alice")(challenge.SignIn(public)), one.addApp(t, "bob")
	if _, otherCSR := newRequest(t); tryFactor(t, nodes[1], assertion, otherCSR) == nil {
		t.Error("an assertion was accepted for another certificate request")
	}
	for _, proof := range []*warderv1.FactorProof{assertion, app} {
		var attempts sync.WaitGroup
		var accepted atomic.Int32
		for i := range 40 {
			attempts.Go(func() {
				if err := tryFactor(t, nodes[i%2], proof, csr); err == nil {
					accepted.Add(1)
				} else if client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
					t.Error(err)
				}
			})
		}
		if attempts.Wait(); accepted.Load() != 1 {
			t.Errorf("a proof was accepted %d times", accepted.Load())
		}
		before := one.auditRecords(t) + two.auditRecords(t)
		if tryFactor(t, nodes[0], proof, csr); (one.auditRecords(t)+two.auditRecords(t) > before) != (proof == app) {
			t.Error("a refusal must have its own audit record exactly if the password was right")
		}
	}
	for i, padded := range []string{" %s", "%s ", "0%s", "+%s", "%s\n", "%s\x00"} {
		want := warderv1.Reason_REASON_FACTOR_REFUSED
		if i == 5 { // the nodes share the count of wrong codes
			want = warderv1.Reason_REASON_FACTOR_LOCKED
		}
		if err := tryFactor(t, nodes[i%2], &warderv1.FactorProof{Password: app.Password, Code: fmt.Sprintf(padded, app.Code)}, csr); client.Reason(err) != want {
			t.Errorf("%q: got %v, want %v", padded, err, want)
		}
	}
}

// Each wrong password must get the same error, and must cause neither a change nor an audit record, which would take longer.
func TestSignInRevealsNoOperator(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, "one")
	n.cfg.Audit.AnchorInterval = 10 * time.Minute // anchors would change the state
	n.launch(t)
	n.initCluster(t)
	alice, disabled, stranger := n.addApp(t, "alice"), n.addApp(t, "bob"), n.personClient(t, &tls.Certificate{})
	_, err := n.client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{Principal: invitationRequest("bob").GetPrincipal()})
	failOn(t, err)
	for _, spelling := range []string{"Alice", "alice ", "\u0430lice", "ali\u200bce"} {
		if _, err := n.client.Factors.CreateInvitation(t.Context(), invitationRequest(spelling)); client.Reason(err) != warderv1.Reason_REASON_INVALID_ARGUMENT {
			t.Errorf("invite %q: %v", spelling, err)
		}
	}
	_, csr := newRequest(t)
	state, records, answers := n.stateHash(t), n.auditRecords(t), map[string]bool{}
	for _, password := range []string{
		"operator:system/alice", "operator:system/nobody", disabled.Password, strings.ToUpper(alice.Password), strings.ToLower(alice.Password), alice.Password + " ", alice.Password[:30],
	} {
		err := tryFactor(t, stranger, &warderv1.FactorProof{Password: password, Code: alice.Code}, csr)
		info, refused := reason.Info(err)
		if !refused {
			t.Fatalf("%q: %v", password, err)
		}
		answers[strings.ReplaceAll(fmt.Sprint(err, info), info.GetIncidentId(), "")] = true
	}
	if len(answers) != 1 {
		t.Errorf("the answers differ: %v", answers)
	}
	if n.auditRecords(t) != records || string(n.stateHash(t)) != string(state) {
		t.Error("the node has stored something for a stranger")
	}
	failOn(t, tryFactor(t, stranger, alice, csr))
	noCanary(t, "the log", []byte(n.output.String()), alice.Password, appSecret)
}

func TestStolenCertificateGetsNoSecondFactor(t *testing.T) {
	t.Parallel()
	n, ctx := startNode(t), t.Context()
	ownersKey, thiefsKey := n.addSecurityKey(t, "admin"), n.addSecurityKey(t, "mallory")
	_, err := n.client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{
		Namespace: "system", Name: "fresh", Text: `@second_factor("5m") forbid (principal, action == Action::"key.read", resource);`,
	})
	failOn(t, err)
	wantReason := func(method, body, want string) {
		t.Helper()
		if got := n.post(t, n.operator, "/warder.v1."+method, body); got.reason != want {
			t.Errorf("%s: got %s, want reason %q", method, got.body, want)
		}
	}
	purpose := challenge.SecondFactor(n.operator.certificate.Leaf.RawSubjectPublicKeyInfo)
	for name, proof := range map[string]*warderv1.FactorProof{
		"the thief's key": thiefsKey(purpose), "the thief's app": n.addApp(t, "mallory"), "a proof for another certificate": ownersKey(challenge.SecondFactor(nil)),
	} {
		if _, err := n.client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof}); client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
			t.Errorf("%s: %v", name, err)
		}
	}
	wantReason("KeyService/ListKeys", `{"namespace":"default"}`, "SECOND_FACTOR_REQUIRED")
	_, err = n.client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: ownersKey(purpose)})
	failOn(t, err)
	wantReason("KeyService/ListKeys", `{"namespace":"default"}`, "")

	// The owner's recent factor does not help the thief to add one.
	invitation, err := n.client.Factors.CreateInvitation(ctx, invitationRequest("admin"))
	failOn(t, err)
	confirmation := challenge.Confirmation(invitation.GetToken())
	for _, proof := range []*warderv1.FactorProof{thiefsKey(confirmation), ownersKey(purpose), ownersKey(confirmation)} {
		wantReason("FactorService/AddFactor", addAppBody(invitation.GetToken()), "UNAUTHENTICATED")
		_, err = n.client.Factors.ConfirmInvitation(ctx, &warderv1.ConfirmInvitationRequest{Token: invitation.GetToken(), Proof: proof})
	}
	failOn(t, err) // only the last proof is right
	wantReason("FactorService/AddFactor", addAppBody(invitation.GetToken()), "")
}

func TestFailedFactorSignInIssuesNothing(t *testing.T) {
	t.Parallel()
	n, log := newTestNode(t, "one"), &faultyLog{}
	filter := &requestOnlyLog{Log: log}
	n.wrapLog = func(inner kv.Log) kv.Log { log.Log = inner; return filter }
	n.launch(t)
	n.initCluster(t)
	filter.rejectBackgroundChanges(true) // one of them would get the fault
	sign, stranger := n.addSecurityKey(t, "alice"), n.personClient(t, &tls.Certificate{})
	for name, failure := range logFaults() {
		for step := range 2 { // use up the proof, store the session
			key, csr := newRequest(t)
			public, _ := x509.MarshalPKIXPublicKey(key.Public())
			body := protojson.Format(&warderv1.SignInWithFactorRequest{Csr: csr, Proof: sign(challenge.SignIn(public))})
			log.arm(step, failure.fault)
			n.checkFailure(t, name, n.post(t, n.caller(t, nil), "/warder.v1.FactorService/SignInWithFactor", body), failure.reason, nil)
			log.disarm()
			failOn(t, tryFactor(t, stranger, sign(challenge.SignIn(public)), csr))
		}
	}

	// The factor is removed between the two steps.
	_, csr := newRequest(t)
	proof := n.addApp(t, "bob")
	log.arm(1, func(ctx context.Context, entry []byte, inner kv.Log) ([]byte, error) {
		if _, err := n.client.Factors.ResetFactors(ctx, &warderv1.ResetFactorsRequest{Principal: invitationRequest("bob").GetPrincipal()}); err != nil {
			return nil, err
		}
		return inner.Propose(ctx, entry)
	})
	if err := tryFactor(t, stranger, proof, csr); client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
		t.Errorf("a sign-in during the removal of its factor: %v", err)
	}
}
