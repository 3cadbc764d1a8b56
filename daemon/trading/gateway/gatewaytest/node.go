// Package gatewaytest runs an order path with real stores, for the tests of relays. It uses no network, so it works in virtual time.
package gatewaytest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/sockets"
	"warder/internal/wsconn"
)

// Node is an order path with one credential, and one bot that may do everything.
type Node struct {
	Path       *gateway.Path
	Profiles   *catalog.Registry
	Brokers    *gateway.Connections // the test must replace its methods that dial
	Risk       *risk.Controls
	Leases     *lease.Service
	Credential credential.Handle
	Bot        registry.Identity

	t       *testing.T
	access  *accesstest.Pipeline
	profile *broker.Profile
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// New returns a node with a credential of a built-in profile. Only limits on the value of orders need prices.
func New(t *testing.T, profile string, values credential.Values, prices risk.Market) *Node {
	t.Helper()
	n := &Node{t: t, access: accesstest.New(t, func(error) string { return "refused" })}
	var err error
	n.Profiles, err = catalog.Builtin()
	check(t, err)
	n.profile, err = n.Profiles.Get(profile)
	check(t, err)
	n.Leases = lease.New(lease.Config{
		Derive: n.access.Log.Keys().Derive, Revocations: n.access.Tokens, Identities: n.access.Registry, Clock: time.Now,
	})
	check(t, n.access.Register(leased.New(accesstest.FakeAuthenticator{}, n.Leases)))
	n.access.PutPolicy(t, "default", `permit (principal, action, resource);`)
	n.Bot, err = n.access.Registry.Create(t.Context(), bot().Principal, nil)
	check(t, err)

	credentials, logger, isLeader := exchangekey.New(n.access.DB, n.Profiles), slog.New(slog.DiscardHandler), func() bool { return true }
	n.Credential = credential.Handle{Namespace: identity.MustName("default"), Name: identity.MustName(profile)}
	_, err = credentials.Create(t.Context(), n.Credential, profile, values, time.Now())
	check(t, err)
	n.Risk = risk.New(risk.Config{
		DB: n.access.DB, Current: n.access.CheckNodeCurrent, CheckClock: n.access.CheckClock, ClockOffset: func() time.Duration { return 0 }, Node: "one",
		Market: prices, IsLeader: isLeader, Clock: time.Now, Logger: logger,
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return nil, nil, errors.New("the test has no account")
		},
	})
	check(t, n.Risk.Rules.Reload(t.Context()))
	n.Brokers = gateway.NewConnections(sockets.Network{}, "no port", nil, n.Profiles) // this proxy is no address, so nothing can be dialed
	n.Path = gateway.New(gateway.Config{
		Access: n.access.Pipeline, Profiles: n.Profiles, Credentials: credentials, Brokers: n.Brokers, Risk: n.Risk,
		IsLeader: isLeader, Explain: Explain, Clock: time.Now, Logger: logger,
	})
	return n
}

func bot() *accesstest.FakeEvidence {
	return accesstest.CallerNamed(identity.Workload, "default", "bot")
}

// Connection authenticates every request as the bot's.
func Connection(*http.Request) access.Evidence { return bot() }

// Explain tells the bot the whole error.
func Explain(err error) (warderv1.Reason, string) {
	return warderv1.Reason_REASON_PERMISSION_DENIED, err.Error()
}

// Run runs a relay until the test ends.
func (n *Node) Run(run func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() { _ = run(n.t.Context()) }) // it returns the context's error
	n.t.Cleanup(running.Wait)
}

// Lease is a lease of the bot.
type Lease struct{ ID, Key, Secret, Passphrase string }

// Issue returns a new lease.
func (n *Node) Issue(ttl time.Duration) Lease {
	n.t.Helper()
	claims, fields, err := n.Leases.Issue(lease.Request{Subject: n.Bot, Namespace: n.Credential.Namespace, Name: n.Credential.Name, TTL: ttl}, n.profile)
	check(n.t, err)
	return Lease{claims.ID.String(), string(fields["api_key"]), string(fields["secret"]), string(fields["passphrase"])}
}

// Outcomes returns the outcomes in the audit log of the messages with a name, each with the exchange's ID of the order, such as "answered 77".
func (n *Node) Outcomes(message string) (outcomes []string) {
	n.t.Helper()
	for _, record := range n.access.AuditRecords(n.t) {
		if !strings.HasSuffix(record.Method, "/outcome") || !strings.HasSuffix(record.BrokerPath, ":"+message) {
			continue
		}
		facts := map[string]string{}
		for _, input := range record.Inputs {
			facts[input.Name] = input.Text
		}
		outcomes = append(outcomes, strings.TrimSpace(facts["outcome"]+" "+facts["order_id"]))
	}
	return outcomes
}

// Dial opens a WebSocket to a handler in memory. All its connections seem to come from one address.
func Dial(ctx context.Context, handler http.Handler, header http.Header) (*websocket.Conn, error) {
	client, server := net.Pipe()
	go func() { // Serve returns at once, and its connection goes on
		_ = http.Serve(&oneConnection{server}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.RemoteAddr = "127.0.0.1:1000"
			handler.ServeHTTP(w, r)
		}))
	}()
	conn, refusal, err := wsconn.Dial(ctx, wsconn.Transport(func(context.Context, string) (net.Conn, error) { return client, nil }), "wss://memory.invalid/", header)
	if refusal != nil {
		return nil, fmt.Errorf("the WebSocket was refused with the status %d: %s", refusal.Status, refusal.Body)
	}
	return conn, err
}

// oneConnection is a listener that accepts one connection.
type oneConnection struct{ conn net.Conn }

func (l *oneConnection) Accept() (conn net.Conn, err error) {
	if conn, l.conn = l.conn, nil; conn == nil {
		err = net.ErrClosed
	}
	return conn, err
}

func (*oneConnection) Close() error   { return nil }
func (*oneConnection) Addr() net.Addr { return &net.TCPAddr{} }

// ReadAhead calls read in the background until it fails, as the buffer of a socket would. next returns the results in order. It returns
// [context.DeadlineExceeded] if there is none for a minute.
func ReadAhead(read func() ([]byte, error)) (next func() ([]byte, error)) {
	messages := make(chan []byte, 100)
	var err error
	go func() {
		defer close(messages)
		for {
			var message []byte
			if message, err = read(); err != nil {
				return
			}
			messages <- append([]byte{}, message...)
		}
	}()
	return func() ([]byte, error) {
		select {
		case message, isOpen := <-messages:
			if !isOpen {
				return nil, err
			}
			return message, nil
		case <-time.After(time.Minute):
			return nil, context.DeadlineExceeded
		}
	}
}
