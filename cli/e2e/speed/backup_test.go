//go:build e2e

package speed_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"warder/cli/e2e/rawhttp"
	"warder/cli/e2e/testcluster"
)

// TestBackup measures backups of one million records to a folder on the node's disk, and the reads that the node answers meanwhile.
func TestBackup(t *testing.T) {
	const recordsPerCredential = 3
	dir := t.TempDir()
	cluster := newCluster(t, 1, "backup:\n  destination: "+dir+"/backups\n")
	node, operator := nodeServer(cluster.Nodes[0]), cluster.OperatorCertificate(t)
	cluster.Run(t, "recovery", "setup", "--socket", node.node.Socket(), "--threshold", "2", "--holder", "a", "--holder", "b", "--out", dir+"/shares")
	var writer credentialWriter
	credentials := shortOrLong(300, 1_000_000) / recordsPerCredential
	writer.fill(t, dial(t, node, &operator, 64), credentials)
	bot := createFixtures(t, cluster)
	wait := func() { testcluster.Sleep(t, time.Duration(shortOrLong(100, 30_000))*time.Millisecond) }
	wait() // until the node has written its snapshot
	readers, read := dial(t, node, bot.certificate, 16), readSecret.request(bot)

	r := &table{title: "Backups with their verification, and 500 reads per second", columns: []string{
		"backup", "records", "size", "time, s", "p50 ms without", "p50 ms with", "p99 ms without", "p99 ms with", "p99 rises by, %", "goal",
	}}
	for _, flag := range []string{"--full", "--full=false"} {
		var out string
		without, start := measureReadsDuring(t, node, readers, read, wait), time.Now()
		with := measureReadsDuring(t, node, readers, read, func() { out = cluster.Run(t, "backup", "create", flag) })
		result := regexp.MustCompile(`(?s)kind +(\w+)\nsize +(\S+ \S+).* (\S+) records decrypted`).FindStringSubmatch(out)
		r.add(result[1], result[3], result[2], formatNumber(time.Since(start).Seconds()), formatNumber(without.p50), formatNumber(with.p50),
			formatNumber(without.p99), formatNumber(with.p99), fmt.Sprintf("%.0f", 100*(with.p99/without.p99-1)), "50")
		credentials += credentials / 100
		writer.fill(t, dial(t, node, &operator, 64), credentials)
	}
	r.publish(t)

	node.node.Kill()
	empty, start := cluster.Add(t), time.Now()
	cluster.Run(t, "recovery", "run", "--socket", empty.Socket(), "--from", dir+"/backups", "--yes",
		"--share", filepath.Join(dir, "shares", "a.txt"), "--share", filepath.Join(dir, "shares", "b.txt"))
	r = &table{title: "Recovery onto a new HSM", columns: []string{"`recovery run` with the rotation of the data keys, s"}}
	r.add(formatNumber(time.Since(start).Seconds()))
	r.publish(t)
}

// measureReadsDuring sends 500 requests per second while work runs.
func measureReadsDuring(t testing.TB, node *server, conns []*rawhttp.Conn, request []byte, work func()) (result measurement) {
	var sent atomic.Int64
	var finished atomic.Bool
	measured := make(chan measurement)
	go func() {
		measured <- measureCalls(t, node, len(conns), func(i int, start time.Time) (time.Time, bool, error) {
			dueAt := start.Add(time.Duration(sent.Add(1)) * time.Second / 500)
			time.Sleep(time.Until(dueAt))
			conns[i].Request = request
			return dueAt, !finished.Load(), send(conns[i])
		})
	}()
	defer func() {
		finished.Store(true)
		result = <-measured
	}()
	work()
	return result
}
