package daemon_test

import (
	"net/http"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestProbesAnswerBeforeAndAfterInit(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Launch(t)
		awaitProbe(t, n, "/healthz", http.StatusOK)
		awaitProbe(t, n, "/readyz", http.StatusServiceUnavailable)
		n.InitCluster(t)
		awaitProbe(t, n, "/healthz", http.StatusOK)
		awaitProbe(t, n, "/readyz", http.StatusOK)
	})
}

// awaitProbe waits until a path on the node's metrics address answers with the status.
func awaitProbe(t *testing.T, n *testnode.Node, path string, want int) {
	t.Helper()
	for deadline := time.Now().Add(testnode.Timeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if response, err := memnet.Client(t).Get("http://" + n.Config.Metrics.Listen + path); err == nil {
			response.Body.Close()
			if response.StatusCode == want {
				return
			}
		}
	}
	t.Fatalf("%s does not answer %d\n%s", path, want, n.Output)
}
