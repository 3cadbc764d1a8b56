package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"warder/internal/testkit/memnet"
)

// TestScripts runs each script in testdata with its own fake node. The operator's context and key are in $WORK, the node's
// address is in $NODE and its unix socket in $SOCKET.
func TestScripts(t *testing.T) {
	runScripts(t, "testdata/*.txtar")
}

// scriptParams returns the fake node and the commands that scripts use.
func scriptParams() testscript.Params {
	return testscript.Params{
		Setup: func(env *testscript.Env) error {
			t := env.T().(*scriptTest).T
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
			socket := filepath.Join(t.TempDir(), "s")
			f.serveSocket(t, socket)
			env.Setenv("NODE", f.server.URL)
			env.Setenv("SOCKET", socket)
			env.Setenv("METRICS", serveMetrics(t))
			env.Setenv("SILENT", "https://"+memnet.Listen(t).Addr().String()) // never answers
			env.Setenv("HOME", env.WorkDir)
			env.Setenv("XDG_CONFIG_HOME", "")
			t.Setenv("HOME", env.WorkDir)
			t.Chdir(env.WorkDir)
			env.Values["fake"], env.Values["shell"] = f, &shell{t: t}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			// tamper changes an entry of the node's audit log.
			"tamper": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).audit.tamper(shellOf(ts).t)
			},
			// forget makes the node's audit log look as if it was started again.
			"forget": func(ts *testscript.TestScript, _ bool, _ []string) {
				ts.Value("fake").(*fake).audit.forget()
			},
			// join adds a second node, n2, which the context does not list. Its address is in $SECOND.
			"join": func(ts *testscript.TestScript, _ bool, _ []string) {
				f, t := ts.Value("fake").(*fake), shellOf(ts).t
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
			// with CONDITION warder … runs warder under one of the conditions in script_test.go.
			"with": func(ts *testscript.TestScript, negated bool, args []string) {
				runWarder(ts, negated, args[0], args[2:])
			},
			"warder":    func(ts *testscript.TestScript, negated bool, args []string) { runWarder(ts, negated, "", args) },
			"own-env":   setVariables,
			"own-stdin": setStdin,
			"own-ttyin": typeAtTerminal,
		},
	}
}
