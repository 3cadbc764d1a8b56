// Package channel sends one message to a webhook, a chat service or a mail server, or pings a heartbeat address.
//
// Addresses are as secret as tokens, so no error repeats a field's value. Of a receiver's answer, it repeats only a chat service's reason.
package channel

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/textproto"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode"

	"warder/internal/publicip"
	"warder/internal/sockets"
)

// Timeout bounds one attempt.
const Timeout = 10 * time.Second

// Message is a notification. Its JSON is the body of a webhook.
type Message struct {
	// ID is the same in every attempt.
	ID    string    `json:"id"`
	Event string    `json:"event"`
	Time  time.Time `json:"time"`
	Title string    `json:"title"`
	Text  string    `json:"text"`
	// Details are for programs, such as an alert's kind.
	Details map[string]string `json:"details,omitempty"`
	// Served is [Result.Served] of the last attempt.
	Served []string `json:"-"`
}

// Result is what an attempt has shown, whether it has failed or not.
type Result struct {
	// Wait is how long the receiver wants no further message.
	Wait time.Duration
	// IsGone means that the receiver wants no message ever again.
	IsGone bool
	// Served identifies the mailboxes that need no further attempt.
	Served []string
	// Problem names the mailboxes that have refused a message for good, although others have it.
	Problem string
}

// maxText keeps a message below the 3000 characters of Slack's text objects.
const maxText = 2000

// plain returns the title and the text, without characters that hide or reorder others.
func (m *Message) plain() (title, text string) {
	clean := func(text string, limit int, mayBreak bool) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsPrint(r) || r == '\n' && mayBreak {
				return r
			}
			return '?'
		}, strings.ToValidUTF8(text[:min(len(text), limit)], "?"))
	}
	return clean(m.Title, 200, false), clean(m.Text, maxText, true)
}

// shorten cuts a text to a number of bytes.
func shorten(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// Fields are the fields of a receiver's credential.
type Fields map[string]string

func (f Fields) get(name string) string { return strings.TrimSpace(f[name]) }

// login returns the optional fields username and password.
func (f Fields) login() (username, password string, err error) {
	username, password = f.get("username"), strings.TrimRight(f["password"], "\r\n")
	if (username == "") != (password == "") {
		err = errors.New("the credential needs both of the fields username and password, or neither")
	}
	return username, password, err
}

// Channel is a receiver's checked address and secrets.
type Channel struct {
	server *url.URL
	roots  *x509.CertPool // nil for those of the system
	ca     string
	// recipient says who reads the messages at the server: a URL, a chat or mailboxes.
	recipient string
	bot       string
	chat      *chat // nil unless users may give commands
	send      func(ctx context.Context, conn net.Conn, settings *tls.Config, m *Message) (Result, error)
}

// Types returns the types of receivers.
func Types() []string {
	return []string{"webhook", "slack", "discord", "ntfy", "telegram", "email", Heartbeat}
}

// New checks the fields of a credential for a type of receiver.
func New(kind string, fields Fields) (c *Channel, err error) {
	var known []string // the first one names the recipient
	switch kind {
	case "webhook":
		c, err = newWebhook(fields)
		known = []string{"url", "secret", "ca"}
	case "slack":
		c, err = newSlack(fields)
		known = []string{"url", "ca"}
	case "discord":
		c, err = newDiscord(fields)
		known = []string{"url", "ca"}
	case "ntfy":
		c, err = newNtfy(fields)
		known = []string{"url", "token", "username", "password", "ca"}
	case "telegram":
		c, err = newTelegram(fields)
		known = []string{"chat_id", "token", "api_url", "command_users", "ca"}
	case "email":
		c, err = newEmail(fields)
		known = []string{"to", "server", "from", "username", "password", "ca"}
	case Heartbeat:
		c, err = newHeartbeat(fields)
		known = []string{"url", "ca"}
	default:
		err = fmt.Errorf("the type must be one of %s", strings.Join(Types(), ", "))
	}
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("the type %s has no field %q; it has %s", kind, name, strings.Join(known, ", "))
		}
	}
	if c.recipient = fields.get(known[0]); c.chat != nil {
		c.recipient += fmt.Sprint(c.chat.users)
	}
	if c.ca = fields.get("ca"); c.ca != "" {
		if c.roots = x509.NewCertPool(); !c.roots.AppendCertsFromPEM([]byte(c.ca)) {
			return nil, errors.New("the field ca contains no certificate in PEM format")
		}
	}
	return c, nil
}

// parseServer parses an address with one of the schemes, which map to their usual ports.
func parseServer(field, text, example string, ports map[string]string) (*url.URL, error) {
	address, err := url.Parse(text)
	if err != nil || ports[address.Scheme] == "" || address.Hostname() == "" || address.User != nil {
		return nil, fmt.Errorf("the credential needs the field %s, such as %s, without a user name", field, example)
	}
	return address, nil
}

var (
	httpPorts = map[string]string{"https": "443", "http": "80"}
	mailPorts = map[string]string{"smtps": "465", "smtp": "587"}
)

func (c *Channel) hostPort() string {
	port := cmp.Or(c.server.Port(), httpPorts[c.server.Scheme], mailPorts[c.server.Scheme])
	return net.JoinHostPort(c.server.Hostname(), port)
}

// Server identifies who gets the channel's secrets and messages: the server, the authorities that may certify it, and the recipient.
func (c *Channel) Server() string {
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", c.server.Scheme, c.hostPort(), c.ca, c.recipient))
	return hex.EncodeToString(digest[:])
}

// Bot returns the ID of a Telegram channel's bot, or "". Its owner reads the messages, and can forge commands. A new token keeps the ID.
func (c *Channel) Bot() string { return c.bot }

// failure is an error whose text is safe to show.
type failure string

func (f failure) Error() string { return string(f) }

const (
	errPrivate   failure = "the receiver's address is not public, and the node's setting notify.private_networks does not permit it"
	errPlainText failure = "the receiver offers no TLS, which only addresses in the node's setting notify.private_networks may do"
)

// Sender sends messages from one node. It follows no redirect and uses no proxy.
type Sender struct {
	// PrivateNetworks are the addresses that it may connect to, besides all public ones. Link-local addresses are always refused.
	PrivateNetworks []netip.Prefix
	Network         sockets.Network // optional; tests replace it
}

func (s Sender) isListed(address string) bool {
	to, err := netip.ParseAddrPort(address)
	ip := to.Addr().Unmap()
	return err == nil && publicip.Check(ip, s.PrivateNetworks...) == nil && slices.ContainsFunc(s.PrivateNetworks, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// checkResolved returns an error unless the sender may connect to an IP address and port for a channel.
func (s Sender) checkResolved(c *Channel, address string) error {
	switch {
	case s.isListed(address):
		return nil
	case publicip.DialControl("tcp", address, nil) != nil:
		return errPrivate
	case c.server.Scheme == "http":
		return errPlainText
	}
	return nil
}

// CheckAddress returns an error if the sender refuses a channel's address for certain. It neither connects nor resolves a name.
func (s Sender) CheckAddress(c *Channel) error {
	_, err := netip.ParseAddrPort(c.hostPort())
	switch {
	case err == nil:
		return s.checkResolved(c, c.hostPort())
	case len(s.PrivateNetworks) > 0:
		return nil
	case strings.EqualFold(c.server.Hostname(), "localhost"):
		return errPrivate
	case c.server.Scheme == "http":
		return errPlainText
	}
	return nil
}

// Send makes one attempt. After an error, the receiver may have the message nevertheless.
func (s Sender) Send(ctx context.Context, c *Channel, m Message) (result Result, err error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	err = s.connect(ctx, c, func(conn net.Conn, settings *tls.Config) (err error) {
		result, err = c.send(ctx, conn, settings, &m)
		return err
	})
	return result, err
}

// connect calls use with a connection to a channel's server, if its address is permitted. Its errors are safe to show.
func (s Sender) connect(ctx context.Context, c *Channel, use func(net.Conn, *tls.Config) error) error {
	dialer := net.Dialer{Control: func(_, address string, _ syscall.RawConn) error { return s.checkResolved(c, address) }}
	conn, err := s.Network.Dialer(dialer).DialContext(ctx, "tcp", c.hostPort())
	if err != nil {
		return describe(ctx, err, "cannot connect to the receiver")
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	settings := &tls.Config{ServerName: c.server.Hostname(), RootCAs: c.roots, MinVersion: tls.VersionTLS12}
	var talk net.Conn = listedConn{conn, s.isListed(conn.RemoteAddr().String())}
	if strings.HasSuffix(c.server.Scheme, "s") {
		talk = tls.Client(conn, settings)
	}
	if err := use(talk, settings); err != nil {
		return describe(ctx, err, "the connection to the receiver broke, or its answer is malformed")
	}
	return nil
}

// listedConn is a connection without TLS.
type listedConn struct {
	net.Conn
	isListed bool // in Sender.PrivateNetworks
}

// describe returns an error that is safe to show.
func describe(ctx context.Context, err error, otherwise failure) error {
	if known, ok := errors.AsType[failure](err); ok {
		return known
	}
	if answer, ok := errors.AsType[*textproto.Error](err); ok {
		return failure(fmt.Sprintf("the mail server answered with the code %d", answer.Code))
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return failure("the receiver's certificate is not valid; for an authority of your own, give the credential the field ca")
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return failure("the node cannot resolve the receiver's name")
	}
	if ctx.Err() != nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return failure("the receiver did not answer in time")
	}
	return otherwise
}
