package gateway

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
)

// Account returns a client that reads a credential's account with the node's own authority. It cannot cancel orders.
// If the credential states no environment, Account may have to ask the broker which one accepts the key.
func (p *Path) Account(ctx context.Context, of credential.Handle) (account.Client, error) {
	d, err := p.cfg.Credentials.Destination(ctx, of)
	if err != nil {
		return account.Client{}, err
	}
	client := account.Client{Profile: d.Profile, Send: p.Reader(Account{Credential: of, Profile: d.Profile}), Clock: p.cfg.Clock, Symbols: p.symbolLookup}
	client.Environment = p.environmentOf(ctx, of, d, client, false)
	hosts := hostsIn(d.Profile, client.Environment)
	if client.Clock = p.clockAt(hosts); d.Profile.HasNonces() { // no bot confirms the time of these nonces
		p.cfg.Brokers.askIfUnknown(ctx, hosts)
	}
	return client, nil
}

// FetchWithKey reads prices that a broker shows only to callers with a key. It is otherwise like [Connections.Fetch].
func (p *Path) FetchWithKey(ctx context.Context, of credential.Handle, address string) (body []byte, made time.Time, err error) {
	d, err := p.cfg.Credentials.Destination(ctx, of)
	if err != nil {
		return nil, made, err
	}
	return p.FetchAs(ctx, Account{Credential: of, Profile: d.Profile}, address)
}

// Fetch is [Connections.Fetch].
func (p *Path) Fetch(ctx context.Context, address string) (body []byte, made time.Time, err error) {
	return p.cfg.Brokers.Fetch(ctx, address)
}

// FetchAs is [Path.FetchWithKey] for an account whose key need not be stored.
func (p *Path) FetchAs(ctx context.Context, of Account, address string) (body []byte, made time.Time, err error) {
	call, err := of.Profile.PriceCall(address)
	if err != nil {
		return nil, made, err
	}
	made = time.Now()
	status, body, err := p.Reader(of)(ctx, call)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s answered with the status %d", address, status)
	}
	return body, made, err
}

// CancelOpen cancels a credential's open orders that match the scope's symbol. It returns the symbols of the cancelled orders, even on error.
// The policies check each request to the broker as if the caller had sent it with a lease.
func (p *Path) CancelOpen(ctx context.Context, by *access.Request, of credential.Handle, profile *broker.Profile, scope risk.Scope) (symbols []string, err error) {
	d, err := p.cfg.Credentials.Destination(ctx, of)
	if err != nil {
		return nil, err
	}
	client := account.Client{Profile: profile, Send: p.Canceller(by, Account{Credential: of, Profile: profile}), Clock: p.cfg.Clock, Symbols: p.symbolLookup}
	client.Environment = p.environmentOf(ctx, of, d, client, true)
	client.Clock = p.clockAt(hostsIn(profile, client.Environment))
	var filter account.Filter
	if scope.Symbol != "" {
		filter = account.Filter{Symbols: []string{scope.Symbol}, HasSymbol: scope.HasSymbol}
	}
	return client.CancelOpen(ctx, filter)
}
