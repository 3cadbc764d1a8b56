//go:build e2e

package workloads_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// secretURL returns the login in the Secret db.
func (f podFixture) secretURL() string {
	return f.sh("kubectl -n shop get secret db -o 'jsonpath={.data.DATABASE_URL}' | base64 -d")
}

// restartedAt returns when the agent has last restarted a Deployment, or zero.
func (f podFixture) restartedAt(name string) time.Time {
	text := f.sh("kubectl -n shop get deployment -o 'jsonpath={.spec.template.metadata.annotations.warder/restarted-at}' " + name)
	at, _ := time.Parse(time.RFC3339, text) // it may have none
	return at
}

func testBadValueAndWorkloadsThatWereDown(t *testing.T, api *programs.Kubernetes) {
	f := newPodFixture(t, api)
	f.sh("sed -i 's/replicas: 3/replicas: 1/' web-secret.yaml")
	f.follow("With a Secret")
	const k, strict = "kubectl -n shop ", `.spec.template.spec.containers[0].args = ["strict"]`
	f.derive("api", strict)
	f.derive("cart", strict)
	f.derive("broken", `.spec.template.spec.containers[0].args = ["broken"]`)
	f.derive("gated", `.spec.template.spec.schedulingGates = [{name: "example.org/never"}]`)
	f.sh(k + "rollout status deployment/api; " + k + "rollout status deployment/cart")
	f.awaitStatus(`unknown +\d +Deployment bad/broken`)

	good, began := f.activeURL(), time.Now()
	f.sh(`printf %s "${DATABASE_URL/first@/mistyped@}" | warder secret update shop/db --field DATABASE_URL=-`)
	t.Log(f.awaitStatus(`failed +2 .*Deployment bad/api.* crash loop`))
	f.await("the last good value", func() bool { return f.secretURL() == good })
	if f.restartedAt("cart").After(began) || f.restartedAt("web").After(began) {
		t.Error("more than one Deployment has tried the value")
	}
	f.sh(k + "delete pod -l app.kubernetes.io/name=cart; " + k + "rollout status deployment/cart; " + k + "rollout status deployment/api")
	f.sh("! warder rotation wait shop/db --timeout 2s; warder secret restore shop/db --version 1")
	f.sh("warder rotation wait shop/db --timeout 3m")

	f.manageLogin()
	old := f.activeURL()
	f.sh("warder rotation start shop/db --timeout 3m")
	f.awaitRefusal(old)
	t.Log(f.awaitStatus(`current +\d +Deployment bad/broken .*was down`))
	for next, before := range map[string]string{"cart": "api", "web": "cart"} {
		since := f.sh(k + "get pods -l app.kubernetes.io/name=" + before +
			` -o 'jsonpath={.items[0].status.conditions[?(@.type=="Ready")].lastTransitionTime}'`)
		if ready, err := time.Parse(time.RFC3339, since); err != nil || f.restartedAt(next).Before(ready) {
			t.Errorf("%s has restarted at %s, but %s is ready only since %s", next, f.restartedAt(next), before, since)
		}
	}
	f.awaitQueries(4)
}

func testMistakesWithSecrets(t *testing.T, api *programs.Kubernetes) {
	f := newPodFixture(t, api)
	const k = "kubectl -n shop "
	f.manageLogin()
	f.sh("sed -i 's/replicas: 3/replicas: 1/; s/ReadySeconds: 1/ReadySeconds: 0/' web-secret.yaml")
	f.follow("With a Secret")
	staysValid := func(url, status string) {
		t.Helper()
		t.Log(f.awaitStatus(status))
		f.awaitQueries(12)
		if err := queryWith(url); err != nil {
			t.Fatalf("the old login was revoked despite %q: %v", status, err)
		}
	}

	// Somebody puts a Secret from before the agent back, during the overlap.
	old := f.activeURL()
	f.sh("warder rotation source shop/db --overlap 1h; warder rotation start shop/db --no-wait; warder rotation wait shop/db --timeout 3m")
	f.sh(k + "create secret generic db --dry-run=client -o yaml --from-literal 'DATABASE_URL=" + old + "' | " + k + "replace -f -")
	const foreign = `unknown +\d +Secret mistakes/db .*does not belong to`
	f.awaitStatus(foreign)
	f.sh("warder rotation source shop/db --overlap 1s")
	staysValid(old, foreign)
	f.sh(k + "delete secret db")
	f.awaitRefusal(old)

	// The Role lacks a new Secret.
	f.sh(`sed -E 's|^( *- )--restart|&\n\1--secret=jobs=shop/db|' agent-secrets.yaml >two.yaml; ` + k + "apply -f two.yaml")
	t.Log(f.awaitStatus(`unknown +\d +Secret mistakes/jobs .*forbidden`))
	f.sh(`sed -i 's/resourceNames: .db./resourceNames: [db, jobs]/' two.yaml; ` + k + "apply -f two.yaml")
	f.derive("worker", `.spec.template.spec.containers[0].envFrom[0].secretRef.name = "jobs"`)
	f.awaitStatus(`current +\d +Deployment mistakes/worker`)

	// That Secret is dropped from the flags, while the worker uses it.
	old = f.activeURL()
	f.sh(k + "apply -f agent-secrets.yaml; " + k + "rollout status deployment/warder-secrets; warder rotation start shop/db --no-wait")
	const dropped = `unknown +\d +Secret mistakes/jobs .*no agent updates it`
	f.awaitStatus(dropped)
	keyboard, terminal := testcluster.OpenTerminal(t)
	forget := f.command("warder rotation forget shop/db unknown")
	forget.Stdin, forget.Stdout, forget.Stderr = terminal, terminal, terminal
	_, _ = io.WriteString(keyboard, "no\n") // the command's result shows a failure
	if forget.Run() == nil {
		t.Error("forget has not asked")
	}
	terminal.Close()
	if screen, _ := io.ReadAll(keyboard); !strings.Contains(string(screen), "Secret mistakes/jobs") {
		t.Errorf("the question does not name the Secret: %s", screen)
	}
	staysValid(old, dropped)
	f.sh(k + "delete deployment worker --cascade=foreground; warder rotation forget shop/db unknown --yes | grep 'forgotten *[1-9]'")
	f.awaitRefusal(old)
}
