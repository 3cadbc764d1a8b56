package builtin

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/types/known/durationpb"

	protocol "warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/fix"
	"warder/daemon/trading/gateway/rest"
	"warder/daemon/trading/gateway/websocket"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/deadman"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/usertext"
)

// Trading stores credentials, and sends the requests of bots to brokers within their limits. Opening its feature sets the fields, so
// later features in the node's list can use them.
type Trading struct {
	Profiles    *broker.Registry
	Credentials *credential.Store
	Risk        *risk.Controls
	KeyChecks   *rotation.Checker
	Readers     *rotation.Readers
	Logins      *brokerlogin.Keeper
	Prices      *market.Prices
	// Watcher is set before the feature is opened.
	Watcher TradingWatcher

	leases      *lease.Service
	connections *gateway.Connections
	orders      *gateway.Path
	deadMan     *deadman.Keeper
	sockets     *websocket.Relay
	fixSessions *fix.Relay
}

// Feature returns the feature. [Devices] lists the credentials that a restore would bring back.
func (t *Trading) Feature() feature.Feature {
	return feature.New("trading", t.open, risk.FindRevocations)
}

func (t *Trading) open(n *feature.Node) (parts feature.Parts, err error) {
	builtin, err := broker.Builtin()
	if err != nil {
		return parts, fmt.Errorf("the built-in profiles of exchanges: %w", err)
	}
	roots, err := brokerRoots(n.Config.Brokers.CAFile)
	if err != nil {
		return parts, err
	}
	t.Credentials = credential.New(n.DB, builtin)
	t.Profiles = t.Credentials.Profiles().Registry()
	t.leases = lease.New(lease.Config{DB: n.DB, Holder: n.Holder, Revocations: n.Tokens, Identities: n.Identities, Clock: n.Clock})
	var private []netip.Prefix
	for _, network := range n.Config.Brokers.PrivateNetworks {
		private = append(private, netip.MustParsePrefix(network)) // the configuration is validated
	}
	t.connections = gateway.NewConnections(n.Config.Brokers.Proxy, roots, t.Profiles, private...)
	prices := market.New(market.Config{Fetch: t.connections.Fetch, Logger: n.Logger})
	t.Risk = risk.New(risk.Config{
		DB: n.DB, Current: n.Access.CheckNodeHealthy, ClockOffset: n.Cluster.ClockOffset, Market: prices, OpenAccount: t.openAccount, FetchWithKey: t.fetchWithKey,
		CheckTimers: t.checkTimers, IsLeader: n.Leads, Node: n.Self.Node, Clock: n.Clock, Logger: n.Logger,
		Watcher: t.Watcher,
	})
	t.Prices, t.deadMan = prices, t.newDeadMan(n)
	t.Logins = t.newLogins(n)
	t.orders = gateway.New(gateway.Config{
		Access: n.Access, Profiles: t.Profiles, Credentials: t.Credentials, Risk: t.Risk, IsLeader: n.Cluster.IsLeader, Explain: rpc.PublicReasonAndMessage,
		Brokers: t.connections, Logins: t.Logins, NoteBot: t.deadMan.NoteBot, LeadsFor: n.Cluster.LeadsFor, Clock: n.Clock, Logger: n.Logger,
		Observe: t.Watcher.SawRequest,
	})
	t.sockets = websocket.New(websocket.Config{
		Path: t.orders, Brokers: t.connections, Profiles: t.Profiles, Connection: feature.Connection, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	t.fixSessions = fix.New(fix.Config{
		Path: t.orders, Brokers: t.connections, Connection: feature.Connection, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	t.KeyChecks = &rotation.Checker{DB: n.DB, Credentials: t.Credentials, Orders: t.orders, IsLeader: n.Cluster.IsLeader, Clock: n.Clock}
	t.Readers = &rotation.Readers{DB: n.DB, Clock: n.Clock}
	return feature.Parts{
		Services: []*rpc.Service{
			rpc.NewCredentialService(t.Credentials, t.Risk, n.Policies, n.Tokens, t.KeyChecks, t.Readers, n.Clock),
			rpc.NewLeaseService(t.leases, t.Credentials, t.Profiles, n.Policies, n.Tokens, n.Identities),
			rpc.NewRiskService(t.Risk, t.Credentials, t.Profiles, n.Identities, t.orders.CancelOpen, n.Cluster.IsLeader),
			rpc.NewBotService(t.orders, t.Risk, t.Credentials, n.Policies, n.Identities, n.Cluster.IsLeader),
		},
		Reverts: risk.Reverts(),
		Routes: []feature.Route{{
			Path: protocol.Path, Handler: rest.New(rest.Config{Path: t.orders, Transport: t.connections, Connection: feature.Connection, Observe: n.Observe}),
		}, {Path: protocol.SocketPath, Handler: t.sockets}, {Path: protocol.FIXPath, Handler: t.fixSessions}},
		Authenticators: []access.Authenticator{leased.New(n.Certificates, t.leases)},
		Loops:          []func(context.Context) error{t.Credentials.Run, t.Risk.Run, t.deadMan.Run, prices.Run, t.connections.KeepAlive, t.sockets.Run, t.fixSessions.Run},
		Jobs: []feature.Job{{Every: 10 * time.Second, When: n.Leads, Run: func(ctx context.Context) error {
			_, err := t.Credentials.Sweep(ctx, n.Clock())
			return errors.Join(err, t.Risk.DeleteExpiredRepeatCounts(ctx))
		}}},
		Metrics: []prometheus.Collector{
			feature.Gauge("warder_trading_halts", "Halts of trading that are in force.", func() float64 { return float64(len(t.Risk.Halts())) }),
			feature.Gauge("warder_websockets", "Open WebSockets of bots.", func() float64 { return float64(len(t.sockets.Users())) }),
			feature.Gauge("warder_fix_sessions", "Open FIX sessions of bots.", func() float64 { return float64(len(t.fixSessions.Users())) }),
			feature.Gauge("warder_lease_misuses", "Leases that other identities than their owners have presented since the node started.", func() float64 { return float64(len(t.leases.Misuses())) }),
		},
		Warnings: t.warnings,
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			status.Halts, status.Brokers = rpc.VisibleHalts(ctx, t.Risk), t.brokerStatuses(n.Clock())
			status.Warnings = append(status.Warnings, t.deadManFailures(ctx)...)
			status.Warnings = append(status.Warnings, t.endedSessions(ctx)...)
		},
		Diagnose: func(context.Context) diagnose.Findings { return diagnose.Leases(len(t.leases.Misuses())) },
		Seal:     func() { t.Credentials.ClearCache(); t.leases.ClearCache() },
		Close:    t.connections.Close,
	}, nil
}

// openAccount returns a reader of the broker account that a credential belongs to.
func (t *Trading) openAccount(ctx context.Context, of credential.Handle) (ledger.Account, *broker.Profile, error) {
	client, err := t.orders.Account(ctx, of)
	return client, client.Profile, err
}

// fetchWithKey reads prices with a credential's key. The order path is created after the limits, so they cannot refer to it directly.
func (t *Trading) fetchWithKey(ctx context.Context, of credential.Handle, url string) (body []byte, made time.Time, err error) {
	return t.orders.FetchWithKey(ctx, of, url)
}

// brokerRoots returns the certificate authorities in a file. Without a file it returns nil, which means those of the system.
func brokerRoots(file string) (roots *x509.CertPool, err error) {
	if file == "" {
		return roots, nil
	}
	text, err := usertext.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the certificate authorities of exchanges (brokers.ca_file): %w", err)
	}
	if roots = x509.NewCertPool(); !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("brokers.ca_file: %s contains no certificate in PEM format", file)
	}
	return roots, nil
}

// brokerStatuses returns the clock offset and remaining rate limit of each broker that the node has contacted.
func (t *Trading) brokerStatuses(now time.Time) (list []*warderv1.BrokerStatus) {
	for _, known := range t.connections.Status(now) {
		status := &warderv1.BrokerStatus{Host: known.Host, ClockOffset: durationpb.New(known.ClockOffset)}
		if known.Left >= 0 {
			status.RateLimitLeft = &known.Left
		}
		list = append(list, status)
	}
	return list
}

func (t *Trading) warnings() (warnings []string) {
	for _, misuse := range t.leases.Misuses() {
		warnings = append(warnings, fmt.Sprintf("the lease %s of %s was used by %s at %s, so it was probably stolen: revoke it with warder lease revoke %[1]s, and examine the machine of its owner",
			misuse.Lease, misuse.Owner, misuse.By, misuse.Time.UTC().Format(time.RFC3339)))
	}
	return warnings
}
