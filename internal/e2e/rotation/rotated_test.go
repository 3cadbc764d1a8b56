//go:build e2e

package rotation_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

const (
	idle     = warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED
	creating = warderv1.RotationStep_ROTATION_STEP_CREATING
	waiting  = warderv1.RotationStep_ROTATION_STEP_WAITING
	revoking = warderv1.RotationStep_ROTATION_STEP_REVOKING
	lastStep = warderv1.RotationStep_ROTATION_STEP_VERIFYING_ACTIVE
	done     = warderv1.RotationOutcome_ROTATION_OUTCOME_DONE
)

// anyPassword also matches the passwords that never became active.
var anyPassword = regexp.MustCompile(`[A-Z2-7]{26}-w1|` + adminPassword)

// rotated is a cluster with the secret shop/db, which it has rotated once at a server behind a proxy.
type rotated struct {
	*shell
	server sqlServer
	proxy  *proxy
	api    atomic.Pointer[client.Client] // of the nodes that run
	seen   []account                     // each value that was active
}

// withRotatedSecret runs a test at each kind of server, and then searches for passwords.
func withRotatedSecret(t *testing.T, nodes int, test func(*rotated)) {
	withRotatedSecretAt(t, kinds, nodes, test)
}

func withRotatedSecretAt(t *testing.T, kinds []string, nodes int, test func(*rotated)) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			r := &rotated{server: startServer(t, kind), shell: newShell(t, nodes)}
			r.proxy = r.putDatabase("app", r.server)
			r.api.Store(r.cluster.Client)
			r.write("read.cedar", `permit (principal is Operator, action == Action::"credential.reveal", resource);`)
			r.run(`warder policy put shop/read read.cedar; warder secret put shop/db --generate note
				warder rotation source shop/db --database shop/app --field DATABASE_URL --overlap 1s --linearizable`)
			r.rotate()
			test(r)
			r.wantClean("the server's log", r.server.log(t), r.seen[0].name)
			var records string
			for _, n := range r.cluster.Nodes {
				r.wantClean("the log of "+n.ID, n.FullLog(t), n.ID)
				records += r.run("warder audit tail --format json --from 1 --at " + n.ID)
			}
			r.wantClean("the audit log", records, "RevokeLogin")
		})
	}
}

// putDatabase stores a database and a role with one name. Nodes reach the server through the proxy, and programs directly.
func (s *shell) putDatabase(name string, server sqlServer) *proxy {
	p := startProxy(s.T, server.address)
	s.write("password", adminPassword)
	s.run(fmt.Sprintf(`warder database put shop/%s --engine %s --address %s --dbname shop --admin warder --password @password --tls disable
		warder database role put shop/%[1]s --database %[1]s --rights-of app --address %[4]s --linearizable`,
		name, server.kind, p.address, server.address))
	return p
}

// wantClean checks that a text has no password. The landmark shows that it is the right text.
func (r *rotated) wantClean(place, text, landmark string) {
	r.Helper()
	if !strings.Contains(text, landmark) {
		r.Errorf("%s lacks %q: %.500s", place, landmark, text)
	}
	wantNoPassword(r.T, place, text, anyPassword.FindAllString(text, 1))
}

// source returns nil if no node responds.
func (r *rotated) source() *warderv1.Source {
	response, _ := r.api.Load().Sources.GetSource(client.Linearizable(r.Context()), &warderv1.GetSourceRequest{Namespace: "shop", Name: "db"})
	return response.GetSource()
}

func (r *rotated) active() (a account) {
	testcluster.Eventually(r, "the secret is read", time.Minute, func() error {
		secret, err := r.api.Load().ReadCredential(client.Linearizable(r.Context()), "shop/db")
		a = account{secret.Fields["username"], secret.Fields["password"]}
		return err
	})
	if a.name != "" && !slices.Contains(r.seen, a) {
		r.seen = append(r.seen, a)
	}
	return a
}

func (s sqlServer) serves(a account) error {
	opened, err := s.connect(a.name, a.password)
	if err == nil {
		defer opened.Close()
		_, err = opened.Query("SELECT count(*) FROM orders")
	}
	return err
}

func (r *rotated) wantActiveWorks() {
	r.Helper()
	if a := r.active(); a.name != "" { // the first value has no user
		if err := r.server.serves(a); err != nil && r.active() == a {
			r.Fatalf("the active value fails: %v; %v", err, r.source())
		}
	}
}

func (r *rotated) begin() {
	r.Helper()
	request := &warderv1.StartRotationRequest{Namespace: "shop", Name: "db"}
	if _, err := r.api.Load().Sources.StartRotation(client.Linearizable(r.Context()), request); err != nil {
		r.Fatal(err)
	}
}

func (r *rotated) rotate() {
	r.Helper()
	r.begin()
	r.awaitEnd(done)
}

// awaitEnd checks that the active value works until the rotation has ended, and that then no other does.
func (r *rotated) awaitEnd(want warderv1.RotationOutcome) {
	r.Helper()
	testcluster.Eventually(r, "the rotation ends", 8*time.Minute, func() error {
		source := r.source()
		r.wantActiveWorks()
		r.wantClean("the status", fmt.Sprint(source), "")
		if source == nil || source.GetStep() != idle {
			testcluster.Sleep(r, 200*time.Millisecond)
			return fmt.Errorf("%v", source)
		} else if source.GetOutcome() != want {
			return testcluster.Permanent(fmt.Errorf("%v", source))
		}
		return nil
	})
	active := r.active()
	if !anyPassword.MatchString(active.password) {
		r.Fatal("anyPassword no longer matches the passwords")
	}
	for _, a := range r.seen {
		if err := r.server.refuses(a); a != active && err != nil {
			r.Errorf("an old password: %v", err)
		}
	}
	if unlocked := r.unlockedLogins(); unlocked != active.name {
		r.Errorf("%q can log in, want only %s", unlocked, active.name)
	}
}

// unlockedLogins returns those of Warder's logins that the server does not lock, one on each line.
func (r *rotated) unlockedLogins() string {
	return r.server.sql(r.T, map[string]string{
		"postgresql": "SELECT rolname FROM pg_roles WHERE rolcanlogin AND rolname",
		"mysql":      "SELECT user FROM mysql.user WHERE account_locked = 'N' AND user",
		"mariadb":    `SELECT user FROM mysql.global_priv WHERE priv NOT LIKE '%"account_locked":true%' AND user`,
	}[r.server.kind]+" LIKE 'wr%'")
}
