package testcluster

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
)

// Metric returns the value of a metric. name includes its labels.
func (n *Node) Metric(t testing.TB, name string) float64 {
	t.Helper()
	response, err := http.Get("http://" + n.Metrics + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(page)) {
		if text, found := strings.CutPrefix(line, name+" "); found {
			value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
			if err != nil {
				t.Fatal(err)
			}
			return value
		}
	}
	t.Fatalf("node %s has no metric %s", n.ID, name)
	return 0
}

// ResidentMemory returns the memory of the process (VmRSS), in bytes. It includes pages of mapped files.
func (n *Node) ResidentMemory(t testing.TB) int64 { return readMemoryStat(t, n.PID(), "VmRSS:") }

// AnonymousMemory returns the memory of the process without mapped files (RssAnon), in bytes. The kernel can free pages of
// mapped files at any time.
func (n *Node) AnonymousMemory(t testing.TB) int64 { return readMemoryStat(t, n.PID(), "RssAnon:") }

// readMemoryStat reads a field of /proc/PID/status, which is in KiB.
func readMemoryStat(t testing.TB, pid int, field string) int64 {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), field)
	words := strings.Fields(rest)
	if len(words) == 0 {
		t.Fatalf("no field %s in %s", field, status)
	}
	kib, err := strconv.ParseInt(words[0], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return kib << 10
}

// Memory returns the highest resident memory that a process has had (VmHWM), and its present memory without mapped files, in bytes.
func Memory(t testing.TB, pid int) (highest, anonymous int64) {
	return readMemoryStat(t, pid, "VmHWM:"), readMemoryStat(t, pid, "RssAnon:")
}
