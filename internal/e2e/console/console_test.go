//go:build e2e

package console_test

import (
	"crypto/rand"
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/testcluster"
)

// hostile is markup and a spreadsheet's formula. It goes into every field whose text users choose.
const hostile = `=1+1;@A1"><img src=x onerror=alert(1)>`

// hostileLabel is markup that fits into the label of an HSM's token.
const hostileLabel = `<img src onerror=alert(1)>`

const accepted = "orderId" // in the exchange's answer

const reviewPolicy = `
@approvals("1")
forbid (principal == Operator::"system/bob", action in [Action::"policy.write", Action::"trading.resume", Action::"trading.close"], resource);
permit (principal == Operator::"system/bob", action == Action::"approval.break-glass", resource);
@second_factor("5m")
forbid (principal == Operator::"system/alice", action in [Action::"approval.approve", Action::"alert.acknowledge"], resource);`

type scene struct {
	*fixture
	browser func(step string, args ...string) string
}

//suite:smoke
func TestConsole(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	s.run("identity create operator:system/alice --group admins")
	s.run("identity create operator:system/bob --group admins")
	s.run("identity create operator:trading/guest")
	// Later, a certificate for an approver would need an approval itself.
	alice, aliceAgain, guest := s.issue("operator:system/alice"), s.issue("operator:system/alice"), s.issue("operator:trading/guest")
	aliceBriefly, bob := s.issue("operator:system/alice --ttl 10d"), s.issue("operator:system/bob")
	console, address := startConsole(t, alice, "true")
	s.browser("open", address)
	s.browser("openAsStranger", address, "already used")
	s.browser("visitAll", "empty")

	s.useBots()
	s.seeStates()
	s.useSecrets()
	s.useKeys()
	s.useDevices()
	s.useOverview()
	s.useAlerts()
	s.useApprovals(bob)
	s.useAudit()
	s.browser("typeEverywhere", hostile)
	s.run("halt --credential trading/grid --reason", hostile+"\u202e"+strings.Repeat("W", 300))
	s.TryRun("halt", "--symbol", `<b>X</b>`, "--reason", "no such symbol") // fails, but stores the halt
	s.browser("see", "overview", hostile, "<b>X</b>")
	s.browser("visitAll", "full")

	t.Log("The console halts trading while the leader is dead, and says when its data is stale.")
	firstEquity, leader := s.firstEquity(), s.Leader(t)
	leader.Kill()
	s.browser("see", "overview", "2 of 3", "no answer")
	s.browser("haltAll", "without the leader")
	s.expect("halt list", "without the leader")
	s.browser("see", "bots", "The latest orders of node "+leader.ID+" are missing")
	s.browser("see", "audit", "not every node answered")
	s.browser("see", "overview", "without the leader")
	check(t, console.Process.Signal(os.Interrupt))
	s.browser("seeStale")

	leader.Start(t)
	s.WaitReady(t, leader)
	s.useSecurityKey(aliceAgain)
	s.acknowledgeWithKey(aliceBriefly)

	t.Log("Another console has the results and fills, although the leader has changed and a node has restarted.")
	s.seeJournal(firstEquity)
	s.closeWithApprovals(bob)
	s.useFewRights(guest)
}

func (s scene) useBots() {
	grid := s.addBot("grid", 0, "--budget 1000 --exchange binance --field api_key=env:API_KEY --field secret=env:SECRET")
	trend := s.addBot("trend", 1, "--budget 300 --credential grid")
	grid.expect("0.012", accepted)
	trend.expect("0.002", accepted)
	grid.expect("1", "at most 1100")
	grid.buy("<img/src=x>", "0.001")
	s.browser("see", "bots", "buy 0.012 BTCUSDT at 50000", "answered 200", "one order may have a value of at most 1100", "of 1,000 USDT")
	s.browser("seeHere", "<img/src=x>")
	s.exchange.SetPrice("BTCUSDT", "49500")
	s.run("bot show trading/grid") // reads the account
	s.browser("seeCharts")
	s.browser("seePositions", "trading/trend", "trading/grid")
	s.browser("seeFills", "trading/grid", "buy", "0.012", "50,000")
	s.browser("seeFillsOfAll", "trading/trend")
	s.browser("seeResults", "trading/grid")
	s.browser("seeLongJournal")

	s.browser("changeLimit", hostile)
	for range 60 { // more denials than one page of the audit log shows
		grid.expect("0.003", "at most 120")
	}
	s.expect("limit show trading/grid", "20000") // the other bounds have stayed
	s.browser("setOwnLimit")
	s.expect("limit show trading/grid --identity workload:trading/grid", "77")

	s.browser("haltAll", hostile)
	trend.expect("0.0002", "onerror")
	s.browser("resume", "all trading")
	trend.expect("0.0002", accepted)

	s.browser("haltBot", "trading/trend", hostile)
	trend.expect("0.0002", "halted")
	grid.expect("0.0002", accepted)
	s.browser("resume", "workload:trading/trend")
	trend.expect("0.0002", accepted)

	s.closeAndResume(grid, trend)

	s.browser("revokeLease", "trading/trend", hostile)
	trend.expect("0.0002", "revoked")
	s.browser("seeHere", "lease revoked")
	grid.expect("0.0002", accepted)
}

func (s scene) useOverview() {
	s.Run(s.t, "recovery", "setup", "--socket", s.Nodes[0].Socket(), "--threshold", "2", "--holder", "a", "--holder", "b", "--out", filepath.Join(s.t.TempDir(), "shares"))
	s.run("backup create")
	s.run("backup schedule --every 1h --keep 30d")
	s.browser("seePanel", "Nodes and HSMs", "n1", "n2", "n3", "leader", "files, no HSM", "healthy", hostileLabel)
	s.browser("seePanel", "Backups", "every 1 h, kept for 30 days", hostile)
	s.browser("seeBackup")
	s.browser("seePanel", "Expires soon", "trading/hedge", "in 3 days", "trading/devices", "in 60 days")
}

func (s scene) invite(identity string) string {
	return regexp.MustCompile(`wfi1\.\w+`).FindString(s.run("factor invite "+identity, "--socket", s.Nodes[0].Socket()))
}

// askForPolicy lets Bob store a policy. It returns the command's output and error.
func (s scene) askForPolicy(context, name string) (string, error) {
	text := fmt.Sprintf("// %s\npermit (principal == Workload::\"trading/grid\", action == Action::\"credential.read\", resource);", hostile)
	return s.TryRun("policy", "put", "trading/"+name, writeFile(s.t, text), "--context", context, "--linearizable")
}

// addApp gives an operator an authenticator app. It returns the password, and a code that was not used yet.
func (s scene) addApp(identity string) (password string, code func() string) {
	secret := []byte(rand.Text()[:20])
	added, err := s.Client.Factors.AddFactor(client.Linearizable(s.t.Context()), &warderv1.AddFactorRequest{
		Token:  s.invite(identity),
		Factor: &warderv1.AddFactorRequest_App{App: &warderv1.AuthenticatorApp{Secret: secret, Code: factortest.Code(secret, time.Now())}},
	})
	check(s.t, err)
	return added.GetPassword(), func() string { return factortest.Code(secret, time.Now().Add(30*time.Second)) }
}

func (s scene) useApprovals(bob string) {
	password, code := s.addApp("operator:system/admin") // the author of a policy that demands a factor must show one
	_, err := s.Client.Factors.ProveFactor(s.t.Context(), &warderv1.ProveFactorRequest{Proof: &warderv1.FactorProof{Password: password, Code: code()}})
	check(s.t, err)
	password, code = s.addApp("operator:system/alice")
	s.run("policy put system/review", writeFile(s.t, reviewPolicy))
	var hash string
	for _, name := range []string{"good", "bad", "later", "urgent"} {
		output, _ := s.askForPolicy(bob, name)
		if hash = regexp.MustCompile(`approval approve \w+`).FindString(output); hash == "" {
			s.t.Fatalf("the request needs no approval: %s", output)
		}
	}
	s.run("approval break-glass --yes "+strings.Fields(hash)[2], "--context", bob, "--reason", hostile)
	s.browser("approveWithApp", "trading/good", "onerror=alert(1)", password, code())
	_, err = s.askForPolicy(bob, "good")
	check(s.t, err)
	s.browser("reject", "trading/bad", hostile)
	s.expect("approval list", "rejected")
	s.browser("seeRequest", "trading/urgent", hostile)
}

func (s scene) useAudit() {
	s.browser("explainDenial", hostile)
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(s.browser("exportAudit"), "\ufeff"))).ReadAll()
	check(s.t, err)
	cells := slices.Concat(rows...)
	if !slices.ContainsFunc(cells, func(cell string) bool { return strings.Contains(cell, "onerror") }) {
		s.t.Errorf("none of the %d exported records has the hostile text", len(rows))
	}
	formula := regexp.MustCompile(`(^|;)\s*[-=+@]`)
	if at := slices.IndexFunc(cells, formula.MatchString); at >= 0 {
		s.t.Errorf("a cell can be a formula: %s", cells[at])
	}
}

// addSecurityKey gives an operator the browser's security key.
func (s scene) addSecurityKey(identity string) {
	adding := exec.Command(os.Getenv(testcluster.BinaryEnv), "factor", "add", "--context", s.ContextFile(), "--invitation", "env:INVITATION")
	adding.Env, adding.Stderr = append(os.Environ(), "INVITATION="+s.invite(identity)), os.Stderr
	for output := start(s.t, adding); ; {
		line, err := output.ReadString('\n')
		if check(s.t, err); strings.Contains(line, "http://localhost") {
			s.browser("addSecurityKey", strings.TrimSpace(line))
			return
		}
	}
}

// useSecurityKey opens a second console as a browser on the desktop would, and approves a request with a security key.
func (s scene) useSecurityKey(context string) {
	s.addSecurityKey("operator:system/alice")
	arguments := writeFile(s.t, "")
	browser := writeFile(s.t, "#!/bin/sh\necho \"$@\" >"+arguments)
	check(s.t, os.Chmod(browser, 0o700))
	_, address := startConsole(s.t, context, browser)
	var opened []byte
	testcluster.Eventually(s.t, "the console starts the browser", time.Minute, func() (err error) {
		if opened, err = os.ReadFile(arguments); len(opened) == 0 {
			return fmt.Errorf("no arguments yet: %w", err)
		}
		return nil
	})
	file := strings.TrimSpace(string(opened))
	info, err := os.Stat(strings.TrimPrefix(file, "file://"))
	if _, ticket, _ := strings.Cut(address, "="); err != nil || info.Mode().Perm() != 0o600 || strings.Contains(file, ticket) {
		s.t.Fatalf("other users could open the console with %s: %v, %v", file, info, err)
	}
	s.browser("open", file)
	s.browser("approveWithKey", "trading/later")
	s.expect("approval list", "approved")
}

// useFewRights shows that the operator's policies apply.
func (s scene) useFewRights(context string) {
	_, address := startConsole(s.t, context, "true")
	s.browser("open", address)
	s.browser("see", "secrets", "There are no secrets that you may see")
	s.browser("seeOnlyPages", "overview", "approvals")
	s.browser("see", "audit", "Your policies do not permit you to see this")
	s.browser("visitAll", "denied")
	s.run("policy put trading/guest", writeFile(s.t, `permit (principal == Operator::"trading/guest", action, resource)
		unless { action in [Action::"trading.close", Action::"trading.resume"] };`))
	s.browser("seeHaltButton")
	s.browser("see", "bots", "trading/grid")
	s.browser("haltOwnNamespace")
	s.expect("halt list", "namespace trading")
	s.browser("failToCloseAndResume", "trading/grid")
}
