package daemon_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/access"
	"warder/daemon/core/backup"
	"warder/daemon/core/feature"
	"warder/daemon/core/rpc"
	"warder/daemon/core/socket"
	"warder/daemon/secrets"
)

// notesAs returns a function that calls a method of the notes feature through the Go client, as an identity that the fixture has created.
func (f *backupFixture) notesAs(name string) func(method, note string) error {
	f.t.Helper()
	f.warder("identity create workload:default/" + name + " --out $DIR/" + name)
	folder := filepath.Join(f.dir, name)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(folder, "certificate.pem"), filepath.Join(folder, "key.pem"))
	f.check(err)
	authority, err := os.ReadFile(filepath.Join(folder, "ca.pem"))
	f.check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	c, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + f.node.cfg.API.Advertise}, CA: roots, TrustDomain: trustDomain, Certificate: client.StaticCertificate(certificate), Timeout: testTimeout,
	})
	f.check(err)
	f.t.Cleanup(c.Close)
	return func(method, note string) error {
		return client.Service(c, newNoteServiceClient)(client.Linearizable(f.t.Context()), method, &noteRequest{Namespace: "default", Name: note})
	}
}

// TestAFeaturePlugsIn uses the feature of notes_test.go through a real node.
func TestAFeaturePlugsIn(t *testing.T) {
	f := newBackupFixture(t, notesFeature())
	call := f.notesAs("writer")
	wantRefusal := func(err error, reason warderv1.Reason, text string) *client.Error {
		t.Helper()
		refusal, ok := errors.AsType[*client.Error](err)
		if !ok || refusal.Reason != reason || !strings.Contains(err.Error(), text) {
			t.Fatalf("got %v, want %v with %q", err, reason, text)
		}
		return refusal
	}
	wantRefusal(call("WriteNote", "kept"), warderv1.Reason_REASON_PERMISSION_DENIED, "")
	f.pipe(`permit (principal == Workload::"default/writer", action == Action::"note.write", resource is Note) unless { resource.name == "forbidden" };`, "policy put default/notes -")
	wantRefusal(call("WriteNote", "forbidden"), warderv1.Reason_REASON_PERMISSION_DENIED, "")
	f.check(errors.Join(call("WriteNote", "kept"), call("WriteNote", "deleted")))
	f.warder("audit search --action note.write", "allow +note.write +note:default/kept", "deny +note.write +note:default/forbidden")
	f.warder("status", "there are 2 notes")

	old := f.backUp("", "full")
	f.check(call("DeleteNote", "deleted"))
	if hint := wantRefusal(call("DeleteNote", "deleted"), warderv1.Reason_REASON_NOT_FOUND, "no such note: default/deleted").Hint; hint != "write it first" {
		t.Errorf("the hint is %q", hint)
	}
	f.backUp("", "incremental")
	f.loseDisk()
	restore := "backup restore " + old + " --socket $SOCKET --from $DIR/backups --yes"
	f.fails(restore, "note default/deleted was deleted", "!default/kept", "--undo-revocations")
	f.warder(restore + " --undo-revocations")
	if count := f.node.metric(t, "warder_notes"); count != 2 {
		t.Errorf("the restored node has %d notes, want 2", count)
	}

	f.clockOffset.Add(int64(noteLifetime + time.Hour))
	eventually(t, "the job has deleted the expired notes", func() error {
		if count := f.node.metric(t, "warder_notes"); count != 0 {
			return fmt.Errorf("%d are left", count)
		}
		return nil
	})
}

// TestAFeatureServesRoutesAndReportsItsHealth covers the parts that the notes do not have.
func TestAFeatureServesRoutesAndReportsItsHealth(t *testing.T) {
	t.Parallel()
	var broken, sealed atomic.Bool
	n := newTestNode(t, "one")
	n.features = []daemon.Feature{featureWith(feature.Parts{
		Routes: []feature.Route{{Path: "/tea/", Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })}},
		Seal:   func() { sealed.Store(true) },
		Ready: func() error {
			if broken.Load() {
				return errors.New("no water")
			}
			return nil
		},
	})}
	n.launch(t)
	n.initCluster(t)
	if got := n.post(t, n.operator, "/tea/green", ""); got.status != http.StatusTeapot {
		t.Errorf("the route answers %d %s", got.status, got.body)
	}
	broken.Store(true)
	if problems := n.status(t).GetProblems(); !slices.Contains(problems, "no water") {
		t.Errorf("the status has the problems %q", problems)
	}
	request := n.request(t.Context(), n.operator, "/readyz", nil)
	request.Method = http.MethodGet
	if got := n.operator.ask(t, request); got.status != http.StatusServiceUnavailable || strings.Contains(string(got.body), "water") {
		t.Errorf("/readyz answers %d %s; want 503 without details", got.status, got.body)
	}
	if n.callJSON(t, "SystemService/Seal", `{}`); !sealed.Load() {
		t.Error("sealing the node did not reach the feature")
	}
}

func featureWith(parts feature.Parts) daemon.Feature {
	return daemon.Feature{Name: "test", New: func(*feature.Node) feature.Parts { return parts }, Restore: []backup.RevocationFinder{feature.NothingToList}}
}

func TestAnInvalidFeatureStopsTheStart(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, "one")
	run := n.launch(t)
	n.initCluster(t)
	failOn(t, run.end())
	for want, invalid := range map[string]daemon.Feature{
		`"absent" has no part in a restore`: {Name: "absent", New: noteParts},
		`"nil" has no part in a restore`:    {Name: "nil", New: noteParts, Restore: []backup.RevocationFinder{nil}},
		`"trading" is registered twice`:     {Name: "trading", New: noteParts, Restore: notesFeature().Restore},
		"NoteService/WriteNote has no row":  featureWith(feature.Parts{Services: []*rpc.Service{rpc.NewService(newNoteServiceHandler, nil, nil)}}),
		"is registered twice":               featureWith(feature.Parts{Services: []*rpc.Service{secrets.NewKeyService(nil, nil)}}),
		"route /oauth/ is registered twice": featureWith(feature.Parts{Routes: []feature.Route{{Path: "/oauth/"}}}),
		"route / would hide RPCs":           featureWith(feature.Parts{Routes: []feature.Route{{Path: "/"}}}),
		`"socket" is registered twice`:      featureWith(feature.Parts{Authenticators: []access.Authenticator{socket.NewAuthenticator()}}),
		"warder_sealed":                     featureWith(feature.Parts{Metrics: []prometheus.Collector{feature.Gauge("warder_sealed", "Again.", nil)}}),
	} {
		ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
		err := daemon.Run(ctx, n.cfg, daemon.WithFeatures(daemon.Program{Stdout: n.output, Stderr: n.output}, invalid))
		if cancel(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
