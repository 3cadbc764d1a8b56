package workload

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// Names of objects in the workload's namespace.
const (
	brokerCredential = "broker" // signs orders
	botGroup         = "bots"   // may sign orders
	meterGroup       = "meters" // may sign meter readings
)

// fixtures are the identities, credentials and keys that the clients share.
type fixtures struct {
	nodes      []*testcluster.Node // the nodes that the clients send requests to
	roots      *x509.CertPool      // the cluster's CA certificates
	operators  []*nodeClient       // the first operator, with one client for each node
	bot        *tls.Certificate
	botToken   string
	tokenUser  *tls.Certificate // a bot whose tokens have a limited number of uses
	meter      *tls.Certificate // a device
	meterKeys  []deviceKey
	brokerKeys *brokerSecrets
}

// createFixtures creates all fixtures. The cluster must not have faults yet.
func (w *Workload) createFixtures(t testing.TB) {
	t.Helper()
	w.fixtures = fixtures{nodes: slices.Clone(w.cluster.Nodes), roots: w.cluster.RootCAs(t), brokerKeys: &brokerSecrets{}}
	certificate := w.cluster.OperatorCertificate(t)
	operators, err := w.dialAll(&certificate, "")
	if err != nil {
		t.Fatalf("%v: %v", errSetup, err)
	}
	w.operators = operators
	t.Cleanup(func() { closeAll(operators) })
	mustCall(t, operators[0].Policies.PutPolicy, &warderv1.PutPolicyRequest{Namespace: namespace, Name: "clients", Text: clientPolicy})
	w.bot = w.mustCreateWorkload(t, "bot", botGroup)
	w.tokenUser = w.mustCreateWorkload(t, "token-user", botGroup)
	w.storeBrokerCredential(t)
	w.enrolTestDevice(t)
	w.botToken = w.issueToken(t, w.bot)
}

const clientPolicy = `
permit (principal in Group::"work/bots", action == Action::"credential.sign", resource is Credential);
permit (principal in Group::"work/bots", action == Action::"token.issue", resource is Token);
permit (principal in Group::"work/meters", action == Action::"key.sign", resource is Key);
permit (principal in Group::"work/meters", action == Action::"key.read", resource is Key);
permit (principal in Group::"work/meters", action == Action::"token.issue", resource is Token);
`

func (w *Workload) mustCreateWorkload(t testing.TB, name, group string) *tls.Certificate {
	t.Helper()
	certificate := createWorkload(w.operators[0], name, group)
	if certificate == nil {
		t.Fatalf("%v: identity %s: %v", errSetup, name, w.violations)
	}
	return certificate
}

// issueToken issues a token for signing orders. It uses the node that created the identity, because the others may not know the identity
// yet.
func (w *Workload) issueToken(t testing.TB, holder *tls.Certificate) string {
	t.Helper()
	node, err := w.dialNode(w.nodes[0], holder, "")
	if err != nil {
		t.Fatalf("%v: %v", errSetup, err)
	}
	defer node.Close()
	return mustCall(t, node.Tokens.IssueToken, tokenRequest(0, signOrdersGrant())).GetToken()
}

func (w *Workload) storeBrokerCredential(t testing.TB) {
	t.Helper()
	secret := w.brokerKeys.newSecret()
	node := w.operators[0]
	_, op := call(node, history.Op{Kind: history.Write, Key: brokerCredential, Value: secret}, node.Credentials.PutCredential, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: brokerCredential, Profile: "binance", Fields: brokerFields(secret),
	})
	if op.Outcome != history.Done {
		t.Fatalf("%v: %s", errSetup, op)
	}
	w.record(op)
}

// enrolTestDevice enrols a device and creates its keys.
func (w *Workload) enrolTestDevice(t testing.TB) {
	t.Helper()
	node := w.operators[0]
	key, csr, err := testcluster.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	token := mustCall(t, node.Devices.CreateEnrolmentToken, &warderv1.CreateEnrolmentTokenRequest{
		Namespace: namespace, Name: "meter", Ttl: durationpb.New(time.Minute), Groups: []string{meterGroup},
	})
	enrolled := mustCall(t, node.Devices.EnrolDevice, &warderv1.EnrolDeviceRequest{Token: token.GetToken(), Csr: csr})
	w.meter, err = testcluster.ParseCertificate(key, enrolled.GetCertificate().GetChainPem())
	if err != nil {
		t.Fatalf("%v: %v", errSetup, err)
	}
	w.meterKeys = createDeviceKeys(t, node)
}

// randomOperator returns the operator's client for a random node.
func (w *Workload) randomOperator() *nodeClient { return w.operators[w.random.IntN(len(w.operators))] }
