//go:build e2e

package speed_test

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestCluster measures writes and reads on three nodes, through the leader and through a follower. All nodes share one machine and one disk.
func TestCluster(t *testing.T) {
	cluster := newCluster(t, 3, "")
	bot := createFixtures(t, cluster)
	leader := cluster.Leader(t)
	toLeader, toFollower := nodeServer(leader), nodeServer(cluster.Others(leader)[0])
	measureWrites(t, cluster, toLeader, toFollower)
	measureReads(t, bot, toLeader, toFollower)
	if cluster.Leader(t) != leader {
		t.Error("the leader changed without a fault")
	}
}

func measureWrites(t testing.TB, cluster *testcluster.Cluster, leader, follower *server) {
	t.Helper()
	duration := time.Duration(shortOrLong(200, 2000)) * time.Millisecond
	r := &table{title: "Writes, three nodes", columns: []string{"writers", "through", "per second", "of the disk baseline", "of the leader's", "CPU of all nodes, µs", "p50 ms", "p99 ms", "p99.9 ms"}}
	operator, writer := cluster.OperatorCertificate(t), credentialWriter{}
	for _, writers := range []int{1, 64} {
		toLeader, toFollower := dial(t, leader, &operator, writers), dial(t, follower, &operator, writers)
		var disk []float64
		var byLeader, byFollower rounds
		for range shortOrLong(1, 5) {
			disk = append(disk, measureDisk(t, cluster.Dir, duration/3))
			byLeader = append(byLeader, withCPUOfAllNodes(t, cluster, func() measurement { return measure(t, leader, toLeader, 0, duration, writer.request) }))
			byFollower = append(byFollower, withCPUOfAllNodes(t, cluster, func() measurement { return measure(t, follower, toFollower, 0, duration, writer.request) }))
		}
		closeAll(toLeader, toFollower)
		r.add(fmt.Sprint(writers), "leader", spread(byLeader.values(perSecond)), spread(ratios(byLeader.values(perSecond), disk)), "1",
			spread(byLeader.values(cpu)), byLeader.medianText(p50), byLeader.medianText(p99), byLeader.medianText(p999))
		r.add("", "follower", spread(byFollower.values(perSecond)), spread(ratios(byFollower.values(perSecond), disk)), spread(ratios(byFollower.values(perSecond), byLeader.values(perSecond))),
			spread(byFollower.values(cpu)), byFollower.medianText(p50), byFollower.medianText(p99), byFollower.medianText(p999))
		r.add("", "disk baseline, 1 writer", spread(disk), "1", "", "", "", "", "")
	}
	r.publish(t)
}

// withCPUOfAllNodes replaces the measured CPU time with that of all nodes, because all of them process a write.
func withCPUOfAllNodes(t testing.TB, cluster *testcluster.Cluster, measure func() measurement) measurement {
	t.Helper()
	cpuTime := func() (sum time.Duration) {
		for _, n := range cluster.Nodes {
			sum += nodeServer(n).cpuTime(t)
		}
		return sum
	}
	before, start := cpuTime(), time.Now()
	m := measure()
	m.cpu = (cpuTime() - before).Seconds() * 1e6 / max(1, m.perSecond*time.Since(start).Seconds())
	return m
}

func measureReads(t testing.TB, b *bot, leader, follower *server) {
	t.Helper()
	duration := time.Duration(shortOrLong(200, 1000)) * time.Millisecond
	toLeader, toFollower := dial(t, leader, b.certificate, 64), dial(t, follower, b.certificate, 64)
	request := repeated(readSecret.request(b))
	var byLeader, byFollower rounds
	for range shortOrLong(1, 5) {
		byLeader = append(byLeader, measure(t, leader, toLeader, 0, duration, request))
		byFollower = append(byFollower, measure(t, follower, toFollower, 0, duration, request))
	}
	r := &table{title: "Reads of a secret, three nodes, 64 connections", columns: []string{"through", "per second", "server CPU, µs", "p50 ms", "p99 ms", "p99.9 ms"}}
	for _, row := range []struct {
		name string
		rounds
	}{{"leader", byLeader}, {"follower", byFollower}} {
		r.add(row.name, spread(row.values(perSecond)), spread(row.values(cpu)), row.medianText(p50), row.medianText(p99), row.medianText(p999))
	}
	r.publish(t)
}

// TestNoElectionUnderFullLoad keeps three nodes busy for ten minutes. The leader must stay the same. A follower that misses its heartbeats may
// ask for an election, which the others refuse; the table counts this too.
func TestNoElectionUnderFullLoad(t *testing.T) {
	duration := time.Duration(shortOrLong(3, 600)) * time.Second
	cluster := newCluster(t, 3, "")
	bot, writer, operator := createFixtures(t, cluster), credentialWriter{}, cluster.OperatorCertificate(t)
	term := func() (highest float64) {
		for _, n := range cluster.Nodes {
			highest = max(highest, n.Metric(t, "warder_cluster_term"))
		}
		return highest
	}
	leaderChanges := func() (sum float64) {
		for _, n := range cluster.Nodes {
			sum += n.Metric(t, "warder_cluster_leader_changes_total")
		}
		return sum
	}
	termBefore, changesBefore := term(), leaderChanges()
	var loads []func() measurement
	for _, n := range cluster.Nodes { // all connect first: under load that takes so long that a node closes the unused connections
		node := nodeServer(n)
		writing, reading := dial(t, node, &operator, 64), dial(t, node, bot.certificate, 64)
		loads = append(loads,
			func() measurement { return measure(t, node, writing, 0, duration, writer.request) },
			func() measurement { return measure(t, node, reading, 0, duration, repeated(readSecret.request(bot))) })
	}
	finished := make(chan measurement)
	for _, load := range loads {
		go func() { finished <- load() }()
	}
	total := 0.0
	for range loads {
		total += (<-finished).perSecond
	}
	elections := term() - termBefore
	r := &table{title: "Full load, three nodes, 64 writers and 64 readers on each", columns: []string{"duration", "requests per second", "writes", "elections", "times that a node lost or found the leader"}}
	r.add(duration.String(), formatNumber(total), fmt.Sprint(writer.count.Load()), fmt.Sprint(elections), fmt.Sprint(leaderChanges()-changesBefore))
	r.publish(t)
	if elections != 0 {
		t.Errorf("there were %v elections, although no fault was injected", elections)
	}
}
