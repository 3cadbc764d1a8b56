package testnode

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/challenge"
	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/signin/factor/factortest"
)

const AppSecret = "twenty bytes exactly"

// appCode returns the code that the authenticator app shows after some time steps.
func appCode(steps time.Duration) string {
	return factortest.Code([]byte(AppSecret), time.Now().Add(steps*30*time.Second))
}

func InvitationRequest(name string) *warderv1.CreateInvitationRequest {
	return &warderv1.CreateInvitationRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "system", Name: name}, Ttl: durationpb.New(time.Hour),
	}
}

// Invite registers an administrator unless it exists, and returns an invitation from root.
func (n *Node) Invite(t testing.TB, name string) string {
	t.Helper()
	request := InvitationRequest(name)
	n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: request.GetPrincipal(), Groups: []string{"admins"}})
	reply, err := n.SocketClient(t).Factors.CreateInvitation(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return reply.GetToken()
}

func AddAppBody(invitation string) string {
	return fmt.Sprintf(`{"token":%q,"app":{"secret":%q,"code":%q}}`, invitation, base64.StdEncoding.EncodeToString([]byte(AppSecret)), appCode(0))
}

// AddApp gives an administrator an authenticator app, and returns an unused proof of it.
func (n *Node) AddApp(t *testing.T, name string) *warderv1.FactorProof {
	t.Helper()
	added := n.CallJSON(t, "FactorService/AddFactor", AddAppBody(n.Invite(t, name)))
	return &warderv1.FactorProof{Password: added["password"].(string), Code: appCode(1)}
}

// AddSecurityKey gives an administrator a security key, and returns a function that uses the key.
func (n *Node) AddSecurityKey(t *testing.T, name string) func(challenge.Purpose) *warderv1.FactorProof {
	t.Helper()
	key, token, stranger := factortest.NewKey(), n.Invite(t, name), n.PersonClient(t, &tls.Certificate{})
	_, err := stranger.Factors.AddFactor(t.Context(), &warderv1.AddFactorRequest{
		Token: token, Factor: &warderv1.AddFactorRequest_Registration{Registration: key.Register(challenge.Enrolment(token))},
	})
	FailOn(t, err)
	_, csr := NewCSR(t)
	return func(purpose challenge.Purpose) *warderv1.FactorProof {
		passMoment(t) // the time makes a nonce unique
		refusal, _ := reason.Info(TryFactor(t, stranger, nil, csr))
		return &warderv1.FactorProof{Nonce: refusal.GetNonce(), Assertion: key.Sign(purpose.Challenge(refusal.GetNonce()))}
	}
}

func (n *Node) PersonClient(t testing.TB, certificate *tls.Certificate) *client.Client {
	return n.Dial(t, Caller{Certificate: certificate})
}

func TryFactor(t *testing.T, c *client.Client, proof *warderv1.FactorProof, csr []byte) error {
	_, err := c.Factors.SignInWithFactor(t.Context(), &warderv1.SignInWithFactorRequest{Proof: proof, Csr: csr})
	return err
}
