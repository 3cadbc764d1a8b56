package trading

import (
	"context"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/sameaccount"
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
	return sameaccount.WalletAddress(values), nil
}

// identify is [sameaccount.Finder.Identify].
func (k accountKeys) identify(ctx context.Context, of credential.Handle) (string, error) {
	client, err := k.Orders.Account(ctx, of)
	if err != nil {
		return "", err
	}
	return sameaccount.Name(ctx, client, func(ctx context.Context) (string, error) { return k.AccountID(ctx, of) })
}
