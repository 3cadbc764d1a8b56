package daemon_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/config"
	"warder/daemon/core/rpc"
	"warder/keystore/kv"
)

const trustDomain = "test.warder.internal"

// testNode is a complete node with a software token. It runs in the test's process, and its API is reached over TLS.
type testNode struct {
	cfg       config.Config
	roots     *x509.CertPool
	authority string // the cluster's CA certificate in PEM
	output    *lockedBuffer
	operator  caller
	client    *client.Client
	wrapLog   func(kv.Log) kv.Log // see daemon.WithTestLog; may be nil
	clock     func() time.Time    // may be nil

	wrapDestination func(storage.Store) storage.Store // see daemon.WithTestDestination; may be nil
	features        []daemon.Feature                  // in addition to the real ones
	hangups         chan os.Signal                    // see reload
}

// caller is a client of the API.
type caller struct {
	certificate *tls.Certificate // nil for an anonymous caller
	token       string
	http        *http.Client
}

type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// usedAddresses counts the addresses that newAddress has returned in this process.
var usedAddresses atomic.Int32

// newAddress returns an address whose port and the three after it are free. The IP address depends on the process ID, so that the
// nodes of other test processes cannot take the port. Outgoing connections cannot take it either: they use 127.0.0.1.
func newAddress() string {
	const first, blocks, block = 10_000, 13_000, 4
	pid := os.Getpid()
	ip := net.IPv4(127, byte(1+pid>>16), byte(pid>>8), byte(pid))
	return fmt.Sprintf("%s:%d", ip, first+block*(int(usedAddresses.Add(1))%blocks))
}

// startNode starts a node that is the only member of a new cluster. The test stops it at its end.
func startNode(t testing.TB) *testNode {
	t.Helper()
	return newTestNode(t, "one").startCluster(t)
}

// startCluster starts the node and lets it create a cluster. The test stops it at its end.
func (n *testNode) startCluster(t testing.TB) *testNode {
	t.Helper()
	run := n.launch(t)
	t.Cleanup(func() {
		if err := run.end(); err != nil {
			t.Errorf("the node ended with %v\n%s", err, n.output)
		}
	})
	n.initCluster(t)
	return n
}

// newTestNode returns a node that does not run yet, and belongs to no cluster.
func newTestNode(t testing.TB, name string) *testNode {
	t.Helper()
	cfg, err := config.Config{
		Node: name, DataDir: t.TempDir(), TrustDomain: trustDomain, Dev: true, API: config.API{Listen: []string{newAddress()}},
		Cluster: config.Cluster{Listen: newAddress()}, Metrics: config.Metrics{Listen: newAddress()},
		Limits:  config.Limits{ConnectionsPerAddress: 1024},
		Brokers: config.Brokers{Proxy: newAddress()}, // nothing listens there, so no request reaches a real broker
	}.ValidateWithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	return &testNode{cfg: cfg, output: &lockedBuffer{}, roots: x509.NewCertPool(), hangups: make(chan os.Signal)}
}

// running is a daemon that launch has started.
type running struct {
	stop  context.CancelFunc
	ended chan error
}

// launch starts the node's daemon. The caller calls end, or waits for ended.
func (n *testNode) launch(t testing.TB) *running {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	run, finished := &running{stop: stop, ended: make(chan error, 1)}, make(chan struct{})
	cfg := n.cfg
	go func() {
		defer close(finished)
		program := daemon.WithTestLog(daemon.Program{Stdout: n.output, Stderr: n.output, Clock: n.clock, Version: "test"}, n.wrapLog)
		program = daemon.WithConfigFile(program, filepath.Join(cfg.DataDir, "warder.yaml"), n.hangups)
		run.ended <- daemon.Run(ctx, cfg, daemon.WithTestDestination(daemon.WithFeatures(program, n.features...), n.wrapDestination))
	}()
	t.Cleanup(func() { // a failed test must not remove the files of a running node
		stop()
		<-finished
	})
	return run
}

// end stops the daemon and returns its error. It may be called again.
func (r *running) end() error {
	r.stop()
	err := <-r.ended
	r.ended <- nil
	return err
}

// testTimeout bounds everything that a test waits for. It is long, because the machine may be busy.
const testTimeout = time.Minute

// socketClient returns a client of the node's local socket.
func (n *testNode) socketClient(t testing.TB) *client.Client {
	t.Helper()
	socket := filepath.Join(n.cfg.DataDir, "warder.sock")
	for deadline := time.Now().Add(testTimeout); ; {
		if _, err := os.Stat(socket); err == nil {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("no socket: %v\n%s", err, n.output)
		}
		time.Sleep(time.Millisecond) // the daemon signals this to nobody
	}
	local, err := client.Dial(client.Config{Endpoints: []string{"unix://" + socket}, Timeout: testTimeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(local.Close)
	return local
}

func (n *testNode) initCluster(t testing.TB) {
	t.Helper()
	if err := n.tryInitCluster(t); err != nil {
		t.Fatalf("init: %v\n%s", err, n.output)
	}
}

// tryInitCluster lets the node create a cluster.
func (n *testNode) tryInitCluster(t testing.TB) error {
	t.Helper()
	key, request := newRequest(t)
	answer, err := n.socketClient(t).System.InitCluster(t.Context(), &warderv1.InitClusterRequest{
		ClusterName: "test", TrustDomain: trustDomain, OperatorNamespace: "system", OperatorName: "admin", OperatorCsr: request,
	})
	if err != nil {
		return err
	}
	n.authority = answer.GetCaCertificatePem()
	if !n.roots.AppendCertsFromPEM([]byte(answer.GetCaCertificatePem())) {
		t.Fatal("the CA certificate does not parse")
	}
	n.operator = n.caller(t, certificateOf(t, answer.GetOperatorCertificatePem(), key))
	n.client, err = client.Dial(client.Config{
		Endpoints: []string{"https://" + n.cfg.API.Advertise}, CA: n.roots, TrustDomain: trustDomain,
		Certificate: client.StaticCertificate(*n.operator.certificate),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.client.Close)
	return nil
}

// newRequest returns a new key and a certificate request for it.
func newRequest(t testing.TB) (*ecdsa.PrivateKey, []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	return key, request
}

// certificateOf combines a certificate in PEM with its key.
func certificateOf(t testing.TB, chain string, key *ecdsa.PrivateKey) *tls.Certificate {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair([]byte(chain), pemKey(der))
	if err != nil {
		t.Fatal(err)
	}
	return &certificate
}

// caller returns a caller that uses the certificate; nil stands for none.
func (n *testNode) caller(t testing.TB, certificate *tls.Certificate) caller {
	t.Helper()
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true, //nolint:gosec // these tests do not check the server
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				if certificate == nil {
					return &tls.Certificate{}, nil
				}
				return certificate, nil
			},
		},
	}
	t.Cleanup(transport.CloseIdleConnections)
	return caller{certificate: certificate, http: &http.Client{Transport: transport, Timeout: testTimeout}}
}

// local returns a caller that uses the node's local socket.
func (n *testNode) local(t testing.TB) caller {
	t.Helper()
	transport := &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", filepath.Join(n.cfg.DataDir, "warder.sock"))
	}}
	t.Cleanup(transport.CloseIdleConnections)
	return caller{http: &http.Client{Transport: transport, Timeout: testTimeout}}
}

// workload registers a workload and returns it as a caller.
func (n *testNode) workload(t testing.TB, namespace, name string) caller {
	t.Helper()
	key, request := newRequest(t)
	answer, err := n.client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: name}, Csr: request,
	})
	if err != nil {
		t.Fatal(err)
	}
	return n.caller(t, certificateOf(t, answer.GetCertificate().GetChainPem(), key))
}

// withToken returns the caller with a new token. body is the request to issue it.
func (n *testNode) withToken(t testing.TB, who caller, body string) caller {
	t.Helper()
	answer := n.post(t, who, "/warder.v1.TokenService/IssueToken", body)
	if answer.status != http.StatusOK {
		t.Fatalf("issue a token: %d %s", answer.status, answer.body)
	}
	var issued struct{ Token string }
	if err := json.Unmarshal(answer.body, &issued); err != nil {
		t.Fatal(err)
	}
	who.token = issued.Token
	return who
}

// answer is the answer to an HTTP request.
type answer struct {
	status          int
	reason          string // without REASON_; empty if the request was not refused
	header, trailer http.Header
	body            []byte
}

// request returns an HTTP request that calls an RPC with a JSON body and the caller's token.
func (n *testNode) request(ctx context.Context, who caller, procedure string, body []byte) *http.Request {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+n.cfg.API.Advertise+procedure, bytes.NewReader(body))
	if err != nil {
		panic(err) // the node's address is invalid
	}
	request.Header.Set("Content-Type", "application/json")
	if who.token != "" {
		request.Header.Set("Authorization", "Bearer "+who.token)
	}
	return request
}

// ask sends a request and reads the complete answer.
func (c caller) ask(t testing.TB, request *http.Request) answer {
	t.Helper()
	response, err := c.http.Do(request)
	if err != nil {
		t.Fatalf("%s: %v", request.URL.Path, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s: %v", request.URL.Path, err)
	}
	return answer{response.StatusCode, reasonIn(text), response.Header, response.Trailer, text}
}

// post calls an RPC with a JSON body.
func (n *testNode) post(t testing.TB, who caller, procedure, body string) answer {
	t.Helper()
	return n.send(t, who, procedure, "application/json", []byte(body))
}

// send calls an RPC with a body of the given content type.
func (n *testNode) send(t testing.TB, who caller, procedure, contentType string, body []byte) answer {
	t.Helper()
	if rpc.IsStream(procedure) && contentType == "application/json" {
		contentType = "application/connect+json"
		body = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}
	request := n.request(t.Context(), who, procedure, body)
	request.Header.Set("Content-Type", contentType)
	return who.ask(t, request)
}

// reasonIn returns the reason in an answer's JSON, or an empty string. In a stream, the reason is in the last message.
func reasonIn(text []byte) string {
	const mark = `"reason":"REASON_`
	_, after, found := bytes.Cut(text, []byte(mark))
	if !found {
		return ""
	}
	reason, _, _ := bytes.Cut(after, []byte(`"`))
	return string(reason)
}

// auditRecords returns how many requests have a separate audit record. It reads the metrics, because that leaves no audit record.
func (n *testNode) auditRecords(t testing.TB) int {
	t.Helper()
	return n.metric(t, "warder_audit_own_records_total")
}

// countedRefusals returns how many refused requests of unknown callers were counted.
func (n *testNode) countedRefusals(t testing.TB) int {
	t.Helper()
	return n.metric(t, "warder_audit_unknown_callers_total")
}

// recordedOrCounted returns how many requests have a separate audit record or were counted.
func (n *testNode) recordedOrCounted(t testing.TB) int {
	t.Helper()
	records, refusals := n.auditCounts(t)
	return records + refusals
}

// auditCounts returns auditRecords and countedRefusals from one reading of the metrics.
func (n *testNode) auditCounts(t testing.TB) (records, refusals int) {
	t.Helper()
	page := n.metrics(t)
	return metricValue(t, page, "warder_audit_own_records_total"), metricValue(t, page, "warder_audit_unknown_callers_total")
}

// metric returns the value of a metric without labels.
func (n *testNode) metric(t testing.TB, name string) int {
	t.Helper()
	return metricValue(t, n.metrics(t), name)
}

func metricValue(t testing.TB, page, name string) int {
	t.Helper()
	count, err := strconv.ParseFloat(metricText(t, page, name), 64)
	if err != nil {
		t.Fatal(err)
	}
	return int(count)
}

// requestsTotal returns how many requests the metrics have counted.
func (n *testNode) requestsTotal(t testing.TB) int {
	t.Helper()
	sum := 0.0
	for line := range strings.Lines(n.metrics(t)) {
		if !strings.HasPrefix(line, "warder_requests_total{") {
			continue
		}
		count, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " "):]), 64)
		if err != nil {
			t.Fatal(err)
		}
		sum += count
	}
	return int(sum)
}

func (n *testNode) metrics(t testing.TB) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s/metrics", n.cfg.Metrics.Listen), nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept-Encoding", "identity") // some tests read the page after every request, and compression is slow
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
