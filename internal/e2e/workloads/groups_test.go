//go:build e2e

package workloads_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// slowApplication needs 20 s to start, and then fails if its password is "bad". It responds with its password.
const slowApplication = `import os, time

time.sleep(20)
if os.environ["password"] == "bad":
    raise SystemExit("the database refuses the password")

def app(environ, start_response):
    start_response("200 OK", [])
    return [os.environ["password"].encode()]
`

// gunicornGroup has replicas with identities of their own behind HAProxy.
type gunicornGroup struct {
	waitingFixture
	proxy    string
	replicas []string // their addresses
	requests int
}

func (g *gunicornGroup) startReplica(number int) *os.Process {
	const command = "%s exec --context web%d/context.yaml --env-from shop/db --restart --ready http://%s -- " +
		"gunicorn --preload --log-level warning --bind %[3]s slow:app"
	return g.start(command, os.Getenv(testcluster.BinaryEnv), number, g.replicas[number])
}

// watchUntil sends requests until a condition holds. Three replicas must serve meanwhile, and no request to the proxy may fail.
func (g *gunicornGroup) watchUntil(what string, isDone func() bool) {
	g.Helper()
	for began := time.Now(); !isDone(); g.requests++ {
		if count := servingAny(g.replicas...); count < 3 || servingAny(g.proxy) == 0 {
			g.Fatalf("until %s: after %s, %d replicas serve, or a request has failed", what, time.Since(began), count)
		}
		if time.Since(began) > 5*time.Minute {
			g.Fatalf("it is still not true that %s", what)
		}
		testcluster.Sleep(g.T, 50*time.Millisecond)
	}
}

func servingAny(addresses ...string) (count int) {
	for _, address := range addresses {
		if password := passwordAt(address); password == "one" || password == "two" {
			count++
		}
	}
	return count
}

func TestGunicornReplicasSurviveABadValue(t *testing.T) {
	t.Parallel()
	program := os.Getenv(testcluster.BinaryEnv)
	g := &gunicornGroup{waitingFixture: newWaitingFixture(t, 1, program), proxy: testcluster.FreeAddress(t)}
	g.write("slow.py", slowApplication)
	config := webProxyConfig + g.proxy + "\n"
	for i := range 5 {
		g.warder(fmt.Sprintf("identity create workload:shop/web%d --out %s", i, g.path(fmt.Sprint("web", i))))
		g.replicas = append(g.replicas, testcluster.FreeAddress(t))
		config += fmt.Sprintf("  server web%d %s check\n", i, g.replicas[i])
	}
	var running []*os.Process
	for i := range 4 {
		running = append(running, g.startReplica(i))
	}
	g.awaitServing("one", g.replicas[:4]...)
	g.warder("rotation wait shop/db --timeout 3m")
	g.write("haproxy.cfg", config)
	startListening(t, g.proxy, "/usr/sbin/haproxy -db -f "+g.path("haproxy.cfg"))

	g.store("update", "bad")
	first := -1
	g.watchUntil("a replica tries the bad value", func() bool {
		for i, address := range g.replicas[:4] {
			if passwordAt(address) == "" {
				first = i
			}
		}
		return first >= 0
	})
	g.watchUntil("it has returned", func() bool { return passwordAt(g.replicas[first]) == "one" })
	other := (first + 1) % 4
	running[other].Kill()
	g.watchUntil("the killed replica is gone", func() bool { return passwordAt(g.replicas[other]) == "" })
	g.startReplica(other)
	g.startReplica(4)
	g.watchUntil("all five serve", func() bool { return serving("one", g.replicas...) == 5 })
	g.expectNoAllClear("has failed with version 2")

	g.store("update", "two")
	g.start(`sh -c '%s rotation wait shop/db --context %s >status; echo $? >result'`, program, g.ContextFile())
	g.watchUntil("the wait ends", func() bool { result, _ := os.ReadFile(g.path("result")); return len(result) > 0 })
	g.awaitFiles("0", "result")
	status, _ := os.ReadFile(g.path("status"))
	if count := serving("two", g.replicas...); count != 5 || strings.Contains(string(status), "untested") {
		t.Errorf("at the all-clear, %d replicas have the new value:\n%s", count, status)
	}
	t.Logf("none of %d requests has failed", g.requests)
}

// An agent of the last release and a new one share a probe's place, and one's failure stops the other.
func TestGroupWithTheLastRelease(t *testing.T) {
	t.Parallel()
	old, current := testcluster.BuildLastRelease(t), os.Getenv(testcluster.BinaryEnv)
	for name, node := range map[string]string{"new node": current, "old node": old} {
		t.Run(name, func(t *testing.T) {
			f := newWaitingFixture(t, 1, node)
			replicas := f.startWeb("--ready http://$OWN --ready-timeout 5s --spread 5s", old, current, old, current)
			for _, bad := range []string{"sick", "crash", "sick"} {
				f.store("update", bad)
				for began := time.Now(); time.Since(began) < 25*time.Second; testcluster.Sleep(t, 50*time.Millisecond) {
					if count := serving("one", replicas...); count < 3 {
						t.Fatalf("%s: after %s, %d replicas serve", bad, time.Since(began), count)
					}
				}
				f.expectNoAllClear("has failed")
			}
			f.store("update", "two")
			f.warder("rotation wait shop/db --timeout 3m")
			f.awaitServing("two", replicas...)
		})
	}
}
