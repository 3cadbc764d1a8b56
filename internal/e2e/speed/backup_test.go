//go:build e2e

package speed_test

import (
	"path/filepath"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// TestBackup measures backups to a folder on the node's disk: of a tenth of the records while the node answers reads, and of all while it is idle.
func TestBackup(t *testing.T) {
	const recordsPerCredential = 3
	dir := t.TempDir()
	cluster := newCluster(t, 1, "backup:\n  destination: "+dir+"/backups\n")
	node, operator := nodeServer(cluster.Nodes[0]), cluster.OperatorCertificate(t)
	cluster.Run(t, "recovery", "setup", "--socket", node.node.Socket(), "--threshold", "2", "--holder", "a", "--holder", "b", "--out", dir+"/shares")
	var writer credentialWriter
	credentials := shortOrLong(600, storeSize(t)) / recordsPerCredential
	writer.fill(t, dial(t, node, &operator, 64), credentials/10)
	bot := createFixtures(t, cluster)
	wait := func() { testcluster.Sleep(t, time.Duration(shortOrLong(100, 20_000))*time.Millisecond) }
	wait() // until Badger has merged its files and Raft has written its snapshot
	readers, read := dial(t, node, bot.certificate, 16), readSecret.request(bot)

	backups := &table{title: "Backups, including their verification", columns: []string{"backup", "node", "records", "size", "time, s"}}
	backUp := func(load, flag string) {
		start := time.Now()
		shown := regexp.MustCompile(`(?s)kind +(\w+)\nsize +(\S+ \S+)(?:.* (\S+) records decrypted)?`) // only a sandbox counts records
		result := shown.FindStringSubmatch(cluster.Run(t, "backup", "create", flag))
		backups.add(result[1], load, result[3], result[2], formatNumber(time.Since(start).Seconds()))
	}
	r := &table{title: "500 reads per second, and a full backup", columns: []string{"reads", "p50 ms", "p99 ms", "p99.9 ms"}}
	readDuring := func(name string, work func()) {
		reads := measureReadsDuring(t, node, readers, read, work)
		r.add(name, formatNumber(reads.p50), formatNumber(reads.p99), formatNumber(reads.p999))
	}
	readDuring("before the backup", wait)
	began := time.Now()
	readDuring("during the backup", func() { backUp("500 reads per second", "--full") })
	readDuring("after the backup", func() { testcluster.Sleep(t, time.Since(began)) }) // equally long, because a short period can miss rare stalls
	r.publish(t)
	writer.fill(t, dial(t, node, &operator, 64), credentials)
	wait()
	backUp("idle", "--full")
	writer.fill(t, dial(t, node, &operator, 64), credentials+credentials/100)
	backUp("idle", "--full=false")
	backups.publish(t)

	node.node.Kill()
	empty, start := cluster.Add(t), time.Now()
	cluster.Run(t, "recovery", "run", "--original-is-gone", "--socket", empty.Socket(), "--from", dir+"/backups", "--yes",
		"--share", filepath.Join(dir, "shares", "a.txt"), "--share", filepath.Join(dir, "shares", "b.txt"))
	r = &table{title: "Recovery onto a new HSM", columns: []string{"`recovery run` with the rotation of the data keys, s"}}
	r.add(formatNumber(time.Since(start).Seconds()))
	r.publish(t)
}

// measureReadsDuring sends 500 requests per second while work runs.
func measureReadsDuring(t testing.TB, node *server, conns []*rawhttp.Conn, request []byte, work func()) (result measurement) {
	var sent atomic.Int64
	var finished atomic.Bool
	timers, closeTimers := newPreciseTimers(t, len(conns))
	defer closeTimers()
	measured := make(chan measurement)
	go func() {
		measured <- measureCalls(t, node, len(conns), func(i int, start time.Time) (time.Time, bool, error) {
			dueAt := start.Add(time.Duration(sent.Add(1)) * time.Second / 500)
			if err := timers[i].sleepUntil(dueAt); err != nil {
				return dueAt, false, err
			}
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
