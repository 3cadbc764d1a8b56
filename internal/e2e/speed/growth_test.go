//go:build e2e

package speed_test

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/internal/testkit/testcluster"
)

// TestGrowth measures one node with more and more credentials: writes, the start, memory and disk space. Then a second node joins, which
// receives everything as a snapshot.
func TestGrowth(t *testing.T) {
	sizes := []int{1000, storeSize(t)}
	if testing.Short() {
		sizes = []int{100, 300}
	}
	cluster := newCluster(t, 1, "")
	g := &growth{cluster: cluster, node: cluster.Nodes[0], bot: createFixtures(t, cluster)}
	r := &table{title: "One node, by the number of credentials", columns: []string{"credentials", "writes per second, 64 writers", "of the first", "start, s",
		"memory after the start, MiB", "of that, not mapped files", "memory per added credential, bytes", "of that, not mapped files", "disk per credential, bytes", "audit log per credential, bytes"}}
	for _, size := range sizes {
		g.measure(t, size, r)
	}
	r.publish(t)
	g.measureJoin(t)
}

type growth struct {
	cluster *testcluster.Cluster
	node    *testcluster.Node
	bot     *bot
	writer  credentialWriter
	// Results for the first size, and for the previous size.
	firstRate   float64 // writes per second
	credentials int
	memory      memory
}

// measure stores credentials until there are size of them. Then it measures write speed, start time, memory and disk use, and adds
// them to the table as a row.
func (g *growth) measure(t testing.TB, size int, r *table) {
	t.Helper()
	operator := g.cluster.OperatorCertificate(t)
	conns := dial(t, nodeServer(g.node), &operator, 64)
	g.writer.fill(t, conns, size)
	var writes rounds
	for range shortOrLong(1, 3) {
		writes = append(writes, measure(t, nodeServer(g.node), conns, 0, time.Duration(shortOrLong(200, 2000))*time.Millisecond, g.writer.request))
	}
	closeAll(conns)
	rate := median(writes.values(perSecond))
	if g.firstRate == 0 {
		g.firstRate = rate
	}
	credentials := int(g.writer.count.Load())
	seconds, memory := g.restart(t)
	state, audit := diskUsage(t, g.node.Data, "audit")
	perCredential, anonymousPerCredential := "", ""
	if added := float64(credentials - g.credentials); g.credentials > 0 {
		perCredential = formatNumber(float64(memory.resident-g.memory.resident) / added)
		anonymousPerCredential = formatNumber(float64(memory.anonymous-g.memory.anonymous) / added)
	}
	g.credentials, g.memory = credentials, memory
	r.add(fmt.Sprint(credentials), spread(writes.values(perSecond)), formatNumber(rate/g.firstRate), spread(seconds), formatNumber(float64(memory.resident)/(1<<20)),
		formatNumber(float64(memory.anonymous)/(1<<20)), perCredential, anonymousPerCredential, formatNumber(float64(state)/float64(credentials)), formatNumber(float64(audit)/float64(credentials)))
	t.Logf("%d credentials: %s writes per second, start in %s s, %d MiB", credentials, formatNumber(rate), spread(seconds), memory.resident>>20)
}

// memory is the memory of a node, in bytes.
type memory struct{ resident, anonymous int64 }

// restart restarts the node a few times. It returns the seconds until the first successful read, and the memory at that time.
func (g *growth) restart(t testing.TB) (seconds []float64, after memory) {
	t.Helper()
	for range shortOrLong(1, 3) {
		g.node.Stop()
		start := time.Now()
		g.node.Launch(t)
		testcluster.Eventually(t, "the node answers", 5*time.Minute, func() error {
			if err := g.node.Exited(); err != nil {
				return testcluster.Permanent(err)
			}
			return sendOnce(t, nodeServer(g.node), g.bot.certificate, readSecret.request(g.bot))
		})
		seconds = append(seconds, time.Since(start).Seconds())
		after = memory{g.node.ResidentMemory(t), g.node.AnonymousMemory(t)}
	}
	return seconds, after
}

// measureJoin adds a node, and publishes how long it takes until the node has the whole state.
func (g *growth) measureJoin(t testing.TB) {
	t.Helper()
	added := g.cluster.Add(t)
	start := time.Now()
	g.cluster.Join(t, added)
	joined := time.Since(start)
	g.cluster.WaitReady(t, added)
	testcluster.Eventually(t, "the new node has the whole state", 10*time.Minute, func() error {
		if behind := g.node.Metric(t, "warder_state_applied_index") - added.Metric(t, "warder_state_applied_index"); behind > 0 {
			return fmt.Errorf("the new node is %v log entries behind", behind)
		}
		return nil
	})
	ready := time.Since(start)
	r := &table{title: "A node joins and receives a snapshot", columns: []string{"credentials", "`operator join`, s", "until the node is ready, s", "time to write a snapshot, s"}}
	snapshot := "none was written"
	if count := g.node.Metric(t, "warder_cluster_snapshot_seconds_count"); count > 0 {
		snapshot = formatNumber(g.node.Metric(t, "warder_cluster_snapshot_seconds_sum") / count)
	}
	r.add(fmt.Sprint(g.credentials), formatNumber(joined.Seconds()), formatNumber(ready.Seconds()), snapshot)
	r.publish(t)
}

// diskUsage returns the disk space of the files below dir, in bytes. It counts the files in one of its folders separately.
func diskUsage(t testing.TB, dir, separateFolder string) (others, separate int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var stat unix.Stat_t
		if err == nil && entry.Type().IsRegular() {
			err = unix.Stat(path, &stat)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the node has deleted it since
		}
		size := stat.Blocks * 512 // some files are sparse
		if relative, err := filepath.Rel(filepath.Join(dir, separateFolder), path); err == nil && filepath.IsLocal(relative) {
			separate += size
		} else {
			others += size
		}
		return err
	})
	expectNoError(t, err)
	return others, separate
}
