package alerts

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/approval"
	"warder/daemon/trading/risk"
	"warder/keystore/keystoretest"
)

// leader is a node with real halts, and one receiver of all events. It sends nothing over a network.
type leader struct {
	t        *testing.T
	now      time.Time
	controls *risk.Controls
	notifier *notify.Notifier
	sent     []channel.Message
}

func newLeader(t *testing.T) *leader {
	db, _ := keystoretest.Open(t)
	l := &leader{t: t, now: time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)}
	clock := func() time.Time { return l.now }
	l.controls = risk.New(risk.Config{DB: db, Node: "one", Clock: clock, Logger: slog.New(slog.DiscardHandler)})
	l.check(l.controls.Rules.Reload(t.Context()))
	alerts := watch.New(db, clock)
	t.Cleanup(alerts.Close)
	l.notifier = notify.New(notify.Config{
		DB: db, Count: func(string) {}, Clock: clock,
		Events: sources{alerts, l.controls, approval.New(approval.Config{DB: db}), clock}.events,
		Reveal: func(context.Context, identity.Name, identity.Name) (channel.Fields, error) {
			return channel.Fields{"url": "https://receiver.invalid/"}, nil
		},
		Send: func(_ context.Context, _ *channel.Channel, m channel.Message) (channel.Result, error) {
			l.sent = append(l.sent, m)
			return channel.Result{}, nil
		},
	})
	name := identity.MustName("chat")
	receiver := notify.Receiver{Namespace: identity.MustName("system"), Name: name, Type: "slack", Credential: name}
	_, err := l.notifier.Put(t.Context(), receiver, func(*channel.Channel) error { return nil })
	l.check(err)
	return l
}

func (l *leader) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *leader) halt(h risk.Halt) {
	l.t.Helper()
	_, err := l.controls.Halts.Halt(l.t.Context(), h)
	l.check(err)
}

// expect checks the texts of the messages since its last call, in any order. The clock stands still meanwhile.
func (l *leader) expect(want ...string) {
	l.t.Helper()
	for range len(want) + 2 {
		l.check(l.notifier.Step(l.t.Context()))
		l.notifier.Wait()
	}
	var got []string
	for _, m := range l.sent {
		got = append(got, m.Text)
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		l.t.Fatalf("at %s the receiver has got %q, want %q", l.now.Format(time.TimeOnly), got, want)
	}
	l.sent = nil
}

func textOfHalt(scope risk.Scope, reason string) string {
	return "Halted by root on a node: " + scope.String() + ". Bots can only cancel.\nReason: " + reason
}

func scopes() []risk.Scope {
	trading := identity.MustName("trading")
	return []risk.Scope{
		{}, {Namespace: trading}, {Namespace: trading, Credential: identity.MustName("a")}, {Namespace: trading, Credential: identity.MustName("b")},
		{Broker: "binance"}, {Symbol: "BTCUSDT"}, {Identity: identity.Principal{Kind: identity.Workload, Namespace: trading, Name: identity.MustName("bot")}},
	}
}

func TestEachHaltOfAScopeIsNotifiedOnce(t *testing.T) {
	for _, scope := range scopes() {
		t.Run(scope.String(), func(t *testing.T) {
			l := newLeader(t)
			for _, pause := range []time.Duration{time.Second, time.Minute, 30 * time.Minute, 2 * time.Hour, 0} {
				l.halt(risk.Halt{Scope: scope, Reason: "the same"})
				l.expect(textOfHalt(scope, "the same"))
				l.now = l.now.Add(pause)
				l.expect()
				l.check(l.controls.Halts.Resume(t.Context(), scope))
				l.expect()
			}
		})
	}
}

func TestAHaltThatReplacesAnotherIsNotified(t *testing.T) {
	l := newLeader(t)
	l.halt(risk.Halt{Reason: "first", ReduceOnly: true})
	l.expect("Halted by root on a node: all trading. Bots can cancel, and reduce positions.\nReason: first")
	l.halt(risk.Halt{Reason: "stricter, in the same second"})
	l.expect(textOfHalt(risk.Scope{}, "stricter, in the same second"))
	l.now = l.now.Add(time.Minute)
	l.halt(risk.Halt{Reason: "another reason"})
	l.expect(textOfHalt(risk.Scope{}, "another reason"))
}

func TestHaltsOfDifferentScopesInOneSecondAreAllNotified(t *testing.T) {
	l := newLeader(t)
	var want []string
	for _, scope := range scopes() {
		l.halt(risk.Halt{Scope: scope, Reason: "the same"})
		want = append(want, textOfHalt(scope, "the same"))
	}
	l.expect(want...)
}
