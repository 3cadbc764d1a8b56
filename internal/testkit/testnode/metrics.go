package testnode

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/internal/testkit/memnet"
)

// AuditRecords returns how many requests have a separate audit record. It reads the metrics, because that leaves no audit record.
func (n *Node) AuditRecords(t testing.TB) int {
	t.Helper()
	records, _ := n.AuditCounts(t)
	return records
}

// CountedRefusals returns how many refused requests of unknown callers were counted.
func (n *Node) CountedRefusals(t testing.TB) int {
	t.Helper()
	return n.Metric(t, "warder_audit_unknown_callers_total")
}

// RecordedOrCounted returns how many requests have a separate audit record or were counted.
func (n *Node) RecordedOrCounted(t testing.TB) int {
	t.Helper()
	records, refusals := n.AuditCounts(t)
	return records + refusals
}

// AuditCounts returns AuditRecords and CountedRefusals. It asks the log, because tests count after each request, and a page of metrics is dear.
func (n *Node) AuditCounts(testing.TB) (records, refusals int) {
	own, shared := n.audit.Load().RequestCounts()
	return int(own), int(shared)
}

// auditProbe is a feature that only finds the node's audit log.
func (n *Node) auditProbe() daemon.Feature {
	return daemon.Feature{
		Name: "testnode", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(node *feature.Node) feature.Parts {
			n.audit.Store(node.Audit)
			return feature.Parts{}
		},
	}
}

// Metric returns the value of a metric without labels.
func (n *Node) Metric(t testing.TB, name string) int {
	t.Helper()
	return MetricValue(t, n.Metrics(t), name)
}

func MetricValue(t testing.TB, page, name string) int {
	t.Helper()
	count, err := strconv.ParseFloat(MetricText(t, page, name), 64)
	if err != nil {
		t.Fatal(err)
	}
	return int(count)
}

// RequestsTotal returns how many requests the metrics have counted.
func (n *Node) RequestsTotal(t testing.TB) int {
	t.Helper()
	sum := 0.0
	for line := range strings.Lines(n.Metrics(t)) {
		if !strings.HasPrefix(line, "warder_requests_total{") {
			continue
		}
		count, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " "):]), 64)
		if err != nil {
			t.Fatal(err)
		}
		sum += count
	}
	return int(sum)
}

func (n *Node) Metrics(t testing.TB) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s/metrics", n.Config.Metrics.Listen), nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept-Encoding", "identity") // some tests read the page after every request, and compression is slow
	response, err := memnet.Client(t).Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// MetricText returns the value of a metric, as the metrics page shows it.
func MetricText(t testing.TB, page, name string) string {
	t.Helper()
	_, after, found := strings.Cut(page, "\n"+name+" ")
	if !found {
		t.Fatalf("the metrics page has no %s", name)
	}
	text, _, _ := strings.Cut(after, "\n")
	return text
}
