//go:build e2e

package speed_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// TestEveryday times the everyday features through each interface, at a usual company and at one of ten times its size.
// The two take turns. Ten programs run at each, and ten secrets have a reader with an old version.
func TestEveryday(t *testing.T) {
	services := shortOrLong(12, 100)
	e := &everyday{T: t, report: &table{
		title: fmt.Sprintf("Everyday work with %d secrets, %d workloads and %d policies, and with ten times as many",
			services*secretsPerService, services*workloadsPerService, services),
		columns: []string{
			"interface", "work", "node's CPU, ms", "at ten times", "ratio", "time, ms", "at ten times", "slowest there", "misses",
		},
	}}
	defer e.report.publish(t)
	e.sites = []*site{{company: newCompany(t, services)}, {company: newCompany(t, shortOrLong(2, 10)*services)}}
	e.measure(work{"command line", "`apply` with all policies new", once, commandLine("apply FOLDER --yes")})
	for _, s := range e.sites {
		s.use(t)
		s.prepare(t)
	}
	for _, w := range slices.Concat(commands(), programsWork(), consolePages(), vaultWork()) {
		e.measure(w)
	}
	e.measure(work{"none", "an idle leader, for 20 s", once, func(t testing.TB, _ *site, _ int) error {
		testcluster.Sleep(t, time.Duration(shortOrLong(1, 20))*time.Second)
		return nil
	}})
}

type everyday struct {
	*testing.T
	sites  []*site
	report *table
}

// work is a row of the table.
type work struct {
	through, name string
	goal
	do action
}

// action does some work. round counts from 0.
type action func(t testing.TB, s *site, round int) error

// goal says what some work may cost at ten times the size.
type goal struct {
	rounds   int
	maxRatio float64       // of the node's CPU time
	maxTime  time.Duration // 0 if the work grows with the data
}

var (
	flat      = goal{9, 2, time.Second}
	oneObject = goal{5, 15, time.Second}
	bulk      = goal{3, 15, 0}
	once      = goal{1, 15, 0}
)

// measure adds a row with the medians of the rounds.
func (e *everyday) measure(w work) {
	cpu, times := make([][]float64, len(e.sites)), make([][]float64, len(e.sites))
	for round := range shortOrLong(1, w.rounds) {
		for i, s := range e.sites {
			before, began := s.cpuTime(e), time.Now()
			if err := w.do(e, s, round); err != nil {
				e.Errorf("%s: %.1000s", w.name, err)
				return
			}
			times[i] = append(times[i], time.Since(began).Seconds()*1e3)
			cpu[i] = append(cpu[i], (s.cpuTime(e)-before).Seconds()*1e3)
		}
	}
	ratio := median(cpu[1]) / median(cpu[0])
	var misses []string
	if ratio > w.maxRatio {
		misses = append(misses, fmt.Sprint("a ratio of ", w.maxRatio))
	}
	if w.maxTime > 0 && median(times[1]) > w.maxTime.Seconds()*1e3 {
		misses = append(misses, w.maxTime.String())
	}
	e.report.add(w.through, w.name, formatNumber(median(cpu[0])), formatNumber(median(cpu[1])), formatNumber(ratio),
		formatNumber(median(times[0])), formatNumber(median(times[1])), formatNumber(slices.Max(times[1])), strings.Join(misses, ", "))
}

// site is a company with a client of each interface.
type site struct {
	*company
	own      *service // to which the measured secrets and the workload shop/app belong
	app      *client.Client
	console  *console
	endpoint *vaultAPI
}

func (s *site) prepare(t *testing.T) {
	s.own = s.services[0]
	for _, other := range s.services[2:12] {
		s.runProgram(t, s.cluster.DialAs(t, other.certificate, s.node), other.secret(1), other.secret(2))
		expectNoError(t, s.rotate(t, other.secret(3)))
	}
	for name, text := range map[string]string{"secret-id": vaultSecretID, "value": plainValue, "editor": `echo "added-$$: x" >>"$1"`} {
		expectNoError(t, os.WriteFile(filepath.Join(s.cluster.Dir, name), []byte(text), 0o600))
	}
	s.cluster.Env = append(s.cluster.Env, "VISUAL=sh "+filepath.Join(s.cluster.Dir, "editor"))
	for _, line := range []string{
		"identity create workload:shop/app --group SERVICE --out DIR/app",
		"identity create operator:team-0/dana --out DIR/dana", "policy grant operator:team-0/dana reader",
		"identity create operator:shop/erin --out DIR/erin", "secret allow SECRET operator:shop/erin",
		"issuer add shop/bot --preset approle --identity workload:shop/app --ttl 1h",
		"issuer secret-id add shop/bot --secret @DIR/secret-id --ttl never",
		"secret put shop/static --field secret=@DIR/value --vault-path secret/static", "secret allow shop/static workload:shop/app",
	} {
		expectNoError(t, commandLine(line)(t, s, 0))
	}
	s.app, s.console = s.cluster.DialAs(t, loadCertificate(t, filepath.Join(s.cluster.Dir, "app")), s.node), startConsole(t, s.cluster)
	s.endpoint = startEndpointAt(t, s.cluster)
}

func (s *site) runProgram(t *testing.T, c *client.Client, names ...string) {
	store, err := client.NewSecretStore(t.Context(), c, client.SecretStoreConfig{Names: names})
	expectNoError(t, err)
	ended := make(chan struct{})
	t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		store.Run(t.Context(), nil)
	}()
}

// expand replaces the words in capitals.
func (s *site) expand(text string, round int) string {
	own := s.services[0]
	return strings.NewReplacer("FOLDER", s.folder, "DIR", s.cluster.Dir, "ROUND", fmt.Sprint(round), "SERVICE", own.name,
		"SECRET", own.secret(1), "NAME", own.secrets[1], "OTHER", s.services[2].secret(10+round)).Replace(text)
}

func commandLine(line string) action {
	return func(_ testing.TB, s *site, round int) error {
		_, err := s.cluster.TryRun(strings.Fields(s.expand(line, round))...)
		return err
	}
}

// endingWith is commandLine for a command whose exit code is not 0. It must print a text.
func endingWith(text, line string) action {
	return func(t testing.TB, s *site, round int) error {
		if err := commandLine(line)(t, s, round); err == nil || !strings.Contains(err.Error(), text) {
			return fmt.Errorf("want a failure with %q: %w", text, err)
		}
		return nil
	}
}

func putPolicy(t testing.TB, s *site, round int) error {
	expectNoError(t, os.WriteFile(filepath.Join(s.cluster.Dir, "policy"), []byte(s.own.policy(round+1)), 0o600))
	return commandLine("policy put shop/SERVICE DIR/policy")(t, s, round)
}

func commands() (all []work) {
	add := func(name string, g goal, do action) { all = append(all, work{"command line", name, g, do}) }
	add("`status`", flat, commandLine("status"))
	add("`rotation status`", flat, commandLine("rotation status"))
	add("`secret allow`", flat, commandLine("secret allow OTHER workload:shop/app"))
	add("`secret disallow`", oneObject, commandLine("secret disallow OTHER workload:shop/app"))
	add("`secret readers`", oneObject, commandLine("secret readers SECRET"))
	add("`secret put`", oneObject, commandLine("secret put shop/new-ROUND --generate password"))
	add("`secret get`", oneObject, commandLine("secret get SECRET secret"))
	add("`secret show`", oneObject, commandLine("secret show SECRET"))
	add("`secret history`", oneObject, commandLine("secret history SECRET"))
	add("`secret update`", oneObject, commandLine("secret update shop/new-ROUND --generate password"))
	add("`secret edit`", oneObject, commandLine("secret edit shop/new-ROUND"))
	add("`secret diff`", oneObject, commandLine("secret diff SECRET OTHER"))
	add("`secret copy`", oneObject, commandLine("secret copy SECRET shop/copy-ROUND"))
	add("`rotation wait`", oneObject, commandLine("rotation wait shop/new-ROUND"))
	add("`secret delete`", oneObject, commandLine("secret delete shop/new-ROUND --yes"))
	add("`secret restore`", oneObject, commandLine("secret restore shop/new-ROUND"))
	add("`identity create`", oneObject, commandLine("identity create workload:shop/new-ROUND --out DIR/new-ROUND"))
	add("`policy grant`", oneObject, commandLine("policy grant workload:shop/new-ROUND reader"))
	add("`policy revoke`", oneObject, commandLine("policy revoke workload:shop/new-ROUND reader"))
	add("`identity revoke`", oneObject, commandLine("identity revoke workload:shop/new-ROUND --yes"))
	add("`policy test`", oneObject, commandLine("policy test workload:shop/app credential.reveal credential:SECRET"))
	add("`secret list`, by a team", oneObject, commandLine("secret list --context DIR/dana/context.yaml"))
	add("`secret list`, by the reader of one", oneObject, commandLine("secret list --context DIR/erin/context.yaml"))
	add("`secret list --search`", oneObject, commandLine("secret list -A --search NAME"))
	add("`secret list` of half of all", bulk, commandLine("secret list -n shop"))
	add("`policy put`, with its replay", bulk, putPolicy)
	add("`policy review` of a secret", bulk, commandLine("policy review credential:SECRET"))
	add("`identity exposure`", bulk, endingWith("still exposed", "identity exposure workload:shop/SERVICE-0"))
	add("`audit search` of an identity", bulk, commandLine("audit search --identity workload:shop/SERVICE-0"))
	add("`apply --dry-run`", bulk, commandLine("apply FOLDER --dry-run"))
	add("`diagnose`", bulk, commandLine("diagnose"))
	add("`secret export` of half of all", once, commandLine("secret export -n shop --out DIR/export.yaml"))
	return all
}

func programsWork() []work {
	const asApp = " --context DIR/app/context.yaml "
	return []work{
		{"Go client", "100 reads", oneObject, func(t testing.TB, s *site, _ int) (err error) {
			for i := 0; i < 100 && err == nil; i++ {
				_, err = s.app.ReadCredential(t.Context(), s.own.secret(i%secretsPerService))
			}
			return err
		}},
		{"Go client", "open and close a store of ten secrets", oneObject, func(t testing.TB, s *site, _ int) error {
			var config client.SecretStoreConfig
			for i := range 10 {
				config.Names = append(config.Names, s.own.secret(i))
			}
			store, err := client.NewSecretStore(t.Context(), s.app, config)
			if err == nil {
				store.Close()
			}
			return err
		}},
		{"Go client", "list the consumers of a secret", oneObject, func(t testing.TB, s *site, _ int) error {
			request := &warderv1.ListConsumersRequest{Namespace: mainNamespace, Name: s.own.secrets[1]}
			_, err := s.cluster.Client.Consumers.ListConsumers(t.Context(), request)
			return err
		}},
		{"agents", "`exec`", oneObject, commandLine("exec" + asApp + "--env VALUE=SECRET:secret -- printenv VALUE")},
		{"agents", "`agent secrets --once`", oneObject, commandLine("agent secrets" + asApp + "--once --file DIR/file-ROUND=SECRET:secret")},
	}
}

// page sends a page's calls. One with EACH is sent for each namespace.
func page(calls ...string) action {
	return func(_ testing.TB, s *site, round int) error {
		namespaces := []string{"system", mainNamespace}
		for team := range (len(s.services) + 9) / 10 {
			namespaces = append(namespaces, fmt.Sprint("team-", team))
		}
		var expanded []string
		for _, call := range calls {
			for _, namespace := range namespaces {
				expanded = append(expanded, strings.ReplaceAll(s.expand(call, round), "EACH", namespace))
			}
		}
		return s.console.load(slices.Compact(expanded)...)
	}
}

func consolePages() []work {
	const (
		secret     = ` {"namespace":"shop","name":"NAME"}`
		namespaces = `ListCredentials {"namespace":"shop","withOtherNamespaces":true,"withoutSecrets":true,"pageSize":1000}`
		alerts     = `ListAlerts {"namespace":"system","allNamespaces":true,"pageSize":500}`
	)
	return []work{
		{"console", "Overview", oneObject, page(
			"ListOwnActions {}", "trading {}", "nodes {}", alerts, "ListApprovals {}", "GetBackupStatus {}", "GetRotationStatus {}",
			`secrets {"expiring":true,"pageSize":1000}`, namespaces, `ListDeviceCAs {"namespace":"EACH"}`,
		)},
		{"console", "Secrets", oneObject, page(`secrets {"pageSize":200}`, "GetRotationStatus {}")},
		{"console", "one secret", oneObject, page("GetSecretHistory"+secret, "ListConsumers"+secret, "ListSecretReaders"+secret)},
		{"console", "Bots, without any", oneObject,
			page(namespaces, "orders {}", `ListCredentials {"namespace":"EACH","withoutSecrets":true,"pageSize":1000}`)},
		{"console", "Keys, without any", oneObject, page(namespaces, `ListKeys {"namespace":"shop","withOtherNamespaces":true}`)},
		{"console", "Audit", oneObject, page(`searchAudit {"since":"1h"}`)},
	}
}

func vaultWork() []work {
	return []work{
		{"Vault's API", "log in, read, look the token up, revoke it", oneObject, func(_ testing.TB, s *site, _ int) error {
			return s.endpoint.refreshAsExternalSecrets(0)
		}},
		{"Vault's API", "log in, read 100 times, revoke the token", oneObject, func(_ testing.TB, s *site, _ int) error {
			return s.endpoint.inNewSession(slices.Repeat([]string{"secret/data/static"}, 100)...)
		}},
	}
}
