package migrate_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/migrate"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func storeOldRecords(t *testing.T, db *kv.DB) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	must(t, err)
	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	anchor, err := (&verify.Anchor{Origin: verify.Origin{Node: "one"}, Size: 7, Time: time.Now()}).MarshalBinary()
	must(t, err)
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		for i := range 40 { // more than one batch
			tx.Put(kv.K("identity", "system", "operator", fmt.Sprint("o", i)),
				fmt.Appendf(nil, `{"principal":"operator:system/o%d","keys":["%064x"],"epoch":1,"state":"active"}`, i, i))
		}
		tx.Put(kv.K("seal", "owed"), []byte(`{"evicted":"two"}`))
		tx.Put(kv.K("seal-join-token", "id"), []byte(`{"node":"three"}`))
		tx.Put(kv.K("audit-anchor", "one", "0000000000000000", "7"), anchor)
		tx.Put(kv.K("policy", "a", "foreign"), []byte(`{"text":"permit (principal in Namespace::\"b\", action, resource);"}`))
		return kvjson.Put(tx, kv.K("pki", "authority"), map[string]any{"roots": []map[string][]byte{{"certificate": certificate, "key": key}}})
	}))
}

func TestRecordsSurviveACrashAtEveryStep(t *testing.T) {
	db, log := keystoretest.Open(t)
	storeOldRecords(t, db)
	config := migrate.Config{Dir: t.TempDir(), Migrated: true, DB: db, Clock: time.Now, Logger: slog.New(slog.DiscardHandler)}
	kept := filepath.Join(config.Dir, migrate.KeptFolder)
	must(t, os.Mkdir(kept, 0o700))
	crashes := 0
	for ; migrate.NewRecords(config).Check() != nil; crashes++ {
		for _, fault := range []keystoretest.Fault{keystoretest.NotDone, keystoretest.DoneButFailed} {
			ctx, crash := context.WithCancel(t.Context())
			log.FailNext(fault)
			config.DB = kv.New(db.Store(), crashAfterProposal{log, crash}, log.Keys())
			must(t, migrate.NewRecords(config).Run(ctx))
			crash()
			if _, err := os.Stat(kept); err != nil && migrate.NewRecords(config).Check() != nil {
				t.Fatalf("after %d crashes, the copy of the old files is gone, but the records are not converted", crashes)
			}
		}
		if crashes > 20 {
			t.Fatal("the migration makes no progress")
		}
	}
	if crashes == 0 {
		t.Fatal("Check accepts old records")
	}
	config.DB = db
	for _, crash := range []string{"before", "during"} {
		must(t, migrate.NewRecords(config).Run(t.Context()))
		if left, err := os.ReadDir(config.Dir); len(left) > 0 || err != nil {
			t.Errorf("after a crash %s the deletion of the old files, %v is still there: %v", crash, left, err)
		}
		must(t, os.MkdirAll(filepath.Join(kept+".partial", "state"), 0o700))
	}
	trust, err := pki.NewAuthority(db, "test", time.Now).Trust(t.Context())
	if err != nil || trust.Issuer.MaxPathLen != 3 {
		t.Errorf("the authority permits no cross-certificates: %v", err)
	}
	must(t, db.View(t.Context(), func(tx *kv.Tx) error {
		operators, err := registry.ListTx(tx, identity.MustName("system"), identity.Operator)
		must(t, err)
		documents, err := tx.Counter(kv.K("policy-quota", "a", "documents"))
		must(t, err)
		on, err := upgrade.Enabled(tx, "account-limits")
		if len(operators) != 40 || documents != 1 || !on || err != nil {
			t.Errorf("%d operators, %d policies in the quota, feature on: %t, %v", len(operators), documents, on, err)
		}
		for key, want := range map[kv.Key]string{
			kv.K("seal", "pending-rotation"): "two", kv.K("seal-join-token", "id"): `"creator":{"epoch":1`, kv.K("policy", "a", "foreign"): "// permit",
		} {
			if value, _, err := tx.Get(key); !strings.Contains(string(value), want) {
				t.Errorf("%s is %s (%v); want %s in it", key, value, err, want)
			}
		}
		_, err = tx.Watermark(kv.K("audit-latest", "one", "0000000000000000"))
		return err
	}))
}

// crashAfterProposal ends the node's context after each proposal.
type crashAfterProposal struct {
	kv.Log
	crash func()
}

func (l crashAfterProposal) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	defer l.crash()
	return l.Log.Propose(ctx, entry)
}
