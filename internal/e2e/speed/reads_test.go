//go:build e2e

package speed_test

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// This file has the ways in which programs read secrets. They choose among many while writes go on, so that no cache is tuned to a few.

const (
	readers       = 64 // each has its own connection, and makes one call at a time
	readsPerWrite = 100
)

func secretCount() int { return shortOrLong(160, 10_000) }

func secretName(number int) string { return fmt.Sprint("s-", number) }

// plainValue is secretValue without base64.
var plainValue = strings.Repeat("x", 100)

// secretServer is a server with secretCount secrets. Each method reads for some time.
type secretServer interface {
	readWithGoClient(t testing.TB, duration time.Duration) measurement
	// readRaw reuses tokens over HTTP/1.1, with a client that parses nothing.
	readRaw(t testing.TB, duration time.Duration) measurement
	// readWithCommand starts a process for each read, one at a time.
	readWithCommand(t testing.TB, duration time.Duration) measurement
}

// readAndWrite lets the readers read random secrets. After each readsPerWrite reads, one of them also changes its secret.
func readAndWrite(t testing.TB, s *server, duration time.Duration, read, write func(reader, secret int) error) measurement {
	var reads atomic.Int64
	return measureFor(t, s, readers, duration, func(reader int) error {
		secret := rand.N(secretCount())
		if err := read(reader, secret); err != nil || reads.Add(1)%readsPerWrite != 0 {
			return err
		}
		return write(reader, secret)
	})
}

func forEachSecret(t testing.TB, store func(name string) error) {
	var storing errgroup.Group
	storing.SetLimit(16)
	for i := range secretCount() {
		storing.Go(func() error { return store(secretName(i)) })
	}
	expectNoError(t, storing.Wait())
}

func runCommand(command *exec.Cmd) error {
	if output, err := command.Output(); err != nil || !strings.Contains(string(output), plainValue) {
		return fmt.Errorf("%s has printed %q: %w", command, output, err)
	}
	return nil
}

// nodeSecrets is a node whose workload may read all secrets.
type nodeSecrets struct {
	*server
	cluster  *testcluster.Cluster
	program  string
	dir      string // of the workload
	clients  []*client.Client
	requests [][]byte // for each secret
}

var secretField = []*warderv1.SecretField{{Name: "secret", Value: []byte(plainValue)}}

func newNodeSecrets(t testing.TB, cluster *testcluster.Cluster, program string) *nodeSecrets {
	n := &nodeSecrets{server: nodeServer(cluster.Nodes[0]), cluster: cluster, program: program, dir: filepath.Join(cluster.Dir, "reader")}
	forEachSecret(t, func(name string) error {
		request := &warderv1.PutCredentialRequest{Namespace: bulkNamespace, Name: name, Profile: "static", Fields: secretField}
		_, err := cluster.Client.Credentials.PutCredential(t.Context(), request)
		return err
	})
	cluster.Run(t, "identity", "create", "workload:"+bulkNamespace+"/reader", "--out", n.dir)
	permit := &warderv1.PutPolicyRequest{Namespace: bulkNamespace, Name: "all", Text: permitReads}
	_, err := cluster.Client.Policies.PutPolicy(t.Context(), permit)
	expectNoError(t, err)
	certificate := loadCertificate(t, n.dir)
	for range readers {
		n.clients = append(n.clients, cluster.DialAs(t, certificate, cluster.Nodes...))
	}
	var grants []*warderv1.Grant
	for i := range secretCount() {
		grants = append(grants, testcluster.Grant("credential.reveal", "credential", bulkNamespace, secretName(i)))
	}
	for some := range slices.Chunk(grants, 16) {
		token := cluster.IssueToken(t, certificate, some...).GetToken()
		for _, grant := range some {
			body := fmt.Sprintf(`{"namespace":%q,"name":%q}`, bulkNamespace, grant.GetResource().GetName())
			n.requests = append(n.requests, rawhttp.Post(readSecret.path, token, body))
		}
	}
	forEachSecret(t, func(name string) error { // an identity's first read of a version costs a write
		_, err := n.clients[0].ReadCredential(t.Context(), bulkNamespace+"/"+name)
		return err
	})
	n.awaitStoring(t)
	return n
}

func (n *nodeSecrets) rotation(t testing.TB) func(reader, secret int) error {
	return func(_, secret int) error {
		request := &warderv1.RotateCredentialRequest{Namespace: bulkNamespace, Name: secretName(secret), Fields: secretField}
		_, err := n.cluster.Client.Credentials.RotateCredential(t.Context(), request)
		return err
	}
}

func (n *nodeSecrets) readWithGoClient(t testing.TB, duration time.Duration) measurement {
	return n.withStoring(t, func() measurement {
		return readAndWrite(t, n.server, duration, func(reader, secret int) error {
			_, err := n.clients[reader].ReadCredential(t.Context(), bulkNamespace+"/"+secretName(secret))
			return err
		}, n.rotation(t))
	})
}

func (n *nodeSecrets) readRaw(t testing.TB, duration time.Duration) measurement {
	conns := dial(t, n.server, loadCertificate(t, n.dir), readers)
	defer closeAll(conns)
	read := func(reader, secret int) error {
		conns[reader].Request = n.requests[secret]
		return send(conns[reader])
	}
	for reader := range readers { // the first request of a connection verifies its certificate
		expectNoError(t, read(reader, reader))
	}
	return n.withStoring(t, func() measurement { return readAndWrite(t, n.server, duration, read, n.rotation(t)) })
}

func (n *nodeSecrets) readWithCommand(t testing.TB, duration time.Duration) measurement {
	return n.withStoring(t, func() measurement {
		return measureFor(t, n.server, 1, duration, func(int) error {
			variable := fmt.Sprintf("SECRET=%s/%s:secret", bulkNamespace, secretName(rand.N(secretCount())))
			context := filepath.Join(n.dir, "context.yaml")
			return runCommand(exec.Command(n.program, "exec", "--context", context, "--env", variable, "--", "printenv", "SECRET"))
		})
	})
}

// withStoring adds the CPU time that the node needs after some reads, to store who has read.
func (n *nodeSecrets) withStoring(t testing.TB, reads func() measurement) measurement {
	m := reads()
	before := n.cpuTime(t)
	n.awaitStoring(t)
	m.cpu += (n.cpuTime(t) - before).Seconds() * 1e6 / m.requests
	return m
}

func (n *nodeSecrets) awaitStoring(t testing.TB) {
	awaitStoredReads(t, n.cluster, bulkNamespace, secretName(0))
}

// awaitStoredReads needs the name of any secret.
func awaitStoredReads(t testing.TB, cluster *testcluster.Cluster, namespace, name string) {
	request := &warderv1.ListConsumersRequest{Namespace: namespace, Name: name}
	testcluster.Eventually(t, "the node has stored its reads", 5*time.Minute, func() error {
		response, err := cluster.Client.Consumers.ListConsumers(t.Context(), request)
		if doubts := strings.Join(response.GetDoubts(), "; "); strings.Contains(doubts, "has not sent its last reads") {
			return errors.New(doubts)
		}
		return err
	})
}

// vaultSecrets is a Vault with the mount "secret".
type vaultSecrets struct {
	*vaultServer
	environment []string
	// readFor lets the process with Vault's Go client read for some time, and returns the number of its reads.
	readFor func(time.Duration) (reads float64, err error)
}

var vaultSecretBody = fmt.Sprintf(`{"data": {"secret": %q}}`, plainValue)

func newVaultSecrets(t testing.TB, vault *vaultServer) *vaultSecrets {
	dir := t.TempDir()
	v := &vaultSecrets{vaultServer: vault}
	v.environment = append(programs.VaultEnv(dir, "https://"+vault.address, vault.token), "VAULT_SKIP_VERIFY=true")
	var stored atomic.Int64
	conns := dial(t, vault.server, nil, 16)
	defer closeAll(conns)
	fill(t, conns, secretCount(), 5000, func(int64) []byte {
		return rawhttp.Post("/v1/secret/data/"+secretName(int(stored.Add(1)-1)), vault.rootToken, vaultSecretBody)
	})

	build := exec.Command("go", "build", "-C", filepath.Join("..", "clients"), "-o", filepath.Join(dir, "vaultload"), "./vaultload")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, output)
	}
	load := exec.Command(filepath.Join(dir, "vaultload"), "-value", plainValue,
		"-clients", fmt.Sprint(readers), "-secrets", fmt.Sprint(secretCount()), "-reads-per-write", fmt.Sprint(readsPerWrite))
	load.Env, load.Stderr = v.environment, t.Output()
	input, err := load.StdinPipe()
	expectNoError(t, err)
	output, err := load.StdoutPipe()
	expectNoError(t, err)
	expectNoError(t, load.Start())
	t.Cleanup(func() { _, _ = input.Close(), load.Wait() })
	lines := bufio.NewReader(output)
	v.readFor = func(duration time.Duration) (reads float64, err error) {
		if _, err = fmt.Fprintln(input, duration); err == nil {
			_, err = fmt.Fscanln(lines, &reads)
		}
		return reads, err
	}
	return v
}

func (v *vaultSecrets) readWithGoClient(t testing.TB, duration time.Duration) measurement {
	before, began := v.cpuTime(t), time.Now()
	reads, err := v.readFor(duration)
	expectNoError(t, err)
	return measurement{requests: reads, perSecond: reads / time.Since(began).Seconds(), cpu: (v.cpuTime(t) - before).Seconds() * 1e6 / reads}
}

func (v *vaultSecrets) readRaw(t testing.TB, duration time.Duration) measurement {
	conns := dial(t, v.server, nil, readers)
	defer closeAll(conns)
	sendWith := func(body string) func(reader, secret int) error {
		return func(reader, secret int) error {
			conns[reader].Request = v.request("secret/data/"+secretName(secret), body)
			return send(conns[reader])
		}
	}
	return readAndWrite(t, v.server, duration, sendWith(""), sendWith(vaultSecretBody))
}

func (v *vaultSecrets) readWithCommand(t testing.TB, duration time.Duration) measurement {
	return measureFor(t, v.server, 1, duration, func(int) error {
		command := exec.Command(programs.Path(t, "vault"), "kv", "get", "-mount=secret", "-field=secret", secretName(rand.N(secretCount())))
		command.Env = v.environment
		return runCommand(command)
	})
}

// compareReads publishes a table of the ways to read. The servers are this program, the last release and Vault.
// They take turns in each round.
func compareReads(t testing.TB, servers []secretServer, afterRound func()) {
	r := &table{
		title: fmt.Sprintf("Reads of %d secrets, with a write after each %d", secretCount(), readsPerWrite),
		columns: []string{
			"client", "node, per CPU-second", "Vault, per CPU-second", "times Vault", lastRelease + ", times Vault",
			"node, per second", lastRelease + ", per second", "Vault, per second",
		},
	}
	for _, way := range []struct {
		name string
		read func(secretServer, testing.TB, time.Duration) measurement
	}{
		{"each server's Go client", secretServer.readWithGoClient},
		{"raw HTTP/1.1, with reused tokens", secretServer.readRaw},
		{"a new process: `warder exec`, `vault kv get`", secretServer.readWithCommand},
	} {
		all := make([]rounds, len(servers))
		for round := range 1 + shortOrLong(1, 5) {
			for _, i := range turns(round, len(servers)) {
				if m := way.read(servers[i], t, time.Duration(shortOrLong(500, 2500))*time.Millisecond); round > 0 { // the first round warms up
					all[i] = append(all[i], m)
				}
			}
			afterRound()
		}
		own, old, other := all[0], all[1], all[2]
		r.add(way.name, spread(own.values(perCPUSecond)), spread(other.values(perCPUSecond)),
			spread(ratios(other.values(cpu), own.values(cpu))), spread(ratios(other.values(cpu), old.values(cpu))),
			own.medianText(perSecond), old.medianText(perSecond), other.medianText(perSecond))
	}
	r.publish(t)
}

// TestReadsAgainstTheLastRelease compares what a workload's read among many secrets costs a node, with the writes between the reads.
func TestReadsAgainstTheLastRelease(t *testing.T) {
	old, current := testcluster.BuildLastRelease(t), os.Getenv(testcluster.BinaryEnv)
	today := newNodeSecrets(t, newCluster(t, 1, ""), current)
	t.Setenv(testcluster.BinaryEnv, old)
	nodes := []*nodeSecrets{newNodeSecrets(t, newCluster(t, 1, ""), old), today}
	all := make([]rounds, len(nodes))
	for round := range 1 + shortOrLong(1, 8) {
		for _, i := range turns(round, len(nodes)) {
			m := nodes[i].readWithGoClient(t, time.Duration(shortOrLong(500, 2500))*time.Millisecond)
			if round > 0 { // the first round warms up
				all[i] = append(all[i], m)
			}
		}
	}
	report := &table{
		title: fmt.Sprintf("A read among %d secrets, compared with %s", secretCount(), lastRelease), columns: costColumns("client", "cost"),
	}
	report.addCost("the Go client", "CPU of the node, µs", all[0].values(cpu), all[1].values(cpu), mean)
	report.publish(t)
}
