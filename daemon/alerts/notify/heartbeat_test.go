package notify_test

import (
	"errors"
	"testing"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/memnet"
)

func (f *fixture) putHeartbeat(n *notify.Notifier, events ...string) error {
	name := identity.MustName("r")
	_, err := n.Put(f.t.Context(), notify.Receiver{
		Namespace: identity.MustName("a"), Name: name, Type: channel.Heartbeat, Credential: name, Events: events,
	}, acceptAddress)
	return err
}

func TestAHeartbeatGetsOnlyPings(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		if err := f.putHeartbeat(n); err != nil {
			t.Fatal(err)
		}
		f.put(n, "b")
		ping := func() {
			t.Helper()
			if err := n.Ping(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		f.happen(notify.Halt, "x")
		ping()
		f.run(3, notify.PingInterval, n)
		f.wantSent("", "x")

		f.sent, f.answer = nil, func() error { return errors.New("down") }
		ping()
		f.run(3, notify.PingInterval, n)
		f.wantSent("") // it is not repeated
		heartbeats, err := n.List(t.Context(), identity.MustName("a"))
		if err != nil || n.Problem(t.Context(), &heartbeats[0]) != "down" || heartbeats[0].LastSent.IsZero() {
			t.Errorf("got %v, %v", heartbeats, err)
		}

		f.sent, f.url = nil, "https://two.invalid/a"
		ping()
		f.wantSent()
	})
}

func TestInvalidHeartbeatsAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		if err := f.putHeartbeat(n, notify.Halt); !errors.Is(err, notify.ErrInvalid) {
			t.Errorf("with events: %v", err)
		}
		f.put(n, "a")
		if err := f.putHeartbeat(n); !errors.Is(err, notify.ErrInvalid) {
			t.Errorf("in the place of a receiver of messages: %v", err)
		}
	})
}
