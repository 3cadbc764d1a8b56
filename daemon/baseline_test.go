package daemon_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

var recordBaseline = flag.Bool("record-baseline", false, "write the data of this release to testdata/releases; `make baseline` does this")

// baseline is stored as baselineFile in the archives of a release's data directory and backups. All keys in them are for this test only.
type baseline struct {
	Recorded    time.Time
	Certificate [][]byte // the operator's
	Key         []byte   // PKCS #8
	Calls       []recordedCall
	Others      []callOfOther `json:",omitempty"`
	// AfterCrash are reads that give their answers once the node has cleaned up after its last process.
	AfterCrash []recordedCall `json:",omitempty"`
}

// callOfOther is a request of another caller than the operator, with the HTTP status that it must get.
type callOfOther struct {
	Certificate            [][]byte // nil for an anonymous caller
	Key                    []byte
	Token, Method, Request string
	Status                 int
}

const baselineFile = "baseline.json"

// recordedCall is a request that must succeed on the release's data. Its answer must contain Answer, unless that is nil.
// A Method that begins with a slash is the path of a public document, and Answer is its text.
type recordedCall struct {
	Method, Request string
	Answer          any
}

func baselineArchive(release string) string {
	return filepath.Join("testdata", "releases", release+".tar.gz")
}

func backupsArchive(release string) string {
	return filepath.Join("testdata", "releases", "backups", release+".tar.gz")
}

// TestDataOfEveryReleaseOpens starts this build on the data that each release has written. The node must give the answers that the
// release gave, and must accept changes. Without the folder "state", the node has to read the release's snapshot and Raft log.
func TestDataOfEveryReleaseOpens(t *testing.T) {
	if *recordBaseline {
		memnet.TestAt(t, time.Now(), writeBaseline) // before the parallel tests, because one of them reads the backups
	}
	t.Parallel()
	if *format0Program != "" {
		recordFormat0(t, *format0Program)
	}
	archives, _ := filepath.Glob(baselineArchive("*"))
	for _, release := range []string{format0Commit, "0.1.0"} {
		if !slices.Contains(archives, baselineArchive(release)) {
			t.Fatalf("%s is missing", baselineArchive(release))
		}
	}
	for _, file := range archives {
		testnode.Subtest(t, filepath.Base(file), func(t *testing.T) { checkBaseline(t, file) })
		testnode.Subtest(t, filepath.Base(file)+" without state", func(t *testing.T) { checkBaseline(t, file, "--exclude=./state") })
	}
}

// TestBackupsOfEveryReleaseOpen reads a full and an incremental backup that each release has written, with that release's shares.
// From 0.3.0 on, they have the records of the release's data, and a new node that is recovered from them must give the same answers.
//
//suite:slow
func TestBackupsOfEveryReleaseOpen(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob(backupsArchive("*"))
	if !slices.Contains(files, backupsArchive("0.1.0")) {
		t.Fatalf("%s is missing", backupsArchive("0.1.0"))
	}
	for _, file := range files {
		testnode.Subtest(t, filepath.Base(file), func(t *testing.T) {
			f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "new")}
			testnode.RunTar(t, "--no-same-owner", "-xzf", file, "-C", f.Dir)
			ids, err := archive.IDs(t.Context(), storage.Folder{Path: filepath.Join(f.Dir, "backups")})
			f.Check(err)
			f.Warder("backup verify --from $DIR/backups $SHARES "+ids[1], "incremental", "records decrypted")
			f.Warder("backup audit one --from $DIR/backups $SHARES", testnode.CanaryName)
			if file == backupsArchive("0.1.0") || file == backupsArchive("0.2.0") {
				recoverWithoutBaseline(f, ids[1])
				return
			}
			b := launchWithBaseline(t, f.Node, f.Dir)
			f.Node.SocketClient(t)
			f.Warder("recovery run --original-is-gone $SHARES --socket $SOCKET --from $DIR/backups --yes")
			f.Node.AwaitReady(t)
			at := slices.IndexFunc(b.Calls, func(call recordedCall) bool { return call.Method == "TokenService/InspectToken" })
			f.Node.CheckReason(t, "a token from before the restore", f.Node.Operator, "/warder.v1."+b.Calls[at].Method, b.Calls[at].Request,
				"TOKEN_EXPIRED")
			b.Calls = slices.Delete(b.Calls, at, at+1)
			checkCalls(t, f.Node, b)
		})
	}
}

func TestUpgradeCheckNamesTheUnsafeObjectsOfRelease080(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		testnode.RunTar(t, "--no-same-owner", "-xzf", baselineArchive("0.8.0"), "-C", n.Config.DataDir)
		launchWithBaseline(t, n, n.Config.DataDir)
		n.AwaitReady(t)
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: n}
		f.Warder("operator certificate admin --socket $SOCKET --out $DIR/.config/warder")
		f.Warder("upgrade check", `notice +policy shop/web, line 3: Operator::"shop/guest" does not exist`,
			`notice +the field DB_URL of shop/db .*\n +next .*warder rotation start shop/db`)
	})
}

// recoverWithoutBaseline recovers a backup that comes without recorded answers, and reads its secret as a new operator.
func recoverWithoutBaseline(f *testnode.Fixture, id string) {
	m, err := archive.Load(f.T.Context(), storage.Folder{Path: filepath.Join(f.Dir, "backups")}, id)
	f.Check(err)
	time.Sleep(time.Until(m.Time))
	f.Node.Launch(f.T)
	f.Node.SocketClient(f.T)
	f.Warder("recovery run --original-is-gone $SHARES --socket $SOCKET --from $DIR/backups --yes")
	f.Node.AwaitReady(f.T)
	f.Warder("operator certificate rescue --socket $SOCKET --out $DIR/.config/warder")
	f.Warder("credential show "+testnode.CanaryName+" --reveal", testnode.CanarySecret)
	f.PutSecret("after-the-restore")
	f.Warder("audit verify")
}

func checkBaseline(t *testing.T, file string, tarOptions ...string) {
	n := testnode.New(t, "one")
	testnode.RunTar(t, append(tarOptions, "--no-same-owner", "-xzf", file, "-C", n.Config.DataDir)...)
	b := launchWithBaseline(t, n, n.Config.DataDir)
	n.AwaitReady(t)
	if entries, _ := n.CallJSON(t, "AuditService/SearchAudit", `{"action":"credential.write"}`)["entries"].([]any); len(entries) == 0 {
		t.Error("a search does not find the release's audit records")
	}
	checkCalls(t, n, b)
	wantNothingRebuilt(t, n)
}

// launchWithBaseline starts a new test node at the time at which the baseline in dir was recorded, so that nothing has expired.
// The node reaches no exchange, receiver or database, so its answers come only from the stored data.
func launchWithBaseline(t *testing.T, n *testnode.Node, dir string) (b baseline) {
	text, err := os.ReadFile(filepath.Join(dir, baselineFile))
	testnode.FailOn(t, err)
	testnode.FailOn(t, json.Unmarshal(text, &b))
	key, err := x509.ParsePKCS8PrivateKey(b.Key)
	testnode.FailOn(t, err)
	n.Operator = n.Caller(t, &tls.Certificate{Certificate: b.Certificate, PrivateKey: key})
	time.Sleep(time.Until(b.Recorded)) // commands also check the time
	age := time.Since(b.Recorded)
	n.Clock = func() time.Time { return time.Now().Add(-age) }
	n.Launch(t)
	return b
}

func checkCalls(t *testing.T, n *testnode.Node, b baseline) {
	for i, call := range b.Others {
		who := n.Caller(t, nil)
		if call.Certificate != nil {
			key, err := x509.ParsePKCS8PrivateKey(call.Key)
			testnode.FailOn(t, err)
			who = n.Caller(t, &tls.Certificate{Certificate: call.Certificate, PrivateKey: key})
		}
		who.Token = call.Token
		if got := n.Post(t, who, "/warder.v1."+call.Method, call.Request); got.Status != call.Status {
			t.Errorf("caller %d, %s: got %d %s, want %d", i, call.Method, got.Status, got.Body, call.Status)
		}
	}
	for _, call := range b.Calls {
		if err := repeatCall(t, n, call); err != nil {
			t.Error(err)
		}
	}
	for _, call := range b.AfterCrash {
		testnode.Eventually(t, "the node has cleaned up", func() error { return repeatCall(t, n, call) })
	}
}

// correctedAnswers replace recorded answers that were wrong, by method and request.
var correctedAnswers = map[string]any{
	// The workload has a permit to read the secret, but can get no token for it.
	`SecretService/ListSecretReaders {"namespace":"vendor","name":"api","only":"workload:shop/web"}`: map[string]any{
		"readers": []any{map[string]any{
			"action": "credential.reveal", "identity": "workload:shop/web", "permits": []any{"system/sharing#0"}, "requests": "0",
			"may": "SECRET_ACCESS_NO", "lacksToken": true,
		}},
	},
}

// repeatCall makes a recorded call, and returns an error if it gets another answer.
func repeatCall(t *testing.T, n *testnode.Node, call recordedCall) error {
	t.Helper()
	if corrected, exists := correctedAnswers[call.Method+" "+call.Request]; exists {
		call.Answer = corrected
	}
	if got := answerTo(t, n, call.Method, call.Request); call.Answer != nil && !containsJSON(got, call.Answer) {
		return fmt.Errorf("%s %s:\ngot  %v\nwant %v", call.Method, call.Request, got, call.Answer)
	}
	return nil
}

func answerTo(t *testing.T, n *testnode.Node, method, body string) any {
	t.Helper()
	if !strings.HasPrefix(method, "/") {
		return n.CallJSON(t, method, body)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+n.Config.API.Advertise+method, nil)
	testnode.FailOn(t, err)
	got := n.Caller(t, nil).Ask(t, request)
	if got.Status != http.StatusOK {
		t.Fatalf("%s: %s", method, got.Body)
	}
	return string(got.Body)
}

// containsJSON reports whether got equals want, except that its objects may have more members.
func containsJSON(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, member := range want {
			ok = ok && containsJSON(object[name], member)
		}
		return ok
	case []any:
		list, _ := got.([]any)
		return slices.EqualFunc(list, want, containsJSON)
	}
	return got == want
}
