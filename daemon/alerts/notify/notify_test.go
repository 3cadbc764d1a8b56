package notify_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// fixture is a cluster whose nodes share a store. It sends nothing over a network.
type fixture struct {
	t      *testing.T
	db     *kv.DB
	now    time.Time
	events []notify.Event
	url    string
	fields channel.Fields // instead of url
	answer func() error
	result channel.Result
	// eventsError is returned with the events.
	eventsError error

	mu   sync.Mutex
	sent []string // the texts of all attempts
	last channel.Message
}

func newFixture(t *testing.T) *fixture {
	db, _ := keystoretest.Open(t)
	return &fixture{t: t, db: db, now: time.Unix(1_800_000_000, 0), url: "https://one.invalid/a", answer: func() error { return nil }}
}

func (f *fixture) newNode() *notify.Notifier {
	return notify.New(notify.Config{
		DB: f.db, Count: func(string) {}, Clock: func() time.Time { return f.now },
		Reveal: func(context.Context, identity.Name, identity.Name) (channel.Fields, error) {
			if f.fields != nil {
				return f.fields, nil
			}
			return channel.Fields{"url": f.url}, nil
		},
		Events: func(context.Context) ([]notify.Event, error) { return f.events, f.eventsError },
		Send: func(_ context.Context, _ *channel.Channel, m channel.Message) (channel.Result, error) {
			f.mu.Lock()
			f.sent, f.last = append(f.sent, m.Text), m
			f.mu.Unlock()
			return f.result, f.answer()
		},
	})
}

func (f *fixture) put(n *notify.Notifier, namespace string, events ...string) {
	f.t.Helper()
	name := identity.MustName("r")
	if _, err := n.Put(f.t.Context(), notify.Receiver{
		Namespace: identity.MustName(namespace), Name: name, Type: "slack", Credential: name, Events: events,
	}, acceptAddress); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) happen(event, text string, namespaces ...identity.Name) {
	f.events = append(f.events, notify.Event{Namespaces: namespaces, ID: notify.EventID(text), Event: event, Time: f.now, Text: text})
	f.now = f.now.Add(time.Second)
}

// run lets all nodes believe that they lead.
func (f *fixture) run(steps int, pause time.Duration, nodes ...*notify.Notifier) {
	f.t.Helper()
	for range steps {
		for _, n := range nodes {
			if err := n.Step(f.t.Context()); err != nil {
				f.t.Fatal(err)
			}
		}
		for _, n := range nodes {
			n.Wait()
		}
		f.now = f.now.Add(pause)
	}
}

func (f *fixture) wantSent(want ...string) {
	f.t.Helper()
	if slices.Sort(f.sent); !slices.Equal(f.sent, want) {
		f.t.Errorf("sent %q, want %q", f.sent, want)
	}
}

func TestEachEventIsSentOnceByTwoLeaders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		one, two := f.newNode(), f.newNode()
		f.happen(notify.Halt, "before the receiver")
		f.put(one, "a")
		f.happen(notify.Halt, "first")
		f.happen(notify.Alert, "second")
		f.run(6, time.Hour, one, two)
		f.run(2, time.Second, f.newNode())
		f.wantSent("first", "second")
	})
}

func TestReceiversGetOnlyTheirEvents(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		f.put(n, "a")
		f.put(n, "system", notify.Alert)
		f.happen(notify.Alert, "for system", identity.MustName("b"))
		f.happen(notify.Approval, "for nobody", identity.MustName("b"))
		f.happen(notify.Halt, "for a")
		f.run(4, time.Second, n)
		f.wantSent("for a", "for system")
	})
}

func TestRetriesAreBoundedAndOutlastTheEvent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		f.put(n, "a")
		f.answer = func() error { return errors.New("down") }
		f.happen(notify.Halt, "x")
		f.run(3, time.Second, n)
		f.wantSent("x")
		f.events = nil
		f.run(20, 10*time.Minute, n)
		f.wantSent(slices.Repeat([]string{"x"}, notify.MaxAttempts)...)
		f.answer = func() error { return nil }
		f.happen(notify.Halt, "y")
		f.run(2, time.Second, n)
		f.wantProblem(n, "given up (1)")
		f.test(n)
		f.wantProblem(n, "")
	})
}

func TestAnAttemptWithoutResultIsRepeatedLater(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		dead, next := f.newNode(), f.newNode()
		f.put(dead, "a")
		f.happen(notify.Halt, "x")
		sending, release := make(chan bool), make(chan bool)
		f.answer = func() error { sending <- true; <-release; return nil }
		if err := dead.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		<-sending
		f.answer = func() error { return nil }
		f.run(5, 5*time.Second, next)
		f.wantSent("x")
		f.run(5, 5*time.Second, next)
		close(release)
		dead.Wait()
		f.run(2, time.Hour, dead, next)
		f.wantSent("x", "x")
	})
}

func TestARotationCannotRedirectSecrets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		test := func() error {
			return n.Test(t.Context(), identity.MustName("a"), identity.MustName("r"), identity.Principal{})
		}
		f.put(n, "a")
		if err := test(); err != nil {
			t.Error(err)
		}
		if f.url = "https://one.invalid/b"; test() == nil {
			t.Error("another channel at the same server gets messages")
		}
		f.sent, f.url = nil, "https://two.invalid/a"
		f.happen(notify.Halt, "x")
		f.run(1, time.Minute, n)
		if err := test(); !errors.Is(err, notify.ErrNotSent) {
			t.Errorf("the test returned %v", err)
		}
		f.wantSent()
		f.put(n, "a")
		f.run(1, time.Second, n)
		f.wantSent("x")
	})
}

func TestOnlyAReceiverOfAlertsHearsANamespace(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		want := func(namespace string, want bool) {
			t.Helper()
			if got, err := notify.HasReceiver(t.Context(), f.db, identity.MustName(namespace)); got != want || err != nil {
				t.Errorf("%s: got %t, %v", namespace, got, err)
			}
		}
		if err := f.putHeartbeat(n); err != nil {
			t.Fatal(err)
		}
		f.put(n, "b")
		f.put(n, "system", notify.Halt)
		want("a", false)
		want("b", true)
		want("system", false)
		f.put(n, "system")
		want("a", true)
	})
}

func acceptAddress(*channel.Channel) error { return nil }
