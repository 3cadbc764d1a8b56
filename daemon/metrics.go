package daemon

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics holds a member's Prometheus metrics. Labels have few possible values, such as methods and reasons, and never contain names.
type metrics struct {
	registry  *prometheus.Registry
	requests  *prometheus.CounterVec
	seconds   *prometheus.HistogramVec
	groups    prometheus.Histogram
	commits   prometheus.Histogram
	leader    prometheus.Counter
	diverged  prometheus.Counter
	snapshots prometheus.Histogram
}

func newMetrics() *metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registered := promauto.With(registry)
	return &metrics{
		registry: registry,
		requests: registered.NewCounterVec(prometheus.CounterOpts{
			Name: "warder_requests_total", Help: "Requests, by method and reason of the refusal; unspecified for successful requests.",
		}, []string{"method", "reason"}),
		seconds: registered.NewHistogramVec(prometheus.HistogramOpts{
			Name: "warder_request_seconds", Help: "Duration of a request on this node, including its audit record.",
			Buckets: prometheus.ExponentialBuckets(100e-6, 2, 16),
		}, []string{"method"}),
		groups: registered.NewHistogram(prometheus.HistogramOpts{
			Name: "warder_cluster_group_entries", Help: "Write batches per Raft entry.", Buckets: prometheus.ExponentialBuckets(1, 2, 11),
		}),
		commits: registered.NewHistogram(prometheus.HistogramOpts{
			Name: "warder_cluster_commit_seconds", Help: "Time from proposing a Raft entry until this node has applied it.", Buckets: prometheus.ExponentialBuckets(250e-6, 2, 14),
		}),
		leader: registered.NewCounter(prometheus.CounterOpts{
			Name: "warder_cluster_leader_changes_total", Help: "Changes of the leader that this node saw.",
		}),
		diverged: registered.NewCounter(prometheus.CounterOpts{
			Name: "warder_cluster_divergences_total", Help: "Raft indexes at which the members' states differed. Alert if this is not 0.",
		}),
		snapshots: registered.NewHistogram(prometheus.HistogramOpts{
			Name: "warder_cluster_snapshot_seconds", Help: "Duration of saving a snapshot.", Buckets: prometheus.ExponentialBuckets(10e-3, 2, 12),
		}),
	}
}

// observe counts a finished request. reason is "unspecified" if it succeeded.
func (m *metrics) observe(procedure, reason string, took time.Duration) {
	m.requests.WithLabelValues(procedure, reason).Inc()
	m.seconds.WithLabelValues(procedure).Observe(took.Seconds())
}

// GroupProposed records how many client batches shared a Raft entry. With the methods below, metrics implements [cluster.Observer].
func (m *metrics) GroupProposed(entries, _ int) { m.groups.Observe(float64(entries)) }

// GroupApplied measures how long a Raft entry took from its proposal until this node applied it.
func (m *metrics) GroupApplied(took time.Duration) { m.commits.Observe(took.Seconds()) }

// LeaderChanged counts a change of the leader.
func (m *metrics) LeaderChanged(string) { m.leader.Inc() }

// Diverged counts an index at which the members' states differ.
func (m *metrics) Diverged(uint64, []string) { m.diverged.Inc() }

// SnapshotSaved measures how long it took to save a snapshot.
func (m *metrics) SnapshotSaved(_ int64, took time.Duration) { m.snapshots.Observe(took.Seconds()) }

// handler serves /metrics.
func (m *metrics) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{}))
	return mux
}
