//go:build e2e

package rotation_test

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// sqlReplicaEnv makes the test program a replica with that name.
const sqlReplicaEnv = "WARDER_TEST_SQL_REPLICA"

// runSQLReplica queries DATABASE_URL in one lasting session, and in a new one each time. It appends each result to the file "queries".
func runSQLReplica(name string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	results, err := os.OpenFile("queries", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	link, invalid := url.Parse(os.Getenv("DATABASE_URL"))
	if err != nil || invalid != nil {
		panic(errors.Join(err, invalid))
	}
	server := sqlServer{address: link.Host, postgres: &programs.Postgres{Address: link.Host}}
	if link.Scheme == "mysql" {
		server.mysql = &programs.MySQL{}
	}
	password, _ := link.User.Password()
	login := account{link.User.Username(), password}
	lasting, err := server.connect(login.name, login.password)
	for ; err == nil && ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		_, err = lasting.Query("INSERT INTO orders VALUES (1)")
		if err == nil {
			err = server.serves(login)
		}
		if err == nil {
			fmt.Fprintln(results, "ok", name, login.name)
		}
	}
	if err != nil {
		fmt.Fprintln(results, "failed", name, err)
	}
}

// startReplica runs a replica as a program with that name.
func (r *rotated) startReplica(name, flags string) (stop func() string) {
	program, err := os.Executable()
	if err != nil {
		r.Fatal(err)
	}
	r.run("ln -s " + program + " " + name)
	return r.start(fmt.Sprintf("env %s=%s warder exec --context web/context.yaml --env-from shop/db %s -- ./%[2]s",
		sqlReplicaEnv, name, flags))
}

// awaitUsers waits until a number of replicas have made their last query with the active value.
func (r *rotated) awaitUsers(count int) {
	r.Helper()
	r.await(fmt.Sprintf(`awk '{last[$2] = $3} END {for (name in last) n += last[name] == %q; exit n != %d}' queries`, r.active().name, count))
}

// arguments returns the command lines of a process and its descendants.
func arguments(pid string) string {
	all, _ := os.ReadFile(filepath.Clean("/proc/" + pid + "/cmdline")) // it may have ended
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(filepath.Clean(list))
		for child := range strings.FieldsSeq(string(children)) {
			all = append(all, arguments(child)...)
		}
	}
	return string(all)
}

func TestSQLReplicasQueryThroughRotations(t *testing.T) {
	withRotatedSecret(t, 3, func(r *rotated) {
		const replicas = 6
		r.run("warder identity create workload:shop/web --out web; warder secret allow shop/db workload:shop/web")
		var stops []func() string
		for i := range replicas {
			stops = append(stops, r.startReplica(fmt.Sprint("replica-", i), "--restart --spread 5s"))
		}
		r.awaitUsers(replicas)
		for range 3 {
			r.wantClean("the command's output", r.run("warder rotation start shop/db"), "done")
			r.awaitEnd(done)
			r.awaitUsers(replicas)
			r.wantClean("the arguments", arguments("self"), "replica-5")
		}

		old, stopStuck := r.active(), r.startReplica("stuck", "")
		r.awaitUsers(replicas + 1)
		r.begin()
		r.await("(warder rotation status shop/db || true) | grep 'waits for.*stuck on'")
		r.awaitUsers(replicas)
		testcluster.Sleep(r, 25*time.Second) // the spread, the proofs, and many times the overlap
		reasons := r.source().GetWaitsFor()
		if err := r.server.serves(old); err != nil || len(reasons) != 1 || !strings.HasPrefix(reasons[0], "stuck on") {
			r.Errorf("the rotation waits for %q; the old value: %v", reasons, err)
		}
		unreported, err := r.server.connect(old.name, old.password)
		if err != nil {
			r.Fatal(err)
		}
		output := stopStuck()
		r.await("(warder rotation status shop/db || true) | grep 'open sessions of the login'")
		unreported.Close()
		r.awaitEnd(done)

		for _, stop := range stops {
			output += stop()
		}
		r.wantClean("the output of exec", output, "starts again")
		r.run("! grep failed queries")
		r.Logf("rounds of queries: %s", r.run("wc -l <queries"))
	})
}
