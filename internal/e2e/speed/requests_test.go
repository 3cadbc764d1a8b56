//go:build e2e

package speed_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/rawhttp"
)

// TestHotRequests measures the most frequent requests on one node with 1,000 policies and 100,000 credentials. Each audit record is synced
// to disk before the response.
func TestHotRequests(t *testing.T) {
	cluster := newCluster(t, 1, "")
	bot := createFixtures(t, cluster)
	addPolicies(t, cluster, shortOrLong(20, 1000))
	node := nodeServer(cluster.Nodes[0])
	operator := cluster.OperatorCertificate(t)
	new(credentialWriter).fill(t, dial(t, node, &operator, 64), shortOrLong(200, 100_000))
	plain := startPlainServer(t, cluster)
	for _, load := range []requestLoad{{64, 0}, {64, 2000}} {
		measureOperations(t, "One node, "+load.String(), load, operations(), bot, plain, node)
	}
	measureDeviceSignatures(t, node, bot, plain)
	measureNewConnections(t, plain, node, bot)
	measureGRPC(t, node, bot, plain)
}

// TestRelaxedAudit measures reads with audit.mode: relaxed. The node then answers before the audit record is on disk.
func TestRelaxedAudit(t *testing.T) {
	cluster := newCluster(t, 1, "audit:\n  mode: relaxed\n")
	bot := createFixtures(t, cluster)
	measureOperations(t, "One node, `audit.mode: relaxed`, 64 connections", requestLoad{64, 0}, []operation{readSecret}, bot, startPlainServer(t, cluster), nodeServer(cluster.Nodes[0]))
}

// requestLoad says how many requests the clients send.
type requestLoad struct {
	connections int
	rate        int // requests per second on all connections; 0: as many as the server answers
}

func (l requestLoad) String() string {
	if l.rate == 0 {
		return fmt.Sprintf("%d connections, as many requests as it answers", l.connections)
	}
	return fmt.Sprintf("%d connections, %d requests per second", l.connections, l.rate)
}

// measureOperations publishes a table of some operations. In each round, it also measures the plain server, once as fast as it can and once at
// the rate of each operation. A busy server needs less CPU time per request, because it never has to wake up.
func measureOperations(t testing.TB, title string, load requestLoad, operations []operation, b *bot, plain, node *server) {
	t.Helper()
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	toPlain, toNode := dial(t, plain, b.certificate, load.connections), dial(t, node, b.certificate, load.connections)
	defer closeAll(toPlain, toNode)
	request := repeated(rawhttp.Post("/", "", readBody))
	measure(t, plain, toPlain, 0, duration/4, request) // warm up
	var baseline rounds
	var signature []float64
	measured, sameRate := map[string]rounds{}, map[string]rounds{}
	for range shortOrLong(1, 3) {
		baseline = append(baseline, measure(t, plain, toPlain, load.rate, duration, request))
		signature = append(signature, measureSignature(t, duration/8))
		for _, o := range operations {
			m := measure(t, node, toNode, load.rate, duration, repeated(o.request(b)))
			measured[o.name] = append(measured[o.name], m)
			sameRate[o.name] = append(sameRate[o.name], measure(t, plain, toPlain, max(1, int(m.perSecond)), duration, request))
		}
	}
	r := &table{title: title, columns: []string{"operation", "server CPU, µs", "times the plain server", "times the plain server at the same rate", "allocations", "per second", "p50 ms", "p99 ms", "p99.9 ms"}}
	r.add("plain server", spread(baseline.values(cpu)), "1", "1", "", spread(baseline.values(perSecond)), baseline.medianText(p50), baseline.medianText(p99), baseline.medianText(p999))
	r.add("one Ed25519 signature", formatNumber(median(signature)), "", "", "", "", "", "", "")
	for _, o := range operations {
		m := measured[o.name]
		r.add(o.name, spread(m.values(cpu)), spread(ratios(m.values(cpu), baseline.values(cpu))), spread(ratios(m.values(cpu), sameRate[o.name].values(cpu))),
			m.medianText(allocations), spread(m.values(perSecond)), m.medianText(p50), m.medianText(p99), m.medianText(p999))
	}
	r.publish(t)
}

// measureDeviceSignatures measures signatures with device keys. The baseline for custody "sealed" is a request to the plain server plus an
// Ed25519 signature. For custody "hsm", it is the PKCS#11 module in a loop.
func measureDeviceSignatures(t *testing.T, node *server, b *bot, plain *server) {
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	module := openModule(t, 8) // as many sessions as the default of hsm.sessions
	toPlain, toNode := dial(t, plain, b.certificate, 64), dial(t, node, b.certificate, 64)
	var hsm, sealed, hsmBaseline, sealedBaseline []float64
	for range shortOrLong(1, 5) {
		hsmBaseline = append(hsmBaseline, module.measure(t, duration))
		hsm = append(hsm, measure(t, node, toNode, 0, duration, repeated(signHSMKey.request(b))).perSecond)
		request := measure(t, plain, toPlain, 0, duration, repeated(rawhttp.Post("/", "", readBody)))
		sealedBaseline = append(sealedBaseline, 1e6/(request.cpu+measureSignature(t, duration/8)))
		sealed = append(sealed, measure(t, node, toNode, 0, duration, repeated(signSealedKey.request(b))).perSecond)
	}
	r := &table{title: "Signatures with device keys, 64 connections", columns: []string{"custody", "per second", "baseline", "baseline, per second", "of the baseline"}}
	r.add("`sealed`", spread(sealed), "plain server and one signature", spread(sealedBaseline), spread(ratios(sealed, sealedBaseline)))
	r.add("`hsm`", spread(hsm), "PKCS#11 module in a loop, 8 sessions", spread(hsmBaseline), spread(ratios(hsm, hsmBaseline)))
	r.publish(t)
}

// measureNewConnections measures requests that each need a new connection.
func measureNewConnections(t *testing.T, plain, node *server, b *bot) {
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	const clients = 4
	var handshakes, reads rounds
	for range shortOrLong(1, 5) {
		handshakes = append(handshakes, measureFor(t, plain, clients, duration, func(int) error { return sendOnce(t, plain, b.certificate, nil) }))
		reads = append(reads, measureFor(t, node, clients, duration, func(int) error { return sendOnce(t, node, b.certificate, readSecret.request(b)) }))
	}
	r := &table{title: "New connections, 4 clients, no TLS resumption", columns: []string{"operation", "server CPU, µs", "times the handshake", "per second"}}
	r.add("mutual TLS 1.3 handshake with the plain server", spread(handshakes.values(cpu)), "1", spread(handshakes.values(perSecond)))
	r.add("connect to a node and read one secret", spread(reads.values(cpu)), spread(ratios(reads.values(cpu), handshakes.values(cpu))), spread(reads.values(perSecond)))
	r.publish(t)
}

// measureGRPC measures gRPC clients. Each has its own connection and makes one call at a time. The table also shows the plain server with the
// same clients, because much of the CPU time is spent in net/http's HTTP/2 server.
func measureGRPC(t *testing.T, node *server, b *bot, plain *server) {
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	toPlain := dial(t, plain, b.certificate, 64)
	readFromNode, readFromPlain := grpcReaders(t, node, b, 64), grpcReaders(t, plain, b, 64)
	var baseline, plainGRPC, reads rounds
	for range shortOrLong(1, 5) {
		m := measureFor(t, node, 64, duration, readFromNode)
		reads = append(reads, m)
		baseline = append(baseline, measure(t, plain, toPlain, max(1, int(m.perSecond)), duration, repeated(rawhttp.Post("/", "", readBody))))
		plainGRPC = append(plainGRPC, measureFor(t, plain, 64, duration, readFromPlain))
	}
	r := &table{title: "gRPC, 64 connections", columns: []string{"operation", "server CPU, µs", "times the plain server over HTTP/1.1 at the same rate", "allocations", "per second"}}
	r.add("read a secret", spread(reads.values(cpu)), spread(ratios(reads.values(cpu), baseline.values(cpu))), reads.medianText(allocations), spread(reads.values(perSecond)))
	r.add("plain server", spread(plainGRPC.values(cpu)), spread(ratios(plainGRPC.values(cpu), baseline.values(cpu))), "", spread(plainGRPC.values(perSecond)))
	r.publish(t)
}

// grpcReaders returns a function that reads a secret with the gRPC client of the given number.
func grpcReaders(t *testing.T, s *server, b *bot, count int) func(client int) error {
	clients := make([]warderv1connect.CredentialServiceClient, count)
	for i := range clients {
		transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*b.certificate},
		}}
		t.Cleanup(transport.CloseIdleConnections)
		overGRPC := connecthttp.NewTransport(&http.Client{Transport: transport}, "https://"+s.address, connecthttp.WithGRPC())
		clients[i] = warderv1connect.NewCredentialServiceClient(connect.NewClient(overGRPC))
	}
	return func(client int) error {
		ctx, call := connect.NewClientContext(t.Context())
		call.RequestHeader().Set("Authorization", "Bearer "+b.token)
		_, err := clients[client].RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: namespace, Name: "static"})
		return err
	}
}
