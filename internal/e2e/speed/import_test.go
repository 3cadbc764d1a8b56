//go:build e2e

package speed_test

import (
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/internal/testkit/programs"
)

// TestImport measures "credential import --from-vault" with its comparison, from a real Vault into three nodes.
func TestImport(t *testing.T) {
	vault, cluster := programs.StartVault(t), newCluster(t, 3, "")
	cluster.Env = append(cluster.Env, programs.VaultEnv(t.TempDir(), vault.Address, vault.Token)...)
	r := &table{title: "Import from Vault", columns: []string{"secrets", "first run, s", "of the first", "second run, s"}}
	sizes, seconds := []int{shortOrLong(10, 1000), shortOrLong(100, 10_000)}, map[int][]float64{}
	for _, size := range sizes {
		var writers errgroup.Group
		writers.SetLimit(2)
		for i := range size {
			writers.Go(func() error {
				_, err := vault.TryCall("POST", fmt.Sprintf("secret/data/of-%d/team-%d/app-%d", size, i/100, i), fmt.Sprintf(`{"data": {"password": "%032d", "port": 5432}}`, i))
				return err
			})
		}
		expectNoError(t, writers.Wait())
		for range 2 {
			began := time.Now()
			cluster.Run(t, "credential", "import", "--from-vault", fmt.Sprint("secret/of-", size), "--namespace", fmt.Sprint("of-", size))
			seconds[size] = append(seconds[size], time.Since(began).Seconds())
		}
		r.add(fmt.Sprint(size), formatNumber(seconds[size][0]), formatNumber(seconds[size][0]/seconds[sizes[0]][0]), formatNumber(seconds[size][1]))
	}
	r.publish(t)
}
