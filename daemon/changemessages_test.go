package daemon_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// TestAChangeKeepsItsMessageInACrash stops the node after the first and after the second write of a request.
func TestAChangeKeepsItsMessageInACrash(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, log := newGuardedFixture(t), &faultyLog{}
		filter, n := &requestOnlyLog{Log: log}, f.Node
		putReceiver(f, "system", "all", "ntfy")
		var hasCrashed atomic.Bool
		var skipped atomic.Int64
		restart := func() {
			f.Check(f.Run.End())
			hasCrashed.Store(false)
			n.WrapLog = func(inner kv.Log) kv.Log { log.Log = failingLog{inner, hasCrashed.Load}; return filter }
			n.Clock = func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
			f.Run = n.Launch(t)
			n.AwaitReady(t)
		}
		raise := func(position string, writesBefore int, fault logFault) (isMade bool) {
			stored, err := n.Client.Risk.GetLimit(t.Context(), &warderv1.GetLimitRequest{Namespace: "default", Name: "binance"})
			f.Check(err)
			stored.Limit.MaxPosition = position
			filter.rejectBackgroundChanges(true)
			defer filter.rejectBackgroundChanges(false)
			log.arm(writesBefore, fault)
			body := protojson.Format(&warderv1.SetLimitRequest{Limit: stored.GetLimit()})
			return n.Post(t, n.Operator, "/warder.v1.RiskService/SetLimit", body).Status == http.StatusOK // the client would repeat it
		}
		crash := func(ctx context.Context, entry []byte, inner kv.Log) ([]byte, error) {
			defer hasCrashed.Store(true)
			return inner.Propose(ctx, entry)
		}
		restart()
		raise("2000", 0, crash)
		restart()
		isMade := raise("3000", 1, crash)
		restart()
		refuse := func(context.Context, []byte, kv.Log) ([]byte, error) { return nil, cluster.ErrNoLeader }
		if !isMade || raise("4000", 1, refuse) || !raise("5000", 0, nil) {
			t.Error("the changes to 3000 and 5000 must be made, and that to 4000 refused")
		}
		skipped.Store(int64(time.Minute))
		time.Sleep(12 * time.Second) // a receiver gets one message in a second
		for _, kind := range []string{"slack", "ntfy"} {
			for position, want := range map[string]string{"2000": "may have been made", "3000": "may have been made", "5000": "has made"} {
				if got := f.Receivers.Messages(kind, "to "+position); len(got) != 1 || !strings.Contains(got[0].Text, want) {
					t.Errorf("about the change to %s, %s has %v, want one message with %q", position, kind, got, want)
				}
			}
			if got := f.Receivers.Messages(kind, "to 4000"); len(got) > 0 {
				t.Errorf("about the refused change, %s has %v", kind, got)
			}
		}
	})
}
