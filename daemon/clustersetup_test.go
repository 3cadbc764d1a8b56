package daemon_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/cli"
	"warder/daemon"
	"warder/daemon/core/base/problem"
	"warder/hsm"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// workstation runs an operator's commands. The prefix "on {node}" reaches its nodes.
type workstation struct {
	t             *testing.T
	home, backups string
	nodes         map[string]*testnode.Node
	cutAfter      string // a request to a socket, after which the command is interrupted
}

func newWorkstation(t *testing.T) *workstation {
	return &workstation{t: t, home: t.TempDir(), backups: t.TempDir(), nodes: map[string]*testnode.Node{}}
}

type tokenWithoutCustody struct{ hsm.Token }

func (t tokenWithoutCustody) Info() hsm.Info {
	info := t.Token.Info()
	info.CustodyCapable = false
	return info
}

// start starts a node without a cluster. Only node b can hold the custody key.
func (w *workstation) start(name string) *testnode.Running {
	n := testnode.NewMember(w.t, name)
	n.Config.Backup.Destination, w.nodes[name] = w.backups, n
	if name != "b" {
		n.ChangeProgram = func(p *daemon.Program) {
			p.WrapToken = func(token hsm.Token) hsm.Token { return tokenWithoutCustody{token} }
		}
	}
	running := n.Launch(w.t)
	n.SocketClient(w.t)
	return running
}

// cutStdio loses everything after a request.
type cutStdio struct {
	io.ReadWriter
	request   string
	interrupt func()
	isCut     atomic.Bool
}

func (c *cutStdio) Read(p []byte) (int, error) {
	n, err := c.ReadWriter.Read(p)
	if bytes.Contains(p[:n], []byte("/"+c.request+" HTTP")) {
		c.isCut.Store(true)
		time.AfterFunc(time.Millisecond, c.interrupt) // the body still passes
	}
	return n, err
}

func (c *cutStdio) Write(p []byte) (int, error) {
	if c.isCut.Load() {
		return len(p), nil
	}
	return c.ReadWriter.Write(p)
}

// run checks whether a command succeeds, and that its output matches a pattern.
func (w *workstation) run(succeeds bool, pattern, line string) string {
	w.t.Helper()
	args := strings.Fields(strings.ReplaceAll(line, "~", w.home))
	if args[0] == "setup" {
		args = append(args, "--cluster", "--via", "on {node}", "--exclude-hsm-keys")
	}
	ctx, interrupt := context.WithCancel(w.t.Context())
	defer interrupt()
	var out testnode.LockedBuffer
	env := cli.Env{Args: args, Network: memnet.Of(w.t), Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	env.Getenv = func(name string) string { return map[string]string{"HOME": w.home}[name] }
	env.RunRelay = func(running context.Context, command []string, stdio io.ReadWriter, stderr io.Writer) error {
		n, remote := w.nodes[command[1]], env
		if command[1] == "hanging" {
			_, _ = fmt.Fprintln(stderr, "please sign in")
			<-running.Done()
			return running.Err()
		}
		if n == nil {
			return errors.New("no such host")
		}
		_, _ = fmt.Fprintln(stdio, "a login script's message")
		stdio = &cutStdio{ReadWriter: stdio, request: w.cutAfter, interrupt: interrupt}
		remote.Args = append(slices.Clone(command[3:]), "--socket", filepath.Join(n.Config.DataDir, "warder.sock"))
		remote.Stdin, remote.Stdout, remote.Stderr = stdio, stdio, stderr
		return fmt.Errorf("exit code %d", cli.Run(w.t.Context(), remote))
	}
	time.Sleep(100 * time.Millisecond) // for the rate limits
	if code := cli.Run(ctx, env); (code == 0) != succeeds || !regexp.MustCompile("(?s)"+pattern).MatchString(out.String()) {
		w.t.Fatalf("warder %s: exit code %d; want %q\n%s", line, code, pattern, &out)
	}
	return out.String()
}

func TestClusterSetupContinuesAfterEachLostAnswer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := newWorkstation(t)
		w.start("a")
		w.start("b")
		w.cutAfter = "InitCluster"
		w.run(false, "node a: key sha256:.*creating the cluster on b", "setup a b")
		w.run(false, "may have created the cluster on b", "setup a")
		w.cutAfter = "JoinCluster"
		w.run(false, "issues your certificate again.*adding a", "setup a b")
		unused := w.home + "/warder-recovery." + w.nodes["b"].Status(t).GetClusterId() + "-000000000000"
		testnode.FailOn(t, os.Mkdir(unused, 0o700))
		w.cutAfter = "SetUpRecovery"
		w.run(false, "setting up recovery", "setup a b")
		w.cutAfter = "CreateBackup"
		w.run(false, "making the first backup", "setup a b")
		w.cutAfter = ""
		drill := regexp.MustCompile("recovery drill.*").FindString(w.run(true, "members +a b\n.*verified backup +2", "setup a b"))
		w.run(true, "passed", strings.ReplaceAll(drill, "'", ""))
		if shares, _ := filepath.Glob(w.home + "/warder-recovery*"); len(shares) != 1 {
			t.Errorf("the directories with shares are %q", shares)
		}

		lost := w.start("c")
		if out := w.run(true, "adding c.*member b is not checked", "setup c a"); regexp.MustCompile("creating|writing|making|scheduling").MatchString(out) {
			t.Errorf("a step was repeated:\n%s", out)
		}
		w.run(true, `endpoints +\S+ \S+ \S+\n`, "whoami")
		w.start("c")
		w.run(false, "member c, which still runs", "setup a b c")
		w.run(false, "member c, which still runs", "setup a b c --replace c")
		testnode.FailOn(t, lost.End())
		w.run(false, "add --replace c", "setup a b c")
		w.run(true, "removing the earlier member c.*adding c", "setup a b c --replace c,a")
		remove := "operator remove b --yes --no-wait --endpoint https://" + w.nodes["a"].Config.API.Advertise
		w.run(false, "b is the last node whose HSM.*--lose-custody-key", remove)
		w.run(true, "node b is removed", remove+" --lose-custody-key")
	})
}

type tokenWithoutNodeKey struct{ hsm.Token }

func (tokenWithoutNodeKey) NodeKey(context.Context) (hsm.Signer, error) {
	return nil, problem.Public(problem.NotFound, "the key is gone", problem.Hint("put it back"))
}

func TestClusterSetupWithAFailingSeal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w, n := newWorkstation(t), testnode.NewMember(t, "a")
		n.ChangeProgram = func(p *daemon.Program) {
			p.WrapToken = func(token hsm.Token) hsm.Token { return tokenWithoutNodeKey{token} }
		}
		w.nodes["a"] = n
		n.Launch(t)
		n.SocketClient(t)
		w.run(false, "a cannot use its seal", "setup a --timeout 2s")
		if log := n.Output.String(); strings.Count(log, "the key is gone") != 1 || !strings.Contains(log, "setup --cluster") {
			t.Errorf("want the next step, and the failure once:\n%s", log)
		}
		w.run(false, "next: put it back", "operator init --cluster-name a --socket "+filepath.Join(n.Config.DataDir, "warder.sock"))
	})
}

func TestClusterSetupCreatesNoSecondCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := newWorkstation(t)
		w.start("a")
		w.start("b")
		w.run(false, "cannot reach gone: on: no such host", "setup a gone")
		w.run(false, "waiting up to 15s for hanging.*please sign in.*cannot reach hanging.*please sign in", "setup hanging --timeout 15s")
		w.run(false, "both called a", "setup a a")
		w.run(false, "not a valid name", "setup a b;reboot")
		w.run(false, "--hsm does not apply", "setup a --hsm tpm")
		w.run(false, "exists, but this cluster has no recovery key", "setup a --shares ~")
		w.run(false, "--threshold 2", "setup a --threshold 4")
		const other = " --context ~/other/context.yaml --shares ~/other/shares"
		w.run(false, "INVALID_ARGUMENT", "setup a --operator Bad!"+other)
		w.run(false, "a has the trust domain "+testnode.TrustDomain, "setup a --trust-domain staging.example.org")
		const settings = " --cluster-name first --operator ann --threshold 2 --holder x --holder y"
		w.run(true, "creating the cluster on a", "setup a --trust-domain "+testnode.TrustDomain+settings)
		w.run(true, "members +a", "setup a"+settings)
		w.run(false, "has the name first", "setup a --cluster-name second")
		w.run(false, "belongs to operator:system/ann", "setup a --operator bob")
		w.run(false, "another --threshold", "setup a --threshold 1")
		w.run(false, "another --holder", "setup a --holder x --holder z")

		w.run(false, "belongs to a cluster, but none of these nodes does", "setup b")
		w.run(false, "a belongs to cluster first", "setup b a"+other)
		w.run(false, "b finds the backups of another cluster", "setup b"+other)
		w.backups = ""
		running := w.start("c")
		w.run(false, "the cluster runs, but c has no destination", "setup c"+other)
		testnode.FailOn(t, running.End())
		if out := w.run(false, "cannot reach c", "setup c"); strings.Count(out, "next:") != 1 {
			t.Errorf("want one hint:\n%s", out)
		}
		w.run(true, `verified backup +\S+\n$`, "setup a --shares ~/other/shares")
		w.nodes["c"].Config.Backup = w.nodes["a"].Config.Backup
		w.nodes["c"].Launch(t)
		w.nodes["c"].AwaitReady(t)
		w.run(false, "c finds the backups of another cluster", "setup c"+other)
		w.run(false, "b finds the backups of another cluster", "setup c b"+other)
		w.run(false, "belong to different clusters", "setup a b c")
		w.run(false, "c belongs to another cluster", "setup b c")

		w.backups = t.TempDir()
		w.start("d")
		w.run(false, "d does not find backup.*must share one folder", "setup a d --timeout 20s")

		const policy = `@approvals("1") forbid (principal, action == Action::"cluster.join-token", resource);`
		testnode.FailOn(t, os.WriteFile(w.home+"/joins.cedar", []byte(policy), 0o600))
		w.run(true, "", "policy put system/joins ~/joins.cedar")
		w.run(false, "warder approval approve", "setup a b")
		if w.nodes["b"].Status(t).GetInitialised() {
			t.Error("node b has a cluster")
		}
	})
}
