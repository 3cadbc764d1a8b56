//go:build e2e

package awskms_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"warder/internal/kmsnames"
	"warder/internal/testkit/localkms"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
)

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	response, err := m.Do(r)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer response.Body.Close()
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(w, response.Body) // the node may have stopped
}

// TestSetupWithStaleResponses runs the real commands and nodes. One response in ten about a young key is stale.
//
//suite:short-full
func TestSetupWithStaleResponses(t *testing.T) {
	for run := range uint64(20) {
		t.Run(fmt.Sprint(run), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seedtest.Seed(t), run)) //nolint:gosec // a run must be repeatable
			m := &mock{aliases: map[string]mockAlias{}, policy: kmsnames.Policy(testcluster.TrustDomain, []string{"n1", "n2", "n3"})}
			m.isStale = func(string) bool { return random.IntN(10) == 0 }
			server := httptest.NewServer(m)
			t.Cleanup(server.Close)
			env, backups := localkms.Env(server.URL), t.TempDir()
			c := testcluster.StartNodes(t, testcluster.Options{
				RoundTrip: "200ms",
				Prepare:   func(_ testing.TB, _ int, n *testcluster.Node) { n.Env = env },
				Config: func(testing.TB, *testcluster.Node) string {
					return fmt.Sprintf("hsm: {aws_kms: {region: eu-west-1, endpoint: %q}}\nbackup: {destination: %q}\n", server.URL, backups)
				},
			})
			c.Env = env
			via := `sh -c 'shift 2; exec "$0" "$@"' ` + c.Nodes[0].Program + " {node}"
			socket := strings.Replace(c.Nodes[0].Socket(), "/n1/", "/{node}/", 1)
			c.Run(t, "setup", "--cluster", "--via", via, "--node-socket", socket, "--shares", c.Dir+"/shares", "n1", "n2", "n3")
			c.Run(t, "hsm", "check", "--kms-region=eu-west-1", "--kms-endpoint", server.URL, "--trust-domain", testcluster.TrustDomain, "--node=n1")

			m.mu.Lock()
			defer m.mu.Unlock()
			m.wantKeys(t, append(slices.Repeat([]string{"Enabled"}, 6), "PendingDeletion", "PendingDeletion")...)
			t.Logf("%d of %d responses were stale", m.staleResponses, len(m.calls))
		})
	}
}
