package daemon_test

import (
	"errors"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// impairable is a node whose clock and caches a test can break.
type impairable struct {
	*testnode.Node
	clockError atomic.Int64
	cachesFail atomic.Bool
}

type failingCache struct {
	access.Cache
	fails *atomic.Bool
}

func (c failingCache) Problem() error {
	if c.fails.Load() {
		return errors.New("input/output error")
	}
	return c.Cache.Problem()
}

func newImpairable(node *testnode.Node) *impairable {
	n := &impairable{Node: node}
	n.Clock = func() time.Time { return time.Now().Add(time.Duration(n.clockError.Load())) }
	n.ChangeProgram = func(p *daemon.Program) { p.MemberClockSkew, p.RunningClock, p.LimiterClock = 0, time.Now, time.Now }
	n.Features = []daemon.Feature{{
		Name: "failing cache", Restore: []backup.RevocationFinder{feature.NothingToList}, Keys: inventory.None,
		New: func(shared *feature.Node) feature.Parts {
			shared.Access.Tokens = failingCache{shared.Access.Tokens, &n.cachesFail}
			return feature.Parts{}
		},
	}}
	return n
}

// startImpairable starts three nodes. The first one leads.
func startImpairable(t *testing.T) (*testnode.Fixture, []*impairable) {
	var nodes []*impairable
	backups, loopback := t.TempDir(), []string{"127.0.0.0/8"}
	cluster := testnode.NewClusterFixture(t, 3, func(all []*testnode.Node) {
		for _, n := range all {
			n.Config.Backup.Destination, n.Config.Databases.PrivateNetworks, n.Config.Notify.PrivateNetworks = backups, loopback, loopback
			nodes = append(nodes, newImpairable(n))
		}
	})
	wantLeader(t, nodes[0], "one")
	return cluster.Fixture, nodes
}

func wantLeader(t *testing.T, asked *impairable, want string) {
	t.Helper()
	if got := asked.Status(t).GetLeaderId(); got != want {
		t.Fatalf("node %q leads, want %s\n%s", got, want, asked.Output)
	}
}

//suite:slow
func TestUnfitLeaderHandsOver(t *testing.T) {
	for name, impair := range map[string]func(*testing.T, *impairable){
		"its clock is ahead":        func(_ *testing.T, n *impairable) { n.clockError.Store(int64(2 * time.Minute)) },
		"its clock is behind":       func(_ *testing.T, n *impairable) { n.clockError.Store(int64(-2 * time.Minute)) },
		"it is sealed":              func(t *testing.T, n *impairable) { n.Seal(t) },
		"it cannot read its caches": func(_ *testing.T, n *impairable) { n.cachesFail.Store(true) },
	} {
		if testing.Short() && name != "its clock is ahead" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			testnode.TestFromNow(t, func(t *testing.T) { checkJobsContinue(t, impair) })
		})
	}
}

// checkJobsContinue impairs the leader, gives it work through another node, and checks that all is done within 15 seconds.
func checkJobsContinue(t *testing.T, impair func(*testing.T, *impairable)) {
	f, nodes := startImpairable(t)
	server, receivers := testnode.StartDatabase(t), stubreceiver.New(t)
	f.SetUpRecovery("shares")
	testnode.NotifiedFixture{Fixture: f, Receivers: receivers}.AddReceiver("system/team", "slack")
	f.Pipe(testnode.CanarySecret, "database put shop/main --dbname postgres --admin warder --password - --address "+server.Address+
		" --database-ca "+server.CAFile)
	f.Warder("database role put shop/app --database main --rights-of app")
	f.Warder("secret put shop/login --generate note")
	f.Warder("rotation source shop/login --database app --overlap 1s --field username,password")
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"database.connect"], resource);`, "policy put shop/web -")
	f.Warder("agent secrets --once --file $DIR/url=database/shop/app:DATABASE_URL --context $DIR/web/context.yaml")
	address, err := url.Parse(f.ReadFile("url"))
	f.Check(err)
	logIn := func() error {
		password, _ := address.User.Password()
		session, err := server.Connect(address.User.Username(), password, "postgres")
		if err == nil {
			session.Close()
		}
		return err
	}
	f.Check(logIn())

	deadline := time.Now().Add(15 * time.Second)
	impair(t, nodes[0])
	f.Node = nodes[2].Node
	f.Warder("identity revoke workload:shop/web --yes")
	f.Warder("rotation start shop/login --no-wait")
	f.Warder("backup schedule --every 1h --keep 30d")
	f.Warder("halt --reason leaderless")
	time.Sleep(time.Until(deadline))

	if logIn() == nil {
		t.Error("the revoked workload's user still logs in")
	}
	if len(receivers.Messages("slack", "leaderless")) == 0 {
		t.Errorf("no message about the halt: %v", receivers.Messages("slack", ""))
	}
	rotated, err := server.Connect(f.Warder("secret get shop/login username"), f.Warder("secret get shop/login password"), "postgres")
	f.Check(err)
	rotated.Close()
	f.Warder("backup list", "full")
}

func TestStepDownChoosesOnlyAFitNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, nodes := startImpairable(t)
		nodes[1].clockError.Store(int64(2 * time.Minute))
		nodes[2].Seal(t)
		f.Fails("operator step-down --yes", "no other voter can lead")
		wantLeader(t, nodes[0], "one")

		f.Node = nodes[2].Node
		f.Warder("operator unseal --socket $SOCKET")
		nodes[2].AwaitReady(t)
		for _, next := range []string{"three", "one"} {
			f.Warder("operator step-down --yes")
			time.Sleep(time.Second)
			wantLeader(t, nodes[0], next)
		}
	})
}

//suite:slow
func TestLeaderStaysWhileNoNodeIsFit(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, nodes := startImpairable(t)
		term := nodes[0].Metric(t, "warder_cluster_term")
		nodes[0].Seal(t)
		nodes[1].clockError.Store(int64(2 * time.Minute))
		nodes[2].cachesFail.Store(true)
		time.Sleep(20 * time.Second)
		if got := nodes[0].Metric(t, "warder_cluster_term"); got != term {
			t.Errorf("the term has changed from %d to %d", term, got)
		}
		for _, n := range nodes {
			f.Node = n.Node
			f.Says("status --socket $SOCKET", `the cluster's jobs have stopped.*\(one: sealed; three: .* not loaded; two: wrong clock\)`)
		}

		nodes[2].cachesFail.Store(false)
		time.Sleep(3 * time.Second)
		for _, n := range nodes {
			wantLeader(t, n, "three")
			if warnings := strings.Join(n.Status(t).GetWarnings(), "\n"); strings.Contains(warnings, "jobs have stopped") {
				t.Errorf("node %s still warns: %s", n.Config.Node, warnings)
			}
		}
	})
}
