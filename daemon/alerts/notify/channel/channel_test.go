package channel_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/textproto"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"warder/daemon/alerts/notify/channel"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubreceiver"
)

var toLoopback = channel.Sender{PrivateNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}

func send(t *testing.T, sender channel.Sender, kind string, fields channel.Fields, m channel.Message) error {
	t.Helper()
	_, err := attempt(t, sender, kind, fields, m)
	return err
}

func attempt(t *testing.T, sender channel.Sender, kind string, fields channel.Fields, m channel.Message) (channel.Result, error) {
	t.Helper()
	c, err := channel.New(kind, fields)
	if err != nil {
		t.Fatal(err)
	}
	sender.Network = memnet.Of(t)
	return sender.Send(t.Context(), c, m)
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if got := fmt.Sprint(err); err == nil || !strings.Contains(got, text) || strings.Contains(got, "canary") || strings.Contains(got, "127.0.0.1") {
		t.Errorf("got the error %q, want one with %q and without secrets", got, text)
	}
}

func TestTextStaysText(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const text = "<!channel> <b>&amp; *a* [x](https://example.com) /start 💥 ü\n.\nMAIL FROM:<x@example.com>"
		receivers := stubreceiver.New(t)
		for _, kind := range slices.DeleteFunc(channel.Types(), func(kind string) bool { return kind == channel.Heartbeat }) {
			for _, m := range []channel.Message{
				{ID: "a", Title: "Wärder <@all>", Text: text},
				{ID: "b", Title: "title\r\nBcc: c@example.com", Text: strings.Repeat("<💥", 5000)},
				{ID: "c", Title: "@everyone", Text: strings.Repeat("<", 5000)},
				{ID: "d", Title: "```", Text: strings.Repeat("`", 5000)},
			} {
				if err := send(t, toLoopback, kind, receivers.Fields(kind), m); err != nil {
					t.Errorf("%s: %v", kind, err)
				}
			}
			if got := receivers.Messages(kind, ""); len(got) != 4 || got[0].Text != "Wärder <@all>\n"+text {
				t.Errorf("%s got %.300q", kind, got)
			}
		}
	})
}

func TestFailuresShowNoSecret(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		for kind, wrong := range map[string]string{"webhook": "secret", "slack": "url", "discord": "url", "ntfy": "token", "telegram": "token", "email": "password"} {
			fields := receivers.Fields(kind)
			wantError(t, send(t, channel.Sender{}, kind, fields, channel.Message{}), "notify.private_networks")
			fields[wrong] += "BBBB"
			wantError(t, send(t, toLoopback, kind, fields, channel.Message{}), "answered with the")
			fields = receivers.Fields(kind)
			delete(fields, "ca")
			wantError(t, send(t, toLoopback, kind, fields, channel.Message{}), "certificate is not valid")
			if got := receivers.Messages(kind, ""); len(got) != 0 {
				t.Errorf("%s got %q", kind, got)
			}
		}
	})
}

// TestAddressesThatAreRefusedForCertain connects to nothing.
func TestAddressesThatAreRefusedForCertain(t *testing.T) {
	for url, isRefused := range map[string]bool{
		"https://127.0.0.1/": true, "http://localhost:8080/": true, "http://receiver.invalid/": true, "https://receiver.invalid/": false,
	} {
		c, err := channel.New("slack", channel.Fields{"url": url})
		if err != nil {
			t.Fatal(err)
		}
		if byDefault, listed := (channel.Sender{}).CheckAddress(c), toLoopback.CheckAddress(c); (byDefault != nil) != isRefused || listed != nil {
			t.Errorf("%s: got %v, and with private networks %v", url, byDefault, listed)
		}
	}
}

func TestHeartbeat(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		fields := receivers.Fields(channel.Heartbeat)
		wantError(t, send(t, channel.Sender{}, channel.Heartbeat, fields, channel.Message{}), "notify.private_networks")
		if err := send(t, toLoopback, channel.Heartbeat, fields, channel.Message{}); err != nil || len(receivers.Messages(channel.Heartbeat, "")) != 1 {
			t.Errorf("got %v and %v", err, receivers.Messages(channel.Heartbeat, ""))
		}
		fields["url"] += "B"
		wantError(t, send(t, toLoopback, channel.Heartbeat, fields, channel.Message{}), "knows no check")
		for want, answer := range map[string]http.HandlerFunc{
			"too many": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "OK (rate limited)") },
			"404":      http.NotFound,
			"302":      func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		} {
			server := memnet.NewServer(t, answer)
			wantError(t, send(t, toLoopback, channel.Heartbeat, channel.Fields{"url": server.URL}, channel.Message{}), want)
			server.Close()
		}
	})
}

func TestMailServerThatBeginsWithTLS(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		receivers := stubreceiver.New(t)
		fields := receivers.Fields("email")
		fields["server"] = receivers.SMTPS()
		if err := send(t, toLoopback, "email", fields, channel.Message{Title: "title", Text: "text"}); err != nil {
			t.Error(err)
		}
		delete(fields, "ca")
		wantError(t, send(t, toLoopback, "email", fields, channel.Message{}), "certificate is not valid")
		if got := receivers.Messages("email", ""); len(got) != 1 || got[0].Text != "title\ntext" {
			t.Errorf("got %q", got)
		}
	})
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		}))
		wantError(t, send(t, toLoopback, "slack", channel.Fields{"url": server.URL}, channel.Message{}), "307")
		if requests.Load() != 1 {
			t.Errorf("the server got %d requests", requests.Load())
		}
	})
}

func TestPasswordNeedsTLS(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		listener := memnet.Listen(t)
		afterHello := make(chan string, 1)
		go func() {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			text := textproto.NewConn(conn)
			_ = text.PrintfLine("220 plain")
			_, _ = text.ReadLine()
			_ = text.PrintfLine("250-plain\r\n250 AUTH PLAIN")
			line, _ := text.ReadLine()
			afterHello <- line
		}()
		fields := channel.Fields{"server": "smtp://" + listener.Addr().String(), "from": "a@example.com", "to": "b@example.com", "username": "a", "password": "canary"}
		wantError(t, send(t, toLoopback, "email", fields, channel.Message{}), "offers no TLS")
		if line := <-afterHello; line != "" {
			t.Errorf("the server got %q", line)
		}
	})
}

// FuzzNew checks that no error repeats a field. It connects to nothing.
func FuzzNew(f *testing.F) {
	for _, text := range []string{"", "https://a:b@example.com/", "ftp://example.com/", "1:../", "smtp://", "%zz", "a@example.com\r\nBcc: "} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text += "canary"
		for _, kind := range append(channel.Types(), "pigeon") {
			fields := channel.Fields{"url": text, "secret": text, "token": text, "chat_id": text, "api_url": text, "server": text, "from": text, "to": text, "ca": text}
			if c, err := channel.New(kind, fields); (c == nil) == (err == nil) || strings.Contains(fmt.Sprint(err), "canary") {
				t.Errorf("%s: %v", kind, err)
			}
		}
	})
}
