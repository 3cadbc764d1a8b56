package brokerlogin

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/loginspec"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// AuthorizationTime is how long a person has to log in with a browser.
const AuthorizationTime = 15 * time.Minute

// Authorization is what a person needs to log in with a browser.
type Authorization struct {
	URL, RedirectURL string
	State            string // that the browser brings back
}

// firstLogin returns the login by a credential's first recipe.
func (k *Keeper) firstLogin(ctx context.Context, of credential.Handle) (*login, error) {
	k.catchUp(ctx)
	return kvread.View(ctx, k.cfg.DB, func(tx *kv.Tx) (*login, error) {
		key, err := k.cfg.Credentials.ActiveKey(tx, of)
		if err != nil {
			return nil, err
		}
		if len(key.Profile.Logins) == 0 {
			return nil, fmt.Errorf("%w: %s needs no login, because the profile %s uses the stored fields directly", ErrInvalid, of, key.Profile.Name)
		}
		return readLogin(tx, of, key, &key.Profile.Logins[0], cmp.Or(key.Environment, key.Profile.DefaultEnvironment()))
	})
}

// AwaitsFirstLogin reports whether nobody has logged in with a credential's active version yet.
func (k *Keeper) AwaitsFirstLogin(ctx context.Context, of credential.Handle) bool {
	l, err := k.firstLogin(ctx, of)
	return err == nil && !l.isStored
}

// Begin begins a login. If that needs a person, Begin stores nothing and returns what the caller by needs for [Keeper.Finish].
// Otherwise it logs in, and returns nil. An empty redirect means the profile's.
func (k *Keeper) Begin(ctx context.Context, of credential.Handle, by, redirect string) (*Authorization, error) {
	l, err := k.firstLogin(ctx, of)
	if err != nil {
		return nil, err
	}
	if !l.NeedsPerson {
		if redirect != "" {
			return nil, fmt.Errorf("%w: %s needs no browser, so leave out the redirect URL", ErrInvalid, of)
		}
		return nil, k.logIn(ctx, l, nil)
	}
	redirect = cmp.Or(redirect, l.recipe.RedirectURL)
	if err := loginspec.CheckRedirectURL(redirect); err != nil {
		return nil, fmt.Errorf("%w: redirect URL: %w", ErrInvalid, err)
	}
	state, verifier, err := k.deriveState(l, by, redirect, fmt.Sprintf("%d-%s", k.cfg.Clock().Add(AuthorizationTime).Unix(), rand.Text()))
	if err != nil {
		return nil, err
	}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(verifier)}
	for name, value := range l.recipe.Params {
		options = append(options, oauth2.SetAuthURLParam(name, value))
	}
	config := oauth2.Config{ClientID: l.key.Fields.ClientID(), Endpoint: oauth2.Endpoint{AuthURL: l.recipe.AuthorizeURL}, RedirectURL: redirect, Scopes: l.recipe.Scopes}
	return &Authorization{URL: config.AuthCodeURL(state, options...), RedirectURL: redirect, State: state}, nil
}

// deriveState returns the state and the PKCE verifier of an authorization. Any node can derive both again, and only nodes know the verifier.
//
//	state = expiry in seconds since 1970 "-" random text "-" MAC of these, the key, the caller and the redirect URL
func (k *Keeper) deriveState(l *login, by, redirect, start string) (state, verifier string, err error) {
	key, err := k.cfg.DeriveKey()
	derive := func(purpose string) string {
		mac := hmac.New(sha256.New, key[:])
		fmt.Fprintf(mac, "%q", []string{purpose, l.Credential.String(), l.KeyID, l.Host, by, redirect, start})
		return hex.EncodeToString(mac.Sum(nil))
	}
	return start + "-" + derive("state")[:32], derive("verifier"), err
}

// Finish exchanges the code that the browser has brought back, and stores the login in place of any earlier one.
func (k *Keeper) Finish(ctx context.Context, of credential.Handle, by, redirect, state, code string) error {
	l, err := k.firstLogin(ctx, of)
	if err != nil {
		return err
	}
	redirect = cmp.Or(redirect, l.recipe.RedirectURL)
	want, verifier, err := k.deriveState(l, by, redirect, state[:max(0, strings.LastIndexByte(state, '-'))])
	if err != nil {
		return err
	}
	if !l.NeedsPerson || !hmac.Equal([]byte(state), []byte(want)) {
		return fmt.Errorf("%w: the address does not belong to a login that you have begun for this key; run warder credential login %s again", ErrInvalid, of)
	}
	expiry, _, _ := strings.Cut(state, "-")
	if seconds, _ := strconv.ParseInt(expiry, 10, 64); k.cfg.Clock().Unix() > seconds { // a node has written the number
		return fmt.Errorf("%w: the login began more than %.0f minutes ago; run warder credential login %s again", ErrInvalid, AuthorizationTime.Minutes(), of)
	}
	return k.logIn(ctx, l, url.Values{"code": {code}, "redirect_uri": {redirect}, "code_verifier": {verifier}})
}

// logIn gets tokens, and replaces the login. After a failure, the earlier login stays.
func (k *Keeper) logIn(ctx context.Context, l *login, more url.Values) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exchangeTimeout+claimTimeout) // the broker may end the earlier login
	defer cancel()
	a := k.exchange(ctx, l.Credential, stepLogIn, l.recipe.Begin(l.environment, l.key.Fields, more))
	defer k.recordOutcome(ctx, l.Credential, stepLogIn, a)
	if err := a.err(); err != nil {
		return err
	}
	fresh := record{loginID: l.loginID, Environment: l.environment.Name, KeyID: l.KeyID, NeedsPerson: l.NeedsPerson}
	fresh.accept(a.TokenAnswer, a.sent)
	stored, err := k.insist(ctx, &fresh, func(l *login) bool {
		isNews := l.Serial != fresh.Serial
		l.record = fresh
		return isNews
	})
	if err != nil {
		return fmt.Errorf("%w: the cluster could not store the tokens; see warder status", errFailed)
	} else if stored == nil {
		return fmt.Errorf("%w: %s has changed meanwhile", errFailed, l.Credential)
	}
	_, err = k.delete(ctx, l.Credential, func(r record) bool { return r.IsRefused }) // the other recipes may try again
	return err
}

// End deletes a credential's tokens, and reports whether it had any. It does not revoke them at the broker.
func (k *Keeper) End(ctx context.Context, of credential.Handle) (hadLogin bool, err error) {
	if _, err := k.firstLogin(ctx, of); err != nil {
		return false, err
	}
	return k.delete(ctx, of, func(record) bool { return true })
}

func (k *Keeper) delete(ctx context.Context, of credential.Handle, matches func(record) bool) (found bool, err error) {
	err = k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		records, err := kvjson.List[record](tx, prefixOf(of))
		found = false
		for _, r := range records {
			if matches(r) {
				tx.Delete(r.key())
				found = true
			}
		}
		return err
	})
	return found, err
}
