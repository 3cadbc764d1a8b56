package daemon_test

import (
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestRemovalsOfAccessFailForAnUnreachedNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f.Warder(storeKey)
		f.Warder("limit set shop/main --symbols BTC/USDT --max-position 1000 --without-quorum 1h")
		f.Warder("identity create workload:shop/gone")
		f.Warder("identity create workload:shop/web")
		f.Warder("export $DIR/config shop")
		editConfig(f.Fixture, "shop/workloads/gone.yaml", "")
		_, id, _ := strings.Cut(f.Warder("lease create shop/main"), "lease")
		id = strings.Fields(id)[0]
		f.Check(f.Runs[f.Nodes[2]].End())

		for _, command := range []string{
			"token revoke " + id, "lease revoke " + id, applyConfig + " --prune", "identity revoke workload:shop/web --yes",
		} {
			f.WantExit(2, command, "is stored, but node three was not reached", "!node two")
		}
		f.Warder("identity show workload:shop/gone", "disabled")
	})
}
