package secrets_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// newRolloutFixtureWithStore also returns the node's store.
func newRolloutFixtureWithStore(t *testing.T) (_ programFixture, db *kv.DB) {
	f := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
		Name: "store", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(n *feature.Node) feature.Parts { db = n.DB; return feature.Parts{} },
	}}}
	f.StartEmptyNode("one")
	f.Warder("operator init --socket $SOCKET")
	return newRolloutFixture(f), db
}

// newFixtureWithoutRoom returns a fixture whose namespace has as many groups as it can have.
func newFixtureWithoutRoom(t *testing.T) programFixture {
	f, db := newRolloutFixtureWithStore(t)
	ids := make([]string, 2000)
	for i := range ids {
		ids[i] = fmt.Sprint("full-", i)
	}
	f.Check(kvwrite.Each(t.Context(), db, ids, 250, func(tx *kv.Tx, id string) error {
		record := map[string]any{"namespace": "shop", "id": id, "names": []string{"shop/other"}}
		return kvjson.Put(tx, kv.K("secret-group", "shop", id), record)
	}))
	return f
}

//suite:slow
func TestReplicasWithoutAGroupOnlyTakeTurns(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixtureWithoutRoom(t)
		servers := f.startServers(2, underExec+"--spread 20s")
		time.Sleep(15 * time.Second)
		f.set("update shop/app", "host", "crash")
		time.Sleep(time.Minute)
		expectHosts(t, servers, "one crash one", "one crash one")
		f.Fails(waitForApp, "2 of 2")

		f.set("update shop/app", "host", "two")
		f.Warder(waitLong)
		expectHosts(t, servers, "one crash one two", "one crash one two")
		if gap := servers[0].last().at.Sub(servers[1].last().at).Abs(); gap < time.Second {
			t.Errorf("the replicas have restarted within %s", gap)
		}
	})
}

func TestReplicaWithoutAGroupReturnsToNoDestroyedVersion(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixtureWithoutRoom(t)
		servers := f.startServers(1, underExec+withReady)
		time.Sleep(15 * time.Second)
		f.tryHost(servers, "sick")
		f.Warder("secret destroy shop/app 1 --yes")
		time.Sleep(time.Minute)
		expectHosts(t, servers, "one sick")
	})
}

func TestStoredTrialBlocksUntilItsFailureIsForgotten(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, db := newRolloutFixtureWithStore(t)
		f.startServers(1, underExec)
		f.Warder(waitLong)
		secret, _ := credential.ParseHandle("shop/app")
		web := identity.Principal{Kind: identity.Workload, Namespace: secret.Namespace, Name: identity.MustName("web")}
		f.Check(db.Update(t.Context(), func(tx *kv.Tx) error { // as release 0.8.0 has stored it
			stored, err := credential.Read(tx, secret)
			if err != nil {
				return err
			}
			version := consumer.Version{Number: 1, Stored: stored.Active().Created.UnixNano()}
			failures := json.RawMessage(`[{"id":"gone","host":"node-7","cause":"exit code 3","time":"2000-01-01T00:00:00Z"}]`)
			return kvjson.Put(tx, kv.K("secret-trial", "shop", "app", web.String()), map[string]any{
				"secret": secret, "identity": web, "version": version,
				"programs": map[string]any{"web": map[string]any{"version": version, "failures": failures}},
			})
		}))
		f.Fails(waitForApp, "node-7", "exit code 3")
		f.Warder("rotation forget shop/app failed")
		f.Warder(waitForApp)
	})
}
