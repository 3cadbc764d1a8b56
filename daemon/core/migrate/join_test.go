package migrate_test

import (
	"strings"
	"testing"

	"warder/daemon/core/migrate"
	"warder/daemon/core/problem"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestNoNodeJoinsBeforeAllMembersAreMigrated(t *testing.T) {
	db, _ := keystoretest.Open(t)
	putMember := func(node, record string) {
		must(t, db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("seal-member", node), []byte(record)); return nil }))
	}
	join := func(node string) error {
		return db.View(t.Context(), func(tx *kv.Tx) error { return migrate.CheckJoin(tx, node) })
	}
	putMember("one", `{"node":"one","tls":{"key":"01"}}`)
	putMember("two", `{"node":"two"}`)
	err := join("three")
	if kind, _ := problem.KindOf(err); !kind.Public || !strings.Contains(err.Error(), "node two") || !strings.Contains(kind.Hint, "start and unseal") {
		t.Errorf("got %v with the hint %q; want a refusal that names the node and the step", err, kind.Hint)
	}
	must(t, join("two")) // it repeats a join that has failed
	putMember("two", `{"node":"two","tls":{"key":"02"}}`)
	must(t, join("three"))
}
