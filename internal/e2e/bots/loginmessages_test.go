package bots_test

import (
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

func TestALoginThatEndsSoonHasAMessage(t *testing.T) {
	longFormOf(t, TestLoginsAtBrokers)
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, receivers := newLoginFixture(t), stubreceiver.New(t)
		var offset atomic.Int64
		f.prepare = func(n *testnode.Node) {
			n.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
			n.Clock = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		}
		f.startNode(t)
		u, fields := f.userAt("schwab")
		maps.Copy(u.env, receivers.Fields("slack"))
		u.run("credential put desk --profile static --field url=env:url --field ca=env:ca")
		u.run("notify add desk --type slack")
		u.run("credential put schwab --profile schwab" + fields)
		f.mustLogIn("schwab", unchanged)
		for _, c := range []struct {
			age  time.Duration
			text string
		}{{160 * time.Hour, "ends soon"}, {170 * time.Hour, "needs a person"}} { // the login lasts for seven days
			offset.Store(int64(c.age))
			retry(t, "the receiver has one message", func() error {
				if got := receivers.Messages("slack", "the login of trading/schwab "+c.text); len(got) == 1 {
					return nil
				}
				offset.Add(int64(time.Second))
				return fmt.Errorf("got %v", receivers.Messages("slack", ""))
			})
		}
	})
}
