package daemon_test

import (
	"crypto/rsa"
	"crypto/x509"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/rocatest"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestNoClusterIsSealedWithROCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "one")}
		f.Node.ChangeProgram = func(p *daemon.Program) { p.NewRSAKey = rocatest.NewKey }
		f.Node.Launch(t)
		f.Node.SocketClient(t)
		f.Fails("operator init --socket $SOCKET", "CVE-2017-15361", "firmware")
	})
}

func TestExistingROCAKeyIsAFault(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db atomic.Pointer[kv.DB]
		probe := daemon.Feature{Name: "probe", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList}}
		probe.New = func(n *feature.Node) feature.Parts {
			db.Store(n.DB)
			return feature.Parts{}
		}
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{probe}}
		f.StartEmptyNode("one")
		f.Warder("operator init --socket $SOCKET")
		restart := func(newKey func() (*rsa.PrivateKey, error)) {
			f.Check(f.Run.End())
			f.Node.ChangeProgram = func(p *daemon.Program) { p.NewRSAKey = newKey }
			f.Run = f.Node.Launch(t)
			f.Node.AwaitReady(t)
		}
		var generated atomic.Int32
		restart(func() (*rsa.PrivateKey, error) {
			generated.Add(1)
			return rocatest.NewKey()
		})
		f.Warder("operator rotate root --yes --no-wait")
		time.Sleep(20 * time.Second)
		if generated.Load() != 1 {
			t.Errorf("the token has generated %d keys", generated.Load())
		}
		f.Warder("operator status", "waiting for +one")
		restart(hsmtest.NewRSAKey) // with new firmware
		f.Await("operator status", "phase +done")

		key, err := rocatest.NewKey()
		f.Check(err)
		f.Check(db.Load().Update(t.Context(), func(tx *kv.Tx) error { // as an earlier release has admitted it
			members, err := seal.Members(tx)
			f.Check(err)
			members[0].Root.Public, _ = x509.MarshalPKIXPublicKey(key.Public())
			return kvjson.Put(tx, kv.K("seal-member", "one"), members[0])
		}))
		out, _, _ := f.Try("diagnose", "")
		f.Match("diagnose", out, []string{`fault \(hsm\).*node one.*CVE-2017-15361`})
		f.Says("status", "CVE-2017-15361")
		f.Fails("operator rotate root --yes", "CVE-2017-15361")
	})
}
