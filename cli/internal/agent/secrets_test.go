//go:build unix

package agent_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/virtualtime"
)

// secretsAgent is a running "warder agent secrets". It writes the files app and db from one credential each, and the file both from a template.
type secretsAgent struct {
	*node
	t       *testing.T
	started time.Time
	stop    context.CancelFunc
	wait    func() result
}

// withAgent runs test in virtual time. The agent reads every 25 minutes, and its certificate expires after lifetime.
func withAgent(t *testing.T, lifetime time.Duration, test func(*testing.T, *secretsAgent)) {
	n := startNode(t)
	virtualtime.Test(t, func(t *testing.T) {
		n.writeContext(t, lifetime)
		check(t, os.WriteFile(filepath.Join(n.dir, "template"), []byte(`{{ secret "app" "PASSWORD" }} {{ secret "db" "PASSWORD" }}`), 0o600))
		ctx, stop := context.WithCancel(t.Context())
		a := &secretsAgent{node: n, t: t, started: time.Now(), stop: stop}
		ended := make(chan result)
		go func() {
			ended <- n.run(ctx, "agent secrets --file $DIR/app=app:PASSWORD --file $DIR/db=db:PASSWORD --template $DIR/both=$DIR/template --refresh 25m --max-age 1h",
				"--reload", `cd $DIR; for file in app both db; do test ! -e $file || printf '%s ' $file; done >reloaded`)
		}()
		a.wait = sync.OnceValue(func() result { return <-ended })
		defer a.wait()
		defer stop()
		a.wantFilesAt(0, "app both db")
		test(t, a)
	})
}

// wantFilesAt waits until the agent has run for age. The named files must be those that exist, and those that the last reload has seen.
func (a *secretsAgent) wantFilesAt(age time.Duration, want string) {
	a.t.Helper()
	time.Sleep(time.Until(a.started.Add(age)))
	synctest.Wait()
	var existing []string
	for _, name := range []string{"app", "both", "db"} {
		if _, err := os.Stat(filepath.Join(a.dir, name)); err == nil {
			existing = append(existing, name)
		}
	}
	reloaded, _ := os.ReadFile(filepath.Join(a.dir, "reloaded"))
	if strings.Join(existing, " ") != want || strings.TrimSpace(string(reloaded)) != want {
		a.stop()
		a.t.Fatalf("after %s, the files %q exist and the last reload has seen %q, want %q\n%s", age, existing, reloaded, want, a.wait().stderr)
	}
}

const year = 365 * 24 * time.Hour

func TestFilesAreDeletedWhenTheCertificateHasExpired(t *testing.T) {
	withAgent(t, time.Minute, func(t *testing.T, a *secretsAgent) {
		a.wantFilesAt(59*time.Second, "app both db")
		a.wantFilesAt(2*time.Minute, "")
		if got := a.wait(); got.code == 0 || !strings.Contains(got.stderr, "the certificate expired") {
			t.Errorf("exit code %d: %s", got.code, got.stderr)
		}
	})
}

func TestFilesAreDeletedWhenTheCertificateIsLost(t *testing.T) {
	withAgent(t, 2*time.Minute, func(t *testing.T, a *secretsAgent) {
		check(t, os.Remove(filepath.Join(a.dir, "own.pem")))
		a.wantFilesAt(119*time.Second, "")
		if got := a.wait(); got.code == 0 {
			t.Errorf("exit code 0: %s", got.stderr)
		}
	})
}

func TestFilesStayWhenTheAgentIsStopped(t *testing.T) {
	withAgent(t, year, func(t *testing.T, a *secretsAgent) {
		a.stop()
		if got := a.wait(); got.code != 0 {
			t.Errorf("exit code %d: %s", got.code, got.stderr)
		}
		a.wantFilesAt(0, "app both db")
	})
}

func TestFilesOutlastAnOutageUntilMaxAge(t *testing.T) {
	withAgent(t, year, func(_ *testing.T, a *secretsAgent) {
		a.wantFilesAt(26*time.Minute, "app both db") // the last successful read of db was at 25 minutes
		a.fail("db", warderv1.Reason_REASON_SEALED)
		a.wantFilesAt(85*time.Minute-time.Second, "app both db")
		a.wantFilesAt(85*time.Minute+time.Second, "app")
		a.wantFilesAt(110*time.Minute, "app")
		a.fail("db", noFailure)
		a.wantFilesAt(135*time.Minute, "app both db")
	})
}

func TestRefusalDeletesOnlyTheFilesOfItsSecret(t *testing.T) {
	withAgent(t, year, func(_ *testing.T, a *secretsAgent) {
		a.fail("app", warderv1.Reason_REASON_PERMISSION_DENIED)
		a.wantFilesAt(26*time.Minute, "db")
		a.fail("app", warderv1.Reason_REASON_SEALED)
		a.wantFilesAt(55*time.Minute, "db")
	})
}
