package testnode

import (
	"net/http"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/programs"
)

func (n *Node) Permit(t testing.TB, namespace, name, text string) {
	t.Helper()
	if _, err := n.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: text}); err != nil {
		t.Fatal(err)
	}
}

// StartDatabase starts Debian's PostgreSQL with the role app and the administrator warder, whose password is CanarySecret. Package
// internal/e2e/workloads has the other tests with real servers.
func StartDatabase(t *testing.T) *programs.Postgres {
	server := programs.StartPostgres(t, programs.DebianPostgres(t))
	server.SQL(t, "postgres", "CREATE ROLE app; GRANT CREATE ON SCHEMA public TO app; SET log_statement = none", "CREATE ROLE warder LOGIN CREATEROLE PASSWORD '"+CanarySecret+"'",
		"GRANT app TO warder WITH ADMIN OPTION")
	return server
}

const (
	RevealRPC        = "/warder.v1.CredentialService/RevealCredential"
	IssueRevealToken = `{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}],"ttl":"60s"%s}`
	CredentialOne    = `{"namespace":"default","name":"one"}`
)

func (n *Node) PutSecret(t *testing.T, namespace, name string) {
	t.Helper()
	_, err := n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "secret", Value: []byte("of " + name)}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// CheckReason sends a request and checks the reason of the refusal. An empty reason stands for success.
func (n *Node) CheckReason(t *testing.T, what string, who Caller, procedure, body, reason string) {
	t.Helper()
	if got := n.Post(t, who, procedure, body); got.Reason != reason || reason == "" && got.Status != http.StatusOK {
		t.Errorf("%s: status %d, reason %q; want %q\n%s", what, got.Status, got.Reason, reason, got.Body)
	}
}

// WithoutToken ends a policy that gives workloads a permit, and no token for it.
const WithoutToken = "\n" + `// may be missing: Action::"token.issue"` + "\n"
