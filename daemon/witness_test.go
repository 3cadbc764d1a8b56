package daemon_test

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	signednote "golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// stubWitness follows C2SP's tlog-witness. TestLitewitness runs a real one.
type stubWitness struct {
	config.Witness
	private  ed25519.PrivateKey
	id       []byte
	isDown   atomic.Bool
	hangs    atomic.Bool
	isStrict atomic.Bool  // it rejects extension lines, as Sunlight does
	lateBy   atomic.Int64 // its clock, in seconds

	mu   sync.Mutex
	keys map[string]string // by origin
	last map[string]verify.Checkpoint
}

func newStubWitness(t *testing.T) *stubWitness {
	public, private, _ := ed25519.GenerateKey(nil)
	key := append([]byte{4}, public...)
	hash := sha256.Sum256(append([]byte("witness.example\n"), key...))
	w := &stubWitness{private: private, id: hash[:4], keys: map[string]string{}, last: map[string]verify.Checkpoint{}}
	server := memnet.NewServer(t, w)
	w.Witness = config.Witness{URL: server.URL, Key: fmt.Sprintf("witness.example+%x+%s", w.id, base64.StdEncoding.EncodeToString(key))}
	return w
}

func (w *stubWitness) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if w.hangs.Load() {
		<-r.Context().Done()
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	head, signed, _ := strings.Cut(string(body), "\n\n")
	lines := strings.Split(head, "\n")
	old, _ := strconv.ParseUint(strings.TrimPrefix(lines[0], "old "), 10, 63)
	var proof tlog.TreeProof
	for _, line := range lines[1:] {
		hash, _ := tlog.ParseHash(line)
		proof = append(proof, hash)
	}
	origin, _, _ := strings.Cut(signed, "\n")
	checkpoint, err := openAsWitness(signed, w.keys[origin])
	switch last := w.last[origin]; {
	case w.isDown.Load() || r.URL.Path != "/add-checkpoint":
		response.WriteHeader(http.StatusBadGateway)
	case err != nil:
		response.WriteHeader(http.StatusNotFound)
	case w.isStrict.Load() && strings.Contains(signed, "\ntime "):
		response.WriteHeader(http.StatusBadRequest)
	case old != last.Size:
		http.Error(response, fmt.Sprint(last.Size), http.StatusConflict)
	case old > 0 && tlog.CheckTree(proof, int64(checkpoint.Size), checkpoint.Root, int64(old), last.Root) != nil:
		response.WriteHeader(http.StatusUnprocessableEntity)
	default:
		w.last[origin] = checkpoint
		text, _, _ := strings.Cut(signed, "\n\n")
		now := time.Now().Unix() - w.lateBy.Load()
		signature := ed25519.Sign(w.private, fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s\n", now, text))
		fmt.Fprintf(response, "— witness.example %s\n", base64.StdEncoding.EncodeToString(append(binary.BigEndian.AppendUint64(w.id[:4:4], uint64(now)), signature...)))
	}
}

// openAsWitness reads only the size and the root hash of a signed checkpoint.
func openAsWitness(signed, key string) (verify.Checkpoint, error) {
	verifier, err := signednote.NewVerifier(key)
	if err != nil {
		return verify.Checkpoint{}, err
	}
	_, err = signednote.Open([]byte(signed), signednote.VerifierList(verifier))
	lines := strings.Split(signed, "\n")
	size, sizeErr := strconv.ParseUint(lines[1], 10, 63)
	root, rootErr := tlog.ParseHash(lines[2])
	return verify.Checkpoint{Size: size, Root: root}, errors.Join(err, sizeErr, rootErr)
}

// register does what the refusals of unknown logs ask for.
func (w *stubWitness) register(f *testnode.Fixture) {
	f.T.Helper()
	stdout, _, _ := f.Try("audit verify --witness "+w.Key, "")
	logs := regexp.MustCompile(`register the origin (\S+) with the key (\S+)`).FindAllStringSubmatch(stdout, -1)
	if len(logs) == 0 {
		f.T.Fatalf("no log is refused:\n%s", stdout)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, log := range logs {
		w.keys[log[1]] = log[2]
	}
}

// whileStopped changes the node's folder.
func whileStopped(f *testnode.Fixture, change func(folder string) error) {
	f.T.Helper()
	f.Check(f.Run.End())
	f.Check(change(f.Node.Config.DataDir))
	f.Run = f.Node.Launch(f.T)
	f.Await("policy list", "")
}

// takeSnapshot copies the node's whole folder, and returns what puts it back.
func takeSnapshot(f *testnode.Fixture) (putBack func()) {
	saved := filepath.Join(f.T.TempDir(), "snapshot")
	copyAll := func(from, to string) error { return exec.Command("cp", "-a", "--sparse=always", from, to).Run() }
	whileStopped(f, func(folder string) error { return copyAll(folder, saved) })
	return func() {
		whileStopped(f, func(folder string) error { return errors.Join(os.RemoveAll(folder), copyAll(saved, folder)) })
	}
}

// acknowledgeAll runs the commands that "audit verify" suggests, until it succeeds.
func acknowledgeAll(f *testnode.Fixture) {
	f.T.Helper()
	for range 4 {
		stdout, stderr, code := f.Try("audit verify", "")
		next := regexp.MustCompile(`warder (audit acknowledge .* --reason) TEXT`).FindStringSubmatch(stderr)
		if code == 0 {
			return
		} else if next == nil {
			f.T.Fatalf("no command is suggested:\n%s%s", stdout, stderr)
		}
		f.Warder(next[1] + " explained")
	}
	f.T.Fatal("the acknowledgements do not end")
}

//suite:slow
func TestVerifyNoticesANodeThatWasPutBack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		putBack := takeSnapshot(f)
		f.PutSecret("shop/stolen")
		f.Warder("audit verify", `checkpoint: warder/audit/one/\w+, \d+ entries, root \S{44}; this machine has no checkpoint`)
		f.Warder("audit verify", "continues this machine's checkpoint")
		putBack()
		f.WantExit(1, "audit verify", "one +NOT PROVED", "history was rolled back or rewritten", "the checkpoint that this machine has")
		for range 30 {
			f.Warder("policy list")
		}
		f.WantExit(1, "audit verify", "history was rolled back or rewritten", "they do not match", "move its folder audit away")
		f.Warder("audit verify --checkpoints $DIR/another-auditor", "one +proved")

		whileStopped(f, func(folder string) error { return os.RemoveAll(filepath.Join(folder, "audit")) })
		acknowledgeAll(f)
		f.Warder("audit verify", "one +proved", "lost: .* acknowledged by operator:system/admin .*: explained")

		f.WriteFile("damaged", []byte(`[{"log": "x"}]`))
		f.WantExit(1, "audit verify --checkpoints $DIR/damaged", "no file of checkpoints")
		f.WantExit(1, "audit verify --checkpoints $DIR/none/file", "cannot save the checkpoints")
	})
}

//suite:slow
func TestVerifyShowsARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Await("audit verify --format json", `"anchors": ?[1-9]`)
		backup := f.BackUp("", "full")
		whileStopped(f, func(folder string) error { return os.RemoveAll(filepath.Join(folder, "audit")) }) // the backup knows nothing of the next log
		acknowledgeAll(f)
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes")
		f.Await("policy list", "")
		f.WantExit(1, "audit verify", "restored: .* backup "+backup, `(?s)lost: .*seen: .* by this machine.*lost: `)
		acknowledgeAll(f)
		f.Warder("audit verify --format json", `"proved": true`, `"backup": "`+backup, `"unanchored": true`)
	})
}

//suite:slow
func TestVerifyShowsARemovedNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f.Await("audit verify", `(?s)(proved.*){3}`)
		f.Check(f.Runs[f.Nodes[2]].End()) // it anchors the end of its log
		f.Warder("operator remove three --yes")
		f.Warder("audit verify", `removed: warder/audit/three/`, "!NOT PROVED")

		t.Log("The cluster cannot vouch for entries that only this machine has seen.")
		const file = ".config/warder/ca.audit.json"
		f.WriteFile(file, regexp.MustCompile(`(three/\w+",\s+"entries": )`).ReplaceAll([]byte(f.ReadFile(file)), []byte("${1}99")))
		f.WantExit(1, "audit verify", `three +NOT PROVED .*a log is gone`)
		acknowledgeAll(f.Fixture)
	})
}

//suite:slow
func TestWitnessRefusesANodeThatWasPutBack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, w := testnode.NewNotifiedFixture(t), newStubWitness(t)
		f.AddReceiver("system/ops", "webhook")
		verifyAfresh := func() string {
			return "audit verify --checkpoints " + filepath.Join(t.TempDir(), "file") + " --witness " + w.Key
		}
		f.WantExit(1, verifyAfresh(), "audit.witnesses lacks witness.example")
		f.Node.Config.Audit.Witnesses = []config.Witness{w.Witness}
		putBack := takeSnapshot(f.Fixture)
		w.register(f.Fixture)
		f.PutSecret("shop/stolen")
		f.Warder(verifyAfresh(), "one +proved", `cosigned: warder/audit/one/\w+, \d+ entries, by witness.example`)
		w.isStrict.Store(true)
		f.Warder(verifyAfresh(), "one +proved", "cosigned: ")
		f.Warder("status", "!witness")
		f.WantExit(1, "audit verify --witness "+newStubWitness(t).Key, "no valid cosignature")
		w.lateBy.Store(600)
		f.WantExit(1, verifyAfresh(), "the last cosignature of witness.example is old")
		w.lateBy.Store(0)

		t.Log("An outage stops nothing.")
		w.isDown.Store(true)
		f.PutSecret("shop/meanwhile")
		f.WantExit(2, verifyAfresh(), "a witness does not answer the node.*502")
		f.Warder("status", "the witness witness.example does not answer node one")
		f.Warder("audit verify", "one +proved")
		w.isDown.Store(false)
		f.Warder(verifyAfresh(), "one +proved")

		putBack()
		f.WantExit(1, verifyAfresh(), `witness.example refuses, because it has cosigned \d+ entries, and the log has fewer`)
		f.Await("webhook", "and the log has fewer")
		for range 100 {
			f.Warder("policy list")
		}
		f.WantExit(1, verifyAfresh(), `the log does not continue the \d+ entries that it has cosigned \(status 422\)`)
		w.isDown.Store(true)
		f.Restart(0)
		f.Fails("diagnose", "the witness witness.example refuses the audit log of node one")
	})
}

func TestAWitnessThatHangsHidesNoRollback(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, w := testnode.NewOperatorFixture(t), newStubWitness(t)
		w.hangs.Store(true)
		f.Node.Config.Audit.Witnesses = []config.Witness{w.Witness}
		putBack := takeSnapshot(f)
		f.PutSecret("shop/stolen")
		f.Warder("audit verify")
		putBack()
		// A node stops waiting for its witness at the caller's deadline. Without a delay, its answer can still arrive in time.
		distant := delayAnswers(t, f.Node.Config.API.Advertise, 100*time.Millisecond)
		f.WantExit(1, "audit verify --endpoint https://"+distant+" --witness "+w.Key, "history was rolled back or rewritten")
	})
}

// delayAnswers returns the address of a TCP proxy that delays all that the server sends.
func delayAnswers(t *testing.T, server string, delay time.Duration) string {
	proxy, err := memnet.Of(t).Listen("tcp", "127.0.0.1:0")
	testnode.FailOn(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { proxy.Close(); running.Wait() })
	relay := func(caller net.Conn) {
		defer caller.Close()
		upstream, err := memnet.Of(t).Dial(t.Context(), "tcp", server)
		if err != nil {
			return
		}
		defer context.AfterFunc(t.Context(), func() { upstream.Close() })()
		running.Go(func() { _, _ = io.Copy(upstream, caller); upstream.Close() })
		_, _ = io.Copy(delayedWriter{caller, delay}, upstream)
	}
	running.Go(func() {
		for {
			caller, err := proxy.Accept()
			if err != nil {
				return
			}
			running.Go(func() { relay(caller) })
		}
	})
	return proxy.Addr().String()
}

type delayedWriter struct {
	io.Writer
	delay time.Duration
}

func (w delayedWriter) Write(p []byte) (int, error) {
	time.Sleep(w.delay)
	return w.Writer.Write(p)
}

func TestEveryNodeKnowsAWitnesssRefusal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := newStubWitness(t)
		f := testnode.NewClusterFixture(t, 2, func(nodes []*testnode.Node) { nodes[1].Config.Audit.Witnesses = []config.Witness{w.Witness} })
		f.AwaitOutput("status --socket $SOCKET", "witness.example refuses the audit log of node two, because it does not know the log")
	})
}

// The snapshot has all that the first checkpoint covers, so only the second one shows the rollback.
func TestVerifyKeepsItsLatestCheckpoint(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("audit verify")
		putBack := takeSnapshot(f)
		f.PutSecret("shop/stolen")
		f.Warder("audit verify")
		putBack()
		f.WantExit(1, "audit verify", "one +NOT PROVED")
	})
}
