package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// checkTimeout leaves time to store a credential before the caller's request ends.
const checkTimeout = 8 * time.Second

// Exchanges implements [secrets.Exchanges].
type Exchanges struct {
	*exchangekey.Store
	Risk       *risk.Controls
	Orders     *gateway.Path
	Policies   *policy.Store
	Leadership Leadership
	Clock      func() time.Time
}

// ForgetAccount deletes what the limits know about the account of a deleted credential.
func (s Exchanges) ForgetAccount(ctx context.Context, h credential.Handle) error {
	return s.Risk.Accounts.Forget(ctx, h)
}

// Checkable implements [keycheck.Exchanges].
func (s Exchanges) Checkable(ctx context.Context) (handles []credential.Handle, _ error) {
	all, err := s.ListWithHosts(ctx)
	for _, one := range all {
		if len(one.Profile.Account.Key) > 0 {
			handles = append(handles, one.Handle)
		}
	}
	return handles, err
}

// ExchangeOf implements [keycheck.Exchanges].
func (s Exchanges) ExchangeOf(ctx context.Context, h credential.Handle) (keycheck.Exchange, error) {
	d, err := s.Destination(ctx, h)
	if err != nil {
		return keycheck.Exchange{}, err
	}
	return keycheck.Exchange{
		Revision: d.Revision, Title: d.Profile.Title, HasHosts: len(d.Profile.Hosts) > 0, NeedsPerson: d.Profile.NeedsPerson(),
		Try: func(ctx context.Context, key credential.Values, usual string) (keycheck.KeyCheck, error) {
			return s.try(ctx, h, d, key, usual)
		},
	}, nil
}

func (s Exchanges) try(
	ctx context.Context, h credential.Handle, d exchangekey.Destination, values credential.Values, usual string,
) (_ keycheck.KeyCheck, err error) {
	if len(d.Profile.Account.Key) == 0 {
		return keycheck.KeyCheck{}, fmt.Errorf("%w: its profile is %s", keycheck.ErrNoCheck, d.Profile.Name)
	}
	var key *secretfield.Fields
	if values != nil {
		if key, err = exchangekey.Parse(d.Profile, values); err != nil {
			return keycheck.KeyCheck{}, err
		}
		defer key.Wipe()
	} else if s.Leadership.isForLeader(d.Profile) {
		return keycheck.KeyCheck{}, s.Leadership.notLeaderError(ctx, d.Profile.Title)
	}
	timeout := checkTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	environment, rights, err := s.Orders.TryKey(limited, h, d.Profile, key, d.Environment)
	// Each environment rejects the keys of the others. So the usual one decides, and if that is unknown, all must reject a new key.
	for i := 0; i < len(d.Profile.Environments) && err != nil && key != nil && d.Environment == nil; i++ {
		if other := &d.Profile.Environments[i]; other != environment &&
			(other.Name == usual || usual == "" && errors.Is(err, accountspec.ErrKeyRejected)) {
			if _, found, failed := s.Orders.TryKey(limited, h, d.Profile, key, other); !errors.Is(failed, errors.ErrUnsupported) {
				environment, rights, err = other, found, failed
			}
		}
	}
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return keycheck.KeyCheck{}, fmt.Errorf("%w: its profile is %s", keycheck.ErrNoCheck, d.Profile.Name)
	case err != nil:
		failure := keycheck.NewFailure(s.Clock(), err.Error())
		failure.IsUnclear = !errors.Is(err, accountspec.ErrKeyRejected)
		return keycheck.KeyCheck{Failure: failure}, ctx.Err()
	}
	return keycheck.KeyCheck{
		Credential: h, Accepted: s.Clock().UTC(), Environment: cmp.Or(environment, &wire.Environment{}).Name, Rights: keycheck.KeyRights(rights),
	}, nil
}

// DuplicateKeyWarnings returns a warning for each other credential with the same API key. It names only those that the caller may read.
func (s Exchanges) DuplicateKeyWarnings(ctx context.Context, stored credential.Credential, values credential.Values) (warnings []string) {
	const consequence = "limits and halts apply to one name, so those of %s do not cover orders with %s"
	duplicates, err := s.WithSameKey(ctx, stored, values)
	if err != nil { // the credential is stored, so the request must not fail
		rpc.PipelineOf(ctx).Logger.Error("cannot compare an API key with those of other credentials", "credential", stored.Handle, "error", err)
		return []string{"cannot check whether another credential has the same API key"}
	}
	hasUnnamed := false
	for _, other := range duplicates {
		if !rpc.Permits(ctx, policy.CredentialRead, other.Resource()) {
			hasUnnamed = true
			continue
		}
		warnings = append(warnings, fmt.Sprintf("the credential %s has the same API key; "+consequence, other, other, stored.Handle))
	}
	if hasUnnamed {
		warnings = append(warnings, fmt.Sprintf("a credential that you may not read has the same API key; "+consequence,
			"that credential", stored.Handle))
	}
	return warnings
}

// LoginWarnings says that a new version of a credential works only after a person has logged in, if that is so.
func (s Exchanges) LoginWarnings(ctx context.Context, stored credential.Credential) []string {
	if p, err := s.Profiles().Find(ctx, profile.Pin(stored.Pin())); err == nil && p.NeedsPerson() {
		return []string{
			fmt.Sprintf("this version works only after a person has logged in at %s: run warder credential login %s", p.Title, stored.Handle),
		}
	}
	return nil
}

// SignsWithSecret reports whether a signed request may have contained the credential's secret.
func (s Exchanges) SignsWithSecret(ctx context.Context, h credential.Handle) bool {
	p, err := s.Profile(ctx, h)
	return err != nil || slices.ContainsFunc(p.Schemes, func(s broker.Scheme) bool { return s.ContainsSecret })
}
