package cli_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"warder/cli"
	"warder/daemon/trading/rules"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"warder": func() {
		os.Exit(cli.Run(context.Background(), cli.Env{
			Args: os.Args[1:], Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Version: "v9", ServerHelp: "the daemon's help\n",
			Server:   func(_ context.Context, args []string) int { fmt.Println("server", strings.Join(args, " ")); return 3 },
			HSMChild: func(context.Context) int { fmt.Println("child"); return 4 },
			OldRules: rules.OldRules{},
		}))
	}})
}

// TestScripts runs each script in testdata with its own fake node. The operator's context and key are in $WORK, the node's
// address is in $NODE and its unix socket in $SOCKET.
func TestScripts(t *testing.T) {
	params := scriptParams(t)
	params.Dir = "testdata"
	testscript.Run(t, params)
}

// scriptParams returns the fake node and the commands that scripts use.
func scriptParams(t *testing.T) testscript.Params {
	return testscript.Params{
		Setup: func(env *testscript.Env) error {
			t := env.T().(testing.TB)
			f := newFake(t)
			files, err := f.operatorContext()
			if err != nil {
				return err
			}
			for name, text := range files {
				if err := os.WriteFile(filepath.Join(env.WorkDir, name), []byte(text), 0o600); err != nil {
					return err
				}
			}
			dir := t.TempDir() // $WORK may be too long for the path of a unix socket (108 bytes)
			socket := filepath.Join(dir, "s")
			f.serveSocket(t, socket)
			env.Setenv("NODE", f.server.URL)
			env.Setenv("SOCKET", socket)
			env.Setenv("METRICS", serveMetrics(t))
			env.Setenv("SILENT", startUnresponsiveServer(t))
			env.Setenv("HOME", env.WorkDir)
			env.Setenv("XDG_CONFIG_HOME", "")
			env.Values["fake"] = f
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			// tamper changes an entry of the node's audit log.
			"tamper": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).audit.tamper(t)
			},
			// forget makes the node's audit log look as if it was started again.
			"forget": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).audit.forget()
			},
			// join adds a second node, n2, which the context does not list. Its address is in $SECOND.
			"join": func(ts *testscript.TestScript, _ bool, _ []string) {
				f := ts.Value("fake").(*fake)
				second := f.serve(t, "n2", newFakeAudit(t, "n2", 1))
				f.second.Store(second)
				ts.Setenv("SECOND", second.URL)
			},
			// lose stops the second node.
			"lose": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).second.Load().Close()
			},
			// age FILE OPERATOR BEGAN ENDS replaces a certificate with one that became valid BEGAN days ago and expires in ENDS days.
			"age": func(ts *testscript.TestScript, _ bool, args []string) {
				began, err1 := strconv.Atoi(args[2])
				ends, err2 := strconv.Atoi(args[3])
				ts.Check(errors.Join(err1, err2, ts.Value("fake").(*fake).age(ts.MkAbs(args[0]), args[1], began, ends)))
			},
			// waitslonger DURATION checks the time limit of the last status request.
			"waitslonger": func(ts *testscript.TestScript, negated bool, args []string) {
				want, err := time.ParseDuration(args[0])
				ts.Check(err)
				if got := time.Duration(ts.Value("fake").(*fake).statusTimeout.Load()); got > want == negated {
					ts.Fatalf("the command would have waited for %s", got)
				}
			},
			// upgradestatus FILE sets the node's answer to GetUpgradeStatus.
			"upgradestatus": setUpgradeStatus,
			// stopnode stops the node. Testscript has a "stop" of its own, which ends the script.
			"stopnode": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).server.Close()
			},
			// code runs warder and compares its exit code: code 2 warder …
			"code": checkExitCode,
		},
	}
}

// startUnresponsiveServer returns the address of a server that accepts connections but never answers.
func startUnresponsiveServer(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, listener.Close()) })
	return "https://" + listener.Addr().String()
}

func checkExitCode(ts *testscript.TestScript, _ bool, args []string) {
	err := ts.Exec(args[1], args[2:]...)
	got := "0"
	if err != nil {
		got = strings.TrimPrefix(err.Error(), "exit status ")
	}
	if got != args[0] {
		ts.Fatalf("exit code %s, want %s", got, args[0])
	}
}
