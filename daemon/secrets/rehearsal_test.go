package secrets_test

import (
	"context"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/daemon"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// dialLog notes the addresses that a node dials.
type dialLog struct {
	mu        sync.Mutex
	addresses []string
}

func (l *dialLog) watch(p *daemon.Program) {
	dial := p.Network.DialFunc
	p.Network.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if network != "unix" { // a node that starts tries its own socket
			l.mu.Lock()
			l.addresses = append(l.addresses, address)
			l.mu.Unlock()
		}
		return dial(ctx, network, address)
	}
}

// take returns each address once, and forgets them.
func (l *dialLog) take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Compact(slices.Sorted(slices.Values(l.addresses)))
	l.addresses = nil
	return all
}

// liveCluster uses a database, an exchange, receivers of messages and audit records, and a folder for backups.
type liveCluster struct {
	testnode.NotifiedFixture
	database *programs.Postgres
	dials    dialLog
}

func newLiveCluster(t *testing.T) *liveCluster {
	c := &liveCluster{database: testnode.StartDatabase(t)}
	c.Fixture, c.Receivers = testnode.NewBackupFixture(t), stubreceiver.New(t)
	exchange, err := stubexchange.New(testnode.RealKey)
	c.Check(err)
	c.WriteFile("exchange.pem", exchange.CA())
	c.WriteFile("key", []byte(testnode.RealKey.ID))
	c.WriteFile("secret", []byte(testnode.RealKey.Secret))
	cfg, loopback := &c.Node.Config, []string{"127.0.0.1/32"}
	cfg.Brokers.Proxy, cfg.Brokers.CAFile = memnet.NewServer(t, exchange).Listener.Addr().String(), filepath.Join(c.Dir, "exchange.pem")
	cfg.Databases.PrivateNetworks, cfg.Notify.PrivateNetworks = loopback, loopback
	cfg.Audit.Ship.File, cfg.Audit.Ship.Syslog = filepath.Join(c.Dir, "audit.json"), "tcp://"+testnode.NewAddress()
	c.Node.ChangeProgram = c.dials.watch
	c.Restart(0)

	c.AddReceiver("shop/team", "slack")
	programFixture{c.Fixture}.addDatabase(c.database)
	c.Warder("bot add trading/bot --exchange binance --symbols BTC/USDT --budget 1000 " +
		"--field api_key=@$DIR/key --field secret=@$DIR/secret --out $DIR/bot")
	c.database.SQL(t, "postgres", "CREATE ROLE shop LOGIN PASSWORD 'first' IN ROLE app", "GRANT shop TO warder WITH ADMIN OPTION")
	c.Pipe("first", "credential put shop/login --profile static --field username=@"+c.file("user", "shop")+" --field password=-")
	c.Warder("rotation source shop/login --database app --overlap 1s")
	c.Warder("backup schedule --every 1d --keep 2d")
	return c
}

func (c *liveCluster) file(name, text string) string {
	c.WriteFile(name, []byte(text))
	return "$DIR/" + name
}

func (c *liveCluster) tokenDir() string {
	return filepath.Join(c.Node.Config.DataDir, "software-token")
}

// startCopy starts an empty node with the cluster's configuration, clock and HSM token.
func (c *liveCluster) startCopy(dials *dialLog) *testnode.Fixture {
	n := testnode.New(c.T, c.Node.Config.Node)
	own := n.Config
	n.Config, n.Clock, n.ChangeProgram = c.Node.Config, c.Node.Clock, dials.watch
	n.Config.DataDir, n.Config.API, n.Config.Cluster, n.Config.Metrics = own.DataDir, own.API, own.Cluster, own.Metrics
	c.Check(os.Symlink(c.tokenDir(), filepath.Join(own.DataDir, "software-token")))
	f := &testnode.Fixture{T: c.T, Dir: c.Dir, Node: n, Run: n.Launch(c.T)}
	n.SocketClient(c.T)
	return f
}

// readFiles returns the content of the files and folders, by path.
func (c *liveCluster) readFiles(paths ...string) map[string]string {
	files := map[string]string{}
	for _, root := range paths {
		c.Check(filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			content, err := os.ReadFile(path)
			files[path] = string(content)
			return err
		}))
	}
	return files
}

// passDays lets the nodes' jobs run after each of some steps of the clock.
func (c *liveCluster) passDays(days, steps int) {
	for range steps {
		c.ClockOffset.Add(int64(time.Duration(days) * 24 * time.Hour / time.Duration(steps)))
		time.Sleep(70 * time.Second)
	}
}

//suite:slow
func TestRehearsalRunsForAMonthBesideItsOriginal(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		steps := 28
		if testing.Short() {
			steps = 1
		}
		original := newLiveCluster(t)
		backups := storage.Folder{Path: filepath.Join(original.Dir, "backups")}
		session, _ := programFixture{original.Fixture}.openSession(original.database)
		original.Warder("backup create")
		keys := original.readFiles(original.tokenDir())

		var dials dialLog
		rehearsal := original.startCopy(&dials)
		const restore = "backup restore --socket $SOCKET --from $DIR/backups --yes"
		rehearsal.Fails(restore, "--original-is-gone", "--rehearsal")
		rehearsal.Warder(restore+" --rehearsal", "the rehearsal runs", "!reads of each fail")
		rehearsal.Warder("status", "rehearsal +this cluster is only a copy", "!backup create", "!backup.destination")
		rehearsal.Warder("credential show shop/login --reveal", "first")
		rehearsal.Fails("database rotate shop/main", "rehearsal")
		rehearsal.Fails("notify test shop/team", "cannot connect")
		rehearsal.Says("database revoke shop/app --yes")
		rehearsal.Says("halt --credential trading/bot --cancel-open --reason test")
		rehearsal.Warder("operator rotate root --yes")
		for _, command := range []string{"create", "create --to $DIR/backups", "schedule --every 1h", "verify"} {
			rehearsal.Fails("backup "+command, "is a rehearsal", "--to -")
		}
		if _, err := session.Query("SELECT 1"); err != nil {
			t.Errorf("the rehearsal has ended a session of the original's user: %v", err)
		}

		original.dials.take()
		original.passDays(28, steps)
		if dialed := original.dials.take(); len(dialed) < 4 {
			t.Errorf("the original has dialed only %v, so the test does not cover a database, an exchange and both receivers", dialed)
		}
		ids, err := archive.IDs(t.Context(), backups)
		original.Check(err)
		if len(ids) <= steps {
			t.Errorf("the original has made only the backups %v", ids)
		}

		t.Log("While the original is off, each change of its files would be the rehearsal's, which has restarted.")
		original.Check(original.Run.End())
		files := original.readFiles(backups.Path, original.Node.Config.Audit.Ship.File)
		rehearsal.Check(rehearsal.Run.End())
		rehearsal.Run = rehearsal.Node.Launch(t)
		original.passDays(1, 1)
		rehearsal.Warder("backup create --to -")
		if !maps.Equal(files, original.readFiles(backups.Path, original.Node.Config.Audit.Ship.File)) {
			t.Error("the rehearsal has changed the original's backups or audit records")
		}
		left := original.readFiles(original.tokenDir())
		for path, key := range keys {
			if left[path] != key {
				t.Errorf("the rehearsal has changed the original's %s", filepath.Base(path))
			}
		}
		if dialed := dials.take(); len(dialed) > 0 {
			t.Errorf("the rehearsal has dialed %v", dialed)
		}
	})
}

//suite:slow
func TestNodesThatJoinARehearsalAreRehearsals(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.LoseDisk()
		f.Warder("backup restore --socket $SOCKET --from $DIR/backups --yes --rehearsal")
		f.ConnectAsOperator()
		f.Node.Authority = f.ReadFile(".config/warder/ca.pem")
		second := testnode.New(t, "two")
		second.Config.Backup = f.Node.Config.Backup
		second.Launch(t)
		f.Check(second.Join(t, f.Node))
		f.Node = second
		f.Await("status", "only a copy")
		f.Fails("backup create", "is a rehearsal")
		identity, err := os.ReadFile(filepath.Join(second.Config.DataDir, "node.json"))
		if err != nil || !strings.Contains(string(identity), `"format":2`) {
			t.Errorf("release 0.9.0 would start with the rehearsal's data (%v)", err)
		}
	})
}

//suite:slow
func TestBackupOfARehearsalIsRestoredForReal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.Warder("backup schedule --every 1d")
		f.Warder("backup create")
		f.LoseDisk()
		f.Warder("backup restore --socket $SOCKET --from $DIR/backups --yes --rehearsal")
		f.PutSecret("late")
		exported := f.Warder("backup create --to -")
		f.LoseDisk()
		f.Pipe(exported, "backup restore --socket $SOCKET --from - --yes --original-is-gone")
		f.Warder("status", "!only a copy")
		f.Warder("secret list", "late")
		f.Warder("backup schedule", "every 1d")
		f.Warder("backup create")
	})
}
