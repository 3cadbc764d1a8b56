package botproxy_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/api/gateway"
	"warder/cli/agent/botproxy"
	"warder/internal/fixwire"
	"warder/internal/testkit/memnet"
)

const fixHost = "fix.broker.test"

func fixMessage(text string) []byte {
	return fixwire.AppendMessage(nil, "FIX.4.4", []byte(strings.ReplaceAll(text+"|", "|", "\x01")))
}

func logon(more string) []byte { return fixMessage("35=A|49=BOT|56=VENUE|34=1|108=30" + more) }

// listenForFIX returns the address of a new listener of the agent.
func (r *running) listenForFIX(t *testing.T, usesTLS bool) string {
	t.Helper()
	listener := memnet.Listen(t)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- r.ServeFIX(ctx, listener, botproxy.FIXRoute{Address: fixHost + ":9000", UsesTLS: usesTLS})
	}()
	t.Cleanup(func() { stop(); must(t, <-ended) })
	return listener.Addr().String()
}

// converse sends bytes, and returns all that arrives until the agent closes the connection.
func converse(t *testing.T, address string, config *tls.Config, data []byte) string {
	t.Helper()
	conn := net.Conn(dial(t, address))
	if config != nil {
		conn = tls.Client(conn, config)
	}
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(patience)))
	_, err := conn.Write(data)
	must(t, err)
	answer, err := io.ReadAll(conn)
	if os.IsTimeout(err) {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(answer), "\x01", "|")
}

// echoOnce is a node that accepts a session, returns the bot's next bytes, and ends the session.
func echoOnce(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, nil)
	if err != nil {
		return
	}
	if _, data, err := conn.Read(r.Context()); err == nil && data[0] == gateway.KindBinary {
		_ = conn.Write(r.Context(), websocket.MessageBinary, append(gateway.FIXPosition{Received: 5, Sent: 7}.Append(nil), data[1:]...))
	}
	_ = conn.Close(websocket.StatusGoingAway, "Warder: the node is stopping")
}

func TestFIXGoesToANodeThatIsUp(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		down, up := newNode(t, ca, nil), newNode(t, ca, echoOnce)
		a := start(t, ca, func(c *botproxy.Config) { c.FIXHosts = []string{fixHost} }, down, up)
		down.server.CloseClientConnections()
		down.server.Close()
		roots := x509.NewCertPool()
		authority, err := os.ReadFile(a.CAFile())
		must(t, err)
		roots.AppendCertsFromPEM(authority)

		first := logon("|553=" + lease)
		for _, config := range []*tls.Config{nil, {RootCAs: roots, ServerName: fixHost}} {
			address := a.listenForFIX(t, config != nil)
			for _, position := range []string{"0 0", "5 7"} {
				if got := converse(t, address, config, append(first[:len(first):len(first)], "early"...)); got != "early" {
					t.Errorf("the bot has got %q", got)
				}
				header := up.take(t).Header
				if header.Get(gateway.URLHeader) != "fix://"+fixHost+":9000" || header.Get(gateway.LeaseHeader) != lease ||
					header.Get(gateway.LoginHeader) != base64.StdEncoding.EncodeToString(first) || header.Get(gateway.FIXPositionHeader) != position {
					t.Errorf("the node has got %v, want the position %s", header, position)
				}
			}
		}
		if log := a.log.String(); !strings.Contains(log, "the node is stopping") || strings.Contains(log, lease) {
			t.Errorf("the log is %s", log)
		}
	})
}

func TestTheAgentLogsThatABotMayHaveMissedFills(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		a := start(t, ca, func(*botproxy.Config) {}, newNode(t, ca, echoOnce))
		news := fixMessage("35=B|148=" + gateway.FIXMissedHeadline + "|33=1|58=the cause")
		got := converse(t, a.listenForFIX(t, false), nil, append(logon("|553="+lease), news...))
		if log := a.log.String(); !strings.Contains(got, "58=the cause") || !strings.Contains(log, "may have missed fills: the cause") {
			t.Errorf("the bot has got %s, and the log is %s", got, log)
		}
	})
}

func TestARefusedFIXLogonIsExplained(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set(gateway.MessageHeader, base64.StdEncoding.EncodeToString([]byte("Warder: the lease\x01 is revoked")))
			answerWith("refused", http.StatusForbidden, "")(w, r)
		})
		a := start(t, ca, func(c *botproxy.Config) { c.RequireToken = true }, n)
		address, token := a.listenForFIX(t, false), "|57="+a.Token()
		for want, first := range map[string][]byte{
			"the token is missing or wrong": logon("|57=wrong|553=" + lease),
			"the Logon has no lease":        logon(token + "|553=key"),
			"the lease? is revoked":         logon(token + "|553=" + lease),
		} {
			got := converse(t, address, nil, first)
			if !strings.Contains(got, "|35=5|49=VENUE|56=BOT|") || !strings.Contains(got, want) || !strings.Contains(a.log.String(), want) {
				t.Errorf("want %q; the bot has got %s, and the log is %s", want, got, a.log)
			}
		}
		if n.take(t).Header.Get(gateway.FIXTokenHeader) != "true" {
			t.Error("the node does not learn that 57 is the token")
		}
		for want, first := range map[string]string{"the limit is 4000": "8=FIX.4.4\x019=4001\x01", "write --fix tls://": "\x16", "must be a Logon": string(fixMessage("35=D"))} {
			if got := converse(t, address, nil, []byte(first)); got != "" || !strings.Contains(a.log.String(), want) {
				t.Errorf("want %q; the bot has got %q, and the log is %s", want, got, a.log)
			}
		}
	})
}
