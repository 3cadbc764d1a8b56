package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/sockets"
)

// benchResult is the result of measuring one operation.
type benchResult struct {
	Operation  string  `json:"operation"`
	Count      int     `json:"count"`
	Errors     int     `json:"errors"`
	FirstError string  `json:"first_error,omitempty"`
	PerSecond  float64 `json:"per_second"`
	P50        float64 `json:"p50_ms"`
	P99        float64 `json:"p99_ms"`
	P999       float64 `json:"p99_9_ms"`
	Max        float64 `json:"max_ms"`
	// CPU is the servers' CPU time per operation in microseconds. It is absent without --metrics.
	CPU *float64 `json:"server_cpu_us_per_operation,omitempty"`
}

// measure lets all workers repeat the operation until the benchmark's duration is over.
func (b *benchOptions) measure(ctx context.Context, first *session.Client, o benchOperation) (benchResult, error) {
	clients, err := workerClients(first, o.grant)
	if err != nil {
		return benchResult{}, err
	}
	for _, c := range clients {
		defer c.Close()
	}
	for _, c := range clients { // open connections, get tokens and fill caches; an error here is reported in full
		if _, err := o.call(ctx, c); err != nil {
			return benchResult{}, err
		}
	}
	before, err := cpuSeconds(ctx, first.Env.Network, b.metrics)
	if err != nil {
		return benchResult{}, err
	}
	began := time.Now()
	results := session.Concurrently(b.concurrency, func(i int) workerResult {
		return runWorker(ctx, began.Add(b.duration), o, clients[i%len(clients)])
	})
	took := time.Since(began)
	after, err := cpuSeconds(ctx, first.Env.Network, b.metrics)
	if err != nil {
		return benchResult{}, err
	}
	measured := summarize(o.name, results, took)
	if len(b.metrics) > 0 && measured.Count > 0 {
		measured.CPU = new((after - before) * 1e6 / float64(measured.Count))
	}
	return measured, nil
}

// workerClients returns one client for each endpoint. Each client calls its own endpoint first.
func workerClients(first *session.Client, grant *warderv1.Grant) (clients []*session.Client, err error) {
	config, endpoints := first.Config, first.Endpoints()
	for i := range endpoints {
		config.Endpoints = slices.Concat(endpoints[i:], endpoints[:i])
		c, err := first.NewClient(first.Settings, config)
		if err == nil && grant != nil {
			c, err = c.DialWithGrant(grant, 10*time.Minute)
		}
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	return clients, nil
}

// workerResult contains the measurements of one worker.
type workerResult struct {
	times  []time.Duration
	errors int
	first  error
}

func runWorker(ctx context.Context, end time.Time, o benchOperation, c *session.Client) (t workerResult) {
	for began := time.Now(); began.Before(end) && ctx.Err() == nil; began = time.Now() {
		if _, err := o.call(ctx, c); err != nil {
			t.errors++
			if t.first == nil {
				t.first = err
			}
		} else {
			t.times = append(t.times, time.Since(began))
		}
	}
	return t
}

func summarize(name string, results []workerResult, took time.Duration) benchResult {
	r := benchResult{Operation: name}
	var times []time.Duration
	for _, t := range results {
		times = append(times, t.times...)
		r.Errors += t.errors
		if t.first != nil && r.FirstError == "" {
			r.FirstError = failure.Summary(t.first)
		}
	}
	slices.Sort(times)
	r.Count = len(times)
	r.PerSecond = float64(len(times)) / took.Seconds()
	r.P50, r.P99, r.P999, r.Max = quantile(times, 0.5), quantile(times, 0.99), quantile(times, 0.999), quantile(times, 1)
	return r
}

// quantile returns a quantile of sorted times in milliseconds (nearest rank).
func quantile(sorted []time.Duration, q float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	rank := min(int(q*float64(len(sorted))), len(sorted)-1)
	return float64(sorted[rank]) / float64(time.Millisecond)
}

// cpuSeconds returns the sum of the CPU times on the nodes' metrics pages.
func cpuSeconds(ctx context.Context, network sockets.Network, urls []string) (float64, error) {
	sum := 0.0
	for _, url := range urls {
		page, err := fetchMetricsPage(ctx, network, url)
		if err != nil {
			return 0, failure.New("give --metrics as http://host:port/metrics; metrics.listen in the node's configuration has host and port", "metrics page %s: %w", url, err)
		}
		seconds, err := parseMetric(page, "process_cpu_seconds_total")
		if err != nil {
			return 0, failure.New("give the metrics page of a node", "metrics page %s: %w", url, err)
		}
		sum += seconds
	}
	return sum, nil
}

// maxPage is the largest accepted metrics page in bytes.
const maxPage = 4 << 20

func fetchMetricsPage(ctx context.Context, network sockets.Network, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{DialContext: network.DialFunc, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server answered %s", response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxPage))
}

// parseMetric returns the value of a metric without labels from a page in Prometheus's text format.
func parseMetric(page []byte, name string) (float64, error) {
	for line := range strings.Lines(string(page)) {
		if value, found := strings.CutPrefix(line, name+" "); found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("the page has no metric %s", name)
}

func showResults(c *session.Client, results []benchResult) error {
	return c.Show(results, func(t *output.Table) {
		t.Row("OPERATION", "COUNT", "ERRORS", "PER SECOND", "P50 MS", "P99 MS", "P99.9 MS", "MAX MS", "SERVER CPU US/OP", "FIRST ERROR")
		for _, r := range results {
			cpu := "unknown"
			if r.CPU != nil {
				cpu = fmt.Sprintf("%.0f", *r.CPU)
			}
			t.Row(r.Operation, r.Count, r.Errors, fmt.Sprintf("%.0f", r.PerSecond), fmt.Sprintf("%.2f", r.P50), fmt.Sprintf("%.2f", r.P99),
				fmt.Sprintf("%.2f", r.P999), fmt.Sprintf("%.2f", r.Max), cpu, r.FirstError)
		}
	})
}
