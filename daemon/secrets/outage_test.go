package secrets_test

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
	"warder/internal/testkit/virtualtime"
)

const twoDays = 48 * time.Hour

//suite:slow
func TestProgramsOutlastAnOutageOfTwoDays(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		const rarely = " --refresh 10m "
		store := holding("shop/app")
		store.Refresh = 10 * time.Minute
		inGo := f.startGo("web", store)
		f.job("", "ann")
		agent := f.start("agent secrets --file $DIR/user=app:DB_USER" + rarely)
		defer func() { agent.stop(); agent.expectEnd(0, "") }()
		outageEnds := make(chan struct{})
		waitAfterOutage := func(child *exec.Cmd) error { // polling a real process would slow virtual time down
			<-outageEnds
			return virtualtime.WaitForProgram(child)
		}
		server := f.startWaiting(waitAfterOutage, "exec --env U=app:DB_USER --restart"+rarely+"-- sh -c",
			`trap 'echo "still $U"' USR1; echo $$; while :; do sleep 0.1; done`)
		server.await(&server.stdout, `\A\d+\n`)
		time.Sleep(2 * time.Minute)

		f.stopNode()
		time.Sleep(twoDays)
		inGo.expectSoon(t, "shop/app", "ann")
		if !f.hasFile("user") {
			t.Error("the agent has deleted its file")
		}
		f.jobSays("", "", "its --max-age is 1d")

		f.startNode()
		time.Sleep(11 * time.Minute)
		close(outageEnds)
		process, err := strconv.Atoi(strings.TrimSpace(server.stdout.String()))
		f.Check(err)
		f.Check(syscall.Kill(process, syscall.SIGUSR1))
		server.await(&server.stdout, `\A\d+\nstill ann\n\z`)
		f.Warder("identity revoke workload:shop/web --yes")
		server.expectEnd(2, "the program was stopped")
		inGo.expectSoon(t, "shop/app", "")
		if f.hasFile("user") {
			t.Error("the file has outlasted the revocation")
		}
	})
}

//suite:slow
func TestOutageDoesNotCountAsSilence(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		config := holding("shop/app")
		config.Refresh = 10 * time.Minute
		f.startGo("web", config).link.Cut()
		time.Sleep(5 * time.Minute)
		f.rotate("bob")
		f.stopNode()
		time.Sleep(twoDays)
		f.startNode()
		time.Sleep(2 * time.Minute)
		f.Fails(waitForApp, "silent +1 ")
	})
}

func TestWhatRunsForLongWaitsForTheNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newCopyFixture(t)
		f.stopNode()
		server := f.start("exec --env U=app:DB_USER --restart -- printenv U")
		agent := f.start("agent secrets --file $DIR/user=app:DB_USER")
		for _, single := range []string{
			"exec --env U=app:DB_USER -- true", "exec --env U=app:DB_USER --restart --wait=false -- true",
			"agent secrets --file $DIR/once=app:DB_USER --once",
		} {
			if p := f.start(single); p.exitCode() == 0 {
				t.Errorf("%s has succeeded without a node", single)
			}
		}
		f.startNode()
		server.expectEnd(0, "waiting for the cluster")
		time.Sleep(time.Minute)
		if !f.hasFile("user") {
			t.Errorf("the agent has written no file: %s", &agent.stderr)
		}
		agent.stop()
		agent.expectEnd(0, "waiting for the cluster")
	})
}
