package daemon

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/cluster"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/storage/kvread"
)

// checkHealth returns the problems for the node's status, and the error that /readyz shows. That endpoint is unauthenticated, so the
// error has no details. A failing HSM and the recovery of a quorum are problems that leave the node ready.
func (m *member) checkHealth() (problems []string, unready error) {
	problems, unready = m.checkOwnHealth()
	for _, fault := range m.upgrades.MigrationFaults() {
		problems, unready = append([]string{fault.Warning()}, problems...), errNotMigrated
	}
	return problems, unready
}

var errNotMigrated = errors.New("data not migrated")

// checkOwnHealth is checkHealth without the migration, which waits for the nodes' own health.
func (m *member) checkOwnHealth() (problems []string, unready error) {
	report := func(summary, problem string) {
		problems = append(problems, problem)
		if unready == nil {
			unready = errors.New(summary)
		}
	}
	if m.WasRemoved() {
		report("removed", lifecycle.Removed.Warning())
	}
	why := m.keeper.WhySealed()
	if why != nil {
		report("sealed", "the node is sealed: "+why.Error())
	} else if m.keeper.Sealed() {
		report("sealed", "the node is sealed")
	} else if err := m.upgrades.CheckCompatible(); err != nil {
		report("cannot read the cluster's data", err.Error())
	} else if err := m.shared.Access.CacheError(); err != nil {
		report("identities, policies or token keys not loaded", "the node cannot read its identities, policies or token keys: "+err.Error())
	}
	if err := m.keeper.HSMError(); err != nil && !errors.Is(why, err) {
		problems = append(problems, "the HSM does not work: "+err.Error())
	}
	if err := m.audit.Healthy(); err != nil {
		report("audit log unavailable", err.Error())
	}
	if problem := m.fullDiskProblem().Warning(); problem != "" {
		report("disk full", problem)
	}
	if m.identity.saved.Load().RecoveringQuorum {
		problems = append(problems, "the node is removing the other members, because the quorum was lost")
	}
	if err := m.raft.CheckClock(); err != nil {
		report("wrong clock", "the node's clock: "+err.Error())
	}
	if stale := m.raft.Staleness(); stale == cluster.NeverFresh {
		report("not up to date", "the node has had no contact with a leader since it started, so it may be out of date")
	} else if stale > m.cfg.Staleness {
		report("not up to date", fmt.Sprintf("the node may be out of date: its last contact with the leader was %s ago", stale.Round(time.Millisecond)))
	}
	for _, fault := range m.proofFaults() {
		report("HSM's key not proved", fault.Warning())
	}
	for _, parts := range m.parts {
		if parts.Ready == nil {
			continue
		}
		if err := parts.Ready(); err != nil {
			report(parts.Name+" not ready", err.Error())
		}
	}
	return problems, unready
}

func (m *member) ready() error {
	_, unready := m.checkHealth()
	return unready
}

func (m *member) hsmWorks() bool { return m.keeper.HSMError() == nil }

// warnings returns the conditions that need an operator's attention but do not make the node unready.
func (m *member) warnings(ctx context.Context) []attention.Condition {
	found := append(m.renewalWarnings(), m.upgrades.Warnings()...)
	if stopped := m.stoppedJobs.Load(); stopped != nil && !m.shared.Current() {
		found = append(found, *stopped)
	}
	if names, _ := kvread.View(ctx, m.db, seal.NodesWithOneNodeKey); len(names) > 0 { // a sealed node cannot read them
		found = append(found, attention.New(`replace them one by one: see "Share a token" in docs/operate/hsm.md`,
			"the nodes %s have the same node key, because they have joined on one HSM token before release 0.9.0", strings.Join(names, ", ")))
	}
	if free, low, err := m.audit.FreeDiskSpace(); err != nil {
		found = append(found, attention.Condition{Problem: "cannot determine the free space on the audit log's disk: " + err.Error()})
	} else if low {
		found = append(found, attention.New("free some space, because a node with a full disk stores nothing; busy callers are already throttled, and refused requests of unknown callers are missing from the audit log",
			"the disk of %s has only %d MiB left", m.cfg.DataDir, free>>20))
	}
	return found
}

// gauges returns the metrics that read the member's present state.
func (m *member) gauges() []prometheus.Collector {
	gauges := []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_build_info", Help: "Always 1. The labels name the versions of Warder and of Go.",
			ConstLabels: prometheus.Labels{"version": m.program.Version, "goversion": runtime.Version()},
		}, func() float64 { return 1 }),
		feature.Gauge("warder_sealed", "1 while the node is sealed.", func() float64 { return feature.OneIf(m.keeper.Sealed()) }),
		feature.Gauge("warder_hsm_healthy", "1 while the HSM decrypts a test value correctly.", func() float64 { return feature.OneIf(m.hsmWorks()) }),
		feature.Gauge("warder_disk_free_bytes", "Free bytes of the data directory's disk.", func() float64 { free, _, _ := m.audit.FreeDiskSpace(); return float64(free) }),
		feature.Gauge("warder_state_applied_index", "The last applied Raft index.", func() float64 { return float64(m.store.Applied()) }),
		feature.Gauge("warder_cluster_term", "The Raft term. Each election increases it.", func() float64 { return float64(m.raft.Term()) }),
		feature.Gauge("warder_cluster_staleness_seconds", "Time since the node was last known to be up to date.", func() float64 { return m.raft.Staleness().Seconds() }),
		feature.Gauge("warder_cluster_clock_offset_seconds", "How far the node's clock is ahead of the median of the other members' clocks.", func() float64 { return m.raft.ClockOffset().Seconds() }),
		feature.Gauge("warder_clock_right", "1 while the node's clock agrees with those of a majority, within clock_skew_bound.", func() float64 { return feature.OneIf(m.raft.CheckClock() == nil) }),
		feature.Gauge("warder_keyring_epoch", "The epoch of the open keyring; 0 while the node is sealed.", func() float64 { return float64(m.keeper.Epoch()) }),
		feature.Gauge("warder_node_certificate_expiry_timestamp_seconds", "When the node's certificate expires.", func() float64 { return float64(m.identity.certificateExpiry().Unix()) }),
		feature.Gauge("warder_authority_expiry_timestamp_seconds", "When the newest CA certificate that the node trusts expires.", func() float64 { return float64(m.identity.authorityExpiry().Unix()) }),
		feature.Gauge("warder_data_key_encryptions", "Values that the cluster has encrypted with the active data key; 0 while the node is sealed.", func() float64 { return float64(m.dataKeyEncryptions()) }),
	}
	for _, lane := range ratelimit.AllLanes() {
		gauges = append(gauges, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_requests_working", Help: "Requests in progress, by concurrency pool.",
			ConstLabels: prometheus.Labels{"lane": lane.String()},
		}, func() float64 { return float64(m.shared.Access.Lanes.InUse(lane)) }))
	}
	return gauges
}
