package daemon_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

const (
	applyConfig = "apply $DIR/config --yes"
	permitAll   = `permit (principal in Group::"system/admins", action, resource);`
	noneDone    = "!(?m)^done:"
	storeKey    = "credential put shop/main --profile binance --field api_key=env:KEY --field secret=env:KEY"
)

// editConfig writes pairs of path and text into the folder config. An empty text removes the file.
func editConfig(f *testnode.Fixture, pairs ...string) {
	f.T.Helper()
	for i := 0; i < len(pairs); i += 2 {
		path := filepath.Join(f.Dir, "config", pairs[i])
		if pairs[i+1] == "" {
			f.Check(os.RemoveAll(path))
			continue
		}
		f.Check(os.MkdirAll(filepath.Dir(path), 0o700))
		f.Check(os.WriteFile(path, []byte(pairs[i+1]), 0o600))
	}
}

// expectExit runs a command that must have an exit code, and returns all its output.
func expectExit(f *testnode.Fixture, want int, command string, patterns ...string) string {
	f.T.Helper()
	stdout, stderr, code := f.Try(command, "")
	if code != want {
		f.T.Fatalf("warder %s: exit code %d, want %d\n%s%s", command, code, want, stdout, stderr)
	}
	f.Match(command, stdout+stderr, patterns)
	return stdout + stderr
}

func readFolder(f *testnode.Fixture, name string) map[string]string {
	files, folder := map[string]string{}, os.DirFS(filepath.Join(f.Dir, name))
	f.Check(fs.WalkDir(folder, ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path] = f.ReadFile(filepath.Join(name, path))
		}
		return err
	}))
	return files
}

//suite:slow
func TestExportAppliesToANewCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		old, stub, flags := testnode.NewIssuerCommands(t)
		old.WriteFile("policy", []byte("// für alle\r\n"+`permit (principal in Group::"shop/web", action == Action::"credential.use", resource);`))
		const createCA = "device ca create shop/devices --subject CN=devices --custody sealed"
		for _, command := range []string{
			storeKey, createCA, "identity create workload:shop/con --group web,007", "identity create workload:shop/gone", "identity create device:shop/gateway",
			"identity create operator:system/alice --group admins", "policy put shop/web $DIR/policy",
			"issuer add ci --preset github-actions --identity workload:shop/con --require repository_id=74 --require ref=refs/heads/main" + flags,
			"issuer add gone --preset jwt --identity workload:shop/gone --require sub=a --single-use=false --ttl 5m" + flags, "identity disable workload:shop/gone --yes",
			"issuer add google --preset oidc --client-id warder --public-client-secret " + testnode.CanarySecret + flags, "issuer link sso operator:system/alice alice@example.com",
			"limit set shop/main --symbols BTC/USDT,ETHUSDT --max-position 1000.50 --value-per-day 5000 --price-range ETHUSDT=1-2 --without-quorum 1h",
			"limit set shop/main --identity workload:shop/con --orders-per-second 5",
			"device profile put shop/meters --issuer devices --group meters --manufacturer $DIR/issuer.pem", "device token shop/meter --profile meters",
		} {
			old.Warder(command)
		}
		old.Warder("export $DIR/config system shop", "shop/workloads/_con.yaml", "shop/devices/gateway.yaml", "!devices/meter")
		old.Warder("apply $DIR/config --prune --check", `\Ano changes\n\z`)
		files := readFolder(old, "config")

		fresh := testnode.NewFixtureWithIssuers(t)
		for path, text := range files {
			old.Match(path, text, []string{"!" + testnode.CanarySecret})
			editConfig(fresh, path, text)
		}
		expectExit(fresh, 1, applyConfig, "WARDER_CLIENT_SECRET_GOOGLE is not set")
		const google = "system/issuers/google.yaml"
		editConfig(fresh, google, strings.Replace(files[google], "WARDER_CLIENT_SECRET_GOOGLE", "KEY", 1))
		expectExit(fresh, 2, applyConfig, "warder credential put shop/main", "warder device ca create shop/devices", noneDone)
		fresh.Warder(storeKey)
		fresh.Warder(createCA)
		expectExit(fresh, 3, "apply $DIR/config --check", "create policy shop/web", "!für alle", noneDone)
		expectExit(fresh, 1, "apply $DIR/config", "--yes", noneDone)
		fresh.Warder(applyConfig, `(?s)done: create workload shop/con.*done: create limit.*done: create policy.*done: create issuer.*done: create link`, "skip issuer shop/gone")
		fresh.Warder(applyConfig+" --prune", "no changes")
		fresh.Warder("export $DIR/copy system shop")
		if delete(files, "shop/issuers/gone.yaml"); !maps.Equal(readFolder(fresh, "copy"), files) {
			t.Errorf("the new cluster exports\n%v\nand the old one\n%v", readFolder(fresh, "copy"), files)
		}

		// Other spellings and stated defaults are no difference, and an export keeps them.
		editConfig(old,
			"shop/workloads/_con.yaml", "# ours\r\ngroups: [web, 007]\r\nstate: active\r\n", "README.md", "text", ".git/config", "text",
			"shop/limits/main.yaml", `{symbols: [BTC/USDT, ETHUSDT], max_position: 1000.500, without_quorum: 60m, dead_man: 0s, observe: false,
  sell_in_doubt: true, bound_market_entries: true,
  rates: [{kind: value-per-day, limit: 5000.0}], symbol_limits: [{symbol: ETHUSDT, min_price: 1, max_price: 2}]}`,
			"shop/issuers/ci.yaml", strings.Replace(files["shop/issuers/ci.yaml"], "keys_url: "+stub.KeysURL, "ttl: 15m\nsingle_use: true", 1))
		old.Warder("apply $DIR/config --check")
		editConfig(old, "shop/policies/stale.cedar", permitAll, "shop/workloads/gone.yaml", "{}", "shop/notes.txt", "mine", "bank/policies/other.cedar", permitAll)
		expectExit(old, 1, "export $DIR/config shop", "--yes", "stale.cedar", "gone.yaml")
		expectExit(old, 0, "export $DIR/config shop --yes", "deleted +shop/policies/stale.cedar", "replaced +shop/workloads/gone.yaml", "no object: shop/notes.txt", "!_con|limits|issuers|other")
		old.Match("export", old.ReadFile("config/shop/notes.txt")+old.ReadFile("config/bank/policies/other.cedar")+old.ReadFile("config/shop/workloads/_con.yaml"), []string{"mine.*# ours"})
		outside := t.TempDir()
		editConfig(old, "shop/notes.txt", "", "bank", "", "shop/policies", "")
		old.Check(os.Symlink(outside, filepath.Join(old.Dir, "config/shop/policies")))
		expectExit(old, 1, "export $DIR/config shop --yes", "escapes")
		editConfig(old, "shop/policies", "")

		// An issuer changes in place, unless the settings are wrong, or its links depend on them.
		editConfig(old, "shop/issuers/ci.yaml", strings.Replace(files["shop/issuers/ci.yaml"], "keys_url: "+stub.KeysURL, "keys: '"+stub.JWKS()+"'", 1))
		old.Warder(applyConfig+" --accept-risks", "RISK: .*exits.* of shop/con", "!sessions", "done: update issuer shop/ci")
		editConfig(old, "system/issuers/sso.yaml", files["system/issuers/sso.yaml"]+"account_claim: name\n")
		expectExit(old, 2, applyConfig+" --accept-risks", "issuer system/sso: .*account claim", noneDone)
		old.Warder("issuer show system/sso", "alice@example.com")
		editConfig(old, "system/issuers/sso.yaml", files["system/issuers/sso.yaml"]+"ttl: 1h\n", "system/links", "")
		old.Warder(applyConfig, "!sessions")
		old.Warder("issuer show system/sso", "alice@example.com", "ttl +1h")
		editConfig(old, "system/issuers/sso.yaml", files["system/issuers/sso.yaml"]+"ttl: 1h\naccount_claim: sub\n")
		expectExit(old, 2, applyConfig+" --accept-risks", "replacing its issuer deletes it")
		editConfig(old, "system/links/sso.operator.system.alice.yaml", "account: alice@example.com")
		expectExit(old, 1, applyConfig, "RISK: ends the issuer's sessions", "--accept-risks")
		old.Warder(applyConfig + " --accept-risks")
		old.Warder("issuer show system/sso", "alice@example.com", "ttl +1h")

		// An old folder brings back no way to sign in.
		old.Warder("identity revoke workload:shop/con --yes")
		old.Warder("issuer remove shop/ci --yes")
		expectExit(old, 1, applyConfig, "was once revoked", noneDone)
		old.Warder("identity disable workload:shop/con --yes")
		expectExit(old, 2, applyConfig+" --accept-risks", "warder identity enable workload:shop/con", noneDone)
	})
}

func TestApplyRefusesWrongFolders(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		editConfig(f, "shop/policies/.keep", "-")
		expectExit(f, 1, applyConfig+" --prune", "has no objects")
		editConfig(f, "shop/workloads/web.yaml", "{}")
		for _, wrong := range [][3]string{
			{"shop/polices/web.cedar", permitAll, "belong to no object"}, {"shop/workloads/web.yml", "{}", "belong to no object"},
			{"shop/workloads/Db.yaml", "{}", "belong to no object"}, {"web.yaml", "{}", "belong to no object"},
			{"shop/workloads/db.yaml", "\ngroup: [a]", `db.yaml: line 2: unknown key "group"`}, {"shop/workloads/db.yaml", "# nothing", "is empty"},
			{"shop/workloads/db.yaml", "groups: [a]\ngroups: [b]", "twice"}, {"shop/workloads/db.yaml", "{}\n---\n{}", "several"},
			{"shop/workloads/db.yaml", "groups: [A]", "not a name"}, {"shop/policies/web.cedar", "permit (", "web.cedar"},
			{"shop/limits/main.yaml", "max_position:", "cannot be empty"}, {"shop/limits/main.yaml", "max_position: 0", "above 0"},
			{"shop/limits/main.yaml", "observe: no", "true or false"}, {"shop/limits/main.yaml", "rates: [{kind: value-per-week, limit: 1}]", "value-per-day"},
			{"shop/limits/main.yaml", "trading_hours: Monday 9:00-17:00 utc", "mon-fri"},
			{"shop/limits/main.yaml", "{symbols: [BTCUSDT], symbol_limits: [{symbol: BTC/USDT, max_price: 1}]}", "spelled as in symbols"},
			{"system/issuers/sso.yaml", "{preset: oidc, public_client_secret: " + testnode.CanarySecret + "}", "env:VARIABLE"},
			{"system/links/sso.operator.system.a.yaml", "account: a", "system/issuers/sso.yaml"},
		} {
			editConfig(f, wrong[0], wrong[1])
			expectExit(f, 1, applyConfig+" --prune", wrong[2], "!"+testnode.CanarySecret)
			editConfig(f, wrong[0], "")
		}
		f.Warder("identity list -n shop", "!web")
	})
}

func TestApplyPrunesAndProtectsBots(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder(storeKey)
		const bounds, limitFile = "symbols: [BTCUSDT, ETHUSDT]\nmax_position: 100\nwithout_quorum: 1h\n", "shop/limits/main.yaml"
		editConfig(f, limitFile, bounds, "shop/workloads/grid.yaml", "groups: [warder-bots]", "shop/workloads/web.yaml", "{}", "shop/workloads/db.yaml", "{}",
			"shop/policies/bot-grid.cedar", `permit (principal == Workload::"shop/grid", action == Action::"credential.use", resource == Credential::"shop/main");`,
			"shop/policies/web.cedar", `permit (principal, action == Action::"token.issue", resource);`, "system/workloads/job.yaml", "{}")
		f.Warder(applyConfig)
		f.Warder("halt --credential shop/main --reason test")
		for text, risk := range map[string]string{
			strings.Replace(bounds, "max_position", "max_order_value", 1): "removes max_position", strings.Replace(bounds, "1h", "0s", 1): "removes without_quorum",
			strings.Replace(bounds, ", ETHUSDT", "", 1): "exits.* tightens symbols", bounds + "no_market_orders: true": "tightens no_market_orders",
			bounds + "symbol_limits: [{symbol: BTCUSDT, min_price: 9}]": "the prices of BTCUSDT", bounds + "observe: true": "no longer enforced",
		} {
			editConfig(f, limitFile, text)
			expectExit(f, 1, applyConfig, "RISK: .*"+risk, "--accept-risks", noneDone)
		}
		editConfig(f, limitFile, strings.Replace(bounds, "100", "50", 1))
		f.Warder(applyConfig, `-max_position: 100\n +\+max_position: 50`, "done")
		f.Warder("status", "(?i)halt")

		editConfig(f, limitFile, "", "shop/workloads/grid.yaml", "", "shop/workloads/db.yaml", "", "shop/policies", "")
		f.Warder(applyConfig, `\Ano changes`)
		expectExit(f, 1, applyConfig+" --prune", "no policies of shop at all", noneDone)
		f.Warder(applyConfig+" --prune --accept-risks", "done: disable workload shop/db", "done: delete policy shop/web", "!done: .*(grid|limit|system)",
			"skip limit shop/main: .*warder bot remove shop/grid", "skip policy system/bootstrap", "skip operator system/.*your identity")
		f.Warder("apply $DIR/config --prune --check")

		// Without its bot, the limit goes after the policy.
		f.Warder("identity disable workload:shop/grid --yes")
		f.Warder(applyConfig+" --prune --accept-risks", "RISK: removes all bounds", "done: delete policy shop/bot-grid\ndone: delete limit shop/main")
	})
}

//suite:slow
func TestApplyNamesEachBotThatItCouldStop(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const (
			use, onMain     = `action == Action::"credential.use"`, `, resource == Credential::"shop/main")`
			grid, group     = `permit (principal == Workload::"shop/grid", ` + use + onMain + ` when { ["read", "trade"].contains(context.class) };`, `permit (principal in Group::"shop/bots", ` + use + onMain + ";"
			token, sign     = `permit (principal is Workload in Namespace::"shop", action == Action::"token.issue", resource);`, `permit (principal, action == Action::"credential.sign", resource) when { principal in Group::"shop/signers" };`
			reveal, anybody = `permit (principal == Workload::"web/app", action == Action::"credential.reveal", resource);`, `forbid (principal, ` + use + `, resource);`
			own, added      = "shop/policies/grid.cedar", "shop/policies/added.cedar"
		)
		files := map[string]string{
			own: grid, "shop/workloads/grid.yaml": "{}", "shop/workloads/dca.yaml": "groups: [bots, blue]", "system/policies/bots.cedar": group,
			"shop/policies/paused.cedar": `forbid (principal in Group::"shop/paused", action, resource);`, "shop/policies/token.cedar": token,
			"shop/policies/sign.cedar": sign, "shop/workloads/old.yaml": "groups: [signers]", "web/workloads/app.yaml": "groups: [a]",
			"web/policies/app.cedar": reveal + testnode.WithoutToken,
		}
		for path, text := range files {
			editConfig(f, path, text)
		}
		f.Warder(applyConfig)
		// Each row has the bots that the risk must name, and the edits.
		for _, row := range [][]string{
			{"shop/dca, shop/grid", added, anybody},
			{"shop/dca, shop/grid", added, `permit (principal, ` + use + `, resource) when { principal.sign_in.age * 1000000000 < 5 };`},
			{"shop/grid", own, strings.Replace(grid, "grid", "gird", 1)},
			{"shop/grid", own, strings.Replace(grid, `, "trade"`, "", 1)},
			{"shop/grid", own, strings.Replace(grid, "main", "other", 1)},
			{"shop/grid", own, ""},
			{"shop/grid", "shop/workloads/grid.yaml", "groups: [paused]"},
			{"shop/grid", "shop/workloads/grid.yaml", "groups: [new]", added, `forbid (principal in Group::"shop/new", action, resource);`},
			{"shop/dca", "shop/workloads/dca.yaml", "{}"},
			{"shop/dca", "shop/workloads/dca.yaml", "{groups: [bots, blue], state: disabled}"},
			{"shop/dca", "system/policies/bots.cedar", reveal},
			{"shop/old", "shop/workloads/old.yaml", "{}"},
			{"shop/dca, shop/grid, shop/old", "shop/policies/token.cedar", ""},
			{"shop/dca, shop/grid", "system/policies/a.cedar", anybody},
			{"", added, `permit (principal, ` + use + `, resource);`},
			{"", added, `forbid (principal, action == Action::"credential.reveal", resource); forbid (principal, action, resource is Key);`},
			{"", added, `forbid (principal, ` + use + `, resource == Credential::"shop/other");`},
			{"", "system/policies/a.cedar", `forbid (principal is Operator, ` + use + `, resource); forbid (principal in Namespace::"web", action, resource);`},
			{"", own, "// ours\n" + `@id("a") ` + strings.Replace(grid, use, `action in [Action::"credential.use", Action::"credential.sign"]`, 1)},
			{"", own, "", added, grid},
			{"", "shop/workloads/dca.yaml", "groups: [bots, green]"},
			{"", "web/policies/app.cedar", anybody, "web/workloads/app.yaml", "state: disabled"},
		} {
			want := "RISK: .*stop the exits.* of " + row[0] + "\n"
			if row[0] == "" {
				want = "!RISK"
			}
			editConfig(f, row[1:]...)
			f.Warder("apply $DIR/config --prune --dry-run --accept-risks", want, "dry run")
			for i := 1; i < len(row); i += 2 {
				editConfig(f, row[i], files[row[i]])
			}
		}

		// The owner of a namespace cannot read the permits in system.
		f.Warder("identity create operator:shop/owner --group owners --out $DIR/owner")
		f.Pipe(`permit (principal in Group::"shop/owners", action, resource in Namespace::"shop");`, "policy put system/shop -")
		const asOwner = applyConfig + " --context $DIR/owner/context.yaml"
		editConfig(f, "system", "", "web", "", "shop/workloads/dca.yaml", "{}")
		f.Warder(asOwner+" --dry-run", "!RISK")
		f.Pipe(strings.Replace(grid, "main", "other", 1), "policy put shop/grid -") // nothing can be traded yet
		f.Pipe(grid, "policy put shop/grid -")
		f.Warder(storeKey)
		expectExit(f, 1, asOwner, "RISK: .*shop/dca", "--accept-risks", noneDone)

		// Single commands refuse a slip too, but no deliberate ending.
		put := func(code int, name, text string, patterns ...string) {
			t.Helper()
			f.WriteFile("text", []byte(text))
			f.WantExit(code, "policy put shop/"+name+" $DIR/text", patterns...)
		}
		const stopsGrid, noWithdrawal = "nothing was changed: .*can stop the exits.* shop/grid", `forbid (principal, ` + use + `, resource)
			when { context.class == "withdraw" };`
		onlyReads := strings.Replace(grid, `, "trade"`, "", 1)
		put(2, "added", strings.Replace(anybody, ";", ` unless { principal in Group::"shop/bots" };`, 1), stopsGrid, "--stop-programs")
		put(2, "added", strings.Replace(anybody, ";", ` when { context has symbol && context.symbol != "BTCUSTD" };`, 1), stopsGrid)
		put(2, "grid", onlyReads, stopsGrid)
		put(2, "grid", onlyReads+noWithdrawal, stopsGrid)
		f.WriteFile("text", []byte(strings.Replace(grid, "credential.use", "credential.sue", 1)))
		f.Fails("policy put shop/grid $DIR/text", "credential.sue")
		f.WantExit(2, "identity groups workload:shop/dca bost", "nothing was changed: .*can stop the exits.* shop/dca")
		f.Warder("identity groups workload:shop/dca blue")
		f.WantExit(2, "identity groups workload:shop/old signers paused", "nothing was changed: .*can stop the exits.* shop/old")
		f.Warder("identity groups workload:shop/old signers paused --stop-programs")
		put(0, "added", noWithdrawal)
		f.WriteFile("text", []byte(onlyReads))
		f.Warder("policy put shop/grid $DIR/text --stop-programs")
		put(0, "grid", anybody)
	})
}

func TestApplyProtectsTheIssuerOfABot(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, flags := testnode.NewIssuerCommands(t)
		f.Warder("identity create workload:shop/grid")
		f.Warder("issuer add grid --preset jwt --identity workload:shop/grid --require sub=a" + flags)
		editConfig(f, "shop/workloads/grid.yaml", "{}")
		f.Warder("apply $DIR/config --prune --dry-run --accept-risks", "delete issuer shop/grid", "!stop the exits")
		editConfig(f, "shop/policies/all.cedar", `permit (principal, action == Action::"credential.use", resource);`)
		f.Warder(applyConfig)
		f.WantExit(1, "apply $DIR/config --prune --dry-run", "stop the exits.* of shop/grid", "--accept-risks")
	})
}

func TestApplyCountsObjectsWithoutAFile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		editConfig(f, "shop/workloads/web.yaml", "{}", "shop/workloads/db.yaml", "{}", "shop/policies/web.cedar", "permit (principal, action, resource is Key);")
		expectExit(f, 0, applyConfig, "!no file")
		editConfig(f, "shop/workloads/db.yaml", "", "shop/policies", "")
		expectExit(f, 0, "apply $DIR/config --dry-run", "no changes", "no file for 2 stored objects.*--prune")
		expectExit(f, 3, "apply $DIR/config --check --format json", `"withoutFile": 2`, `"workload shop/db"`)
		f.Warder(applyConfig + " --prune --accept-risks")
		expectExit(f, 0, "apply $DIR/config --check", "!no file")

		expectExit(f, 1, "export $DIR/config --yes --namespace=", "--namespace is empty")
		for _, namespaces := range []string{"shpo", "system shpo", "--namespace shpo"} {
			expectExit(f, 1, "export $DIR/typo "+namespaces, "namespace shpo has nothing to export", "spelling")
		}
		if _, err := os.Stat(filepath.Join(f.Dir, "typo")); err == nil {
			t.Error("a failed export has created its folder")
		}
		editConfig(f, "gone/policies/old.cedar", permitAll)
		expectExit(f, 0, "export $DIR/config gone --yes", "deleted +gone/policies/old.cedar")
		expectExit(f, 0, "export $DIR/new", "created +system/")
	})
}

func TestApplyCannotLockItsUserOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := testnode.NewIssuerCommands(t)
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		f.Warder("issuer link sso operator:system/ann ann@example.com")
		f.Warder("export $DIR/config system")
		files := readFolder(f, "config")
		refuses := func(command, pattern string, pairs ...string) {
			t.Helper()
			editConfig(f, pairs...)
			expectExit(f, 2, command+" --accept-risks", pattern, "lock you out", noneDone)
			for i := 0; i < len(pairs); i += 2 {
				editConfig(f, pairs[i], files[pairs[i]])
			}
		}
		const asAnn, ann, added = applyConfig + " --context $DIR/ann/context.yaml", "system/operators/ann.yaml", "system/policies/a.cedar"
		const onlyAnn = `forbid (principal == Operator::"system/ann", action == Action::"policy.write", resource)`
		refuses(asAnn, "operator system/ann", ann, "{groups: [admins], state: disabled}")
		refuses(asAnn, "would be denied", ann, "groups: [admin]")
		refuses(asAnn, "policy.write on system/", added, onlyAnn+";")
		refuses(asAnn, "policy.write on system/a ", added, onlyAnn+`when { resource.name == "a" };`)
		refuses(asAnn, "would be denied", added, onlyAnn+`unless { principal.sign_in.method == "oidc" };`)
		refuses(asAnn, "SECOND_FACTOR_REQUIRED", added, `@second_factor("5m") `+onlyAnn+";")
		refuses(asAnn, "would be denied", added, `forbid (principal in Group::"system/staff", action, resource);`, ann, "groups: [admins, staff]")
		refuses(asAnn, "could approve", added, `@approvals("2") `+onlyAnn+";", "system/operators/new.yaml", "groups: [admins]")
		refuses(asAnn, "would be denied", "system/policies/bootstrap.cedar", `permit (principal, action, resource) when { principal.name != "ann" };`)

		key, csr := testnode.NewCSR(t)
		proof := stub.Token("warder", stubissuer.Claims{"sub": "ann", "email": "ann@example.com", "email_verified": true})
		var signedIn struct{ Certificate struct{ ChainPem string } }
		f.Check(json.Unmarshal(f.Node.Post(t, f.Node.Caller(t, nil), "/warder.v1.IssuerService/ExchangeProof",
			fmt.Sprintf(`{"namespace":"system","name":"sso","proof":%q,"csr":%q}`, proof, base64.StdEncoding.EncodeToString(csr))).Body, &signedIn))
		der, err := x509.MarshalPKCS8PrivateKey(key)
		f.Check(err)
		f.WriteFile("session.pem", append(testnode.PEMKey(der), signedIn.Certificate.ChainPem...))
		const inSession, sso, link = applyConfig + " --certificate $DIR/session.pem --key-file $DIR/session.pem", "system/issuers/sso.yaml", "system/links/sso.operator.system.ann.yaml"
		refuses(inSession, "issuer system/sso", sso, strings.Replace(files[sso], "/keys", "/other", 1))
		refuses(inSession, "link system/sso", link, "account: bob@example.com")
		refuses(inSession, "would be denied", added, onlyAnn+`when { principal.sign_in.issuer == "system/sso" };`)
		editConfig(f, sso, "", link, "")
		f.Warder(inSession+" --prune", "skip issuer system/sso", "skip link", "no changes")

		// The order of the names would lock the user out half way.
		editConfig(f, ann, "groups: [owners]", "system/policies/z.cedar", strings.Replace(permitAll, "admins", "owners", 1))
		f.Warder(asAnn, "done: create policy system/z\ndone: update operator system/ann")

		// The owner of a namespace cannot read the policy that permits it everything there.
		f.Warder("identity create operator:shop/owner --group owners --out $DIR/owner")
		f.Pipe(`permit (principal in Group::"shop/owners", action, resource in Namespace::"shop");`, "policy put system/shop -")
		const asOwner = applyConfig + " --context $DIR/owner/context.yaml"
		editConfig(f, "system", "")
		refuses(asOwner, "would be denied", "shop/operators/owner.yaml", "{}")
		refuses(asOwner, "would be denied", "shop/policies/a.cedar", "forbid (principal, action, resource);")
		editConfig(f, "shop/policies/a.cedar", "forbid (principal is Workload, action, resource);")
		f.Warder(asOwner, "done: create policy shop/a")
	})
}

func TestApplyStopsForAnApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/ann --out $DIR/ann")
		editConfig(f, "system/operators/ann.yaml", "groups: [admins]",
			"system/policies/review.cedar", `@approvals("1") forbid (principal, action == Action::"policy.write", resource);`)
		f.Warder(applyConfig)
		editConfig(f, "shop/workloads/web.yaml", "{}", "shop/policies/web.cedar", `permit (principal, action == Action::"token.issue", resource);`)
		stdout, stderr, code := f.Try(applyConfig+" --format json", "")
		var result struct{ Changes []struct{ Done bool } }
		f.Check(json.Unmarshal([]byte(stdout), &result))
		hash := regexp.MustCompile(`"approval":"(\w+)"`).FindStringSubmatch(stderr)
		if code != 2 || hash == nil || len(result.Changes) != 2 || result.Changes[0].Done || result.Changes[1].Done {
			t.Fatalf("exit code %d\n%s%s", code, stdout, stderr)
		}
		expectExit(f, 2, applyConfig, "APPROVAL_REQUIRED", hash[1], noneDone)
		f.Warder("approval approve " + hash[1] + " --yes --context $DIR/ann/context.yaml")
		f.Warder(applyConfig, "done: create workload shop/web\ndone: create policy shop/web")
		editConfig(f, "system/operators/ann.yaml", "{groups: [admins], state: disabled}")
		expectExit(f, 2, applyConfig, "without an administrator", noneDone)

		// The cluster keeps an administrator, but the user would lack approvers.
		editConfig(f, "system/operators/ann.yaml", "groups: [admins]", "system/policies/review.cedar",
			`@approvals("1") forbid (principal == Operator::"system/admin", action == Action::"policy.write", resource in Namespace::"shop");`)
		f.Warder("approval approve " + testnode.PendingHash(t, expectExit(f, 2, applyConfig)) + " --yes --context $DIR/ann/context.yaml")
		f.Warder(applyConfig)
		editConfig(f, "system/operators/ann.yaml", "{groups: [admins], state: disabled}", "shop/workloads/db.yaml", "{}")
		expectExit(f, 2, applyConfig, "lock you out", "could approve")
	})
}

func TestApplyOverwritesNoChangeFromItsWaitForApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		f.Warder("identity create workload:shop/web")
		f.Pipe(`@approvals("1") forbid (principal == Operator::"system/admin", action == Action::"policy.write", resource);`,
			"policy put system/review -")
		const asAnn = " --context $DIR/ann/context.yaml"
		editConfig(f, "shop/workloads/web.yaml", "groups: [mine]",
			"shop/policies/web.cedar", `permit (principal, action == Action::"token.issue", resource);`)
		applyAround := func(colleague string, code int, pattern string) {
			hash := testnode.PendingHash(t, expectExit(f, 2, applyConfig))
			var others sync.WaitGroup
			others.Go(func() {
				time.Sleep(3 * time.Second)
				defer f.Warder("approval approve " + hash + " --yes" + asAnn) // even after a failure, or the run would wait for a day
				f.Warder(colleague + asAnn)
			})
			defer others.Wait()
			expectExit(f, code, applyConfig+" --wait-for-approval", pattern)
		}
		applyAround("identity groups workload:shop/web theirs", 2, "somebody else has changed workload shop/web")
		f.Warder("identity show workload:shop/web", "groups +theirs")
		editConfig(f, "shop/workloads/web.yaml", "groups: [ours]")
		applyAround("identity create workload:shop/other", 0, "done: update workload shop/web")
	})
}

// interruptedOutput calls a function when a command first prints.
type interruptedOutput struct {
	text      bytes.Buffer
	interrupt func()
}

func (o *interruptedOutput) Write(text []byte) (int, error) {
	if o.text.Len() == 0 {
		o.interrupt()
	}
	return o.text.Write(text)
}

func TestApplyKeepsAChangeBySomebodyElse(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:shop/web")
		editConfig(f, "shop/workloads/web.yaml", "groups: [mine]", "shop/workloads/db.yaml", "{}")
		keyboard, terminal := testcluster.OpenTerminal(t)
		defer keyboard.Close()
		defer terminal.Close()
		_, err := keyboard.WriteString("yes\n")
		f.Check(err)
		for _, run := range [][2]string{{"--yes=false", "first"}, {"--yes", "second"}} {
			output := &interruptedOutput{interrupt: func() { f.Warder("identity groups workload:shop/web " + run[1]) }}
			code := cli.Run(t.Context(), cli.Env{
				Network: memnet.Of(t),
				Args:    []string{"apply", filepath.Join(f.Dir, "config"), run[0], "--timeout=1m"}, Stdin: terminal, Stdout: output, Stderr: output,
				Getenv: func(name string) string {
					return map[string]string{"HOME": f.Dir, "WARDER_ENDPOINT": "https://" + f.Node.Config.API.Advertise}[name]
				},
			})
			if f.Match("apply", output.text.String(), []string{"because somebody else has changed"}); code != 2 {
				t.Errorf("exit code %d", code)
			}
			f.Warder("identity show workload:shop/web", "groups +"+run[1])
		}
	})
}
