//go:build e2e

package speed_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

const (
	namespace     = "trading" // contains everything that the measured requests use
	bulkNamespace = "bulk"    // contains the other credentials
)

// manyConnections are configuration lines that allow many connections from one machine.
const manyConnections = "limits:\n  connections: 12000\n  connections_per_address: 6000\n"

// newCluster starts nodes with SoftHSM tokens. lines are added to the configuration. The short form measures nothing, so it takes
// software tokens, whose keys are generated faster.
func newCluster(t testing.TB, nodes int, lines string) *testcluster.Cluster {
	t.Helper()
	softHSM := testcluster.NewSoftHSMWithoutProxy(t)
	return testcluster.New(t, testcluster.Options{Nodes: nodes, Config: func(t testing.TB, n *testcluster.Node) string {
		if testing.Short() {
			return "dev: true\n" + manyConnections + lines
		}
		return softHSM.Config(t, n) + manyConnections + lines
	}})
}

// bot is the workload that sends the measured requests.
type bot struct {
	certificate *tls.Certificate
	token       string
}

// operation is a kind of request.
type operation struct {
	name, path, body string
	withoutToken     bool
}

func (o operation) request(b *bot) []byte {
	if o.withoutToken {
		return rawhttp.Post(o.path, "", o.body)
	}
	return rawhttp.Post(o.path, b.token, o.body)
}

const (
	readBody  = `{"namespace":"` + namespace + `","name":"static"}`
	tokenBody = `{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"` + namespace + `","name":"static"}}],"ttl":"60s"}`
	orderBody = `{"namespace":"` + namespace + `","name":%q,"request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1"}}`
	keyBody   = `{"namespace":"` + namespace + `","name":%q,"algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256","digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`
)

// The measured operations.
var (
	readSecret    = operation{"read a secret", "/warder.v1.CredentialService/RevealCredential", readBody, false}
	issueToken    = operation{"issue a token", "/warder.v1.TokenService/IssueToken", tokenBody, true}
	signHMAC      = operation{"sign an order, HMAC-SHA256", "/warder.v1.CredentialService/SignWithCredential", fmt.Sprintf(orderBody, "hmac"), false}
	signEd25519   = operation{"sign an order, Ed25519", "/warder.v1.CredentialService/SignWithCredential", fmt.Sprintf(orderBody, "eddsa"), false}
	signSealedKey = operation{"sign with a device key, custody `sealed`", "/warder.v1.KeyService/SignWithKey", fmt.Sprintf(keyBody, "sealed"), false}
	signHSMKey    = operation{"sign with a device key, custody `hsm`", "/warder.v1.KeyService/SignWithKey", fmt.Sprintf(keyBody, "hsm"), false}
)

func operations() []operation {
	return []operation{readSecret, issueToken, signHMAC, signEd25519, signSealedKey, signHSMKey}
}

// createFixtures stores the credentials, keys and policy that the measured requests use, and returns the bot.
func createFixtures(t testing.TB, cluster *testcluster.Cluster) *bot {
	t.Helper()
	ctx := client.Linearizable(t.Context())
	key := []byte("-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIIJEYWtGBrhACmb9Dvy+qa8WEf0lQOl1s4CLIAB9m89u\n-----END PRIVATE KEY-----\n")
	secret := []byte("a secret of some length")
	for name, fields := range map[string][]*warderv1.SecretField{
		"static": {{Name: "secret", Value: secret}},
		"hmac":   {{Name: "api_key", Value: secret}, {Name: "secret", Value: secret}},
		"eddsa":  {{Name: "api_key", Value: secret}, {Name: "ed25519_key", Value: key}},
	} {
		profile := "binance"
		if name == "static" {
			profile = "static"
		}
		_, err := cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: profile, Fields: fields})
		expectNoError(t, err)
	}
	for name, custody := range map[string]warderv1.KeyCustody{"hsm": warderv1.KeyCustody_KEY_CUSTODY_HSM, "sealed": warderv1.KeyCustody_KEY_CUSTODY_SEALED} {
		_, err := cluster.Client.Keys.CreateKey(ctx, &warderv1.CreateKeyRequest{
			Namespace: namespace, Name: name, Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256, Custody: custody,
			Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, Shared: true,
			Owner: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: namespace, Name: "meter"},
		})
		expectNoError(t, err)
	}
	_, err := cluster.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: namespace, Name: "bot", Text: `permit (principal == Workload::"` + namespace + `/bot", action, resource);`})
	expectNoError(t, err)
	b := &bot{certificate: cluster.CreateWorkload(t, namespace, "bot")}
	b.token = cluster.IssueToken(t, b.certificate,
		testcluster.Grant("credential.reveal", "credential", namespace, "static"),
		testcluster.Grant("credential.sign", "credential", namespace, "hmac"), testcluster.Grant("credential.sign", "credential", namespace, "eddsa"),
		testcluster.Grant("key.sign", "key", namespace, "hsm"), testcluster.Grant("key.sign", "key", namespace, "sealed")).GetToken()
	return b
}

// addPolicies stores policies for other workloads.
func addPolicies(t testing.TB, cluster *testcluster.Cluster, count int) {
	t.Helper()
	for i := range count {
		time.Sleep(5 * time.Millisecond) // operators may send 200 requests per second
		_, err := cluster.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Namespace: namespace, Name: fmt.Sprintf("other-%d", i),
			Text: fmt.Sprintf(`permit (principal == Workload::"%s/other-%d", action == Action::"credential.reveal", resource == Credential::"%s/other-%d");`, namespace, i, namespace, i)})
		expectNoError(t, err)
	}
}

// credentialWriter makes requests that each store a new credential.
type credentialWriter struct{ count atomic.Int64 }

func (w *credentialWriter) request(int64) []byte {
	return rawhttp.Post("/warder.v1.CredentialService/PutCredential", "",
		fmt.Sprintf(`{"namespace":%q,"name":"c-%d","profile":"static","fields":[{"name":"secret","value":%q}]}`, bulkNamespace, w.count.Add(1), secretValue))
}

// secretValue is a secret of 100 bytes, in base64.
var secretValue = base64.StdEncoding.EncodeToString([]byte(strings.Repeat("x", 100)))

// fill stores credentials until their number is the given one. The connections must belong to the operator.
func (w *credentialWriter) fill(t testing.TB, conns []*rawhttp.Conn, total int) {
	t.Helper()
	fill(t, conns, total-int(w.count.Load()), 4500, w.request) // a node accepts 5,000 changes per second from one caller
}

// fill sends a number of requests, at most perSecond of them in a second.
func fill(t testing.TB, conns []*rawhttp.Conn, count, perSecond int, request requestFunc) {
	t.Helper()
	var sent atomic.Int64
	var all sync.WaitGroup
	for _, conn := range conns {
		all.Go(func() {
			for tick := time.Tick(time.Duration(len(conns)) * time.Second / time.Duration(perSecond)); sent.Add(1) <= int64(count); <-tick {
				conn.Request = request(0)
				if err := send(conn); err != nil {
					t.Errorf("fill the node: %v", err)
					return
				}
			}
		})
	}
	all.Wait()
	if t.Failed() {
		t.FailNow()
	}
}

// loadCertificate reads the certificate in a folder that "warder identity create --out" has written.
func loadCertificate(t testing.TB, dir string) *tls.Certificate {
	t.Helper()
	certificate, err := tls.LoadX509KeyPair(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem"))
	expectNoError(t, err)
	return &certificate
}
