package notify_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/memnet"
)

func (f *fixture) receiver(n *notify.Notifier) *notify.Receiver {
	f.t.Helper()
	all, err := n.List(f.t.Context(), identity.Name{})
	if err != nil {
		f.t.Fatal(err)
	}
	return &all[0]
}

func (f *fixture) wantProblem(n *notify.Notifier, want string) {
	f.t.Helper()
	if got := n.Problem(f.t.Context(), f.receiver(n)); !strings.Contains(got, want) || (got == "") != (want == "") {
		f.t.Errorf("the problem is %q, want %q", got, want)
	}
}

func (f *fixture) test(n *notify.Notifier) {
	f.t.Helper()
	if err := n.Test(f.t.Context(), identity.MustName("a"), identity.MustName("r"), identity.Principal{}); err != nil {
		f.t.Fatal(err)
	}
	f.sent = nil
}

// answerWith forgets the earlier attempts. An empty failure is a success.
func (f *fixture) answerWith(failure string, result channel.Result) {
	f.sent, f.result, f.answer = nil, result, func() error {
		if failure == "" {
			return nil
		}
		return errors.New(failure)
	}
}

// newFailing returns a node whose receiver refuses the message x.
func newFailing(t *testing.T, failure string, result channel.Result) (*fixture, *notify.Notifier) {
	f := newFixture(t)
	n := f.newNode()
	f.put(n, "a")
	f.answerWith(failure, result)
	f.happen(notify.Alert, "x")
	f.run(1, time.Second, n)
	f.wantSent("x")
	return f, n
}

func TestAMessageIsTriedWhileItsEventIsInForce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, n := newFailing(t, "down", channel.Result{})
		f.run(16, 2*time.Minute, n)
		f.events[0].IsOld = true
		f.run(3, 24*time.Hour, n)
		f.wantProblem(n, "down")
		f.answerWith("", channel.Result{})
		f.run(4, time.Hour, n)
		f.wantSent("x")
		f.wantProblem(n, "")
		if history := f.receiver(n).History; history.LastFailure != "down" || history.LastFailed.IsZero() || !strings.Contains(f.last.Title, "delayed since 2027-01-15T08:00:00Z") {
			t.Errorf("the history is %+v, and the message %+v", history, f.last)
		}
	})
}

func TestAReceiverThatIsDownGetsOneAttemptInAMinute(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, n := newFailing(t, "down", channel.Result{})
		f.happen(notify.Alert, "y")
		f.happen(notify.Alert, "z")
		f.run(12, time.Minute, n)
		f.sent = nil
		f.run(18, 10*time.Second, n)
		f.wantSent("x", "y", "z")
		f.answerWith("", channel.Result{})
		f.run(3, time.Second, n)
		f.wantSent("x", "y", "z")
	})
}

func TestARefusedMessageHoldsBackNoOther(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, n := newFailing(t, "refused", channel.Result{})
		f.answerWith("", channel.Result{})
		f.happen(notify.Alert, "y")
		f.run(1, time.Second, n)
		f.wantSent("y")
	})
}

func TestAllMessagesWaitAsLongAsTheReceiverAsks(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, n := newFailing(t, "status 429", channel.Result{Wait: 90 * time.Second})
		f.answerWith("", channel.Result{})
		f.happen(notify.Alert, "y")
		f.wantProblem(n, "status 429; messages wait until")
		f.run(8, 11*time.Second, n, f.newNode())
		f.wantSent()
		f.run(2, time.Second, n)
		f.wantSent("x", "y")
	})
}

func TestAReceiverThatIsGoneGetsNothingUntilItIsRepaired(t *testing.T) {
	for name, repair := range map[string]func(*fixture, *notify.Notifier){
		"test": (*fixture).test, "add": func(f *fixture, n *notify.Notifier) { f.put(n, "a") },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				f, n := newFailing(t, "status 410", channel.Result{IsGone: true})
				f.answerWith("", channel.Result{})
				f.happen(notify.Alert, "y")
				f.run(3, time.Hour, n)
				n.SendDirectly(t.Context(), f.events, notify.Attempts{})
				f.wantSent()
				f.wantProblem(n, "status 410; it gets no further message")
				repair(f, n)
				f.run(2, time.Second, n)
				f.wantSent("x", "y")
			})
		})
	}
}

func TestANodeWithoutQuorumWaitsToo(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n, attempts := f.newNode(), notify.Attempts{}
		f.put(n, "a")
		f.happen(notify.Alert, "x")
		f.happen(notify.Alert, "y")
		f.answerWith("status 429", channel.Result{Wait: time.Hour})
		n.SendDirectly(t.Context(), f.events, attempts)
		n.SendDirectly(t.Context(), f.events, attempts)
		f.wantSent("x")
	})
}

func TestMailboxesThatHaveAMessageAreLeftOut(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, n := newFailing(t, "mailbox 2 is busy", channel.Result{Served: []string{"one"}})
		f.answerWith("", channel.Result{Problem: "mailbox 2 is closed"})
		f.run(4, time.Minute, f.newNode())
		f.wantSent("x")
		f.wantProblem(n, "mailbox 2 is closed")
		if !slices.Equal(f.last.Served, []string{"one"}) {
			t.Errorf("the second attempt is %+v", f.last)
		}
	})
}

func TestAnUnreadableEventHasNotEnded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		f.put(n, "a")
		f.happen(notify.Alert, "x")
		f.run(2, time.Hour, n)
		f.happen(notify.Halt, "y")
		all := f.events
		f.events, f.eventsError = all[1:], errors.New("unreadable")
		if err := n.Step(t.Context()); !errors.Is(err, f.eventsError) {
			t.Errorf("got %v", err)
		}
		n.Wait()
		f.wantSent("x", "y")
		f.events, f.eventsError = all, nil
		f.run(2, time.Second, n)
		f.wantSent("x", "y")
	})
}
