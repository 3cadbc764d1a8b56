package gateway

import (
	"cmp"
	"context"
	"errors"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// Client is [Path.Account] for an account whose key need not be stored. Without an environment, it uses the default one.
func (p *Path) Client(of Account, in *wire.Environment) account.Client {
	return account.Client{
		Profile: of.Profile, Environment: cmp.Or(in, of.Profile.DefaultEnvironment()), Send: p.Reader(of), Clock: p.clockAt(hostsIn(of.Profile, in)), Symbols: p.symbolLookup,
	}
}

// CheckKey sends a harmless request with an account's key, and returns the environment that has accepted it. Without an environment, it
// tries the default one, and then all others. The error is [account.ErrUnsupported] if the profile has no such request.
func (p *Path) CheckKey(ctx context.Context, of Account, in *wire.Environment) (*wire.Environment, trade.KeyRights, error) {
	client := p.Client(of, in)
	if of.Profile.NeedsPerson() && (of.Key != nil || p.cfg.Logins.AwaitsFirstLogin(ctx, of.Credential)) {
		return client.Environment, trade.KeyRights{}, account.ErrUnsupported
	}
	rights, err := client.CheckKey(ctx)
	if err != nil && in == nil && len(of.Profile.Environments) > 1 && !errors.Is(err, account.ErrUnsupported) {
		if found := findEnvironment(ctx, client, client.Environment, nil); found != nil {
			client.Environment = found
			rights, err = client.CheckKey(ctx)
		}
	}
	return client.Environment, rights, err
}

// TryKey is [Path.CheckKey] for package rotation, which knows neither accounts nor their errors.
func (p *Path) TryKey(ctx context.Context, of credential.Handle, profile *broker.Profile, key *secretfield.Fields, in *wire.Environment) (*wire.Environment, trade.KeyRights, error) {
	environment, rights, err := p.CheckKey(ctx, Account{Credential: of, Profile: profile, Key: key}, in)
	if errors.Is(err, account.ErrUnsupported) {
		err = errors.ErrUnsupported
	}
	return environment, rights, err
}
