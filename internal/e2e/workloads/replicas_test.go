//go:build e2e

package workloads_test

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/internal/testkit/programs"
)

// replicaEnv makes the test program a replica with that name.
const replicaEnv = "WARDER_TEST_REPLICA"

// runReplica is a service that takes a moment to start, and then writes five rows a second. It knows only libpq's variables, and connects
// again after an error. It appends its events to the file "events".
func runReplica(name string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	events, err := os.OpenFile("events", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	time.Sleep(200 * time.Millisecond)
	fmt.Fprintln(events, "up", name)
	defer fmt.Fprintln(events, "down", name)
	var conn *pgconn.PgConn
	for pace := time.Tick(200 * time.Millisecond); ctx.Err() == nil; {
		if conn == nil {
			conn, err = pgconn.Connect(ctx, "sslmode=disable")
		}
		if err == nil {
			_, err = conn.Exec(ctx, "INSERT INTO seen VALUES ('"+name+"')").ReadAll()
		}
		if err != nil && ctx.Err() == nil {
			fmt.Fprintf(events, "failed %s %q\n", name, err)
			if conn != nil {
				conn.Close(ctx)
			}
			conn = nil
		}
		select {
		case <-pace:
		case <-ctx.Done():
		}
	}
}

// newFailoverShell sets up a primary, a standby, and the table that programs write to.
func newFailoverShell(t *testing.T, nodes int) (s databaseShell, standby *programs.Postgres) {
	s = newDatabaseShell(t, programs.StartPostgres(t, programs.DebianPostgres(t)), nodes)
	s.followGuide("How long a user lasts")
	s.pg.SQL(t, "shop", "SET ROLE app", "CREATE TABLE seen (program text, name text DEFAULT session_user, at timestamptz DEFAULT now())")
	standby = s.pg.StartStandby(t)
	s.run("warder database put shop/main --address $DB --dbname shop --admin warder --database-ca db-ca.pem --standby " + standby.Address)
	return s, standby
}

// awaitWriters waits until some programs have written from now on.
func (s databaseShell) awaitWriters(count int) {
	s.Helper()
	s.await(fmt.Sprintf("SELECT count(DISTINCT program) = %d FROM seen WHERE at > '%s'", count, s.pg.SQL(s, "shop", "SELECT now()")))
}

// TestReplicasWriteThroughFailovers runs no command after its setup. The replicas have the defaults of exec.
func TestReplicasWriteThroughFailovers(t *testing.T) {
	t.Parallel()
	const replicas, failovers, changes = 6, 10, 20
	s, standby := newFailoverShell(t, 3)
	s.run("warder database role put shop/app --database main --rights-of app --ttl 30s --max-ttl 30s")
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var stops []func() string
	for i := range replicas {
		stops = append(stops, s.start(fmt.Sprintf("warder exec --context web/context.yaml --restart --env-from database/shop/app -- env %s=%d %s", replicaEnv, i, program)))
	}
	note := func(event string) { s.run("echo " + event + " >>events") }
	s.awaitWriters(replicas)
	note("healthy")
	var longest time.Duration
	for round := 1; round <= failovers; round++ {
		s.await(fmt.Sprintf("SELECT min(users) > %d FROM (SELECT count(DISTINCT name) AS users FROM seen GROUP BY program) AS programs", round*changes/failovers))
		note("failover")
		if round%3 == 0 {
			s.pg.Stop()
		} else {
			s.pg.Crash()
		}
		standby.Promote(t)
		s.pg, standby = standby, s.pg
		promoted := time.Now()
		s.awaitWriters(replicas)
		longest = max(longest, time.Since(promoted))
		note("healthy")
		standby.Follow(t, s.pg)
	}
	text, err := os.ReadFile(filepath.Join(s.dir, "events"))
	if err != nil {
		t.Fatal(err)
	}
	running, fewest, restarts, phase := 0, replicas, 0, "start"
	for line := range strings.Lines(string(text)) {
		switch event := strings.Fields(line)[0]; event {
		case "up":
			running++
		case "down":
			running, restarts = running-1, restarts+1
			fewest = min(fewest, running)
		case "failed":
			if phase != "failover" {
				t.Errorf("outside a failover: %s", line)
			}
		default:
			phase = event
		}
	}
	t.Logf("%d restarts; at least %d replicas ran; all wrote again at most %s after a promotion", restarts, fewest, longest)
	if fewest < 4 {
		t.Errorf("only %d replicas ran", fewest)
	}
	for _, stop := range stops {
		if output := stop(); t.Failed() {
			t.Log(output)
		}
	}
	s.await("SELECT count(*) <= 1 FROM pg_roles WHERE starts_with(rolname, 'warder_')") // the guide has left one in a file
}

func TestProgramWithAllAddressesNeedsNoRestart(t *testing.T) {
	t.Parallel()
	s, standby := newFailoverShell(t, 1)
	s.run("warder database role put shop/app --database main --rights-of app --address $DB --address " + standby.Address)
	stop := s.start(`warder exec --context web/context.yaml --env-from database/shop/app -- bash -c 'trap exit TERM; while sleep 0.5; do
		psql -qc "INSERT INTO seen VALUES (\$\$variables\$\$)"; env -i "$(which psql)" "$DATABASE_URL" -qc "INSERT INTO seen VALUES (\$\$url\$\$)"; done'`)
	s.awaitWriters(2)
	s.pg.Stop()
	standby.Promote(t)
	s.pg.Follow(t, standby) // the first address now refuses writes
	s.pg = standby
	s.awaitWriters(2)
	if output := stop(); strings.Contains(output, "--restart") {
		t.Errorf("exec has asked for a restart:\n%s", output)
	}
}
