package secrets_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"warder/cli"
	"warder/internal/testkit/testnode"
)

const needsYes = "add --yes to confirm"

// askingCall is a call that gets a question at a terminal.
type askingCall struct {
	call string
	// setUp makes the cluster reach the question, and returns further arguments. Without it, the call runs in a cluster that it shares,
	// after the commands of before.
	setUp  func(*testing.T) (_ *testnode.Fixture, arguments string)
	before []string
	// then is what the call says with --yes, if it gets past the question but cannot succeed in this cluster.
	then string
}

const exchangeKey = " --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check"

var askingCalls = []askingCall{
	{call: "secret delete shop/a", before: []string{"secret put shop/a --generate p"}},
	{call: "secret delete shop/a --destroy"},
	{call: "secret destroy shop/b 1", before: []string{"secret put shop/b --generate p", "secret rotate shop/b --generate p"}},
	{call: "secret recovery-window 1d"},
	{call: "credential rotate shop/key --no-check --field api_key=env:KEY", then: "secret",
		before: []string{"credential put shop/key" + exchangeKey}},
	{call: "credential destroy shop/key 1"},
	{call: "credential logout shop/key", then: "reason"},
	{call: "limit delete shop/key", then: "NOT_FOUND"},
	{call: "credential delete shop/key"},
	{call: "exchange delete mine@1", then: "reason"},
	{call: "database delete shop/none", then: "NOT_FOUND"},
	{call: "database role delete shop/none", then: "NOT_FOUND"},
	{call: "database revoke shop/none", then: "reason"},
	{call: "key rotate shop/boot",
		before: []string{"identity create workload:shop/build", "key create shop/boot --purpose firmware --owner workload:shop/build"}},
	{call: "key destroy shop/boot 1"},
	{call: "firmware reset shop/boot", then: "firmware reset"},
	{call: "signer confirm shop/ssh", before: []string{"signer put shop/ssh --ssh"}},
	{call: "signer put shop/cloud --issuer-url https://new.example.com",
		before: []string{"signer put shop/cloud --issuer-url https://old.example.com"}},
	{call: "signer drop shop/ssh none", then: "reason"},
	{call: "signer delete shop/ssh"},
	{call: "identity groups workload:shop/build"},
	{call: "identity disable workload:shop/build"},
	{call: "identity revoke workload:shop/build"},
	{call: "issuer remove shop/none", then: "NOT_FOUND"},
	{call: "issuer secret-id revoke shop/none aaaaaaaaaaaaaaaa", then: "NOT_FOUND"},
	{call: "issuer unlink system/none operator:system/admin", then: "reason"},
	{call: "factor remove operator:system/admin none", then: "reason"},
	{call: "factor reset operator:system/admin"},
	{call: "policy delete shop/none", then: "NOT_FOUND"},
	{call: "feed rotate-key"},
	{call: "feed confirm-key 9", then: "reason"},
	{call: "key confirm shop/boot 9", then: "NOT_FOUND"},
	{call: "cert revoke 01", then: "NOT_FOUND"},
	{call: "device ca confirm plant/none", then: "reason"},
	{call: "backup acknowledge", then: "reason"},
	{call: "device profile put plant/meters --issuer first --acme=false --server=false",
		before: []string{"device ca create plant/first", "device ca create plant/second",
			"device profile put plant/meters --issuer first --acme"}},
	{call: "device ca rotate plant/first --to second"},
	{call: "device replace plant/one", before: []string{"device token plant/one --profile meters"}},
	{call: "device revoke plant/one"},
	{call: "device delete plant/one"},
	{call: "device profile delete plant/meters"},
	{call: "device ca delete plant/first"},
	{call: "operator remove none", then: "reason"},
	{call: "operator rotate data"},
	{call: "operator rotate root"},
	{call: "operator rotate authority"},
	{call: "operator rotate authority --drop-old"},
	{call: "operator step-down", then: "reason"},
	{call: "upgrade finish"},
	{call: "operator seal --socket $SOCKET"},
	{call: "rotation forget shop/app silent", setUp: withSilentKubernetesSecret},
	{call: "rotation finish shop/app", setUp: withStuckRotation},
	{call: "policy protect --approvals 1", setUp: withReadingProgram},
	{call: "approval approve", setUp: withPendingRequest(" --context $DIR/bob/context.yaml")},
	{call: "approval break-glass --reason test", setUp: withPendingRequest(""), then: "reason"},
	{call: "apply $DIR/config", setUp: withChangedFolder},
	{call: "export $DIR/config shop", setUp: withChangedFolder},
	{call: "limit set trading/bot --symbols ETHUSDT", setUp: withCoinsThatNoBotHasBought},
	{call: "close --credential trading/bot", setUp: withOpenTrade},
	{call: "bot remove trading/bot", setUp: withOpenTrade},
	{call: "recovery setup", setUp: withRecoveryKey},
	{call: "backup restore --original-is-gone", setUp: withLostDisk("")},
	{call: "backup restore --original-is-gone --undo-revocations", setUp: withLaterRevocation},
	{call: "recovery run --original-is-gone", setUp: withLostDisk(" $SHARES")},
	{call: "operator recover-quorum", setUp: withLostQuorum},
}

func withSilentKubernetesSecret(t *testing.T) (*testnode.Fixture, string) {
	f := newProgramFixture(t)
	f.Check(f.reportCopies("first", "a", "Secret shop/a"))
	time.Sleep(130 * time.Second) // it becomes silent
	f.rotate("bob")
	return f.Fixture, ""
}

func withStuckRotation(t *testing.T) (*testnode.Fixture, string) {
	f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
	f.startStuck()
	f.Fails("rotation start shop/app --timeout 5s", "stuck")
	return f.Fixture, ""
}

func withReadingProgram(t *testing.T) (*testnode.Fixture, string) {
	f := newProgramFixture(t)
	f.Warder("secret get shop/app --context $DIR/web/context.yaml")
	f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
	return f.Fixture, ""
}

func withPendingRequest(flags string) func(*testing.T) (*testnode.Fixture, string) {
	return func(t *testing.T) (*testnode.Fixture, string) {
		f := testnode.NewApprovalFixture(t, "credential.delete")
		return f.Fixture, " " + f.Request("secret delete default/db --yes") + flags
	}
}

func withChangedFolder(t *testing.T) (*testnode.Fixture, string) {
	f := testnode.NewOperatorFixture(t)
	f.Warder("identity create workload:shop/web --group a")
	f.Warder("export $DIR/config shop")
	f.Warder("identity groups workload:shop/web b")
	return f, ""
}

func withOpenTrade(t *testing.T) (*testnode.Fixture, string) {
	f, _ := testnode.NewRotationFixture(t)
	f.Warder("bot add trading/bot --exchange binance --symbols BTC/USDT,ETH/USDT --budget 1000 --adopt BTC/USDT=0.006 " +
		"--field api_key=@$DIR/key --field secret=@$DIR/secret --out $DIR/bot")
	return f, ""
}

func withCoinsThatNoBotHasBought(t *testing.T) (*testnode.Fixture, string) {
	f, stub := testnode.NewRotationFixture(t)
	stub.Account("binance").SetBalance("spot", "BTC", 0.006)
	f.Warder("bot add trading/bot --exchange binance --symbols BTC/USDT,ETH/USDT --budget 1000 --dedicated-account " +
		"--field api_key=@$DIR/key --field secret=@$DIR/secret --out $DIR/bot")
	return f, ""
}

func withRecoveryKey(t *testing.T) (*testnode.Fixture, string) {
	return testnode.NewBackupFixture(t), " --socket $SOCKET --threshold 2 --holder a --holder b --holder c --out $DIR/again"
}

func withLostDisk(flags string) func(*testing.T) (*testnode.Fixture, string) {
	return func(t *testing.T) (*testnode.Fixture, string) {
		f := testnode.NewBackupFixture(t)
		id := f.BackUp("", "full")
		f.LoseDisk()
		return f, " " + id + " --socket $SOCKET --from $DIR/backups" + flags
	}
}

func withLaterRevocation(t *testing.T) (*testnode.Fixture, string) {
	f := testnode.NewBackupFixture(t)
	f.PutSecret("shop/db")
	id := f.BackUp("", "full")
	f.Warder("secret delete shop/db --destroy --yes")
	f.BackUp("--full", "full")
	f.LoseDisk()
	return f, " " + id + " --socket $SOCKET --from $DIR/backups"
}

func withLostQuorum(t *testing.T) (*testnode.Fixture, string) {
	f := testnode.NewClusterFixture(t, 2, func([]*testnode.Node) {})
	f.Check(f.Runs[f.Nodes[1]].End())
	time.Sleep(2 * time.Minute)
	return f.Fixture, " --socket " + filepath.Join(f.Nodes[0].Config.DataDir, "warder.sock")
}

// check returns the refusal that the call gets without --yes.
func (c askingCall) check(f *testnode.Fixture, arguments string) (refusal string) {
	f.T.Helper()
	for _, command := range c.before {
		f.Warder(command)
	}
	_, refusal, code := f.Try(c.call+arguments, "yes\n")
	if code != 1 || !strings.Contains(refusal, needsYes) {
		f.T.Errorf("warder %s without --yes: exit code %d\n%s", c.call, code, refusal)
	}
	_, stderr, code := f.Try(c.call+arguments+" --yes", "")
	failsLater := c.then != "" && strings.Contains(stderr, c.then) && !strings.Contains(stderr, needsYes)
	if code != 0 && !failsLater {
		f.T.Errorf("warder %s --yes: exit code %d\n%s", c.call, code, stderr)
	}
	return refusal
}

//suite:slow
func TestAScriptNeedsYesWhereATerminalGetsAQuestion(t *testing.T) {
	refusals := make([]string, len(askingCalls))
	testnode.Subtest(t, "one cluster", func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for i, c := range askingCalls {
			if c.setUp == nil {
				refusals[i] = c.check(f, "")
			}
		}
	})
	for i, c := range askingCalls {
		if c.setUp != nil {
			testnode.Subtest(t, c.call, func(t *testing.T) { refusals[i] = c.check(c.setUp(t)) })
		}
	}
	t.Cleanup(func() {
		if slices.Contains(refusals, "") { // -run has left some calls out, or they have failed
			return
		}
		checkEachFlagHasACall(t, cli.Commands(cli.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }}))
		checkEachQuestionWasAsked(t, strings.Join(refusals, "\n"))
	})
}

// withoutCall has the commands with --yes, and the questions, that the table leaves out.
var withoutCall = map[string]string{
	"secret rotate": "it accepts the flag of credential rotate, and asks nothing", "secret update": "the same",
	"credential update": "the same",
	"device suspend":    "it only accepts the flag, and asks nothing: see TestSuspensionIsAHold",
	"device ca install": "it needs a maker's root and enrolled devices: see TestCommandsSayHowManyDevicesDepend",
	"setup":             "it installs a service, as root: see TestSetupWithKMS", "use the keys of %s in %s": "the question of setup",
	"use the TPM, which protects your secrets better than SoftHSM": "an offer of setup, which a script declines",
}

func checkEachFlagHasACall(t *testing.T, cmd *cobra.Command) {
	path := strings.TrimPrefix(cmd.CommandPath(), "warder ")
	isCall := func(c askingCall) bool { return strings.HasPrefix(c.call+" ", path+" ") }
	isCovered := withoutCall[path] != "" || slices.ContainsFunc(askingCalls, isCall)
	if cmd.Flags().Lookup("yes") != nil && !isCovered {
		t.Errorf("warder %s has --yes, but no row in askingCalls", path)
	}
	for _, child := range cmd.Commands() {
		checkEachFlagHasACall(t, child)
	}
}

// checkEachQuestionWasAsked also finds a question in a command that lacks --yes.
func checkEachQuestionWasAsked(t *testing.T, refusals string) {
	verb := regexp.MustCompile(`%(\\\[\d\\\])?[sd]`) // as QuoteMeta writes %s and %[1]s
	testnode.FailOn(t, filepath.WalkDir("../../cli", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			question := questionOf(node)
			if question == "" || withoutCall[question] != "" {
				continue
			}
			if !regexp.MustCompile("this would " + verb.ReplaceAllString(regexp.QuoteMeta(question), ".*")).MatchString(refusals) {
				t.Errorf("%s asks %q, but no row of askingCalls gets that question", path, question)
			}
		}
		return nil
	}))
}

// questionOf returns the format of a call that asks for confirmation, or "".
func questionOf(node ast.Node) string {
	call, isCall := node.(*ast.CallExpr)
	if !isCall || len(call.Args) < 2 {
		return ""
	}
	method, isMethod := call.Fun.(*ast.SelectorExpr)
	if !isMethod || !slices.Contains([]string{"Confirm", "ConfirmChange", "WithConfirmation"}, method.Sel.Name) {
		return ""
	}
	literal, isLiteral := call.Args[1].(*ast.BasicLit)
	if !isLiteral {
		return ""
	}
	question, _ := strconv.Unquote(literal.Value)
	return question
}
