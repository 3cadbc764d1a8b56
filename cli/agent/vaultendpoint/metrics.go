package vaultendpoint

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics have no label that a client can choose.
type metrics struct {
	registry         *prometheus.Registry
	requests, logins *prometheus.CounterVec
	durations        *prometheus.HistogramVec
}

func newMetrics(e *endpoint) *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	m.requests = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "warder_vault_requests_total", Help: "Requests of Vault's clients.",
	}, []string{"route", "status"})
	m.logins = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "warder_vault_logins_total", Help: "Logins that the cluster has accepted or refused, or that have failed.",
	}, []string{"mount", "result"})
	m.durations = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "warder_vault_request_seconds", Help: "Time until the response.",
	}, []string{"route"})
	ready := prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "warder_vault_ready", Help: "1 if /readyz succeeds."}, func() float64 {
		if e.checkReady() != nil {
			return 0
		}
		return 1
	})
	m.registry.MustRegister(m.requests, m.logins, m.durations, ready,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if e.certificate != nil {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_vault_certificate_expiry_timestamp_seconds", Help: "When the TLS certificate expires.",
		}, func() float64 { return float64(e.certificate.notAfter().Unix()) }))
	}
	return m
}

func (m *metrics) observe(r *http.Request, status int, took time.Duration) {
	route := routeOf(r)
	m.requests.WithLabelValues(route, strconv.Itoa(status)).Inc()
	m.durations.WithLabelValues(route).Observe(took.Seconds())
}

func routeOf(r *http.Request) string {
	switch path := r.URL.Path; {
	case strings.HasPrefix(path, "/v1/sys/"):
		return "sys"
	case strings.HasPrefix(path, "/v1/auth/token/"):
		return "token"
	case strings.HasPrefix(path, "/v1/auth/"):
		return "login"
	case r.Method == http.MethodGet, r.Method == "LIST":
		return "read"
	}
	return "write"
}

// statusRecorder notes the status of a response.
type statusRecorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (s *statusRecorder) WriteHeader(status int) {
	s.status = status
	s.ResponseWriter.WriteHeader(status)
}

func (e *endpoint) monitoringHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(e.metrics.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := e.checkReady(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	return mux
}
