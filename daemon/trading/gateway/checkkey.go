package gateway

import (
	"cmp"
	"context"
	"errors"

	"warder/daemon/exchange/broker"
	"warder/daemon/trading/account"
)

// CheckKey sends a harmless request with an account's key, and returns the environment that has accepted it. Without an environment, it
// tries the default one, and then all others. The error is [account.ErrUnsupported] if the profile has no such request.
func (p *Path) CheckKey(ctx context.Context, of Account, in *broker.Environment) (*broker.Environment, broker.KeyRights, error) {
	client := account.Client{Profile: of.Profile, Environment: cmp.Or(in, of.Profile.DefaultEnvironment()), Send: p.Reader(of), Clock: p.cfg.Clock}
	if of.Profile.NeedsPerson() && (of.Key != nil || p.cfg.Logins.AwaitsFirstLogin(ctx, of.Credential)) {
		return client.Environment, broker.KeyRights{}, account.ErrUnsupported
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
