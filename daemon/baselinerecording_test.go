package daemon_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// storedByFeature says what a baseline must contain for each feature since 0.3.0. An entry has the first parts of a record's key,
// joined by slashes, a space, and a pattern for its value. No call reads some of these, and the node stores many in the background.
var storedByFeature = map[string][]string{
	"wide-amounts": {`trading-account "qty":"1000000000000000"`, `trading-limit "100000000000000"`},
	"profile-keys": {`exchange-profile-file public_hosts`},
	"exit-leeway": {`trading-account "fees"`, `trading-limit "sell_in_doubt"`, `trading-limit "dedicated`,
		`trading-limit "count_fills"`, `trading-limit "no_fee_excess"`},
	"crash-refunds":        {`trading-usage "held"`},
	"account-balances":     {`trading-account "balances"`, `trading-account "former".*"notices"`, `trading-account "stopped".*"missing"`},
	"exits-without-quorum": {`trading-limit "without_quorum"`},
	"closing":              {`trading-limit "close_on_loss"`, `policy trading\.close`},
	"exit-slippage":        {`trading-limit "allow_slippage"`},
	"notifications": {`notify-receiver "paused_until"`, `notify-receiver "commands"`, `notify-message "served"`,
		`notify-event "subject"`},
	"observing-limits": {`trading-limit "observe"`},
	"account-watch":    {`watch-start "since"`, `watch-orders "known".*"expected"`, `watch-baseline "agent"`, `watch-baseline "built"`},
	"symbol-patterns":  {`trading-limit "\*/USDT"`},
	"fleet-upkeep": {`device-profile "order"`, `device-profile "first_groups"`, `device-entry "profile_groups"`,
		`device-enrolment "profile_groups"`, `device-deleted "generation"`},
	"device-rollover": {`device-profile "former_cas"`},
	"bot-states":      {`bot-state "agent"`, `bot-state "orders"`, `bot-state "cause"`},
	"trading-journal": {`trading-results "points"`, `trading-fills "BTCUSDT"`},
	"encryption-keys": {`entry "min_version"`, `policy key\.rewrap`, `backup ^{}$`},
	"databases":       {`database "rotated"`, `database-role "member_of"`, `database-user "holder"`, `policy DatabaseRole`},
	"release-0.4.0": {
		`database "history".*"former_passwords"`, `database-role "addresses"`, `database-user "program"`,
		`device-profile "ip_addresses".*"server_cas"`, `device-ca "trusted_until"`, `device-entry "token_round"`, `device-enrolment "round"`,
		`trading-account "lag".*"total":{"result".*"cash":{"asset"`,
		`trading-limit "bound_market_entries"`, `trading-limit "max_drawdown"`, `notify-receiver "bot"`, `policy "for_workloads"`,
		`trading-limit "approve_above".*"no_repeats".*"no_account_modes"`, `trading-entries "until"`, `approval "entry"`,
		`policy vault_path`, `credential-deleted "path"`, `entry ml-dsa-44`,
		`device-profile "acme"`, `acme-binding "secret"`, `acme-account "status"`, `acme-account-key "id"`, `acme-order "chain"`, `acme-certificate "order"`,
	},
	"release-0.5.0": {
		`signer "issuer_url".*"active"`, `signer "ssh".*"next"`, `policy token\.federate`, `bot-state "stream"`,
		`trading-limit orders-per-day.*"max_equity"`, `trading-symbols "kind"`, `trading-closing "halted_at".*"exits"`,
		`trading-account "marks".*"jumps".*"unconfirmed":true`, `trading-account "hedged":\[.*"hedged":true`, `trading-account "collateral"`,
		`signer "restores":1`, `signer-restores "count":1`, `backup "node":"one","backup":"\d`, `seal-join-token "accepts_weaker_key"`,
		`exchange-profile-file hedged`, `credential-deleted "path":""`, `policy policy\.review`, `policy ssh_principal`,
		`trading-account "last_sales"`, `trading-account "may_fill_until"`, `trading-account "sold_by_others"`,
	},
	"release-0.6.0": {
		`database "engine":"mysql"`,
		`signer-dropped true`, `policy context\.destroys`,
		`secret-recovery "window"`, `entry "was_active".*"owner"`, `entry "by".*"restored_from".*"expires"`, `policy @share`,
		`secret-consumer "host".*"uses"`, `secret-reader "unreported".*"forgotten"`, `secret-read-log "log"`,
		`entry "base".*"changed"`,
		`secret-source "every".*"step"`, // since 0.7.0, its "other" value is in entry/rotation-values
	},
	"release-0.7.0": {
		`seal-erasure "index".*"skipped"`, `seal/rotation "skips_backup"`, `seal-removal "stage".*"node_key"`, `products \[`,
		`token-last-deletion \d`, `token-revoked 9999-`, `policy @only`, `policy set-product.*cluster\.exposure.*rotate-tokens`,
		`entry "guesses"`, `entry "lapsed"`, `entry/kept-secret "source".*"former".*"managed"`, `entry/rotation-values .`,
		`secret-source =DATABASE_URL.*"url_parameters".*"keystore"`, `secret-source "paired".*"exposed_to":\["node.*"stale_fields"`,
		`database-login "enabled".*"mark".*"seen_at"`, `database-login "adopted"`, `database-login "ended".*"revoked"`,
		`secret-consumer "copies".*"dependents"`, // only releases 0.7.0 and 0.8.0 store secret-trial
		`issuer/ci/github "preset"`, `issuer-link "registration"`, `issuer-change "before".*"after"`, `session "run"`,
	},
	"release-0.8.0": {
		`secret-source "window".*"ignore_silent_after".*"lock_test".*"needing"`, `secret-probe "question".*"answer"`,
		`secret-group "good"`, `secret-member "troubles"`,
		`device-enrolment "keeps_readings"`, `device-entry "admitted_by"`,
		`seal/recovery "guarded"`,
		`issuer/system/sso "mappings".*"provider_only"`, `issuer-person "operator"`, `session "groups".*"created"`,
		`identity/people "created_by".*"seen_groups"`, `identity/staff "only_at"`, `approval "approver_needs"`, `policy database-role\.write`,
	},
	"release-0.9.0": {
		`policy @until`, `policy "secret_changes"`, `policy-disallowed {}`, `identity/apps "revoked".*"ended_by"`,
		`issuer/apps "role_id"`, `issuer-secret "accessor"`, `session "endpoint"`, `credential-deleted "offset".*"cas_required"`,
		`database-role "tls"`, `secret-left-login "login"`, `trading-account "exits"`,
		`lowest-version \d`, `delegation-forgotten \d`, `secret-consumer "sign_in"`, `database-user "sign_in"`,
		`seal-removed-keys "node_key".*"keys"`, `backup/restores "plan".*"readmitted"`,
	},
	"release-0.10.0": {
		`device-ca "for_services"`, `device-profile "services".*"default_lifetime"`, `service-certificate "holder"`, `service-batch "holder"`,
		`policy "grant".*"prefix"`, `trading-bot "shares_credential"`, `key-use "identity"`, `key-use-recording .`,
		`recent-use "vault_path".*"endpoint"`, `secret-consumer "fields"`, `entry "not_secret"`, `vault-secret "settings".*"versions"`,
		`issuer/served "max_ttl".*"periodic".*"no_child_tokens"`, `issuer-link "audiences"`,
	},
}

// findMissingRecords returns an error for each entry of storedByFeature that no record matches, except those of some features.
func findMissingRecords(ctx context.Context, db *kv.DB, except ...string) (missing error) {
	for _, f := range version.Current().Features {
		isCredit := f.Name == "credit-orders" // no new limit gets credit, so only the baselines up to 0.9.0 have it
		if f.Release == "0.2.0" || isCredit || slices.Contains(except, f.Name) {
			continue
		}
		if len(storedByFeature[f.Name]) == 0 {
			missing = errors.Join(missing, fmt.Errorf("storedByFeature lacks %s", f.Name))
		}
		for _, entry := range storedByFeature[f.Name] {
			if err := findRecord(ctx, db, entry); err != nil {
				missing = errors.Join(missing, fmt.Errorf("%s: %w", f.Name, err))
			}
		}
	}
	return missing
}

// findRecord returns an error unless a record matches an entry in the form of storedByFeature.
func findRecord(ctx context.Context, db *kv.DB, entry string) error {
	prefix, pattern, _ := strings.Cut(entry, " ")
	key, wanted := kv.K(strings.Split(prefix, "/")...), regexp.MustCompile(pattern)
	return db.View(ctx, func(tx *kv.Tx) error {
		if value, _, _ := tx.Get(key); wanted.Match(value) { // a scan has only the records below a key
			return nil
		}
		for item, err := range tx.Scan(key) {
			if err != nil || wanted.Match(item.Value) {
				return err
			}
		}
		return fmt.Errorf("there is no record %s", entry)
	})
}

// failingLog refuses all changes while hasFailed reports true.
type failingLog struct {
	kv.Log
	hasFailed func() bool
}

func (l failingLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if l.hasFailed() {
		return nil, errors.New("the log has failed")
	}
	return l.Log.Propose(ctx, entry)
}

// writeBaseline fills a new node, and archives its backups and its data directory. The node runs twice: it stores some records only when
// it stops in order, and keeps others only if it does not.
func writeBaseline(t *testing.T) {
	if now := time.Now().UTC(); now.Add(30*time.Minute).Day() != now.Day() {
		t.Fatal("the checks continue the node's clock, and daily limits end at midnight in UTC; record the baseline after that")
	}
	var db atomic.Pointer[kv.DB]
	var isLastChange atomic.Bool
	hasCrashed := func() bool { // between the two transactions that change an issuer
		return isLastChange.Load() && findRecord(context.Background(), db.Load(), "issuer-change .") == nil
	}
	n, exchange := newNodeWithStubExchange(t)
	f, loopback := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: n}, []string{"127.0.0.1/32"}
	n.Config.Cluster.SnapshotEntries, n.Config.Databases.PrivateNetworks, n.Config.Notify.PrivateNetworks = 64, loopback, loopback
	n.Config.Issuers.PrivateNetworks = loopback
	n.Config.Backup.Destination = filepath.Join(f.Dir, "backups")
	n.WrapLog = func(inner kv.Log) kv.Log { return failingLog{inner, hasCrashed} }
	n.Features = []daemon.Feature{{
		Name: "baseline", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(node *feature.Node) feature.Parts {
			db.Store(node.DB)
			return feature.Parts{}
		},
	}}
	run := n.Launch(t)
	n.InitCluster(t)
	testnode.Eventually(t, "all features are on, and the node has saved a snapshot", func() error {
		n.CallJSON(t, "UpgradeService/SetUpgradeHold", `{}`) // adds a log entry
		features, _ := n.CallJSON(t, "UpgradeService/GetUpgradeStatus", `{}`)["features"].([]any)
		snapshots, _ := filepath.Glob(filepath.Join(n.Config.DataDir, "raft", "snapshots", "*.snapshot"))
		if len(snapshots) == 0 || len(features) < len(version.Current().Features) {
			return fmt.Errorf("snapshots: %v, features: %v", snapshots, features)
		}
		return nil
	})
	createBaselineRemoval(t, n)
	createBaselineProducts(t, n)
	f.Warder("recovery setup --socket $SOCKET --threshold 2 --holder a --holder b --holder c --yes --out $DIR/shares")
	reserveTurnover, beginClosing := createBaselineTurnover(t, n), createBaselineClosing(t, n, exchange)
	unshown, seller := newBaselineTrader(t, n, "unshown"), newBaselineTrader(t, n, "seller")
	narrowIssuer := createBaselineIssuerChange(t, n)
	b := baseline{Certificate: n.Operator.Certificate.Certificate, Calls: createBaselineRecords(t, n, exchange, db.Load())}
	createBaselineHistory(t, db.Load())
	full := f.BackUp("--socket $SOCKET", "full")
	testnode.FailOn(t, run.End())

	run = n.Launch(t)
	n.AwaitReady(t)
	testnode.Eventually(t, "the node has stored all records", func() error {
		return findMissingRecords(t.Context(), db.Load(), "crash-refunds", "release-0.5.0", "release-0.7.0", "release-0.9.0")
	})
	n.CallJSON(t, "CredentialService/GetCredential", `{"namespace":"default","name":"`+testnode.CanaryName+`"}`) // for the end of the audit log
	b.Calls = append(b.Calls, createBaselineLateFills(t, n, exchange, unshown)...)
	createBaselineSaleByAnother(t, n, exchange, seller)
	beginClosing()
	afterCrash := []recordedCall{reserveTurnover()}
	f.BackUp("--socket $SOCKET", "incremental")
	// A node stores this only with a scheduled backup, which would delete backup/request. A manual backup would empty it.
	testnode.FailOn(t, db.Load().Update(t.Context(), func(tx *kv.Tx) error {
		return kvjson.Put(tx, kv.K("backup", "loss"), backup.Loss{Node: "one", Backup: full})
	}))
	afterCrash = append(afterCrash, noteBaselineRestore(t, db.Load()))
	isLastChange.Store(true)
	afterCrash = append(afterCrash, narrowIssuer())
	testnode.FailOn(t, findMissingRecords(t.Context(), db.Load()))
	testnode.FailOn(t, run.End())

	var err error
	b.Recorded = time.Now()
	b.Key, err = x509.MarshalPKCS8PrivateKey(n.Operator.Certificate.PrivateKey)
	testnode.FailOn(t, err)
	recovered := b
	recovered.Calls = slices.DeleteFunc(slices.Clone(b.Calls), func(c recordedCall) bool { return strings.HasPrefix(c.Method, "AuditService/") }) // a new node has a new log
	recovered.write(t, f.Dir)
	testnode.RunTar(t, "--numeric-owner", "-czf", backupsArchive(version.Release), "-C", f.Dir, "backups", "shares/a.txt", "shares/c.txt", baselineFile)
	b.AfterCrash = afterCrash
	b.write(t, n.Config.DataDir)
	testnode.RunTar(t, "--sparse", "--numeric-owner", "-czf", baselineArchive(version.Release), "-C", n.Config.DataDir, ".")
}

// createBaselineClosing stores coins with a stop. begin fails to close them, which leaves a plan for some seconds.
func createBaselineClosing(t *testing.T, n *testnode.Node, exchange *stubexchange.Server) (begin func()) {
	const scope = `{"scope":{"namespace":"default","credential":"closing"}}`
	order := createBaselineBot(t, n, "closing", "binance", `"markets":["spot"],"maxPosition":"5000"`)
	return func() {
		order(testnode.LimitOrder, gateway.Answered)
		order("symbol=BTCUSDT&side=SELL&type=STOP_LOSS_LIMIT&timeInForce=GTC&quantity=0.0009&price=40000&stopPrice=41000", gateway.Answered)
		refusal := stubexchange.Response{Status: 400, Body: map[string]any{"code": -2010, "msg": "Market is closed."}}
		exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: &stubexchange.PublishedError{Response: refusal}, Count: 1})
		n.CallJSON(t, "CloseService/ClosePositions", scope)
		n.CallJSON(t, "RiskService/ResumeTrading", scope)
	}
}

func (b baseline) write(t *testing.T, dir string) {
	text, err := json.MarshalIndent(b, "", " ")
	testnode.FailOn(t, err)
	testnode.FailOn(t, os.WriteFile(filepath.Join(dir, baselineFile), text, 0o600))
}

// newNodeWithStubExchange returns a node that reaches exchanges only through a stub.
func newNodeWithStubExchange(t *testing.T) (*testnode.Node, *stubexchange.Server) {
	exchange, err := stubexchange.New(testnode.RealKey)
	testnode.FailOn(t, err)
	proxy := memnet.NewServer(t, exchange)
	n := testnode.New(t, "one")
	n.Config.Brokers.Proxy, n.Config.Brokers.CAFile = proxy.Listener.Addr().String(), filepath.Join(t.TempDir(), "exchanges.pem")
	testnode.FailOn(t, os.WriteFile(n.Config.Brokers.CAFile, exchange.CA(), 0o600))
	return n, exchange
}

// readBack makes a call, and records its answer without the members of some names, at any depth.
// It always leaves out revisions, which change whenever a record is written again, as in a recovery.
func readBack(t *testing.T, n *testnode.Node, method, request string, without ...string) recordedCall {
	t.Helper()
	var remove func(any)
	remove = func(value any) {
		list, _ := value.([]any)
		for _, item := range list {
			remove(item)
		}
		object, _ := value.(map[string]any)
		for name, member := range object {
			if remove(member); name == "revision" || slices.Contains(without, name) {
				delete(object, name)
			}
		}
	}
	got := answerTo(t, n, method, request)
	remove(got)
	return recordedCall{method, request, got}
}

// awaitAnswer repeats a call until its answer, printed as a map, has a text. It asks once in a second, to keep the audit log small.
func awaitAnswer(t *testing.T, n *testnode.Node, method, request, text string) {
	t.Helper()
	var next time.Time
	var got string
	testnode.Eventually(t, method+" answers "+text, func() error {
		if time.Now().After(next) {
			next, got = time.Now().Add(time.Second), fmt.Sprint(n.CallJSON(t, method, request))
		}
		if !strings.Contains(got, text) {
			return errors.New(got)
		}
		return nil
	})
}
