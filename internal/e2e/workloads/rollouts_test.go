//go:build e2e

package workloads_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// webEnv makes the test program a web server at that address.
const webEnv = "WARDER_TEST_WEB"

// runWeb responds with its password. With the password "crash" it ends, and with "sick" it only returns errors.
func runWeb(address string) {
	password := os.Getenv("password")
	if password == "crash" {
		os.Exit(3)
	}
	panic(http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if password == "sick" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, password)
	})))
}

// passwordAt returns the response of a server, or "" if there is none.
func passwordAt(address string) string {
	c := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 20 * time.Second}
	response, err := c.Get("http://" + address)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// serving counts the addresses that respond with a password.
func serving(password string, addresses ...string) (count int) {
	for _, address := range addresses {
		if passwordAt(address) == password {
			count++
		}
	}
	return count
}

// startWeb starts one replica under each of the programs, and returns their addresses.
func (f waitingFixture) startWeb(flags string, programs ...string) (addresses []string) {
	self, _ := os.Executable()
	for _, program := range programs {
		address := testcluster.FreeAddress(f.T)
		f.start("%s exec --restart --env-from shop/db %s -- env %s=%s %s",
			program, strings.ReplaceAll(flags, "$OWN", address), webEnv, address, self)
		addresses = append(addresses, address)
	}
	f.awaitServing("one", addresses...)
	f.warder("rotation wait shop/db --timeout 3m")
	return addresses
}

func (f waitingFixture) awaitServing(password string, addresses ...string) {
	f.Helper()
	testcluster.Eventually(f.T, "all serve with "+password, time.Minute, func() error {
		if count := serving(password, addresses...); count < len(addresses) {
			return fmt.Errorf("only %d do", count)
		}
		return nil
	})
}

const webProxyConfig = `defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  retry-on all-retryable-errors
  option redispatch 1
listen web
  option httpchk
  bind `

func TestRolloutOfABadValueBehindHAProxy(t *testing.T) {
	t.Parallel()
	for bad, flags := range map[string]string{"crash": "", "sick": "--ready http://$OWN --ready-timeout 15s"} {
		t.Run(bad, func(t *testing.T) {
			t.Parallel()
			program, proxy := os.Getenv(testcluster.BinaryEnv), testcluster.FreeAddress(t)
			f := newWaitingFixture(t, 1, program)
			replicas, config := f.startWeb(flags, program, program, program, program), webProxyConfig+proxy+"\n"
			for i, address := range replicas {
				config += fmt.Sprintf("  server web%d %s check\n", i, address)
			}
			f.write("haproxy.cfg", config)
			startListening(t, proxy, "/usr/sbin/haproxy -db -f "+f.path("haproxy.cfg"))
			f.store("update --grace 30s", bad)
			f.start(`sh -c '%s rotation wait shop/db --context %s && echo revoked >result || echo kept >result'`, program, f.ContextFile())
			requests := 0
			for began := time.Now(); time.Since(began) < 70*time.Second; requests++ {
				if count := serving("one", replicas...); count < 3 || serving("one", proxy) == 0 {
					t.Fatalf("after %s, %d replicas serve, or a request has failed", time.Since(began), count)
				}
				testcluster.Sleep(t, 50*time.Millisecond)
			}
			t.Logf("none of %d requests has failed", requests)
			f.awaitServing("one", replicas...)
			f.awaitFiles("kept", "result")
			f.expectNoAllClear("has failed with version 2")
			f.store("update", "two")
			f.warder("rotation wait shop/db --timeout 3m")
			if count := serving("two", replicas...); count != 4 {
				t.Errorf("at the all-clear, %d replicas have the new value", count)
			}
		})
	}
}

func TestRolloutBesideTheLastRelease(t *testing.T) {
	t.Parallel()
	old, current := testcluster.BuildLastRelease(t), os.Getenv(testcluster.BinaryEnv)
	measure := func(node string, programs ...string) time.Duration {
		f := newWaitingFixture(t, 1, node)
		replicas := f.startWeb("", programs...)
		f.store("update", "two")
		began := time.Now()
		f.warder("rotation wait shop/db --timeout 3m")
		took := time.Since(began)
		if serving("one", replicas...) > 0 {
			t.Error("at the all-clear, a replica has the old value")
		}
		f.awaitServing("two", replicas...)
		return took
	}
	before := measure(old, old, old, old, old)
	now, mixed := measure(current, current, current, current, current), measure(current, old, current, old, current)
	t.Logf("the last release takes %s, this one %s, and both together %s", before, now, mixed)
}

func TestRolloutAfterAReplicaIsKilled(t *testing.T) {
	t.Parallel()
	program := os.Getenv(testcluster.BinaryEnv)
	f := newWaitingFixture(t, 1, program)
	start := func(name, first string) *os.Process {
		const command = `%s exec --restart --refresh 1s --spread 0s --env-from shop/db -- sh -c '%s echo $password >%s; exec sleep 600'`
		process := f.start(command, program, first, name)
		f.awaitFiles("one", name)
		return process
	}
	killed, suspended := start("killed", ""), start("suspended", "")
	parent := start("parent", `setsid sh -c "while test -e policy; do sleep 0.2; done" 2>/dev/null &`)
	f.warder("rotation wait shop/db --timeout 3m")
	defer os.Remove(f.path("policy"))
	defer suspended.Kill()
	killed.Kill()
	parent.Kill()
	suspended.Signal(syscall.SIGSTOP)
	start("replacement", "")
	f.store("update", "two")
	testcluster.Sleep(t, 75*time.Second) // the replacement can fail in its first minute
	f.expectNoAllClear("2 of 3")
	os.Remove(f.path("policy")) // the process in the background ends
	suspended.Kill()
	f.warder("rotation wait shop/db --timeout 3m")
}

func TestRolloutUnderAnImpatientSupervisor(t *testing.T) {
	t.Parallel()
	program := os.Getenv(testcluster.BinaryEnv)
	f := newWaitingFixture(t, 1, program)
	const command = `%s exec --restart --ready 'grep -q one %s' --env-from shop/db -- sh -c 'echo $password >%[2]s; exec sleep 600'`
	first := f.start(command, program, "first")
	f.awaitFiles("one", "first")
	f.warder("rotation wait shop/db --timeout 3m")
	f.store("update", "sick")
	f.awaitFiles("sick", "first")
	first.Signal(syscall.SIGTERM)
	second := f.start(command, program, "second")
	f.awaitFiles("sick", "second")
	second.Signal(syscall.SIGTERM)
	testcluster.Sleep(t, 3*time.Second)
	f.expectNoAllClear("has failed with version 2")
}
