//go:build e2e

package e2e_test

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// manyConnections returns a configuration that allows many connections from one machine. lines are added to its limits section.
func manyConnections(lines string) func(testing.TB, *testcluster.Node) string {
	return func(testing.TB, *testcluster.Node) string {
		return "dev: true\nlimits:\n  connections: 12000\n  connections_per_address: 4000\n" + lines
	}
}

// requestTimeout is the setting limits.request_timeout in TestIdleAndSlowClients.
const requestTimeout = 5 * time.Second

// TestIdleAndSlowClients opens connections that send nothing or very little, under load.
func TestIdleAndSlowClients(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Prepare: disableGCTuning, Config: manyConnections("  idle_timeout: 30m\n  request_timeout: " + requestTimeout.String() + "\n")})
	bots := createBots(t, cluster, 1)
	load := workload.Start(t, cluster)
	load.WaitForWrites(t, 20)
	t.Run("idle", func(t *testing.T) { testIdleConnections(t, cluster.Nodes[0], load) })
	t.Run("slow", func(t *testing.T) { testSlowClients(t, cluster, cluster.Nodes[0], load, bots[0]) })
	load.Finish(t)
}

// disableGCTuning keeps a node's garbage small, so that the test measures the memory of the connections.
func disableGCTuning(_ testing.TB, _ int, n *testcluster.Node) { n.Env = append(n.Env, "GOGC=100") }

// idleBytes is the maximum memory for an idle connection, in bytes. docs/reference/limits.md promises it.
const idleBytes = 100 << 10

// testIdleConnections opens thousands of idle connections. None may be closed, and they may not use more memory than promised.
func testIdleConnections(t *testing.T, n *testcluster.Node, load *workload.Workload) {
	count := shortOrLong(1000, 10000)
	allowOpenFiles(t, uint64(count)+2000)
	before, start := n.ResidentMemory(t), time.Now()
	conns := inParallel(t, count, func(i int) (*rawhttp.Conn, error) {
		conn, err := rawhttp.Dial(t.Context(), n.API, sourceAddress(i), nil)
		if err == nil {
			err = checkHealth(conn)
		}
		return conn, err
	})
	defer closeAll(conns)
	opened := time.Since(start)
	load.WaitForWrites(t, 50)
	after := n.ResidentMemory(t)
	each := (after - before) / int64(count)
	t.Logf("opened %d idle connections in %s; the node's memory grew from %d to %d MiB, by %d bytes for each connection", count, opened.Round(time.Millisecond), before>>20, after>>20, each)
	if each > idleBytes {
		t.Errorf("an idle connection uses %d bytes; want at most %d", each, idleBytes)
	}
	inParallel(t, len(conns), func(i int) (any, error) { return nil, checkHealth(conns[i]) }) // all are still open
}

func checkHealth(conn *rawhttp.Conn) error {
	status, err := conn.Get("/healthz")
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("/healthz answers %d", status)
	}
	return err
}

func closeAll(conns []*rawhttp.Conn) {
	for _, conn := range conns {
		_ = conn.Close() // the node may have closed it already
	}
}

// allowOpenFiles raises the limit of open files, for this process and the processes that it starts later.
func allowOpenFiles(t testing.TB, count uint64) {
	t.Helper()
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	limit.Cur, limit.Max = max(limit.Cur, count), max(limit.Max, count)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatalf("cannot allow %d open files: %v; raise the limit with ulimit -n", count, err)
	}
}

// testSlowClients connects clients that are slow in different ways. The node must disconnect all of them.
func testSlowClients(t *testing.T, cluster *testcluster.Cluster, n *testcluster.Node, load *workload.Workload, reader *bot) {
	count := shortOrLong(100, 500)
	fillAuditLog(t, n, reader)
	before := n.ResidentMemory(t)
	disconnected := make(chan error)
	started := 0
	handshakes := make(chan struct{}, 16) // a thousand at once can take longer than the node allows for one
	dial := func(source net.IP) (*rawhttp.Conn, error) {
		handshakes <- struct{}{}
		defer func() { <-handshakes }()
		return rawhttp.Dial(t.Context(), n.API, source, nil)
	}
	for _, client := range []struct {
		name  string
		count int
		run   func(source net.IP) error // returns after the node has disconnected the client
	}{
		{"client without a TLS handshake", count, func(source net.IP) error { return connectSilently(n, source) }},
		{"client with slow headers", count, func(source net.IP) error { return sendSlowly(dial, source, "GET /healthz HTTP/1.1\r\nHost: ") }},
		{"client with a slow body", count, func(source net.IP) error {
			return sendSlowly(dial, source, "POST /warder.v1.SystemService/GetStatus HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\nContent-Length: 400000\r\n\r\n{")
		}},
		{"client that does not read the audit log it requested", 20, func(source net.IP) error { return tailWithoutReading(t, cluster, n, source) }},
	} {
		for i := range client.count {
			started++
			go func() {
				err := client.run(sourceAddress(i))
				if err != nil {
					err = fmt.Errorf("%s: %w", client.name, err)
				}
				disconnected <- err
			}()
		}
	}
	load.WaitForWrites(t, 50)
	for range started {
		select {
		case err := <-disconnected:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(2 * time.Minute):
			t.Fatal("the node does not disconnect a slow client")
		}
	}
	t.Logf("%d slow clients were disconnected; the node's memory grew from %d to %d MiB", started, before>>20, n.ResidentMemory(t)>>20)
}

// fillAuditLog sends requests until the audit log is larger than the buffers of a connection.
func fillAuditLog(t testing.TB, n *testcluster.Node, reader *bot) {
	t.Helper()
	conns := inParallel(t, 32, func(i int) (*rawhttp.Conn, error) { return reader.dial(t, n, sourceAddress(i)) })
	defer closeAll(conns)
	testcluster.Eventually(t, "the audit log has 30,000 records", 10*time.Minute, func() error {
		sendContinuously(t, n, conns, time.Second)
		if records := n.Metric(t, "warder_audit_records"); records < 30000 {
			return fmt.Errorf("the audit log has %.0f records", records)
		}
		return nil
	})
}

// errStillOpen means that a node has not closed a connection in time.
var errStillOpen = errors.New("the node does not close the connection")

// connectSilently opens a TCP connection, sends nothing and waits until the node closes it.
func connectSilently(n *testcluster.Node, source net.IP) error {
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: source}}).Dial("tcp", n.API)
	if err != nil {
		return err
	}
	defer conn.Close()
	return waitForClose(conn)
}

// sendSlowly sends the start of a request and then one byte at a time, until the node closes the connection.
func sendSlowly(dial func(source net.IP) (*rawhttp.Conn, error), source net.IP, start string) error {
	conn, err := dial(source)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, start); err != nil {
		return err
	}
	closed := make(chan error, 1)
	go func() { closed <- waitForClose(conn) }()
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case err := <-closed:
			return err
		case <-tick.C:
			_, _ = io.WriteString(conn, "x") // it fails if the node has closed the connection, which waitForClose notices too
		}
	}
}

// waitForClose reads until the node closes the connection, for a minute at most.
func waitForClose(conn net.Conn) error {
	if err := conn.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, conn)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return errStillOpen
	}
	return nil // end of file, or connection reset
}

// tailWithoutReading requests the whole audit log and reads nothing. Once the node has closed the connection, writing to it fails.
func tailWithoutReading(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node, source net.IP) error {
	certificate := cluster.OperatorCertificate(t)
	conn, err := rawhttp.Dial(t.Context(), n.API, source, &certificate)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.Conn.(*tls.Conn).NetConn().(*net.TCPConn).SetReadBuffer(16 << 10); err != nil {
		return err
	}
	message := []byte(`{"fromIndex":"0","follow":true}`)
	envelope := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))) // Connect's stream framing: a byte of flags and the length
	_, err = fmt.Fprintf(conn, "POST /warder.v1.AuditService/TailAudit HTTP/1.1\r\nHost: node\r\nContent-Type: application/connect+json\r\nContent-Length: %d\r\n\r\n%s%s",
		len(envelope)+len(message), envelope, message)
	if err != nil {
		return err
	}
	testcluster.Sleep(t, 3*requestTimeout)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if _, err := conn.Write([]byte("x")); err != nil {
			return nil
		}
	}
	return errStillOpen
}

// overloadBytes is the maximum memory of a node under overload, in bytes.
const overloadBytes = 512 << 20

// TestOverload sends ten times as many requests as a node can answer. The node must refuse the others, and say why and when to try again.
// The operator must still be able to revoke rights. The test is not parallel, because it needs all processors.
func TestOverload(t *testing.T) {
	duration := time.Duration(shortOrLong(5, 20)) * time.Second
	count := shortOrLong(1500, 3000)
	allowOpenFiles(t, uint64(count)+2000)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: manyConnections(""), Prepare: raisePriority})
	n, bots := cluster.Nodes[0], createBots(t, cluster, 34)
	revoked, bots := bots[:2], bots[2:]
	conns := inParallel(t, count, func(i int) (*rawhttp.Conn, error) {
		conn, err := bots[i%len(bots)].dial(t, n, sourceAddress(i))
		if err == nil {
			_, err = conn.Do() // the node disconnects clients that do not send a request in time
		}
		return conn, err
	})
	defer closeAll(conns)
	t.Logf("1 connection: %s", sendContinuously(t, n, conns[:1], duration/4))
	capacity := sendContinuously(t, n, conns[:64], duration/2)
	t.Logf("64 connections: %s", capacity)
	recordsBefore, memoryBefore := n.Metric(t, "warder_audit_records"), n.ResidentMemory(t)

	stop := sendAtRate(t, n, conns, 10*capacity.rate())
	testcluster.Sleep(t, duration/4)
	revokeUnderOverload(t, cluster, n, revoked)
	testcluster.Sleep(t, duration/2)
	memory := n.ResidentMemory(t)
	overload, unsent := stop()
	t.Logf("ten times that rate, on %d connections: %s; %d requests not sent because all connections were busy", count, overload, unsent)
	t.Logf("memory: %d MiB before, %d MiB under overload", memoryBefore>>20, memory>>20)
	checkOverload(t, overload, int(n.Metric(t, "warder_audit_records")-recordsBefore))
	if memory > overloadBytes {
		t.Errorf("the node uses %d MiB under overload; want at most %d", memory>>20, overloadBytes>>20)
	}
	after := sendContinuously(t, n, conns[:64], duration/4)
	t.Logf("64 connections, after the overload: %s", after)
	if after.unanswered > 0 || len(after.refused) > 0 {
		t.Error("the node still refuses requests after the overload")
	}
}

// raisePriority gives a node more CPU time than the clients, if the test runs as root. Otherwise the clients, which stand for many machines,
// would slow the node down.
func raisePriority(_ testing.TB, _ int, n *testcluster.Node) {
	if os.Geteuid() == 0 {
		n.Wrapper = []string{"nice", "-n", "-10"}
	}
}

// checkOverload checks the responses under overload. records is the number of new audit records.
func checkOverload(t testing.TB, overload *results, records int) {
	t.Helper()
	for summary, count := range overload.refused {
		if summary != "503" && summary != "503 OVERLOADED" && summary != "429" && summary != "429 RATE_LIMITED" {
			t.Errorf("%d requests were refused with %s", count, summary)
		}
	}
	if overload.withoutRetryAfter > 0 {
		t.Errorf("%d refusals do not say when to try again", overload.withoutRetryAfter)
	}
	if overload.unanswered > 0 {
		t.Errorf("%d requests got no response", overload.unanswered)
	}
	if len(overload.latencies) == 0 || overload.refused["503 OVERLOADED"] == 0 {
		t.Errorf("the node was not overloaded: %s", overload)
	}
	if records < overload.responses() {
		t.Errorf("%d audit records for %d responses", records, overload.responses())
	}
}

// revokeUnderOverload revokes one bot's token and another bot's identity, and checks that the node refuses both bots.
func revokeUnderOverload(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node, bots []*bot) {
	t.Helper()
	operator := cluster.Dial(t, n)
	start := time.Now()
	_, err := operator.Tokens.RevokeToken(t.Context(), &warderv1.RevokeTokenRequest{Id: bots[0].token.GetId()})
	if err != nil {
		t.Fatalf("revoke a token under overload: %v", err)
	}
	tokenTime := time.Since(start)
	_, err = operator.Identities.RevokeIdentity(client.Linearizable(t.Context()), &warderv1.RevokeIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: botNamespace, Name: bots[1].name},
	})
	if err != nil {
		t.Fatalf("revoke an identity under overload: %v", err)
	}
	t.Logf("under overload: a token was revoked in %s, an identity in %s", tokenTime.Round(time.Millisecond), (time.Since(start) - tokenTime).Round(time.Millisecond))
	for i, revoked := range bots {
		conn, err := revoked.dial(t, n, sourceAddress(i))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.ReadErrors = true
		waitForRefusal(t, revoked, conn)
	}
}

// waitForRefusal waits until a node refuses a bot because of its revocation. Refusals because of overload do not count.
func waitForRefusal(t testing.TB, revoked *bot, conn *rawhttp.Conn) {
	t.Helper()
	start := time.Now()
	testcluster.Eventually(t, revoked.name+" is refused", time.Minute, func() error {
		response, err := conn.Do()
		switch {
		case err != nil:
			return testcluster.Permanent(err)
		case response.Status == http.StatusOK && time.Since(start) > workload.StalenessBound:
			return testcluster.Permanent(fmt.Errorf("the node still accepts its requests %s after the revocation", time.Since(start)))
		case response.Status == http.StatusOK || response.Reason == warderv1.Reason_REASON_OVERLOADED:
			return fmt.Errorf("the response is %s", response.Summary())
		case response.Reason != warderv1.Reason_REASON_TOKEN_REVOKED && response.Reason != warderv1.Reason_REASON_CERTIFICATE_UNKNOWN && response.Reason != warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY:
			return testcluster.Permanent(fmt.Errorf("the response is %s", response.Summary()))
		}
		t.Logf("%s was refused with %s, %s after the revocation", revoked.name, response.Reason, time.Since(start).Round(time.Millisecond))
		return nil
	})
}
