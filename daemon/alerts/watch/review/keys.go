package review

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// maxKeys bounds the remembered keys of an account.
const maxKeys = 500

// CheckKey asks the exchange whether it accepts a stored key. The errors are those of [account.Client.CheckKey].
func (r *Reviewer) CheckKey(ctx context.Context, of credential.Handle) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	client, err := r.cfg.Open(ctx, of)
	if err == nil {
		_, err = client.CheckKey(ctx)
	}
	return err
}

// DeadKey returns the finding about a key that the exchange rejects.
func DeadKey(of credential.Handle, proof string, now time.Time) detect.Finding {
	return detect.Finding{Kind: detect.DeadKey, Credential: of.String(), Time: now, Summary: fmt.Sprintf(
		`The exchange rejects the key in %s, so its bots can neither enter nor exit. Look after open positions at the exchange. `+
			`Check the key's rights and allowed addresses there, or store a new key with "warder credential rotate %[1]s". Seen: %s`, of, proof)}
}

func (v *review) readKeys(ctx context.Context) error {
	known := &v.known
	keys, err := v.client.Keys(ctx)
	switch {
	case errors.Is(err, account.ErrNoAccess) && known.KeysRead.IsZero(): // such as the key of a sub-account
		return nil
	case err != nil:
		return err
	case len(keys) > maxKeys:
		return fmt.Errorf("there are more than %d", maxKeys)
	}
	var ids, added []string
	for _, key := range keys {
		if ids = append(ids, key.ID); !slices.Contains(known.Keys, key.ID) {
			added = append(added, key.Name)
		}
	}
	if len(added) > 0 && !known.KeysRead.IsZero() {
		v.report(detect.KeyChange, "The account of %s has the new API key %q%s; it had %d before.", v.account.Credential, added[0], detect.AndMore(len(added)), len(known.Keys))
	}
	known.Keys, known.KeysRead = ids, v.now
	return nil
}

func (v *review) readRights(ctx context.Context) error {
	known := &v.known
	isSameKey := known.KeyStored.Equal(v.account.KeyStored)
	if isSameKey && known.Rights == (trade.KeyRights{}) { // the exchange does not tell them
		return nil
	}
	rights, err := v.client.CheckKey(ctx)
	if err != nil {
		return err
	}
	if isSameKey && rights == (trade.KeyRights{}) {
		return errors.New("the exchange no longer tells them")
	}
	if gains := gainedRights(known.Rights, rights); isSameKey && len(gains) > 0 {
		v.report(detect.KeyChange, "The key in %s has new rights at the exchange: %s.", v.account.Credential, strings.Join(gains, "; "))
	}
	known.Rights, known.KeyStored = rights, v.account.KeyStored
	return nil
}

// gainedRights describes what a key can do that it could not do before.
func gainedRights(before, after trade.KeyRights) (gains []string) {
	if after.MayWithdraw && !before.MayWithdraw {
		gains = append(gains, "it may withdraw")
	}
	if added := addedItems(before.Permissions, after.Permissions); added != "" && added != "read-only" {
		gains = append(gains, "it has the permissions "+added)
	}
	if added := addedItems(before.Addresses, after.Addresses); added != "" && before.Addresses != "any" {
		gains = append(gains, "it works from these addresses: "+added)
	}
	return gains
}

// addedItems compares two lists of [trade.KeyRights].
func addedItems(before, after string) string {
	old := strings.Split(before, ", ")
	return strings.Join(slices.DeleteFunc(strings.Split(after, ", "), func(item string) bool { return slices.Contains(old, item) }), ", ")
}
