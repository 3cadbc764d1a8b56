//go:build e2e

package rotation_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testcluster"
)

// The requests that matter, in both dialects.
var (
	takesLock  = regexp.MustCompile(`set_config\('application_name'|GET_LOCK`)
	unlocks    = regexp.MustCompile(`LOGIN INHERIT PASSWORD|ACCOUNT UNLOCK`)
	locks      = regexp.MustCompile(`NOLOGIN|ALTER USER .* ACCOUNT LOCK`)
	logsIn     = regexp.MustCompile(`\x00wr_db_`)
	listsUsers = regexp.MustCompile(`SELECT DISTINCT`)
)

// beginAndHold begins a rotation, and returns when the proxy holds a request of a step, or its response. From then on, the test avoids
// the leader.
func (r *rotated) beginAndHold(step warderv1.RotationStep, request *regexp.Regexp, isResponse bool) (_ *testcluster.Node, release func()) {
	var isHeld atomic.Bool
	held, release := context.WithCancel(r.Context())
	r.proxy.intercept(func() filter {
		return func(e exchange) bool {
			matches := !isHeld.Load() && e.isResponse == isResponse && request.MatchString(e.request)
			if matches && r.source().GetStep() == step && !isHeld.Swap(true) {
				<-held.Done()
			}
			return true
		}
	})
	r.begin()
	testcluster.Eventually(r, "the rotation reaches "+step.String(), 3*time.Minute, func() error {
		if !isHeld.Load() {
			return errors.New("the proxy has held nothing")
		}
		return nil
	})
	leader := r.cluster.Leader(r)
	r.api.Store(r.cluster.Dial(r, r.cluster.Others(leader)...))
	return leader, release
}

// The server has done what the step asked, but the leader never learns it.
func TestSQLLeaderIsKilledAtEachStep(t *testing.T) {
	withRotatedSecret(t, 3, func(r *rotated) {
		requests := map[warderv1.RotationStep]*regexp.Regexp{creating: unlocks, waiting: listsUsers, revoking: locks}
		for step := creating; step <= lastStep; step++ {
			leader, release := r.beginAndHold(step, cmp.Or(requests[step], logsIn), true)
			leader.Kill()
			release()
			r.wantActiveWorks()
			leader.Start(r) // a rotation waits for a node that is down, because that node may know of a reader
			r.awaitEnd(done)
			r.cluster.WaitReady(r, leader)
		}
	})
}

// The late request arrives one rotation later, when it would lock the active login, or bring a revoked password back.
func TestSQLPausedLeaderReturns(t *testing.T) {
	withRotatedSecret(t, 3, func(r *rotated) {
		r.run("warder rotation source shop/db --revoke-after 1s") // or it would wait for the paused node
		for step, change := range map[warderv1.RotationStep]*regexp.Regexp{creating: unlocks, revoking: locks} {
			for _, request := range []*regexp.Regexp{takesLock, change} {
				leader, release := r.beginAndHold(step, request, false)
				leader.Pause()
				r.awaitEnd(done)
				r.rotate()
				release()
				leader.Resume()
				r.cluster.WaitReady(r, leader)
				testcluster.Sleep(r, 2*time.Second) // for the rest of its step
				r.awaitEnd(done)
			}
		}
	})
}

// rotateAndLose loses the responses that match, until each step has failed once. It returns the number of steps that have lost one.
func (r *rotated) rotateAndLose(matches filter) (steps int) {
	var hasLost sync.Map
	r.proxy.intercept(func() filter {
		source := r.source()
		_, wasHit := hasLost.Load(source.GetStep())
		if source.GetStep() == idle || wasHit && strings.Contains(source.String(), "cannot be used") {
			return noFilter()
		}
		return func(e exchange) bool {
			isLost := e.isResponse && matches(e)
			if isLost {
				hasLost.Store(source.GetStep(), true)
			}
			return !isLost
		}
	})
	r.rotate()
	for range hasLost.Range {
		steps++
	}
	return steps
}

func TestSQLEachResponseIsLost(t *testing.T) {
	withRotatedSecret(t, 1, func(r *rotated) {
		total := 0
		for number, steps := 0, 1; steps > 0; number++ {
			steps = r.rotateAndLose(func(e exchange) bool { return e.number == number })
			if number == 0 && steps != int(lastStep) {
				r.Errorf("only %d steps have lost their first response", steps)
			}
			total += steps
		}
		total += r.rotateAndLose(func(e exchange) bool { return strings.Contains(e.request, "SET DEFAULT ROLE") }) // MariaDB's second session
		r.Logf("%d responses were lost", total)
	})
}

func TestSQLFailedRotationIsReported(t *testing.T) {
	withRotatedSecret(t, 1, func(r *rotated) {
		receiver, old := stubreceiver.New(r.T), r.active()
		put := "warder secret put shop/slack"
		for name, value := range receiver.Fields("slack") {
			r.write(name, value)
			put += fmt.Sprintf(" --field %s=@%[1]s", name)
		}
		r.run(put + "; warder notify add shop/slack --type slack")
		r.proxy.intercept(func() filter {
			return func(e exchange) bool { return !e.isResponse || !unlocks.MatchString(e.request) }
		})
		r.begin()
		r.awaitEnd(warderv1.RotationOutcome_ROTATION_OUTCOME_FAILED)
		if r.active() != old {
			r.Error("the old value is no longer active")
		}
		testcluster.Eventually(r, "a message arrives", 3*time.Minute, func() error {
			if len(receiver.Messages("slack", "needs attention")) == 0 {
				return errors.New("there is none")
			}
			return nil
		})
		r.wantClean("the messages", fmt.Sprint(receiver.Messages("slack", "")), "the old value stays active")
	})
}
