//go:build e2e

package rotation_test

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/internal/testkit/testcluster"
)

const period = 30 * time.Minute

// TestManySecretsFallDue measures scheduled rotations, with an overlap of one second. Run it on an idle machine.
func TestManySecretsFallDue(t *testing.T) {
	var alone, hundred, thousand time.Duration
	t.Run("alone", func(t *testing.T) { alone = measureRotations(t, 100, 0) })
	t.Run("hundred", func(t *testing.T) { hundred = measureRotations(t, 100, 100) })
	t.Run("thousand", func(t *testing.T) { thousand = measureRotations(t, 1000, 100) })
	t.Logf("ten times the secrets take %.1f times as long (goal: at most 15); beside a server that hangs, %.2f times (goal: 1)",
		thousand.Seconds()/hundred.Seconds(), hundred.Seconds()/alone.Seconds())
}

func measureRotations(t *testing.T, count, hanging int) time.Duration {
	s := newPreparedShell(t, 1, testcluster.UseAdjustableClock)
	s.putDatabase("up", startServer(t, "postgresql"))
	down, node := s.putDatabase("down", startServer(t, "postgresql")), s.cluster.Nodes[0]
	s.addRotatedSecrets("up", count) // so that the next rotations have a login to revoke
	s.addRotatedSecrets("down", hanging)
	s.awaitRotations("up", time.Time{})
	s.awaitRotations("down", time.Time{})
	var attempts atomic.Int64
	down.intercept(func() filter {
		attempts.Add(1)
		<-t.Context().Done()
		return noFilter()
	})
	before, due := s.processorTicks(node), time.Now().Add(period)
	node.SetClockOffset(t, period)
	var longest time.Duration
	for _, source := range s.awaitRotations("up", due) {
		longest = max(longest, source.GetEndedAt().AsTime().Sub(due))
	}
	ticks := s.processorTicks(node) - before
	t.Logf("%d secrets beside %d at a server that hangs: %.1f s, and %.1f s of the node's processor time",
		count, hanging, longest.Seconds(), float64(ticks)/100)
	if made := int(attempts.Load()); hanging == count && (made == 0 || made >= hanging) {
		t.Errorf("the rotations have ended after %d attempts at the server that hangs", made)
	}
	return longest
}

// processorTicks returns utime and stime of proc(5), in hundredths of a second.
func (s *shell) processorTicks(node *testcluster.Node) int {
	ticks, err := strconv.Atoi(s.run(fmt.Sprintf("awk '{printf $14 + $15}' /proc/%d/stat", node.PID())))
	if err != nil {
		s.Fatal(err)
	}
	return ticks
}

// callPatiently waits for the rate limits.
func callPatiently[Request, Response any](s *shell, rpc func(context.Context, Request) (Response, error), request Request) (r Response) {
	s.Helper()
	testcluster.Eventually(s, "the node accepts a request", time.Minute, func() (err error) {
		r, err = rpc(s.Context(), request)
		return err
	})
	return r
}

func (s *shell) addRotatedSecrets(role string, count int) {
	api := s.cluster.Client
	settings := &warderv1.SourceSettings{
		DatabaseRole: role, Fields: []string{"username", "password"}, Every: durationpb.New(period), Overlap: durationpb.New(time.Second),
	}
	for i := range count {
		name := fmt.Sprint(role, "-", i)
		callPatiently(s, api.Credentials.PutCredential, &warderv1.PutCredentialRequest{
			Namespace: "shop", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "note", Value: []byte("first")}},
		})
		callPatiently(s, api.Sources.PutSource, &warderv1.PutSourceRequest{Namespace: "shop", Name: name, Settings: settings})
		callPatiently(s, api.Sources.StartRotation, &warderv1.StartRotationRequest{Namespace: "shop", Name: name})
	}
}

// awaitRotations returns the sources of a role, once each has completed a rotation after a time.
func (s *shell) awaitRotations(role string, after time.Time) (sources []*warderv1.Source) {
	testcluster.Eventually(s, "all rotations are done", 15*time.Minute, func() error {
		testcluster.Sleep(s, 10*time.Second) // each list costs the node time
		sources = nil
		for request := (&warderv1.ListSourcesRequest{Namespace: "shop", PageSize: 1000}); ; {
			page := callPatiently(s, s.cluster.Client.Sources.ListSources, request)
			for _, source := range page.GetSources() {
				if source.GetSettings().GetDatabaseRole() != role {
					continue
				} else if source.GetStep() != idle || source.GetOutcome() != done || source.GetEndedAt().AsTime().Before(after) {
					return fmt.Errorf("%v", source)
				}
				sources = append(sources, source)
			}
			if request.PageToken = page.GetNextPageToken(); request.GetPageToken() == "" {
				return nil
			}
		}
	})
	return sources
}

// runDaemon does what "warder server" does, with another clock. Its arguments are those of the command.
func runDaemon(clock func() time.Time) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	running := func() time.Time { return clock().Round(0) } // a jump of the clock stands for time that passes
	program := daemon.Program{Stdout: os.Stdout, Stderr: os.Stderr, Version: "e2e", Clock: clock, RunningClock: running}
	return daemon.Main(ctx, os.Args[2:], program)
}
