package testnode

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"warder/api/archive/storage"
	"warder/cli"
	"warder/daemon"
	"warder/internal/testkit/memnet"
)

// Fixture is a cluster that a test uses through the command line. Its backups go to a folder in Dir.
type Fixture struct {
	T    *testing.T
	Dir  string
	Node *Node // commands go to this node
	Run  *Running

	Features        []daemon.Feature
	ClockOffset     atomic.Int64 // of the nodes, in nanoseconds
	DestinationFull atomic.Bool  // see fillableStore
}

// NewBackupFixture is like NewOperatorFixture, and also sets up recovery shares.
func NewBackupFixture(t *testing.T, features ...daemon.Feature) *Fixture {
	f := &Fixture{T: t, Dir: t.TempDir(), Features: features}
	f.StartEmptyNode("one")
	f.Warder("operator init --socket $SOCKET")
	f.Fails("backup create", "warder recovery setup")
	f.SetUpRecovery("shares")
	return f
}

func (f *Fixture) SetUpRecovery(folder string) {
	f.Warder("recovery setup --socket $SOCKET --threshold 2 --holder a --holder b --holder c --exclude-hsm-keys --yes --out $DIR/" + folder)
}

// StartEmptyNode starts a node with a new HSM, and sends all further commands to it.
func (f *Fixture) StartEmptyNode(name string) {
	f.Node = New(f.T, name)
	f.Node.Features = f.Features
	noBrokers := memnet.NewServer(f.T, http.NotFoundHandler()) // setting a limit asks the broker for its symbols
	f.Node.Config.Brokers.Proxy = noBrokers.Listener.Addr().String()
	f.Node.Config.Backup.Destination, f.Node.Config.Audit.AnchorInterval = filepath.Join(f.Dir, "backups"), 10*time.Minute
	f.Node.Clock = func() time.Time { return time.Now().Add(time.Duration(f.ClockOffset.Load())) }
	f.Node.wrapDestination = func(store storage.Store) storage.Store { return fillableStore{store, &f.DestinationFull} }
	f.Run = f.Node.Launch(f.T)
	f.Node.SocketClient(f.T)
}

// LoseDisk restarts the node without its data, but with its HSM.
func (f *Fixture) LoseDisk() {
	f.Check(f.Run.End())
	for _, name := range []string{"node.json", "state", "raft", "audit", "warder.sock"} {
		f.Check(os.RemoveAll(filepath.Join(f.Node.Config.DataDir, name)))
	}
	f.Run = f.Node.Launch(f.T)
	f.Node.SocketClient(f.T)
}

func (f *Fixture) Check(err error) {
	f.T.Helper()
	if err != nil {
		f.T.Fatal(err)
	}
}

// Try runs a command. It is split at spaces, after $DIR, $SOCKET and $SHARES are replaced.
func (f *Fixture) Try(command, stdin string) (stdout, stderr string, code int) {
	variables := map[string]string{
		"DIR": f.Dir, "KEY": "key", "HOME": f.Dir, "SOCKET": filepath.Join(f.Node.Config.DataDir, "warder.sock"), "WARDER_ENDPOINT": "https://" + f.Node.Config.API.Advertise,
		"SHARES": fmt.Sprintf("--share %s/shares/a.txt --share %[1]s/shares/c.txt", f.Dir),
	}
	getenv := func(name string) string { return variables[name] }
	var out, errs bytes.Buffer
	own, program, hasProgram := strings.Cut(command, " -- ")
	command = own
	if !strings.Contains(own, "--timeout") {
		command += " --timeout 1m"
	}
	if hasProgram {
		command += " -- " + program
	}
	passMoment(f.T)
	code = cli.Run(f.T.Context(), cli.Env{
		Network: memnet.Of(f.T),
		Args:    strings.Fields(os.Expand(command, getenv)), Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs, Getenv: getenv,
		OfflineBackups: daemon.OfflineBackups{}, CheckBrokers: daemon.CheckBrokerProfiles, CheckProfile: daemon.CheckProfile,
		FindNarrowed: daemon.FindNarrowed,
		Server:       func(context.Context, []string) int { return 1 }, // upgrade check only asks whether there is one
	})
	return out.String(), errs.String(), code
}

// Pipe runs a command that must succeed, and returns its output. The output must match all patterns.
func (f *Fixture) Pipe(stdin, command string, patterns ...string) string {
	f.T.Helper()
	stdout, stderr, code := f.Try(command, stdin)
	if code != 0 {
		f.T.Fatalf("warder %s: exit code %d\n%s%s\n%s", command, code, stdout, stderr, f.Node.Output)
	}
	f.Match(command, stdout, patterns)
	return stdout
}

// Warder is Pipe without input.
func (f *Fixture) Warder(command string, patterns ...string) string {
	f.T.Helper()
	return f.Pipe("", command, patterns...)
}

// Fails runs a command that must fail, and matches all its output.
func (f *Fixture) Fails(command string, patterns ...string) {
	f.T.Helper()
	stdout, stderr, code := f.Try(command, "")
	if code == 0 {
		f.T.Fatalf("warder %s has succeeded:\n%s", command, stdout)
	}
	f.Match(command, stdout+stderr, patterns)
}

// Match fails the test unless the output matches each pattern. A pattern that begins with ! must not match.
func (f *Fixture) Match(command, output string, patterns []string) {
	f.T.Helper()
	for _, pattern := range patterns {
		if expression, negated := strings.CutPrefix(pattern, "!"); regexp.MustCompile(expression).MatchString(output) == negated {
			f.T.Errorf("warder %s: want %q, got:\n%.3000s", command, pattern, output)
		}
	}
}

func (f *Fixture) PutSecret(name string) {
	f.T.Helper()
	f.Pipe(CanarySecret, "credential put "+name+" --profile static --field secret=-")
}

// BackUp runs "backup create" and returns the backup's ID.
func (f *Fixture) BackUp(flags, wantKind string) string {
	f.T.Helper()
	return strings.Fields(f.Warder("backup create "+flags, "kind +"+wantKind))[1]
}

// Retry runs a command until it succeeds.
func (f *Fixture) Retry(command string) {
	f.T.Helper()
	f.Await(command, "")
}

// fillableStore refuses all writes while full is set. Deleting a backup's data clears full.
type fillableStore struct {
	storage.Store
	full *atomic.Bool
}

func (s fillableStore) Put(ctx context.Context, name string, data []byte) error {
	if s.full.Load() {
		return syscall.ENOSPC
	}
	return s.Store.Put(ctx, name, data)
}

func (s fillableStore) Delete(ctx context.Context, name string) error {
	if strings.HasPrefix(name, "data/") {
		s.full.Store(false)
	}
	return s.Store.Delete(ctx, name)
}

// NewOperatorFixture starts a cluster of one node, whose first operator runs the commands.
func NewOperatorFixture(t *testing.T) *Fixture {
	f := &Fixture{T: t, Dir: t.TempDir()}
	f.StartEmptyNode("one")
	f.Warder("operator init --socket $SOCKET")
	return f
}

func (f *Fixture) WriteFile(name string, data []byte) {
	f.T.Helper()
	FailOn(f.T, os.WriteFile(filepath.Join(f.Dir, name), data, 0o600))
}

func (f *Fixture) ReadFile(name string) string {
	f.T.Helper()
	data, err := os.ReadFile(filepath.Join(f.Dir, name))
	FailOn(f.T, err)
	return string(data)
}

// Says runs a command that may fail, and matches all its output.
func (f *Fixture) Says(command string, patterns ...string) {
	f.T.Helper()
	stdout, stderr, _ := f.Try(command, "")
	f.Match(command, stdout+stderr, patterns)
}

func (f *Fixture) AwaitOutput(command, pattern string) {
	f.T.Helper()
	Eventually(f.T, command+" shows "+pattern, func() error {
		if stdout, stderr, _ := f.Try(command, ""); !regexp.MustCompile(pattern).MatchString(stdout) {
			return errors.New(stdout + stderr)
		}
		return nil
	})
}

// Await repeats a command until it succeeds, and its output matches the pattern.
func (f *Fixture) Await(command, pattern string) {
	f.T.Helper()
	Eventually(f.T, command+" shows "+pattern, func() error {
		if stdout, stderr, code := f.Try(command, ""); code != 0 || !regexp.MustCompile(pattern).MatchString(stdout) {
			return errors.New(stdout + stderr)
		}
		return nil
	})
}

// Restore replaces the cluster with a backup.
func (f *Fixture) Restore(id string) {
	f.T.Helper()
	f.LoseDisk()
	f.Warder("backup restore --original-is-gone " + id + " --socket $SOCKET --from $DIR/backups --yes")
}

func (f *Fixture) WantExit(code int, command string, patterns ...string) {
	f.T.Helper()
	stdout, stderr, got := f.Try(command, "")
	if got != code {
		f.T.Errorf("warder %s: exit code %d, want %d\n%s%s", command, got, code, stdout, stderr)
	}
	f.Match(command, stdout+stderr, patterns)
}
