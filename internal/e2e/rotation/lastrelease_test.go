//go:build e2e

package rotation_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// A node of the last release is killed while it has one secret at each step. Each secret has its own proxy, which holds that step.
func TestRotationsOfTheLastReleaseContinue(t *testing.T) {
	const returning = warderv1.RotationStep_ROTATION_STEP_RETURNING
	old, server := testcluster.BuildLastRelease(t), startServer(t, "postgresql")
	s := newPreparedShell(t, 1, func(_ testing.TB, _ int, n *testcluster.Node) { n.Program = old })
	s.write("read.cedar", `permit (principal is Operator, action == Action::"credential.reveal", resource);`)
	s.run("warder policy put shop/read read.cedar; warder upgrade check | grep " + testcluster.LastRelease)
	nameOf := func(step warderv1.RotationStep) string { return fmt.Sprint("at-", step.Number()) }
	stepOf := func(name string) warderv1.RotationStep {
		response, _ := s.cluster.Client.Sources.GetSource(t.Context(), &warderv1.GetSourceRequest{Namespace: "shop", Name: name})
		return response.GetSource().GetStep()
	}
	active := func(name string) account {
		secret, err := s.cluster.Client.ReadCredential(client.Linearizable(t.Context()), "shop/"+name)
		if err != nil {
			t.Fatal(err)
		}
		return accountIn(secret)
	}
	steps := []warderv1.RotationStep{returning}
	for step := creating; step <= lastStep; step++ {
		steps = append(steps, step)
	}

	held, release := context.WithCancel(t.Context())
	defer release()
	before := map[string]account{}
	for _, step := range steps {
		name := nameOf(step)
		proxy := s.putDatabase(name, server)
		s.run(strings.ReplaceAll(`warder secret put shop/NAME --generate note
			warder rotation source shop/NAME --database NAME --field username,password --overlap 1s
			warder rotation start shop/NAME`, "NAME", name))
		before[name] = active(name)
		proxy.intercept(func() filter {
			if held.Err() == nil && stepOf(name) == step {
				<-held.Done()
			}
			return noFilter()
		})
	}
	s.run(fmt.Sprintf("warder rotation source shop/%s --overlap 1h; warder rotation start shop/%[1]s --no-wait", nameOf(returning)))
	s.await("warder rotation status shop/" + nameOf(returning) + " | grep 'end of the overlap'")
	s.run("warder rotation source shop/" + nameOf(waiting) + " --overlap 1h")
	for _, step := range steps[1:] {
		s.run("warder rotation start --no-wait shop/" + nameOf(step))
	}
	s.run("warder rotation cancel --no-wait shop/" + nameOf(returning)) // last, because this step gives up after a few timeouts
	testcluster.Eventually(t, "each secret is at its step", time.Minute, func() error {
		for _, step := range steps {
			if got := stepOf(nameOf(step)); got != step {
				return fmt.Errorf("%s, and not %s", got, step)
			}
		}
		return nil
	})

	node := s.cluster.Nodes[0]
	node.Kill()
	release()
	node.Program = os.Getenv(testcluster.BinaryEnv)
	node.Start(t)
	s.cluster.WaitReady(t, node)
	for _, step := range steps {
		name, outcome := nameOf(step), "done"
		if step == returning {
			outcome = "cancelled"
		}
		s.await("warder rotation source shop/" + name + " --overlap 1s")
		s.await("warder rotation status shop/" + name + " | grep -E 'rotation +" + outcome + " at'")
		now := active(name)
		if err := server.serves(now); err != nil || (now == before[name]) != (step == returning) {
			t.Errorf("%s: the login %s has become %s: %v", step, before[name].name, now.name, err)
		}
	}
	if got := server.sql(t, "SELECT count(*) FROM pg_roles WHERE rolcanlogin AND rolname LIKE 'wr%'"); got != fmt.Sprint(len(steps)) {
		t.Errorf("%s logins work, want one for each secret", got)
	}
}
