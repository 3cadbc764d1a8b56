package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"warder/daemon/alerts"
	"warder/daemon/core"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/erasure"
	"warder/daemon/core/lifecycle/migrate"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/custody"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices"
	"warder/daemon/devices/delegation"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/signingkey"
	"warder/daemon/signin"
	"warder/daemon/signin/authn/mtls"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/session"
	"warder/daemon/trading"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/rules"
	"warder/hsm"
	"warder/internal/version"
	"warder/keystore/kv"
)

// restores returns each feature's part in a restore. It is a table, because a node restores before it has a database to construct features.
func restores(program Program) feature.Restores {
	all := feature.Restores{"node": {feature.NothingToList}, erasure.Feature: {feature.NothingToList}}
	for _, product := range []feature.Restores{
		core.Restores, signin.Restores, secrets.Restores, trading.Restores, devices.Restores, alerts.Restores,
	} {
		maps.Copy(all, product)
	}
	for _, added := range program.Features {
		all[added.Name] = added.Restore
	}
	return all
}

// wire creates the products of a member. Each constructor gets what it uses, so the compiler checks their order.
func (m *member) wire(self seal.NodeIdentity) error {
	db, clock, audience := m.db, m.raft.Now, "https://"+self.TrustDomain

	// What the access pipeline needs to decide about a request.
	policies, authority := policy.New(db, m.logger), pki.NewAuthority(db, self.TrustDomain, clock)
	policies.Clock = clock
	policies.NarrowOnlyIf(upgrade.Prefix(), func(tx *kv.Tx) (bool, error) { return upgrade.Enabled(tx, version.Release0100) })
	identities := registry.New(db, clock, policies.PreventAdminLockout, devices.FollowIdentities(m.holder.Derive, clock),
		issuer.FollowIdentities, bot.FollowIdentities)
	identities.SteadyClock = m.steady.Now
	sessions := session.New(session.Config{DB: db, Authority: authority, Registry: identities, Clock: clock})
	issuers := issuer.New(issuer.Config{
		DB: db, Sessions: sessions, Audience: audience, PrivateNetworks: config.ParseNetworks(m.cfg.Issuers.PrivateNetworks), Leeway: m.cfg.ClockSkew, Clock: clock,
		Network: m.featureNetwork(self), Identities: identities, Proxy: m.cfg.Issuers.Proxy,
	})
	tokens, err := token.New(token.Config{
		DB: db, Identities: identities, Issuer: audience, Leeway: m.cfg.ClockSkew, Clock: clock,
		CheckOrigin: issuers.CheckOrigin, Delegators: delegation.Delegators, SteadyClock: m.steady.Now,
	})
	if err != nil {
		return err
	}
	conversion := migrate.NewRecords(migrate.Config{
		Dir: m.cfg.DataDir, Migrated: self.Migrated, DB: db, Clock: clock, Logger: m.logger,
		Reload: func(ctx context.Context) error {
			return errors.Join(identities.Reload(ctx), tokens.Reload(ctx), policies.Reload(ctx))
		},
	})
	upgrades := upgrade.New(upgrade.Config{
		DB: db, Cluster: m.raft, Build: version.Current(), CheckConverted: conversion.Check, Logger: m.logger,
		CheckInterval: m.program.MaintenanceInterval, HasKeyring: func() bool { return m.keeper.Epoch() > 0 },
		FindRefusals: (&narrowingSearch{member: m}).find,
	})
	observer := alerts.NewObserver(db, self.Node, m.cfg.Dev, clock)
	n := &feature.Node{
		Config: m.featureConfig(self), Settings: m.settings, Self: feature.Self{Node: self.Node, TrustDomain: self.TrustDomain},
		Version: m.program.Version, URL: m.apiURL(), Clock: clock, Logger: m.logger, Observe: m.metrics.observe, LeaderEndpoint: m.leaderEndpoint,
		Network: m.featureNetwork(self), Cluster: m.raft, DB: db, Derive: m.holder.Derive, Audit: m.audit,
		Anchors: audit.NewAnchorStore(db), Withhold: featureWithhold(self),
		Authority: authority, Identities: identities, Tokens: tokens, Policies: policies, Resources: m.resources, SteadyClock: m.steady.Now,
		Approvals: approval.New(approval.Config{DB: db, Registry: identities, Policies: policies, Clock: clock, Logger: m.logger}),
		Access: access.New(access.Config{
			Registry: identities, Policies: policies, Tokens: tokens, Audit: m.audit, DB: db, Watcher: observer, CheckCompatible: upgrades.CheckCompatible,
			Limiter: ratelimit.New(ratelimit.DefaultRates(), m.program.LimiterClock), Lanes: ratelimit.NewLanes(ratelimit.DefaultLanes()),
			Products: product.Follow(db), IsMigrated: upgrades.IsMigrated, StoredContext: credential.PolicyContext,
			ReadablePaths: credential.ReadablePaths,
			Seal:          m.keeper, Cluster: m.raft, Barrier: db.Barrier, StalenessBound: m.cfg.Staleness, Reason: rpc.ReasonText, Clock: clock,
			Logger: m.logger,
		}),
	}
	trusted := &core.Node{Node: n, Self: self, Holder: m.holder, Keeper: m.keeper}

	// The products.
	custodyID := func(ctx context.Context) (hsm.KEKID, error) { return kvread.View(ctx, db, seal.CustodyKEKID) }
	builtin, err := catalog.Builtin()
	if err != nil {
		return fmt.Errorf("the built-in profiles of exchanges: %w", err)
	}
	exchangeKeys := exchangekey.New(db, builtin, rotation.Manager{})
	keys := signingkey.NewKeys(db, seal.NewCustody(m.keeper.Token, custodyID), clock).Withholding(n.Withhold)
	stores := secrets.Stores{Credentials: exchangeKeys.Store, Keys: keys}
	enrolled := devices.New(n, stores.Keys)
	certificates := mtls.New(mtls.Config{TrustDomain: self.TrustDomain, Roots: m.identity.roots.Load, Registry: identities, Sessions: sessions, Devices: enrolled.Fleet, Clock: clock})
	trade, err := trading.New(n, exchangeKeys, certificates, observer)
	if err != nil {
		return err
	}
	coreParts, err := core.New(trusted, core.Config{
		Member: m, WarnOfUnreached: trade.Risk.Reports.WarnOfUnreached, Upgrades: upgrades,
		WarnOfGaps: func(ctx context.Context, who identity.Principal) []string {
			return append(trade.Risk.Reports.WarnOfUnreached(ctx), enrolled.Fleet.WarnOfForgotten(ctx, who)...)
		},
		EndSession: sessions.End, InspectEnrolment: enrolled.Tokens.Admits,
		PolicyReviewer: rules.StoredReviewer(identities, exchangeKeys), WrapDestination: m.program.WrapDestination,
		ProductUses: lifecycle.ProductUses{product.Trading: credential.ExchangeKeys, product.Devices: devices.Uses(clock)},
		Features:    func() []feature.Parts { return m.parts }, Inventory: m.inventory,
	})
	if err != nil {
		return err
	}
	secretParts, secretKeys := secrets.New(n, stores, featureExchanges(self, trade.Exchanges))
	m.keyKinds = custody.Inventory(n)
	for _, kinds := range []inventory.Kinds{signin.Inventory, enrolled.Inventory, trading.Inventory, secretKeys, alerts.Inventory} {
		maps.Copy(m.keyKinds, kinds)
	}
	m.shared, m.upgrades = trusted, upgrades
	m.parts = slices.Concat( // in the order in which the status shows their warnings
		[]feature.Parts{m.ownParts(n, upgrades.Run, upgrades.WatchRefusals, conversion.Run), m.erasureParts()},
		signin.New(n, certificates, sessions, issuers),
		m.afterMigration(enrolled.Parts),
		coreParts,
		m.afterMigration(trade.Parts),
		m.afterMigration(secretParts),
		m.afterMigration(alerts.New(n, observer, exchangeKeys, trade, alerts.Member{
			Ready: m.ready, Features: func() []feature.Parts { return m.parts }, RPCs: m.rpcsFor,
		})),
	)
	for _, added := range m.program.Features {
		parts := added.New(n)
		parts.Name, m.keyKinds[added.Name] = added.Name, added.Keys
		m.parts = append(m.parts, parts)
	}
	return nil
}
