package secrets_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/daemon"
	"warder/daemon/core/backup"
	"warder/daemon/core/feature"
	"warder/daemon/core/inventory"
	"warder/daemon/core/kvread"
	"warder/daemon/core/upgrade"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestUpgradeCheckNamesTheStepsThatApply(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db *kv.DB
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
			Name: "store", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts { db = n.DB; return feature.Parts{} },
		}}}
		f.StartEmptyNode("one")
		f.Warder("operator init --socket $SOCKET")
		holdBefore := func(name, release string) {
			state, _, err := kvread.Find[upgrade.State](t.Context(), db, upgrade.StateKey())
			f.Check(err)
			state.Hold, state.Features = release, state.Features[:slices.Index(version.Current().FeatureNames(), name)]
			f.Check(db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, upgrade.StateKey(), state) }))
		}
		f.Warder("identity create workload:shop/web --out $DIR/web")
		c, err := client.Dial(programFixture{f}.configOf("web"))
		f.Check(err)
		defer c.Close()
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		for secret, programs := range map[string][]string{
			"shop/shared": {"web", "web"}, "shop/file": {"agent secrets"}, "shop/pods": {"agent kubernetes"}, "shop/unused": nil,
		} {
			f.Warder("secret put " + secret + " --generate a")
			f.Warder("secret allow " + secret + " workload:shop/web")
			for _, program := range programs {
				config := client.SecretStoreConfig{Names: []string{secret}, Consumer: &client.ConsumerConfig{Program: program}}
				store, err := client.NewSecretStore(t.Context(), c, config)
				f.Check(err)
				running.Go(func() { store.Run(ctx, nil) })
			}
		}
		time.Sleep(time.Minute)
		f.Warder("upgrade check", "!notice")

		holdBefore(version.Release080, "0.7.0")
		f.Warder("upgrade check", "share these secrets: shop/shared\n.*one at a time", "to Kubernetes: shop/pods\n",
			"use these secrets: shop/file, shop/pods, shop/shared\n.*previous files", "!rotates",
			"!0.7.0 in the changelog", "!bots", "!protects", "!shares", "!cannot check")

		holdBefore(version.Release070, "0.6.0")
		f.Warder("upgrade check", "follow these secrets: shop/file, shop/pods, shop/shared\n.*identity revoke")
	})
}
