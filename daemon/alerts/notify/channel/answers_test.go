package channel_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/notify/channel"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubreceiver"
)

func TestAnswersSayWhatToDoAndWhy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		for _, c := range []struct {
			kind         string
			status       int
			header, body string
			wait         time.Duration
			isGone       bool
			want         string
		}{
			{kind: "webhook", status: 429, header: "Retry-After=90", wait: 90 * time.Second, want: "429"},
			{kind: "webhook", status: 503, header: "Retry-After=Fri, 31 Dec 2999 23:59:59 GMT", wait: 24 * time.Hour, want: "503"},
			{kind: "webhook", status: 503, header: "Retry-After=NaN", want: "503"},
			{kind: "webhook", status: 410, isGone: true, want: "410"},
			{kind: "webhook", status: 404, body: `{"message": "canary of a private server"}`, want: "404"},
			{kind: "slack", status: 410, body: "channel_is_archived", isGone: true, want: "channel_is_archived"},
			{kind: "slack", status: 502, body: "<html>canary</html>", want: "502"},
			{kind: "telegram", status: 400, body: `{"ok": false, "description": "Bad Request: chat not found"}`, want: "Bad Request: chat not found"},
			{kind: "telegram", status: 429, body: `{"description": "Too Many Requests", "parameters": {"retry_after": 35}}`, wait: 35 * time.Second, want: "Too Many"},
			{kind: "telegram", status: 404, body: `{"description": "no\n/bot123%3A` + stubreceiver.Secret + ` at 127.0.0.1"}`, want: "no?/bot123%... at"},
			{kind: "discord", status: 429, body: `{"message": "Slow down.", "retry_after": 64.5}`, wait: 64500 * time.Millisecond, want: "Slow down."},
			{kind: "discord", status: 404, body: `{"message": "Unknown Webhook", "code": 10015}`, isGone: true, want: "Unknown Webhook"},
			{kind: "discord", status: 200, header: "X-RateLimit-Remaining=0;X-RateLimit-Reset-After=2.5", wait: 2500 * time.Millisecond},
			{kind: "discord", status: 200, header: "X-RateLimit-Remaining=1;X-RateLimit-Reset-After=2.5"},
			{kind: "ntfy", status: 429, body: `{"code": 42908, "error": "daily quota"}`, wait: time.Minute, want: "daily quota"},
		} {
			receivers.Refuse(c.kind, func(w http.ResponseWriter, _ *http.Request) {
				for pair := range strings.SplitSeq(c.header, ";") {
					if name, value, ok := strings.Cut(pair, "="); ok {
						w.Header().Set(name, value)
					}
				}
				w.WriteHeader(c.status)
				io.WriteString(w, c.body)
			})
			result, err := attempt(t, toLoopback, c.kind, receivers.Fields(c.kind), channel.Message{Title: "title"})
			if result.Wait != c.wait || result.IsGone != c.isGone || (err == nil) != (c.want == "") {
				t.Errorf("%+v: got %+v, %v", c, result, err)
			} else if err != nil {
				wantError(t, err, c.want)
			}
		}
	})
}

func TestNtfyWithAPassword(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		fields := receivers.Fields("ntfy")
		fields["username"], fields["password"] = "w", stubreceiver.Secret
		_, err := channel.New("ntfy", fields)
		wantError(t, err, "or the fields username")
		delete(fields, "token")
		if err := send(t, toLoopback, "ntfy", fields, channel.Message{Title: "title"}); err != nil {
			t.Error(err)
		}
		_, err = channel.New("ntfy", channel.Fields{"url": "https://ntfy.invalid/"})
		wantError(t, err, "must end with a topic")
	})
}

func TestMailServerThatOffersOnlyLogin(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		fields := receivers.Fields("email")
		receivers.SetMail(stubreceiver.Mail{Auth: "LOGIN"})
		if err := send(t, toLoopback, "email", fields, channel.Message{}); err != nil || len(receivers.Messages("email", "")) != 1 {
			t.Errorf("the mail has not arrived: %v", err)
		}
		fields["password"] = "wrong"
		wantError(t, send(t, toLoopback, "email", fields, channel.Message{}), "535 to the user name and the password")
		receivers.SetMail(stubreceiver.Mail{Auth: "GSSAPI"})
		wantError(t, send(t, toLoopback, "email", fields, channel.Message{}), "offers neither")
	})
}

func TestAMailboxThatRefusesHoldsBackNoOther(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		try := func(served []string, ofA, ofB string) (channel.Result, error) {
			receivers.SetMail(stubreceiver.Mail{Refusals: map[string]string{"a@example.com": ofA, "b@example.com": ofB}})
			return attempt(t, toLoopback, "email", receivers.Fields("email"), channel.Message{Served: served})
		}
		if result, err := try(nil, "550 canary", ""); err != nil || !strings.Contains(result.Problem, "550 for mailbox 1") {
			t.Errorf("with a closed mailbox: got %+v, %v", result, err)
		}
		_, err := try(nil, "550 canary", "551 canary")
		wantError(t, err, "551 for mailbox 2")

		result, err := try(nil, "", "451 later")
		wantError(t, err, "451 for mailbox 2")
		result, err = try(result.Served, "", "451 later")
		wantError(t, err, "the other mailboxes have the message")
		if result, err = try(result.Served, "", ""); err != nil || result.Problem != "" {
			t.Errorf("in the end: got %+v, %v", result, err)
		}
		var got []string
		for _, m := range receivers.Messages("email", "") {
			got = append(got, fmt.Sprint(m.To))
		}
		if want := "[b@example.com] [a@example.com] [b@example.com]"; strings.Join(got, " ") != want {
			t.Errorf("the mails went to %v, want %s", got, want)
		}
	})
}
