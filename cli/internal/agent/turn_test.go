//go:build unix

package agent_test

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

// TakeTurn gives each program the last moment that it accepts.
func (n *node) TakeTurn(_ context.Context, request *warderv1.TakeTurnRequest) (*warderv1.TakeTurnResponse, error) {
	return &warderv1.TakeTurnResponse{Wait: request.GetWithin()}, nil
}

// rotation is the second version of all credentials.
type rotation struct {
	grace       time.Duration // of the first one
	wasRevealed atomic.Bool
}

func (r *rotation) reveal(version uint32) (*warderv1.RevealCredentialResponse, error) {
	switch {
	case version == 0:
		r.wasRevealed.Store(true)
		return &warderv1.RevealCredentialResponse{Version: 2, Fields: []*warderv1.SecretField{
			{Name: "PASSWORD", Value: []byte("rotated")}, {Name: "api.key"}, {Name: "EMPTY"},
		}}, nil
	case r.grace == 0:
		return nil, reason.New(warderv1.Reason_REASON_NOT_FOUND, "the version is destroyed")
	}
	return &warderv1.RevealCredentialResponse{Version: 1, EndsIn: durationpb.New(r.grace)}, nil
}

func TestFilesWaitForTheirTurn(t *testing.T) {
	for name, c := range map[string]struct {
		flags       string
		grace, want time.Duration
	}{
		"by default":        {"--reload true", time.Hour, time.Minute},
		"own bound":         {"--spread 3m", time.Hour, 3 * time.Minute},
		"short grace":       {"--reload true", 40 * time.Second, 20 * time.Second},
		"destroyed version": {"--reload true", 0, 5 * time.Second},
		"switched off":      {"--reload true --spread 0s", time.Hour, 0},
		"nothing restarts":  {"", time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := startNode(t)
				n.writeContext(t, year)
				ctx, stop := context.WithCancel(t.Context())
				var running sync.WaitGroup
				defer running.Wait()
				defer stop()
				running.Go(func() { n.run(ctx, "agent secrets --file $DIR/app=app:PASSWORD --refresh 5m "+c.flags) })
				synctest.Wait()
				n.rotation.Store(&rotation{grace: c.grace})
				var seen time.Time
				for content := []byte(nil); string(content) != "rotated"; content, _ = os.ReadFile(filepath.Join(n.dir, "app")) {
					time.Sleep(time.Second)
					synctest.Wait()
					if seen.IsZero() && n.rotation.Load().wasRevealed.Load() {
						seen = time.Now()
					}
				}
				if got := time.Since(seen); got != c.want {
					t.Errorf("the file was replaced %s after the read, want %s", got, c.want)
				}
			})
		})
	}
}
