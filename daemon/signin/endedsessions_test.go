package signin_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/storage/kvread"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const signInAsPod = " $CA --sign-in trading/kubernetes --proof @$DIR/token"

// startAgent runs a command until the test ends, and returns its output.
func (f *workloadFixture) startAgent(command string) *testnode.LockedBuffer {
	var log testnode.LockedBuffer
	ctx, stop := context.WithCancel(f.t.Context())
	ended := make(chan int)
	go func() { ended <- f.run(ctx, command, &log) }()
	f.t.Cleanup(func() { stop(); <-ended })
	time.Sleep(2 * time.Second)
	return &log
}

// TestAgentsOutlastChangesOfTheirIssuer has an agent that signs in itself, and one that uses a sidecar's context.
//
//suite:slow
func TestAgentsOutlastChangesOfTheirIssuer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.warder(0, "operator product trading off $ADMIN")
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading")
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.write("keys", f.issuer.JWKS())
		sidecar := f.startAgent("agent --listen 127.0.0.1:0 --out $DIR/pod" + signInAsPod)
		own := f.startAgent("agent secrets --file $DIR/own=trading/db:password" + signInAsPod)
		shared := f.startAgent("agent secrets --file $DIR/shared=trading/db:password --context $DIR/pod/context.yaml")
		expect := func(hasFiles, hasSignedInAgain bool) {
			t.Helper()
			for range 200 {
				time.Sleep(50 * time.Millisecond)
				for _, name := range []string{"own", "shared"} {
					if _, err := os.Stat(filepath.Join(f.env["DIR"], name)); (err == nil) != hasFiles {
						t.Fatalf("the file %s: %v\n%s\n%s\n%s", name, err, sidecar, own, shared)
					}
				}
			}
			for _, log := range []*testnode.LockedBuffer{own, sidecar} {
				if strings.Contains(log.String(), "signed in again") != hasSignedInAgain {
					t.Fatalf("want a new sign-in: %t; got\n%s", hasSignedInAgain, log)
				}
			}
		}
		replace := "issuer add kubernetes --replace $ADMIN --preset kubernetes --identity workload:trading/bot " +
			"--keys-file $DIR/keys --url " + f.issuer.URL

		// These changes end no session.
		f.warder(0, "export $DIR/files --namespace trading $ADMIN")
		file, err := os.ReadFile(f.env["DIR"] + "/files/trading/issuers/kubernetes.yaml")
		testnode.FailOn(t, err)
		f.write("files/trading/issuers/kubernetes.yaml", string(file)+"ttl: 2h\n")
		f.warder(0, "apply $DIR/files --yes $ADMIN")
		f.warder(0, "issuer show trading/kubernetes $ADMIN", "2h")
		f.warder(0, replace+" --require /kubernetes.io/namespace=trading --require /kubernetes.io/serviceaccount/name=bot")
		expect(true, false)
		if log := sidecar.String(); !strings.Contains(log, "listens on") || strings.Contains(log, "turned off") {
			t.Errorf("want an agent that is ready for bots; got\n%s", log)
		}

		f.write("other-keys", stubissuer.New(t).JWKS())
		f.warder(2, strings.Replace(replace, "$DIR/keys", "$DIR/other-keys", 1)+" --replace=false", "takes trading/db from trading/bot")

		f.warder(0, replace+" --stop-programs --require /kubernetes.io/namespace=trading --require iss="+f.issuer.URL)
		expect(true, true)
		f.warder(2, replace+" --require /kubernetes.io/namespace=other", "takes trading/db from trading/bot")
		f.warder(0, replace+" --require /kubernetes.io/namespace=other --stop-programs")
		time.Sleep(10 * time.Second)
		expect(false, true)
		f.warder(0, replace+" --require /kubernetes.io/namespace=trading")
		time.Sleep(90 * time.Second)
		expect(true, true)
	})
}

//suite:slow
func TestAgentsKeepTheirFilesWhileAnIssuerIsDown(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Issuers.PrivateNetworks = []string{"127.0.0.0/8"}
		var isDown atomic.Bool
		n.ChangeProgram = func(p *daemon.Program) {
			dial := p.Network.DialFunc
			p.Network.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
				if isDown.Load() {
					return nil, net.ErrClosed
				}
				return dial(ctx, network, address)
			}
		}
		f := newWorkloadFixture(t, n.StartCluster(t))
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading")
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.write("issuer.pem", f.issuer.CA)
		log := f.startAgent("agent secrets --file $DIR/own=trading/db:password" + signInAsPod)
		sidecar := f.startAgent("agent --listen 127.0.0.1:0 --out $DIR/pod" + signInAsPod)
		for _, dir := range []string{"once", "dead"} {
			f.warder(0, "agent --once --out $DIR/"+dir+signInAsPod)
		}
		f.write("dead/session.alive", "")
		testnode.FailOn(t, os.Chtimes(f.env["DIR"]+"/dead/session.alive", time.Time{}, time.Now().Add(-270*time.Second)))
		users := map[string]*testnode.LockedBuffer{}
		for _, dir := range []string{"pod", "once", "dead"} {
			users[dir] = f.startAgent("agent secrets --file $DIR/" + dir + ".txt=trading/db:password --context $DIR/" + dir + "/context.yaml")
		}
		f.warder(0, "issuer add kubernetes $ADMIN --preset kubernetes --identity workload:trading/bot --issuer-ca $DIR/issuer.pem "+
			"--require /kubernetes.io/namespace=trading --url "+f.issuer.URL)
		isDown.Store(true)
		f.warder(0, "identity revoke workload:trading/bot --yes $ADMIN")
		time.Sleep(31 * time.Second) // the issuer's clock may be ahead
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		for _, want := range []string{"cannot fetch the issuer's keys", "signed in again"} {
			time.Sleep(90 * time.Second)
			if _, err := os.Stat(f.env["DIR"] + "/own"); err != nil || !strings.Contains(log.String(), want) {
				t.Fatalf("got %v; want the file, and %q in\n%s", err, want, log)
			}
			for dir, user := range users {
				if _, err := os.Stat(f.env["DIR"] + "/" + dir + ".txt"); (err == nil) != (dir == "pod") || !strings.Contains(sidecar.String(), want) {
					t.Fatalf("%s: got %v; want a file only with a live sidecar, and %q in\n%s\n%s", dir, err, want, sidecar, user)
				}
			}
			isDown.Store(false)
		}
		f.warder(0, "credential delete trading/db --yes --stop-programs $ADMIN")
		time.Sleep(2 * time.Minute)
		if _, err := os.Stat(f.env["DIR"] + "/pod.txt"); err == nil || !strings.Contains(users["pod"].String(), "no new one yet") {
			t.Errorf("want that the agent reports the outage, and then follows the cluster again; got\n%s", users["pod"])
		}
	})
}

//suite:slow
func TestAgentsOfBotsSignInAgain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "all", "permit (principal, action, resource);")
		f, bot := newWorkloadFixture(t, n), n.Bot(t, "bot")
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.write("keys", f.issuer.JWKS())
		put := "issuer add pods --replace $ADMIN --preset kubernetes --identity workload:default/bot --keys-file $DIR/keys " +
			"--require /kubernetes.io/namespace=trading --url " + f.issuer.URL
		f.warder(0, put)
		log := f.startAgent("agent --listen 127.0.0.1:0 --out $DIR/pod $CA --sign-in default/pods --proof @$DIR/token")
		pair := f.env["DIR"] + "/pod/session.pem"
		c := testnode.Dial(t, client.Config{
			Endpoints: []string{f.env["WARDER_ENDPOINT"]}, CA: n.Roots, TrustDomain: testnode.TrustDomain,
			Certificate: client.CertificateFiles(pair, pair),
		})
		for range 2 { // the second request first takes a connection of the ended session
			response, err := c.SendToBroker(t.Context(), bot.Sign("GET", "/api/v3/account", ""))
			testnode.FailOn(t, err)
			body, _ := io.ReadAll(response.Body)
			if response.Body.Close(); response.StatusCode != http.StatusOK {
				t.Fatalf("got %s\n%s", body, log)
			}
			f.warder(0, put+" --require iss="+f.issuer.URL)
			time.Sleep(time.Second)
		}
		if !strings.Contains(log.String(), "signed in again") {
			t.Errorf("want a new sign-in; got\n%s", log)
		}
	})
}

func TestProductOffAdmitsNoDevice(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.warder(0, "identity create device:trading/bot $ADMIN")
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading", func(s *warderv1.IssuerSettings) {
			s.Identity.Kind = warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE
		})
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.warder(0, "device revoke trading/bot --yes $ADMIN")
		f.warder(0, "operator product devices off $ADMIN")
		f.warder(2, "agent --once --out $DIR/pod"+signInAsPod, "PRODUCT_OFF")
		f.warder(2, "identity issue device:trading/bot --out $DIR/device $ADMIN", "PRODUCT_OFF")
	})
}

func TestApplyFinishesAnInterruptedChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db *kv.DB
		n := testnode.New(t, "one")
		n.Features = []daemon.Feature{{
			Name: "store", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts { db = n.DB; return feature.Parts{} },
		}}
		f := newWorkloadFixture(t, n.StartCluster(t))
		f.addIssuer("kubernetes", "/kubernetes.io/namespace", "trading")
		f.write("token", f.issuer.Token(workloadAudience, stubissuer.Kubernetes("trading", "bot")))
		f.warder(0, "agent --once --out $DIR/pod"+signInAsPod)
		f.warder(0, "export $DIR/files --namespace trading $ADMIN")
		// The store is as after an interrupted change.
		stored, _, err := kvread.Find[json.RawMessage](t.Context(), db, kv.K("issuer", "trading", "kubernetes"))
		var after struct{ Registration string }
		testnode.FailOn(t, errors.Join(err, json.Unmarshal(stored, &after)))
		testnode.FailOn(t, db.Update(t.Context(), func(tx *kv.Tx) error {
			return kvjson.Put(tx, kv.K("issuer-change", after.Registration), map[string]any{"after": stored})
		}))
		f.warder(0, "apply $DIR/files --yes --accept-risks $ADMIN")
		f.warder(2, "credential show trading/db --reveal --context $DIR/pod/context.yaml", "SESSION_ENDED")
	})
}
