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
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/socket"
	"warder/daemon/secrets"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// notesAs returns a function that calls a method of the notes feature through the Go client, as an identity that the fixture has created.
func notesAs(f *testnode.Fixture, name string) func(method, note string) error {
	f.T.Helper()
	f.Warder("identity create workload:default/" + name + " --out $DIR/" + name)
	folder := filepath.Join(f.Dir, name)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(folder, "certificate.pem"), filepath.Join(folder, "key.pem"))
	f.Check(err)
	authority, err := os.ReadFile(filepath.Join(folder, "ca.pem"))
	f.Check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	c := testnode.Dial(f.T, client.Config{
		Endpoints: []string{"https://" + f.Node.Config.API.Advertise}, CA: roots, TrustDomain: testnode.TrustDomain, Certificate: client.StaticCertificate(certificate),
	})
	return func(method, note string) error {
		return client.Service(c, newNoteServiceClient)(client.Linearizable(f.T.Context()), method, &noteRequest{Namespace: "default", Name: note})
	}
}

// TestAFeaturePlugsIn uses the feature of notes_test.go through a real node.
//
//suite:slow
func TestAFeaturePlugsIn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t, notesFeature())
		call := notesAs(f, "writer")
		wantRefusal := func(err error, reason warderv1.Reason, text string) *client.Error {
			t.Helper()
			refusal, ok := errors.AsType[*client.Error](err)
			if !ok || refusal.Reason != reason || !strings.Contains(err.Error(), text) {
				t.Fatalf("got %v, want %v with %q", err, reason, text)
			}
			return refusal
		}
		wantRefusal(call("WriteNote", "kept"), warderv1.Reason_REASON_PERMISSION_DENIED, "")
		f.Pipe(`permit (principal == Workload::"default/writer", action == Action::"note.write", resource is Note) unless { resource.name == "forbidden" };`, "policy put default/notes -")
		wantRefusal(call("WriteNote", "forbidden"), warderv1.Reason_REASON_PERMISSION_DENIED, "")
		f.Check(errors.Join(call("WriteNote", "kept"), call("WriteNote", "deleted")))
		f.Warder("audit search --action note.write", "allow +note.write +note:default/kept", "deny +note.write +note:default/forbidden")
		f.Warder("status", "there are 2 notes")

		old := f.BackUp("", "full")
		f.Check(call("DeleteNote", "deleted"))
		if hint := wantRefusal(call("DeleteNote", "deleted"), warderv1.Reason_REASON_NOT_FOUND, "no such note: default/deleted").Hint; hint != "write it first" {
			t.Errorf("the hint is %q", hint)
		}
		f.BackUp("", "incremental")
		f.LoseDisk()
		restore := "backup restore --original-is-gone " + old + " --socket $SOCKET --from $DIR/backups --yes"
		f.Fails(restore, "note default/deleted was deleted", "!default/kept", "--undo-revocations")
		f.Warder(restore + " --undo-revocations")
		if count := f.Node.Metric(t, "warder_notes"); count != 2 {
			t.Errorf("the restored node has %d notes, want 2", count)
		}

		f.ClockOffset.Add(int64(noteLifetime + time.Hour))
		testnode.Eventually(t, "the job has deleted the expired notes", func() error {
			if count := f.Node.Metric(t, "warder_notes"); count != 0 {
				return fmt.Errorf("%d are left", count)
			}
			return nil
		})
	})
}

// TestAFeatureServesRoutesAndReportsItsHealth covers the parts that the notes do not have.
func TestAFeatureServesRoutesAndReportsItsHealth(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var broken, sealed atomic.Bool
		n := testnode.New(t, "one")
		n.Features = []daemon.Feature{featureWith(feature.Parts{
			Routes: []feature.Route{{Path: "/tea/", Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })}},
			Seal:   func() { sealed.Store(true) },
			Ready: func() error {
				if broken.Load() {
					return errors.New("no water")
				}
				return nil
			},
		})}
		n.Launch(t)
		n.InitCluster(t)
		if got := n.Post(t, n.Operator, "/tea/green", ""); got.Status != http.StatusTeapot {
			t.Errorf("the route answers %d %s", got.Status, got.Body)
		}
		broken.Store(true)
		if problems := n.Status(t).GetProblems(); !slices.Contains(problems, "no water") {
			t.Errorf("the status has the problems %q", problems)
		}
		request := n.Request(t.Context(), n.Operator, "/readyz", nil)
		request.Method = http.MethodGet
		if got := n.Operator.Ask(t, request); got.Status != http.StatusServiceUnavailable || strings.Contains(string(got.Body), "water") {
			t.Errorf("/readyz answers %d %s; want 503 without details", got.Status, got.Body)
		}
		if n.CallJSON(t, "SystemService/Seal", `{}`); !sealed.Load() {
			t.Error("sealing the node did not reach the feature")
		}
	})
}

func featureWith(parts feature.Parts) daemon.Feature {
	return daemon.Feature{
		Name: "test", New: func(*feature.Node) feature.Parts { return parts }, Keys: inventory.None,
		Restore: []backup.RevocationFinder{feature.NothingToList},
	}
}

func TestAnInvalidFeatureStopsTheStart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		testnode.FailOn(t, run.End())
		for want, invalid := range map[string]daemon.Feature{
			`"absent" has no part in a restore`: {Name: "absent", New: noteParts},
			`"nil" has no part in a restore`:    {Name: "nil", New: noteParts, Keys: inventory.None, Restore: []backup.RevocationFinder{nil}},
			`"silent" is not in the inventory`:  {Name: "silent", New: noteParts, Restore: notesFeature().Restore},
			`"trading" is registered twice`:     {Name: "trading", New: noteParts, Keys: inventory.None, Restore: notesFeature().Restore},
			"NoteService/WriteNote has no row":  featureWith(feature.Parts{Services: []*rpc.Service{rpc.NewService(registerNoteService, nil, nil)}}),
			"is registered twice":               featureWith(feature.Parts{Services: []*rpc.Service{secrets.NewKeyService(nil, nil)}}),
			"route /oauth/ is registered twice": featureWith(feature.Parts{Routes: []feature.Route{{Path: "/oauth/"}}}),
			"route / would hide RPCs":           featureWith(feature.Parts{Routes: []feature.Route{{Path: "/"}}}),
			`"socket" is registered twice`:      featureWith(feature.Parts{Authenticators: []access.Authenticator{socket.NewAuthenticator()}}),
			"warder_sealed":                     featureWith(feature.Parts{Metrics: []prometheus.Collector{feature.Gauge("warder_sealed", "Again.", nil)}}),
		} {
			ctx, cancel := context.WithTimeout(t.Context(), testnode.Timeout)
			err := daemon.Run(ctx, n.Config, daemon.Program{Network: memnet.Of(t), NewRSAKey: hsmtest.NewRSAKey, Stdout: n.Output, Stderr: n.Output, Features: []daemon.Feature{invalid}})
			if cancel(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		}
	})
}
