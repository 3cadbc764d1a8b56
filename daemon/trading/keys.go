package trading

import (
	"cmp"
	"context"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// accountKeys tells the ledger which account a credential's key belongs to.
type accountKeys struct{ *Trading }

func (k accountKeys) Revision(ctx context.Context, of credential.Handle) (uint64, error) {
	d, err := k.credentials.Destination(ctx, of)
	return d.Revision, err
}

func (k accountKeys) AccountID(ctx context.Context, of credential.Handle) (string, error) {
	client, err := k.Orders.Account(ctx, of)
	if err != nil {
		return "", err
	}
	if !client.Profile.UsesWallet() {
		return client.AccountID(ctx)
	}
	values, _, err := k.credentials.Reveal(ctx, of, 0, time.Time{})
	if err != nil {
		return "", err
	}
	defer values.Wipe()
	return walletAddress(values), nil
}

// walletAddress returns the public address of the account for which a wallet's key trades.
func walletAddress(values credential.Values) string {
	return strings.ToLower(string(values["api_key"].Reveal()))
}

// identify is [SameAccounts.Identify].
func (k accountKeys) identify(ctx context.Context, of credential.Handle) (string, error) {
	client, err := k.Orders.Account(ctx, of)
	if err != nil {
		return "", err
	}
	return nameAccount(ctx, client, func(ctx context.Context) (string, error) { return k.AccountID(ctx, of) })
}

// identifyNewKey is [SameAccounts.Identify] for a key that is not stored. It returns nil if there are no values.
func identifyNewKey(client account.Client, values credential.Values) func(context.Context) (string, error) {
	if len(values) == 0 {
		return nil
	}
	readID := func(ctx context.Context) (string, error) {
		if client.Profile.UsesWallet() {
			return walletAddress(values), nil
		}
		return client.AccountID(ctx)
	}
	return func(ctx context.Context) (string, error) { return nameAccount(ctx, client, readID) }
}

// nameAccount adds the environment to an account's ID, because a demo account can have the ID of the real one.
func nameAccount(ctx context.Context, client account.Client, readID func(context.Context) (string, error)) (string, error) {
	if client.Profile.UsesWallet() { // anyone can store an address
		if _, err := client.CheckKey(ctx); err != nil {
			return "", err
		}
	}
	id, err := readID(ctx)
	if in := cmp.Or(client.Environment, client.Profile.DefaultEnvironment()); in != nil && id != "" {
		id = in.Name + " " + id
	}
	return id, err
}
