package migrate_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/migrate"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A bot that may not sign a request in the old program must not be able to send it through the gateway instead.
func TestForbiddenSignatureIsForbiddenAtTheGateway(t *testing.T) {
	const text = `permit (principal, action, resource);
@id("no-withdrawals")
forbid (principal, action == Action::"credential.sign", resource) when { context.class == "withdraw" }; // a comment without a line end`
	db, _ := keystoretest.Open(t)
	storeOldRecords(t, db)
	key := kv.K("policy", "trading", "bots")
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, key, map[string]string{"text": text}) }))
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	must(t, migrate.NewRecords(migrate.Config{Dir: t.TempDir(), Migrated: true, DB: db, Clock: time.Now, Logger: slog.New(slog.DiscardHandler)}).Run(ctx))

	policies := policy.New(db, slog.New(slog.DiscardHandler))
	must(t, policies.Reload(ctx))
	trading := identity.MustName("trading")
	for _, action := range []policy.Action{policy.CredentialSign, policy.CredentialUse} {
		for class, want := range map[string]bool{"withdraw": false, "trade": true} {
			got := policies.Current().Decide(policy.Request{
				Principal: identity.Principal{Kind: identity.Workload, Namespace: trading, Name: identity.MustName("bot")},
				Action:    action,
				Resource:  policy.Resource{Type: policy.Credential, Namespace: trading, Name: identity.MustName("binance")},
				Context:   map[string]any{"broker": "binance", "host": "api.binance.com", "method": "POST", "class": class},
			})
			if got.Allow != want {
				t.Errorf("%s of the class %s: got %+v, want allowed: %t", action, class, got, want)
			}
		}
	}
}
