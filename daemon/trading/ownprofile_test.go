package trading_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/exchange/profile"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestStoredProfileWithMistakeIsNamed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db atomic.Pointer[kv.DB]
		f := testnode.NewBackupFixture(t, daemon.Feature{
			Name: "database", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts {
				db.Store(n.DB)
				return feature.Parts{}
			},
		})
		const correct = `{name: shop, title: Shop, hosts: [shop.example.com], secret_fields: {api_key: utf8}, clock: {unit: s, window: 30s},
 schemes: [{name: key, signature_covers: [], place: [{at: "header:Key", value: "cred('api_key')"}]}],
 attributes: {order: {refuse: [{if: "on('margin')", because: no margin}]}}, refusals: [{status: 403, body: '"{message}"'}],
 endpoints: [{methods: [POST], paths: [/order], class: trade, effect: increases, value: none, attributes: order, params: margin}]}`
		mistaken := strings.Replace(correct, "on('margin')", "on('margn')", 1)
		f.WriteFile("shop.yaml", []byte(mistaken))
		f.Fails("exchange put $DIR/shop.yaml", "attributes: order: refuse 1: if", "did you mean margin")
		if _, stderr, code := f.Try("exchange check $DIR/shop.yaml", ""); code == 0 || !strings.Contains(stderr, "did you mean margin") {
			t.Errorf("exchange check has the exit code %d, and says: %s", code, stderr)
		}

		// These are the records with which release 0.2.0 stores the file.
		f.Check(db.Load().Update(t.Context(), func(tx *kv.Tx) error {
			if err := kvjson.Put(tx, kv.K("exchange-profile-file", "shop", "1"), map[string]string{"text": mistaken}); err != nil {
				return err
			}
			return kvjson.Put(tx, kv.K("exchange-profile", "shop"), profile.History{Name: "shop", Last: 1, Versions: []profile.Version{{Number: 1, Digest: profile.Digest(mistaken)}}})
		}))
		f.Warder("credential put shop --profile shop@1 --field api_key=env:KEY")
		f.Warder("exchange show shop@1", "problem .*did you mean margin")
		names := func(patterns ...string) {
			t.Helper()
			for _, command := range []string{"diagnose", "upgrade check"} {
				stdout, stderr, _ := f.Try(command, "") // other findings decide the exit code
				f.Match(command, stdout+stderr, patterns)
			}
		}
		names("profile shop@1", "warder exchange show shop@1", "warder credential set-profile")

		f.Pipe(correct, "exchange put -")
		f.Warder("credential set-profile shop shop@2")
		f.Warder("exchange delete shop@1 --yes")
		names("!shop@")

		f.Pipe(strings.Replace(correct, "title: Shop,", "title: Shop, controls: [no-borrowing],", 1), "exchange put -")
		f.Warder("credential set-profile shop shop@3")
		f.Warder("limit set shop --no-borrowing")
		f.Fails("credential set-profile shop shop@2", "nothing was changed.*whether an order borrows")
		f.Warder("credential show shop", "shop@3")
	})
}

func TestRestoreKeepsStoredProfilesAndPins(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		for _, host := range []string{"one", "two", "three"} {
			f.Pipe("extends: binance\nhosts: [{name: "+host+".example.com, like: api.binance.com}]\n", "exchange put -")
		}
		for _, name := range []string{"moved", "untouched"} {
			f.Warder("credential put " + name + " --profile binance@1 --field api_key=env:KEY --field secret=env:KEY")
		}
		old := f.BackUp("", "full")
		f.Warder("credential set-profile moved binance@2")
		f.Warder("exchange delete binance@3 --yes")
		f.BackUp("", "incremental")
		f.LoseDisk()

		restore := "backup restore --original-is-gone " + old + " --socket $SOCKET --from $DIR/backups --yes"
		f.Fails(restore, "--undo-revocations", "!untouched", "default/moved was moved from the profile binance@1 to binance@2", "profile binance@3 was deleted")
		f.Warder(restore + " --undo-revocations")
		f.Warder("credential show moved", "binance@1")
		f.Warder("exchange show binance@1", "one.example.com", "default/moved default/untouched")
		f.Warder("exchange show binance@3 --file", "three.example.com")
	})
}
