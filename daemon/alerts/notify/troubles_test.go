package notify_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/memnet"
)

// leader looks for troubles every ten seconds.
type leader struct {
	*fixture
	notifier *notify.Notifier
	seen     notify.Sightings
}

func (f *fixture) newLeader() *leader { return &leader{fixture: f, notifier: f.newNode()} }

func (l *leader) see(d time.Duration, texts ...string) {
	l.t.Helper()
	var troubles []notify.Trouble
	for _, text := range texts {
		troubles = append(troubles, notify.Trouble{
			Patience: 45 * time.Second, Message: channel.Message{ID: notify.EventID(text), Event: notify.Alert, Text: text},
		})
	}
	for range d / (10 * time.Second) {
		var err error
		if l.seen, err = l.notifier.NoteTroubles(l.t.Context(), "node", troubles, l.seen); err != nil {
			l.t.Fatal(err)
		}
		l.run(1, 10*time.Second, l.notifier)
	}
}

func TestATroubleIsSentOnceEachTimeThatItLasts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		l := f.newLeader()
		f.put(l.notifier, "a")
		for range 3 {
			l.see(40*time.Second, "down")
			l.see(10 * time.Second)
		}
		f.wantSent()
		l.see(time.Minute, "down")
		f.wantSent("down")
		for range 2 { // each leader begins without sightings
			f.now, l = f.now.Add(48*time.Hour), f.newLeader()
			l.see(70*time.Second, "down")
		}
		f.wantSent("down")
		l.see(10 * time.Second)
		l.see(time.Minute, "down")
		f.wantSent("down", "down")
	})
}

func TestANewReceiverLearnsOfPresentTroublesOnly(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		l := f.newLeader()
		l.announce("over")
		l.see(time.Minute, "lasts")
		f.now = f.now.Add(time.Hour)
		f.put(l.notifier, "a")
		l.see(30*time.Second, "lasts")
		if f.wantSent("lasts"); strings.Contains(f.last.Title, "delayed") {
			t.Errorf("the title is %q", f.last.Title)
		}
	})
}

func (l *leader) announce(text string) {
	l.t.Helper()
	event := notify.Event{ID: notify.EventID(text), Event: notify.Alert, Time: l.now, Text: text}
	if err := l.notifier.Announce(l.t.Context(), "crashes", event); err != nil {
		l.t.Fatal(err)
	}
	l.see(10 * time.Second)
}

func TestAnnouncementsAreSentOnceAndBounded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		l := f.newLeader()
		f.put(l.notifier, "a")
		for text := range strings.FieldsSeq("1 1 2 3 4 5 6") {
			l.announce(text)
		}
		fifth := f.last.Text
		if !strings.Contains(fifth, "5 times within an hour") {
			t.Errorf("the last message is %q", fifth)
		}
		for _, text := range []string{"7", "8"} {
			f.now = f.now.Add(23 * time.Hour)
			l.announce(text)
		}
		l.see(time.Minute)
		f.wantSent("1", "2", "3", "4", fifth, "7", "8")
	})
}

func TestAnEventCanLeaveNamespacesOut(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		n := f.newNode()
		for _, namespace := range []string{"a", "b", "system"} {
			f.put(n, namespace)
		}
		f.happen(notify.Alert, "x")
		f.events[0].Except = []identity.Name{identity.MustName("a"), identity.MustName("system")}
		n.SendDirectly(t.Context(), slices.Clone(f.events), notify.Attempts{})
		f.wantSent("x")
	})
}
