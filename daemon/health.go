package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"warder/cluster"
	"warder/daemon/identity"
	"warder/daemon/identity/registry"
	"warder/daemon/ratelimit"
)

// readinessProblems returns why the node is not ready. The result is empty if the node is ready.
func (m *member) readinessProblems() []string {
	var found []string
	why := m.keeper.WhySealed()
	if why != nil {
		found = append(found, "the node is sealed: "+why.Error())
	} else if m.keeper.Sealed() {
		found = append(found, "the node is sealed")
	} else if err := m.upgrades.CheckCompatible(); err != nil {
		found = append(found, err.Error())
	} else if err := m.access.CacheError(); err != nil {
		found = append(found, "the node cannot read its identities, policies or token keys: "+err.Error())
	}
	if err := m.keeper.HSMError(); err != nil && !errors.Is(why, err) {
		found = append(found, "the HSM does not work: "+err.Error())
	}
	if err := m.audit.Healthy(); err != nil {
		found = append(found, err.Error())
	}
	if m.identity.saved.Load().RecoveringQuorum {
		found = append(found, "the node is removing the other members, because the quorum was lost")
	}
	if err := m.raft.CheckClock(); err != nil {
		found = append(found, "the node's clock: "+err.Error())
	}
	if stale := m.raft.Staleness(); stale == cluster.NeverFresh {
		found = append(found, "the node has had no contact with a leader since it started, so it may be out of date")
	} else if stale > m.cfg.Staleness {
		found = append(found, fmt.Sprintf("the node may be out of date: its last contact with the leader was %s ago", stale.Round(time.Millisecond)))
	}
	return found
}

// warnings returns the conditions that need an operator's attention but do not make the node unready.
func (m *member) warnings() []string {
	found := append(m.renewalWarnings(), m.upgrades.Warnings()...)
	if free, low, err := m.audit.FreeDiskSpace(); err != nil {
		found = append(found, "cannot determine the free space on the audit log's disk: "+err.Error())
	} else if low {
		found = append(found, fmt.Sprintf("the disk of %s has only %d MiB left: free some space, because a node with a full disk refuses every request; refused requests of unknown callers are already missing from the audit log",
			m.cfg.DataDir, free>>20))
	}
	found = append(found, m.recoveryWarnings()...)
	found = append(found, m.backupWarnings()...)
	found = append(found, m.breakGlassWarnings()...)
	for _, loss := range m.anchors.LostLogs() {
		found = append(found, fmt.Sprintf("an earlier audit log of this node is lost: %s, which had at least %d entries; run warder audit verify", loss.Last.Origin, loss.Last.Size))
	}
	for _, misuse := range m.leases.Misuses() {
		found = append(found, fmt.Sprintf("the lease %s of %s was used by %s at %s, so it was probably stolen: revoke it with warder lease revoke %[1]s, and examine the machine of its owner",
			misuse.Lease, misuse.Owner, misuse.By, misuse.Time.UTC().Format(time.RFC3339)))
	}
	return found
}

// ready returns the error that /readyz shows. That endpoint is unauthenticated, so the error has no details.
func (m *member) ready() error {
	switch {
	case m.keeper.Sealed():
		return errors.New("sealed")
	case m.audit.Healthy() != nil:
		return errors.New("audit log unavailable")
	case m.upgrades.CheckCompatible() != nil:
		return errors.New("cannot read the cluster's data")
	case m.access.CacheError() != nil:
		return errors.New("identities, policies or token keys not loaded")
	case m.raft.CheckClock() != nil:
		return errors.New("wrong clock")
	case m.raft.Staleness() > m.cfg.Staleness:
		return errors.New("not up to date")
	}
	return nil
}

// metricsHandler serves /metrics: the counters of metrics.go, and gauges that read the member's present state. It shows neither
// names nor secrets.
func (m *member) metricsHandler() http.Handler {
	register := m.metrics.registry.MustRegister
	register(newBuildInfoMetric(m.program.Version))
	gauge := func(name, help string, value func() float64) {
		register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("warder_sealed", "1 while the node is sealed.", func() float64 { return boolGauge(m.keeper.Sealed()) })
	gauge("warder_hsm_healthy", "1 while the HSM decrypts a test value correctly.", func() float64 { return boolGauge(m.keeper.HSMError() == nil) })
	gauge("warder_audit_healthy", "1 while the audit log can be written.", func() float64 { return boolGauge(m.audit.Healthy() == nil) })
	gauge("warder_audit_records", "Records in the node's audit log.", func() float64 { return float64(m.audit.Size()) })
	counter := func(name, help string, value func() uint64) {
		register(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, func() float64 { return float64(value()) }))
	}
	counter("warder_audit_own_records_total", "Requests that have a separate audit record.", func() uint64 { own, _ := m.audit.RequestCounts(); return own })
	counter("warder_audit_unknown_callers_total", "Refused requests of unknown callers. They share audit records.", func() uint64 { _, shared := m.audit.RequestCounts(); return shared })
	gauge("warder_disk_free_bytes", "Free bytes of the data directory's disk.", func() float64 { free, _, _ := m.audit.FreeDiskSpace(); return float64(free) })
	gauge("warder_audit_lost_logs", "Lost earlier audit logs of this node that no operator has acknowledged.", func() float64 { return float64(len(m.anchors.LostLogs())) })
	gauge("warder_lease_misuses", "Leases that other identities than their owners have presented since the node started.", func() float64 { return float64(len(m.leases.Misuses())) })
	gauge("warder_state_applied_index", "The highest Raft index that the state holds.", func() float64 { return float64(m.store.Applied()) })
	gauge("warder_cluster_term", "The Raft term. Each election increases it.", func() float64 { return float64(m.raft.Term()) })
	gauge("warder_cluster_staleness_seconds", "Time since the node was last known to be up to date.", func() float64 { return m.raft.Staleness().Seconds() })
	gauge("warder_cluster_clock_offset_seconds", "How far the node's clock is ahead of the median of the other members' clocks.", func() float64 { return m.raft.ClockOffset().Seconds() })
	gauge("warder_clock_right", "1 while the node's clock agrees with those of a majority, within clock_skew_bound.", func() float64 { return boolGauge(m.raft.CheckClock() == nil) })
	gauge("warder_keyring_epoch", "The epoch of the open keyring; 0 while the node is sealed.", func() float64 { return float64(m.keeper.Epoch()) })
	gauge("warder_node_certificate_expiry_timestamp_seconds", "When the node's certificate expires.", func() float64 { return float64(m.identity.certificateExpiry().Unix()) })
	gauge("warder_authority_expiry_timestamp_seconds", "When the newest CA certificate that the node trusts expires.", func() float64 { return float64(m.identity.authorityExpiry().Unix()) })
	gauge("warder_data_key_encryptions", "Values that the cluster has encrypted with the active data key; 0 while the node is sealed.", func() float64 { return float64(m.dataKeyEncryptions()) })
	m.registerBackupGauges(gauge)
	gauge("warder_trading_halts", "Halts of trading that are in force.", func() float64 { return float64(len(m.risk.Halts())) })
	m.registerRecoveryGauges(gauge)
	gauge("warder_break_glass_timestamp_seconds", "When an operator last skipped approvals; 0 if nobody has; NaN while the node is sealed.", m.breakGlassGauge)
	for _, kind := range []identity.Kind{identity.Operator, identity.Workload, identity.Device} {
		register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_certificates_ending", Help: "Identities whose newest certificate expires soon or has expired recently, by kind.",
			ConstLabels: prometheus.Labels{"kind": kind.String()},
		}, func() float64 {
			ending := m.registry.ExpiringSoon(m.program.Clock())
			return float64(len(slices.DeleteFunc(ending, func(i registry.Identity) bool { return i.Principal.Kind != kind })))
		}))
	}
	for _, lane := range ratelimit.AllLanes() {
		register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_requests_working", Help: "Requests in progress, by lane.", ConstLabels: prometheus.Labels{"lane": lane.String()},
		}, func() float64 { return float64(m.access.Lanes.InUse(lane)) }))
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.metrics.registry, promhttp.HandlerOpts{}))
	return mux
}

// boolGauge converts a condition to a gauge's value.
func boolGauge(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
