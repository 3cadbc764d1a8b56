package daemon_test

import (
	"net/http"
	"testing"
	"time"
)

func TestProbesAnswerBeforeAndAfterInit(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, "one")
	n.launch(t)
	n.awaitProbe(t, "/healthz", http.StatusOK)
	n.awaitProbe(t, "/readyz", http.StatusServiceUnavailable)
	n.initCluster(t)
	n.awaitProbe(t, "/healthz", http.StatusOK)
	n.awaitProbe(t, "/readyz", http.StatusOK)
}

// awaitProbe waits until a path on the node's metrics address answers with the status.
func (n *testNode) awaitProbe(t *testing.T, path string, want int) {
	t.Helper()
	for deadline := time.Now().Add(testTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if response, err := http.Get("http://" + n.cfg.Metrics.Listen + path); err == nil {
			response.Body.Close()
			if response.StatusCode == want {
				return
			}
		}
	}
	t.Fatalf("%s does not answer %d\n%s", path, want, n.output)
}
