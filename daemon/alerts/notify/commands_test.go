package notify_test

import (
	"context"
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

func (f *fixture) putChat(n *notify.Notifier, events ...string) (notify.Receiver, error) {
	name := identity.MustName("r")
	as := identity.Creator{Principal: identity.Principal{Kind: identity.Operator, Namespace: name, Name: name}, Epoch: 1}
	f.now = f.now.Add(time.Second)
	return n.Put(f.t.Context(), notify.Receiver{
		Namespace: name, Name: name, Type: "telegram", Credential: name, Events: events, Commands: notify.Commands{As: as},
	}, acceptAddress)
}

func chatFields(users string) channel.Fields {
	return channel.Fields{"token": "1:a", "chat_id": "7", "command_users": users}
}

func TestCommandsAreOffUnlessAskedFor(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.fields = chatFields("7")
		if r, err := f.putChat(f.newNode()); r.TakesCommands() || err != nil {
			t.Errorf("by default: %v, %v", r, err)
		}
		if r, err := f.putChat(f.newNode(), notify.Command); !r.TakesCommands() || !slices.Contains(r.Events, notify.Alert) || err != nil {
			t.Errorf("when asked for: %v, %v", r, err)
		}
		f.fields = chatFields("")
		if _, err := f.putChat(f.newNode(), notify.Command); !errors.Is(err, notify.ErrInvalid) {
			t.Errorf("without users: %v", err)
		}
	})
}

func TestPolling(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.fields = chatFields("7")
		n := f.newNode()
		r, err := f.putChat(n, notify.Command)
		if err != nil {
			t.Fatal(err)
		}
		var state notify.PollState
		var offsets []int64
		// poll returns the stored receiver afterwards.
		poll := func(updates channel.Updates, meanwhile func()) notify.Receiver {
			t.Helper()
			l := notify.Listener{
				Notifier: n, Execute: func(_ context.Context, _ *notify.Receiver, c channel.Command) string { return c.Text },
				Poll: func(_ context.Context, _ *channel.Channel, offset int64) (channel.Updates, error) {
					if offsets = append(offsets, offset); meanwhile != nil {
						meanwhile()
					}
					if updates.IsConflict {
						return updates, errors.New("409")
					}
					return updates, nil
				},
			}
			pause := l.Step(t.Context(), r, &state)
			f.now = f.now.Add(pause)
			all, err := n.List(t.Context(), identity.Name{})
			if err != nil {
				t.Fatal(err)
			}
			return all[0]
		}
		halt, conflict := channel.Updates{Offset: 10, Commands: []channel.Command{{Text: "/halt"}}}, channel.Updates{IsConflict: true}
		poll(halt, nil)
		if stored := poll(conflict, nil); stored.Commands.IsStopped {
			t.Error("one conflict has ended the polling")
		}
		if stored := poll(channel.Updates{}, nil); stored.CommandsTrouble().Warning() != "" {
			t.Errorf("after a success: %s", stored.CommandsTrouble().Warning())
		}
		if stored := poll(conflict, nil); !stored.Commands.IsStopped || !strings.Contains(stored.CommandsTrouble().Warning(), "freqtrade") {
			t.Errorf("after two conflicts: %v", stored)
		}
		if !slices.Equal(offsets, []int64{0, 10, 10, 0}) {
			t.Errorf("the offsets are %v", offsets)
		}
		if r, err = f.putChat(n, notify.Command); err != nil || r.CommandsTrouble().Warning() != "" {
			t.Fatal(r, err)
		}
		poll(halt, func() { _, err = f.putChat(n) })
		if f.wantSent("/halt"); err != nil { // not the one that came while commands were switched off
			t.Error(err)
		}
	})
}
