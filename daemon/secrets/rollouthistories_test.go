package secrets_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
	"warder/internal/wait"
)

// rolloutWorld has a real node, the real exec and agent around simulated programs, and a simulated source with a standby.
// The checks ask the programs and the source. The fixture's mutex guards servers, standby, lags and isForced.
type rolloutWorld struct {
	*sourceFixture
	random   *rand.Rand
	servers  [4]*server
	standby  map[string]bool
	lags     bool
	isForced bool   // an operator has ended a value, whoever uses it
	replaced string // the password that the last rotation was to revoke, or ""
	backup   string
	count    int
}

// runSource takes a step. As at a database, a result is clear only if both servers agree.
func (w *rolloutWorld) runSource(ctx context.Context, c *client.Client) {
	if next, _ := c.Sources.WaitForRotationStep(ctx, &warderv1.WaitForRotationStepRequest{Namespace: "shop", Name: "app"}); !next.GetDue() {
		return
	}
	step, _ := c.Sources.ClaimRotationStep(ctx, claimOfApp)
	report, password := &warderv1.ReportRotationStepRequest{Namespace: "shop", Name: "app", Attempt: step.GetAttempt()}, step.GetPassword()
	for _, field := range step.GetValue() {
		password = string(field.GetValue())
	}
	w.change(func() {
		switch step.GetStep() {
		case "create":
			w.passwords[password] = true
		case "revoke":
			for i, s := range w.servers {
				if w.passwords[password] && !w.isForced && !s.hasEnded.Load() && s.last().password == password {
					w.T.Errorf("the password of server %d is revoked", i)
				}
			}
			delete(w.passwords, password)
		case "test":
			report.Accepted = w.passwords[password]
			if w.standby[password] != w.passwords[password] {
				report.Failure = "the standby lags"
			}
		}
	})
	_, _ = c.Sources.ReportRotationStep(ctx, report)
}

func (w *rolloutWorld) change(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
	if !w.lags {
		w.standby = maps.Clone(w.passwords)
	}
}

func (w *rolloutWorld) accepts(password string) (accepts bool) {
	w.change(func() { accepts = w.passwords[password] })
	return accepts
}

func (w *rolloutWorld) try(command string) (stdout string, succeeds bool) {
	stdout, _, code := w.Try(command+" --timeout 1s", "")
	return strings.TrimSpace(stdout), code == 0
}

func (w *rolloutWorld) active(field string) string {
	value, _ := w.try("credential show shop/app --reveal --field " + field)
	return value
}

func (w *rolloutWorld) setHost(kind string) {
	w.count++
	w.WriteFile("host", fmt.Append(nil, kind, w.count))
	w.try("credential update shop/app --grace 20s --field host=@$DIR/host")
}

func (w *rolloutWorld) startRotation() {
	before := w.active("password")
	if _, hasStarted := w.try("rotation start shop/app --no-wait"); hasStarted {
		w.replaced = before
	}
}

// supervise starts the servers that have ended.
func (w *rolloutWorld) supervise() {
	for i, command := range []string{underExec, underExec, underAgent, underAgent} {
		if w.servers[i] == nil || w.servers[i].hasEnded.Load() {
			started := w.startServers(1, command+"--ready true --ready-timeout 5s --spread 10s --refresh 10s")[0]
			w.change(func() { w.servers[i] = started })
		}
	}
}

var rolloutEvents = strings.Fields(
	"rotate rotate rotate good good crash sick lag catch-up failover cancel finish cut delete back-up restore")

func (w *rolloutWorld) step(event string) {
	w.T.Log(time.Since(memnet.Start), event)
	switch event {
	case "rotate":
		w.startRotation()
	case "good", "crash", "sick":
		w.setHost(event)
	case "lag", "catch-up":
		w.change(func() { w.lags = event == "lag" })
	case "failover":
		w.change(func() { w.passwords, w.lags = w.standby, false })
	case "cancel":
		w.try("rotation cancel shop/app --no-wait")
	case "finish":
		w.change(func() { w.isForced = true })
		w.try("rotation finish shop/app --no-wait --yes")
	case "cut":
		link := w.servers[w.random.IntN(len(w.servers))].link
		link.Cut()
		time.AfterFunc(20*time.Second, link.Repair)
	case "delete":
		w.change(func() { w.isForced = true })
		w.Warder("secret delete shop/app --yes --stop-programs")
		time.Sleep(2 * time.Second)
		w.Warder("secret restore shop/app")
		w.replaced = ""
		w.supervise()
	case "back-up":
		w.backup = w.BackUp("", `\w+`)
	case "restore":
		w.Restore(w.backup)
		w.Retry("credential list")
		w.replaced = ""
	}
	time.Sleep([]time.Duration{0, 2, 6, 20}[w.random.IntN(4)] * time.Second)
}

// check compares what Warder claims with the truth, and reports whether the rotation has ended with an all-clear.
func (w *rolloutWorld) check() (status string, isAtRest bool) {
	status, isClear := w.try("rotation wait shop/app")
	host, password := w.active("host"), w.active("password")
	for i, s := range w.servers {
		if s.hasEnded.Load() && !w.isForced {
			w.T.Fatalf("server %d is down:\n%s", i, status)
		}
		if last := s.last(); isClear && !s.hasEnded.Load() && (last.host != host || last.password != password || !s.works()) {
			w.T.Fatalf("server %d has %v at the all-clear for %s:\n%s", i, last, host, status)
		}
	}
	if strings.Contains(status, " done at ") && (w.accepts(w.replaced) || !w.accepts(password)) {
		w.T.Fatalf("the source accepts the old password, or refuses the new one:\n%s", status)
	}
	return status, isClear && regexp.MustCompile(`rotation +(not rotated|\w+ at )`).MatchString(status)
}

// settle ends the faults. A person then stores a good host, and takes only the steps that Warder names.
func (w *rolloutWorld) settle() {
	w.step("catch-up")
	time.Sleep(30 * time.Second)
	for round := 0; ; round++ {
		if round == 0 || !strings.HasPrefix(w.active("host"), "good") {
			w.setHost("good")
		}
		w.supervise()
		time.Sleep(20 * time.Second)
		status, isAtRest := w.check()
		if isAtRest {
			break
		}
		_, advice, _ := w.Try(waitForApp, "")
		switch advice += status; {
		case round == 15:
			w.T.Fatalf("the rotation neither ends, nor names a step that helps:\n%s", advice)
		case strings.Contains(advice, "rotation forget --restore"):
			w.try("rotation forget --restore")
		case strings.Contains(advice, "run warder rotation confirm"):
			w.try("rotation confirm shop/app --no-wait")
			fallthrough
		default: // a backup has consumers that have ended since
			w.try("rotation forget shop/app silent")
			w.try("rotation forget shop/app unknown")
		}
		if strings.Contains(advice, "rotation start") {
			w.startRotation()
		}
	}
	for i, s := range w.servers {
		if !s.works() || !w.accepts(s.last().password) {
			w.T.Fatalf("server %d does not work at rest", i)
		}
	}
	w.change(func() { w.isForced = false })
}

//suite:slow
func TestRolloutHistories(t *testing.T) {
	for history := range seedtest.Size[uint64](1, 40) {
		testnode.Subtest(t, fmt.Sprint(history), func(t *testing.T) {
			w := &rolloutWorld{sourceFixture: newSourceFixture(testnode.NewBackupFixture(t))}
			w.random = rand.New(rand.NewPCG(seedtest.Seed(t), history)) //nolint:gosec // it must be repeatable
			w.supervise()
			w.step("back-up")
			var running sync.WaitGroup
			rotator := w.dial("rotator")
			t.Cleanup(running.Wait)
			running.Go(func() {
				for wait.Sleep(t.Context(), 300*time.Millisecond) == nil {
					w.runSource(t.Context(), rotator)
				}
			})
			for i, chosen := range w.random.Perm(len(rolloutEvents)) {
				w.step(rolloutEvents[chosen])
				w.check()
				if i%8 == 7 {
					w.settle()
				}
			}
		})
	}
}
