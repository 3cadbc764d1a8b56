//go:build e2e

package rotation_test

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// gunicornApp reads its login when it is imported, and opens a connection for each request.
const gunicornApp = `import os
import psycopg2
import pymysql

driver = psycopg2 if os.environ["KIND"] == "postgresql" else pymysql
host, port = os.environ["DB"].split(":")
login = {"user": open("db-user").read(), "password": open("db-password").read()}


def app(environ, start_response):
    connection = driver.connect(host=host, port=int(port), database="shop", **login)
    try:
        connection.cursor().execute("SELECT count(*) FROM orders")
    finally:
        connection.close()
    start_response("200 OK", [])
    return []
`

// maxDowntime is how long after the lock a program that needs the old login must work again.
const maxDowntime = 15 * time.Second

var probedKinds = []string{"postgresql", "mariadb"}

// gunicorn runs under an agent that reloads it with a signal.
type gunicorn struct {
	*rotated
	address           string
	stopIt, stopAgent func() string
	agent             string // its command
}

// startGunicorn starts the server with flags. In ready, $URL is its address.
func (r *rotated) startGunicorn(flags, ready string) *gunicorn {
	g := &gunicorn{rotated: r, address: testcluster.FreeAddress(r)}
	r.env = append(r.env, "KIND="+r.server.kind, "DB="+r.server.address, "URL=http://"+g.address)
	r.write("app.py", gunicornApp)
	const files = "warder agent secrets --context web/context.yaml --file db-user=shop/db:username --file db-password=shop/db:password"
	r.run(`warder identity create workload:shop/web --out web; warder secret allow shop/db workload:shop/web --linearizable`)
	r.await(files + " --once --reload true")
	g.stopIt = func() string { return "" }
	g.restart(flags)
	g.agent = files + ` --reload 'kill -HUP $(cat gunicorn.pid)' --ready ` + ready
	g.stopAgent = r.start(g.agent)
	r.await("warder rotation status shop/db | grep -v 'has ended' | grep 'current.*agent secrets'")
	return g
}

func (g *gunicorn) restart(flags string) {
	g.stopIt()
	g.stopIt = g.start("gunicorn --workers 2 --pid gunicorn.pid --bind " + g.address + " " + flags + " app:app")
	testcluster.Eventually(g, "gunicorn serves", time.Minute, g.request)
}

func (g *gunicorn) request() error {
	request, err := http.NewRequestWithContext(g.Context(), http.MethodGet, "http://"+g.address, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// acceptsLogin returns a check that the server does not lock the login that is active now. Unlike a request, it opens no session of
// that login. A rotation that sees such sessions waits for their end, and never reaches the lock test.
func (g *gunicorn) acceptsLogin() func() error {
	login := g.active().name
	return func() error {
		testcluster.Sleep(g, 400*time.Millisecond) // each query starts a program
		if !strings.Contains(g.unlockedLogins(), login) {
			return errors.New(login + " is locked")
		}
		return nil
	}
}

// watch repeats a check until its result is called. That returns the longest time without a success, and the number of failures.
func (g *gunicorn) watch(check func() error) (stop func() (longest time.Duration, failures int)) {
	var longest time.Duration
	var failures int
	var running sync.WaitGroup
	stopping := make(chan struct{})
	running.Go(func() {
		for lastSuccess := time.Now(); ; {
			if check() == nil {
				lastSuccess = time.Now()
			} else {
				failures++
				longest = max(longest, time.Since(lastSuccess))
			}
			select {
			case <-stopping:
				return
			case <-g.Context().Done():
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	})
	return func() (time.Duration, int) {
		close(stopping)
		running.Wait()
		return longest, failures
	}
}

func (g *gunicorn) wantServing() {
	g.Helper()
	if err := g.request(); err != nil {
		g.Fatalf("gunicorn fails: %v; %v", err, g.source())
	}
}

// awaitNamed waits until the rotation names the agent of gunicorn, and returns that consumer's ID.
func (g *gunicorn) awaitNamed() (id string) {
	g.Helper()
	named := regexp.MustCompile(`the old login is used by agent secrets on \S+ \(workload:shop/web, (\S+)\)`)
	testcluster.Eventually(g, "the rotation names the program", 8*time.Minute, func() error {
		source := g.source()
		if found := named.FindStringSubmatch(source.GetFailure()); found != nil {
			id = found[1]
			return nil
		}
		testcluster.Sleep(g, 300*time.Millisecond)
		return fmt.Errorf("%v", source)
	})
	return id
}

func TestGunicornWithPreloadKeepsItsLogin(t *testing.T) {
	withRotatedSecretAt(t, probedKinds, 1, func(r *rotated) {
		g := r.startGunicorn("--preload", "$URL")
		stop := g.watch(g.acceptsLogin())
		output := r.run("! warder rotation start shop/db --timeout 3m")
		id := g.awaitNamed()
		testcluster.Sleep(r, 3*time.Second)
		longest, _ := stop()
		r.Logf("the login was locked for %s", longest)
		if longest > maxDowntime || !regexp.MustCompile("still uses the old login.*"+id).MatchString(output) {
			r.Errorf("gunicorn was down for %s, and the command says:\n%s", longest, output)
		}
		g.wantServing()

		g.restart("")
		g.stopAgent()
		r.start(g.agent)
		r.awaitEnd(done)
		g.wantServing()

		stop = g.watch(g.request) // without --preload, the signal is enough
		r.rotate()
		if _, failures := stop(); failures > 0 {
			r.Errorf("%d requests have failed after a working reload", failures)
		}
	})
}

func TestLeaderIsKilledAtEachStepOfTheLockTest(t *testing.T) {
	withRotatedSecretAt(t, probedKinds, 3, func(r *rotated) {
		g := r.startGunicorn("--preload", `'curl -fsS $URL; result=$?; sleep 2; exit $result'`) // so that each round can be hit
		for _, c := range []struct {
			step       warderv1.RotationStep
			request    *regexp.Regexp
			isResponse bool
		}{
			{step: warderv1.RotationStep_ROTATION_STEP_PROBING},
			{warderv1.RotationStep_ROTATION_STEP_TESTING_OLD, logsIn, true},
			{warderv1.RotationStep_ROTATION_STEP_LOCKING, locks, true},
			{step: warderv1.RotationStep_ROTATION_STEP_PROBING_LOCKED},
			{warderv1.RotationStep_ROTATION_STEP_UNLOCKING, regexp.MustCompile(`" LOGIN\x00|ACCOUNT UNLOCK`), false},
			{step: warderv1.RotationStep_ROTATION_STEP_PROBING_UNLOCKED},
		} {
			var leader *testcluster.Node
			release := func() {}
			acceptsLogin := g.acceptsLogin()
			stop := g.watch(acceptsLogin)
			if c.request == nil {
				leader = r.beginAndAwait(c.step)
			} else {
				leader, release = r.beginAndHold(c.step, c.request, c.isResponse)
			}
			leader.Kill()
			testcluster.Eventually(r, "the next leader unlocks after "+c.step.String(), time.Minute, acceptsLogin)
			release()
			leader.Start(r) // a rotation waits for a node that is down
			id := g.awaitNamed()
			longest, _ := stop()
			r.Logf("%s: gunicorn was down for at most %s", c.step, longest)
			if longest > maxDowntime {
				r.Error("that is too long")
			}
			g.wantServing()

			g.restart("--preload")
			r.run("warder rotation forget shop/db " + id)
			r.awaitEnd(done)
			g.wantServing()
			r.cluster.WaitReady(r, leader)
		}
	})
}

// beginAndAwait is like beginAndHold, for a step that asks no database.
func (r *rotated) beginAndAwait(step warderv1.RotationStep) *testcluster.Node {
	leader := r.cluster.Leader(r)
	r.api.Store(r.cluster.Dial(r, r.cluster.Others(leader)...))
	r.begin()
	for end := time.Now().Add(2 * time.Minute); r.source().GetStep() != step; testcluster.Sleep(r, 50*time.Millisecond) {
		if time.Now().After(end) {
			r.Fatalf("the rotation does not reach %s: %v", step, r.source())
		}
	}
	return leader
}
