// Package trading sends the requests of bots to exchanges, within their limits. The packages below it have the logic. Start at [New].
package trading

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	protocol "warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/secrets/credential"
	"warder/daemon/signin"
	"warder/daemon/trading/account"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/closing"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/fix"
	"warder/daemon/trading/gateway/rest"
	"warder/daemon/trading/gateway/websocket"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/deadman"
	"warder/daemon/trading/rules"
	"warder/daemon/trading/sameaccount"
	"warder/internal/slicesx"
)

// Restores is the part of trading in a restore.
var Restores = feature.Restores{
	"trading": {risk.FindRevocations}, "broker logins": {brokerlogin.FindRevocations}, "rules": {feature.NothingToList},
	"closing": {feature.NothingToList}, "journal": {feature.NothingToList}, "exchange-profiles": {
		profile.FindRevocations, credential.FindMoves,
	},
}

// Inventory has the kinds of keys of trading. The keys of leases come from core's lineage secret.
var Inventory = inventory.Kinds{
	"broker logins": {{
		Name: "broker login", Permits: "trade with the login's tokens",
		Replacement: "revoke it at the broker; then warder credential logout, and login", Find: brokerlogin.FindExposed,
	}},
	"trading": inventory.None, "rules": inventory.None, "closing": inventory.None, "journal": inventory.None,
	"exchange-profiles": inventory.None,
}

// Watcher learns what bots do, and can refuse their entries.
type Watcher interface {
	SawRequest(gateway.Observed)
	SawLostStop(closing.LostStop)
	// WithPrices returns the watcher of limits that rely on prices.
	WithPrices(*market.Prices) risk.Watcher
	// WarnIfUnheard returns a warning if no receiver gets the alerts of a namespace. ctx is a handler's context.
	WarnIfUnheard(ctx context.Context, namespace identity.Name) []attention.Condition
}

// Trading is the product, with what later products use of it.
type Trading struct {
	Parts     []feature.Parts
	Risk      *risk.Controls
	Orders    *gateway.Path
	Leases    *lease.Service
	Exchanges Exchanges

	credentials *exchangekey.Store
	leadership  Leadership
	connections *gateway.Connections
	accounts    *sameaccount.Finder
	deadMan     *deadman.Keeper
	entries     *entries.Gate
	sockets     *websocket.Relay
	fixSessions *fix.Relay
}

// New returns the product that sends the requests of bots to exchanges, within their limits.
func New(n *feature.Node, credentials *exchangekey.Store, certificates access.Authenticator, watcher Watcher) (*Trading, error) {
	roots, err := config.ReadAuthorities("brokers.ca_file", n.Config.Brokers.CAFile)
	if err != nil {
		return nil, err
	}
	profiles := credentials.Profiles().Registry()
	connections := gateway.NewConnections(n.Network, n.Config.Brokers.Proxy, roots, profiles, config.ParseNetworks(n.Config.Brokers.PrivateNetworks)...)
	connections.Clock, connections.Products = n.Clock, n.Access.Products
	prices, logins := market.New(market.Config{Fetch: connections.Fetch, Logger: n.Logger}), newLogins(n, credentials, connections)
	t := &Trading{credentials: credentials, connections: connections, leadership: Leadership{n.Cluster.IsLeader, n.LeaderEndpoint}}
	t.Leases = lease.New(lease.Config{Derive: n.Derive, Revocations: n.Tokens, Identities: n.Identities, Clock: n.Clock})
	leads := func() bool { return n.Cluster.IsLeader() && isCurrent(n) }
	// The order path asks the limits and the dead-man switches, and both send their own requests through it. So they reach it through t.
	t.Risk = risk.New(risk.Config{
		DB: n.DB, Current: n.Access.CheckNodeCurrent, CheckClock: n.Access.CheckClock, ClockOffset: n.Cluster.ClockOffset,
		Log: n.Access.Audit, Outage: newOutage(n), Market: prices, OpenAccount: t.openAccount, FetchWithKey: t.fetchWithKey,
		Keys: accountKeys{t}, CheckTimers: t.checkTimers, IsLeader: leads, Watcher: watcher.WithPrices(prices), Node: n.Self.Node, Clock: n.Clock, Logger: n.Logger,
	})
	t.accounts = &sameaccount.Finder{Controls: t.Risk, Credentials: credentials, Identify: accountKeys{t}.identify, Permits: rpc.Permits, Release: rpc.Release}
	t.deadMan = deadman.New(deadman.Config{
		DB: n.DB, Switches: t.Risk.Rules.DeadManSwitches, Profile: credentials.Profile,
		Connected: t.connectedCredentials, OpenAccount: t.timerClient,
		IsLeader: leads, Clock: n.Clock, Logger: n.Logger,
	})
	t.entries = entries.New(entries.Config{DB: n.DB, Approvals: n.Approvals, Worth: t.Risk.Accounts.Worth, Clock: n.Clock, Logger: n.Logger})
	t.Orders = gateway.New(gateway.Config{
		Access: n.Access, Profiles: profiles, Credentials: credentials, Risk: t.Risk, IsLeader: n.Cluster.IsLeader, Explain: rpc.PublicReasonAndMessage,
		Brokers: connections, Logins: logins, NoteBot: t.deadMan.NoteBot, Observe: watcher.SawRequest, LeadsFor: n.Cluster.LeadsFor, Clock: n.Clock, Logger: n.Logger,
		Entries: t.entries, Node: n.Self.Node, LeaderEndpoint: n.LeaderEndpoint,
	})
	t.sockets = websocket.New(websocket.Config{
		Path: t.Orders, Brokers: connections, Profiles: profiles, Connection: signin.Connection, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	t.fixSessions = fix.New(fix.Config{
		Path: t.Orders, Brokers: connections, Connection: signin.Connection, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	node := identity.Principal{Kind: identity.Node, Namespace: policy.SystemNamespace()}
	if err := node.Name.UnmarshalText([]byte(n.Self.Node)); err != nil {
		return nil, fmt.Errorf("the node's name: %w", err)
	}
	t.Parts = []feature.Parts{{
		Name: "trading",
		Services: []*rpc.Service{
			NewLeaseService(t.Leases, credentials, profiles, n.Policies, n.Tokens, n.Identities, t.Risk.Reports.WarnOfUnreached),
			NewRiskService(t.Risk, credentials, profiles, n.Identities, t.Orders.CancelOpen, t.leadership, t.accounts, n.Policies),
			NewBotService(n, t.Orders, t.Risk, credentials, t.leadership, watcher, t.accounts),
			t.newBotCheckService(n, node),
			t.newAllowanceService(n),
		},
		Routes: []feature.Route{
			{Path: protocol.Path, Handler: rest.New(rest.Config{Path: t.Orders, Transport: connections, Connection: signin.Connection, Observe: n.Observe})},
			{Path: protocol.SocketPath, Handler: t.sockets}, {Path: protocol.FIXPath, Handler: t.fixSessions},
		},
		Judges:         t.credentialJudges(n),
		Authenticators: []access.Authenticator{leased.New(certificates, t.Leases)},
		Loops:          []func(context.Context) error{withWrongClock(t.Risk.Run), withWrongClock(t.deadMan.Run), prices.Run, connections.KeepAlive, t.sockets.Run, t.fixSessions.Run},
		Jobs: []feature.Job{
			n.CleanUp(10*time.Second, t.Risk.Quotas.DeleteExpiredRepeatCounts), t.keepSpaceAside(n),
			n.CleanUp(10*time.Minute, t.entries.DeleteEnded),
			{Every: sameaccount.Interval, When: n.Current, Run: t.accounts.Compare, Slow: true},
		},
		Metrics: []prometheus.Collector{
			feature.Gauge("warder_trading_halts", "Halts of trading that are in force.", func() float64 { return float64(len(t.Risk.Halts.All())) }),
			feature.Gauge("warder_trading_limits_not_enforced", "Trading limits in dry-run mode.", func() float64 {
				return float64(len(t.Risk.Rules.ObservingLimits()))
			}),
			feature.Gauge("warder_trading_drawdown_ratio",
				"The highest drawdown of a credential, as a share of its --max-drawdown; opening orders stop at 1.",
				t.highestDrawdownRatio),
			feature.Gauge("warder_websockets", "Open WebSockets of bots.", func() float64 { return float64(len(t.sockets.Users())) }),
			feature.Gauge("warder_fix_sessions", "Open FIX sessions of bots.", func() float64 { return float64(len(t.fixSessions.Users())) }),
			feature.Gauge("warder_lease_misuses", "Leases presented by the wrong identity since the node started.",
				func() float64 { return float64(len(t.Leases.Misuses())) }),
		},
		Attention: attention.Sources{attention.From(attention.Status, func(ctx context.Context) []attention.Condition {
			mayRead := mayReadLimits(ctx)
			return attention.Notices(t.misuseWarnings(ctx), t.deadMan.Failures(ctx, mayRead),
				t.endedSessions(ctx), t.Risk.Accounts.Ledger().Notices(mayRead),
				t.accounts.Warnings(ctx), t.observingLimits(ctx), t.outageWarnings(ctx, n))
		}), {
			For: attention.Status | attention.Diagnosis | attention.Messages, Check: warderv1.Check_CHECK_RULES, Find: t.outdatedLimits,
		}},
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			status.Halts, status.Brokers = VisibleHalts(ctx, t.Risk), t.brokerStatuses(ctx)
			status.TradingUnused = n.Current() && t.isUnused(ctx)
		},
		Diagnose: func(ctx context.Context) diagnose.Findings { return diagnose.Leases(len(t.misuseWarnings(ctx))) },
		Seal:     t.Leases.ClearCache,
		Close:    connections.Close,
	}, loginParts(n, logins), t.closingParts(n, node, watcher), t.journalParts(n), {
		Name: "rules",
		Diagnose: func(ctx context.Context) diagnose.Findings {
			caller := rpc.CallerOf(ctx)
			return rules.Diagnose(ctx, n.Access, caller, credentials, profiles, t.Risk, visibleHalts(t.Risk, caller), fromLimit, n.Resources(ctx))
		},
	}, profileParts(credentials, t.Risk, n.Clock)}
	for i, parts := range t.Parts {
		t.Parts[i] = n.OfProduct(product.Trading, parts)
	}
	t.Exchanges = Exchanges{credentials, t.Risk, t.Orders, n.Policies, t.leadership, n.Clock}
	return t, nil
}

// isCurrent is like [feature.Node.Current], but accepts a wrong clock. Exits need readings, dead-man timers and logins also then.
func isCurrent(n *feature.Node) bool {
	return n.Access.CheckNodeCurrent() == nil && n.Access.CacheError() == nil
}

// withWrongClock lets a loop store records while the node's own clock is wrong.
func withWrongClock(loop func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error { return loop(cluster.UsingNow(ctx)) }
}

func (t *Trading) fetchWithKey(ctx context.Context, of credential.Handle, url string) (body []byte, made time.Time, err error) {
	return t.Orders.FetchWithKey(ctx, of, url)
}

func (t *Trading) timerClient(ctx context.Context, of credential.Handle) (account.Client, error) {
	return t.Orders.TimerClient(ctx, of)
}

// openAccount returns a reader of the broker account that a credential belongs to.
func (t *Trading) openAccount(ctx context.Context, of credential.Handle) (reader.Source, *broker.Profile, error) {
	client, err := t.Orders.Account(ctx, of)
	return client, client.Profile, err
}

func (t *Trading) checkTimers(ctx context.Context, of credential.Handle, timers []accountspec.Timer) error {
	client, err := t.Orders.Account(ctx, of)
	if err != nil {
		return err
	}
	return client.CheckTimers(ctx, timers)
}

// connectedCredentials returns the credential of each open WebSocket and FIX session on this node.
func (t *Trading) connectedCredentials() []credential.Handle {
	users := append(t.sockets.Users(), t.fixSessions.Users()...)
	return slicesx.Map(users, func(user gateway.User) credential.Handle { return user.Credential })
}

// SocketUsers returns the user of each WebSocket that is open on this node.
func (t *Trading) SocketUsers() []gateway.User { return t.sockets.Users() }
