package notify_test

import (
	"context"
	"strings"
	"testing"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestARotationCannotReplaceTheTelegramBot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.fields = channel.Fields{"token": "123:first", "chat_id": "7", "command_users": "7"}
		n, polls := f.newNode(), 0
		listener := notify.Listener{Notifier: n, Poll: func(context.Context, *channel.Channel, int64) (channel.Updates, error) {
			polls++
			return channel.Updates{}, nil
		}}
		r, err := f.putChat(n, notify.Command)
		works := func(token string, want bool) {
			t.Helper()
			f.fields["token"], polls = token, 0
			listener.Step(t.Context(), r, new(notify.PollState))
			if sent := n.Test(t.Context(), r.Namespace, r.Name, identity.Principal{}); err != nil || (sent == nil) != want || (polls == 1) != want {
				t.Errorf("with %s: %d polls, and the test message has %v (%v)", token, polls, sent, err)
			}
		}
		works("123:second", true)
		works("456:other", false)
		r, err = f.putChat(n, notify.Command)
		works("456:other", true)
	})
}

func TestTheBotOfAnOlderReceiverIsPinnedAfterTheUpgrade(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.fields = channel.Fields{"token": "123:first", "chat_id": "7"}
		n := f.newNode()
		old, err := f.putChat(n)
		if err != nil {
			t.Fatal(err)
		}
		old.Bot = "" // as release 0.3.0 has stored it
		key := kv.K("notify-receiver", old.Namespace.String(), old.Name.String())
		if err := f.db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, key, old) }); err != nil {
			t.Fatal(err)
		}
		pinned := func() notify.Receiver {
			t.Helper()
			failure := n.PinBots(t.Context())
			all, err := n.List(t.Context(), identity.Name{})
			if failure != nil || err != nil {
				t.Fatal(failure, err)
			}
			return all[0]
		}
		pinned()
		f.fields["token"] = "456:other"
		if r := pinned(); !strings.Contains(n.Problem(t.Context(), &r), "warder notify add") {
			t.Errorf("another bot gets the messages of %+v", r)
		}
	})
}
