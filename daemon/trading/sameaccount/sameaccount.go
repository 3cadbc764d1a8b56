// Package sameaccount finds credentials that are keys of one account. Each credential has a book of its own, so the bots of a dedicated
// one would take the other's coins for theirs. A [Finder] refuses such limits, and reports those that exist.
package sameaccount

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
)

const (
	// Interval is how often a node compares the accounts. It asks the exchange only once for each key.
	Interval = 30 * time.Second
	// accountRetry is for how long the regular comparison does not repeat a failed request.
	accountRetry = 5 * time.Minute
	// MaxIdentifying bounds the time for the requests of one comparison, and concurrentIdentifying their number at one time.
	MaxIdentifying        = 5 * time.Second
	concurrentIdentifying = 4

	anyCoin = "*"
	// remedy ends each message. It must name no credential.
	remedy = `add both bots to one credential with "warder bot add --credential", or give each a subaccount`
)

// Finder finds the credentials that share an account. It is safe for concurrent use.
type Finder struct {
	Controls    *risk.Controls
	Credentials *exchangekey.Store
	// Identify asks the exchange for a name that exactly the keys of one account share. It returns "" if the exchange does not say.
	Identify func(context.Context, credential.Handle) (string, error)
	// Permits reports whether a handler's caller may act on a resource, and Release is called before a handler waits for the exchange.
	Permits func(context.Context, policy.Action, policy.Resource) bool
	Release func(context.Context)

	mu    sync.Mutex
	names map[credential.Handle]accountName
	found []sharedAccount // by the last regular comparison
}

// accountName is the result of Identify for one key.
type accountName struct {
	revision uint64
	name     string
	failed   time.Time // zero after an answer
}

// limitedKey is a credential with limits.
type limitedKey struct {
	credential.Handle
	exchangekey.Destination
	isDedicated bool
	// coins are those that its bots trade in spot markets, and cash those with which they pay.
	coins, cash []string
}

// sharedAccount says that the bots of a dedicated credential can sell coins of another credential's bots.
type sharedAccount struct {
	dedicated, other *limitedKey
	coins            []string
}

func newLimitedKey(of credential.Handle, d exchangekey.Destination, limits []risk.Limit) *limitedKey {
	k := &limitedKey{Handle: of, Destination: d, isDedicated: bot.IsDedicated(limits)}
	tradesCoins := func(l risk.Limit) bool {
		return len(l.Markets) == 0 || slices.Contains(l.Markets, trade.Spot) || slices.Contains(l.Markets, trade.Margin)
	}
	if at := slices.IndexFunc(limits, func(l risk.Limit) bool { return l.Identity == identity.Principal{} }); at >= 0 {
		if shared := limits[at]; len(shared.Symbols) > 0 || !tradesCoins(shared) { // it applies to all bots
			limits = limits[at : at+1]
		}
	}
	for _, l := range limits {
		if !tradesCoins(l) {
			continue
		}
		if len(l.Symbols) == 0 {
			k.coins = append(k.coins, anyCoin)
		}
		for _, name := range l.Symbols {
			switch pair := symbol.ParseEntry(name); {
			case pair.IsContract:
			case pair.IsPattern():
				k.coins, k.cash = append(k.coins, anyCoin), append(k.cash, pair.Quote)
			default:
				k.coins, k.cash = append(k.coins, d.Profile.AssetOf(name)), append(k.cash, pair.Quote)
			}
		}
	}
	return k
}

// takes returns the coins of another credential that this one's bots could sell, if both were keys of one account.
func (k *limitedKey) takes(other *limitedKey) (coins []string) {
	if !k.isDedicated || k.Handle == other.Handle || k.Profile.Name != other.Profile.Name {
		return nil
	}
	if slices.Contains(k.coins, anyCoin) {
		coins = slices.Clone(other.coins)
	}
	for _, coin := range k.coins {
		if slices.Contains(other.coins, anyCoin) || slices.Contains(other.coins, coin) || slices.Contains(other.cash, coin) {
			coins = append(coins, coin)
		}
	}
	slices.Sort(coins)
	return slices.Compact(coins)
}

// limitedKeys returns the credentials that have limits. It returns none if no limit is dedicated, unless isAnyDedicated is set.
func (s *Finder) limitedKeys(ctx context.Context, isAnyDedicated bool) (keys []*limitedKey, limits map[credential.Handle][]risk.Limit, err error) {
	all, err := s.Controls.Limits.All(ctx)
	if err != nil || !isAnyDedicated && !bot.IsDedicated(all) {
		return nil, nil, err
	}
	limits = map[credential.Handle][]risk.Limit{}
	for _, l := range all {
		limits[l.Credential] = append(limits[l.Credential], l)
	}
	for of, own := range limits {
		if d, err := s.Credentials.Destination(ctx, of); err == nil { // a limit can outlive its credential
			keys = append(keys, newLimitedKey(of, d, own))
		}
	}
	slices.SortFunc(keys, func(a, b *limitedKey) int { return strings.Compare(a.String(), b.String()) })
	return keys, limits, nil
}

// nameOf returns the name of a key's account. A failure counts until it is older than retry.
func (s *Finder) nameOf(ctx context.Context, k *limitedKey, retry time.Duration) (string, error) {
	s.mu.Lock()
	known, isKnown := s.names[k.Handle]
	s.mu.Unlock()
	if isKnown && known.revision == k.Revision && (known.failed.IsZero() || time.Since(known.failed) < retry) {
		return known.name, nil
	}
	if err := ctx.Err(); err != nil { // the next comparison asks
		return "", err
	}
	name, err := s.Identify(ctx, k.Handle)
	known = accountName{revision: k.Revision, name: name}
	if err != nil {
		known.failed = time.Now()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[credential.Handle]accountName{}
	}
	s.names[k.Handle] = known
	return name, err
}

// confirm keeps the pairs whose keys belong to one account. names has the accounts that the caller knows already.
func (s *Finder) confirm(ctx context.Context, pairs []sharedAccount, names map[*limitedKey]string, retry time.Duration) []sharedAccount {
	ctx, cancel := context.WithTimeout(ctx, MaxIdentifying)
	defer cancel()
	var unnamed []*limitedKey
	for _, p := range pairs {
		for _, k := range []*limitedKey{p.dedicated, p.other} {
			if _, isListed := names[k]; !isListed {
				names[k], unnamed = "", append(unnamed, k)
			}
		}
	}
	var asking errgroup.Group
	asking.SetLimit(concurrentIdentifying)
	answers := make([]string, len(unnamed))
	for i, k := range unnamed {
		asking.Go(func() (err error) {
			answers[i], err = s.nameOf(ctx, k, retry)
			return err
		})
	}
	_ = asking.Wait() // a key that does not work stops no other; the regular comparison tries it again
	for i, k := range unnamed {
		names[k] = answers[i]
	}
	return slices.DeleteFunc(pairs, func(p sharedAccount) bool { return names[p.dedicated] == "" || names[p.dedicated] != names[p.other] })
}

// overlaps returns the pairs of a key with others, in both directions, that would share coins in one account.
func overlaps(k *limitedKey, others []*limitedKey) (pairs []sharedAccount) {
	for _, other := range others {
		for _, p := range []sharedAccount{{k, other, k.takes(other)}, {other, k, other.takes(k)}} {
			if len(p.coins) > 0 {
				pairs = append(pairs, p)
			}
		}
	}
	return pairs
}

// CheckLimit refuses a limit under which one credential's bots could newly sell the coins of another's. identify names the account of a
// key that is not stored yet; otherwise it is nil. ctx is a handler's context.
func (s *Finder) CheckLimit(ctx context.Context, l risk.Limit, profile *broker.Profile, identify func(context.Context) (string, error)) (warnings []string, err error) {
	keys, limits, err := s.limitedKeys(ctx, l.Dedicated)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	stored, d := limits[l.Credential], exchangekey.Destination{Profile: profile}
	if len(stored) == 0 && len(l.Symbols) == 0 && !l.Dedicated { // such a first limit only restricts
		return nil, nil
	}
	if identify == nil {
		if d, err = s.Credentials.Destination(ctx, l.Credential); err != nil {
			return nil, err
		}
	}
	before := newLimitedKey(l.Credential, d, stored)
	after := newLimitedKey(l.Credential, d, append(slices.DeleteFunc(stored, func(other risk.Limit) bool { return other.Identity == l.Identity }), l))
	pairs := slices.DeleteFunc(overlaps(after, keys), func(p sharedAccount) bool {
		earlier := p.dedicated.takes(before)
		if p.dedicated == after {
			earlier = before.takes(p.other)
		}
		return slices.Contains(earlier, anyCoin) || !slices.ContainsFunc(p.coins, func(coin string) bool { return !slices.Contains(earlier, coin) })
	})
	if len(pairs) == 0 {
		return nil, nil
	}
	if identify == nil {
		identify = func(ctx context.Context) (string, error) { return s.nameOf(ctx, after, 0) }
	}
	s.Release(ctx) // the exchange may be slow
	asking, cancel := context.WithTimeout(ctx, MaxIdentifying)
	defer cancel()
	name, err := bot.Patiently(asking, 2, identify) // a client waits five seconds for a plan
	if err != nil {                                 // a limit must be changeable while the exchange is down
		return []string{fmt.Sprintf(`Warder cannot read which account the key belongs to (%s); if another credential has the same one, "warder status" will say so`,
			strings.ToValidUTF8(err.Error(), "?"))}, nil
	}
	if name == "" {
		return nil, nil
	}
	if pairs = s.confirm(ctx, pairs, map[*limitedKey]string{after: name}, Interval); len(pairs) > 0 {
		return nil, fmt.Errorf("%w: %s", risk.ErrInvalid, s.describe(ctx, pairs[0], l.Credential, "could"))
	}
	return nil, nil
}

// describe explains the pair to someone who may see one of its credentials. It says of the other only what the caller may read.
func (s *Finder) describe(ctx context.Context, p sharedAccount, of credential.Handle, can string) string {
	other := p.other
	if other.Handle == of {
		other = p.dedicated
	}
	if !s.Permits(ctx, policy.CredentialRead, other.Resource()) || !s.Permits(ctx, policy.LimitRead, other.Resource()) {
		return fmt.Sprintf("%s is a key of the same account as a credential that you may not read, and with a dedicated account "+
			"one's bots %s sell the other's coins; %s", of, can, remedy)
	}
	coins := strings.Join(p.coins, ", ")
	if slices.Contains(p.coins, anyCoin) {
		coins = "coins"
	}
	return fmt.Sprintf("%s and %s are keys of the same account, and with a dedicated account the bots of %[1]s %[3]s sell the %s of %[2]s; %[5]s",
		p.dedicated.Handle, p.other.Handle, can, coins, remedy)
}

// Compare finds the stored limits that share coins, for the status.
func (s *Finder) Compare(ctx context.Context) error {
	keys, _, err := s.limitedKeys(ctx, false)
	if err != nil {
		return err
	}
	var pairs []sharedAccount
	for i, k := range keys {
		pairs = append(pairs, overlaps(k, keys[i+1:])...)
	}
	pairs = s.confirm(ctx, pairs, map[*limitedKey]string{}, accountRetry)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found = pairs
	maps.DeleteFunc(s.names, func(of credential.Handle, _ accountName) bool {
		return !slices.ContainsFunc(keys, func(k *limitedKey) bool { return k.Handle == of })
	})
	return nil
}

// Warnings describes the last comparison's pairs, once each, if the caller may read the limits of one side.
func (s *Finder) Warnings(ctx context.Context) (warnings []string) {
	s.mu.Lock()
	pairs := s.found
	s.mu.Unlock()
	for i, p := range pairs {
		if i > 0 && pairs[i-1].dedicated == p.other && pairs[i-1].other == p.dedicated {
			continue
		}
		if s.Permits(ctx, policy.LimitRead, p.dedicated.Resource()) {
			warnings = append(warnings, s.describe(ctx, p, p.dedicated.Handle, "can"))
		} else if s.Permits(ctx, policy.LimitRead, p.other.Resource()) {
			warnings = append(warnings, s.describe(ctx, p, p.other.Handle, "can"))
		}
	}
	return warnings
}

// Check describes the first credential with which one shares coins now, or returns "".
func (s *Finder) Check(ctx context.Context, of credential.Handle) (string, error) {
	keys, _, err := s.limitedKeys(ctx, false)
	at := slices.IndexFunc(keys, func(k *limitedKey) bool { return k.Handle == of })
	if at < 0 {
		return "", err
	}
	if pairs := s.confirm(ctx, overlaps(keys[at], keys), map[*limitedKey]string{}, Interval); len(pairs) > 0 {
		return s.describe(ctx, pairs[0], of, "can"), nil
	}
	return "", nil
}

// WalletAddress returns the public address of the account for which a wallet's key trades.
func WalletAddress(values credential.Values) string {
	return strings.ToLower(string(values["api_key"].Reveal()))
}

// IdentifyNewKey is [Finder.Identify] for a key that is not stored. It returns nil if there are no values.
func IdentifyNewKey(client account.Client, values credential.Values) func(context.Context) (string, error) {
	if len(values) == 0 {
		return nil
	}
	readID := func(ctx context.Context) (string, error) {
		if client.Profile.UsesWallet() {
			return WalletAddress(values), nil
		}
		return client.AccountID(ctx)
	}
	return func(ctx context.Context) (string, error) { return Name(ctx, client, readID) }
}

// Name adds the environment to an account's ID, because a demo account can have the ID of the real one.
func Name(ctx context.Context, client account.Client, readID func(context.Context) (string, error)) (string, error) {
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
