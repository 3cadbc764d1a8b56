package selector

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

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
)

const (
	// MaxSymbolSearch is how long a command waits for brokers to say whether they have a symbol. The halt or limit is in force by then.
	MaxSymbolSearch = 2 * time.Second
	// maxSearchedSymbols is how many new symbols of a limit are looked for. Some brokers need a request for each.
	maxSearchedSymbols = 20
	maxSearchesAtOnce  = 4
)

// marketsOf returns the markets with prices in a credential's environment, spot first. Empty kinds select all.
func (r Resolver) marketsOf(ctx context.Context, of credential.Handle, kinds []trade.MarketKind) (found []*trade.Market) {
	d, err := r.Credentials.Destination(ctx, of)
	if err != nil {
		return nil
	}
	environment := cmp.Or(d.Environment, d.Profile.DefaultEnvironment(), &wire.Environment{Hosts: d.Profile.Hosts})
	for _, kind := range trade.MarketKinds() {
		for _, name := range slices.Sorted(maps.Keys(d.Profile.Markets)) {
			if m := d.Profile.MarketIn(environment, name); m != nil && m.Kind == kind && (len(kinds) == 0 || slices.Contains(kinds, kind)) {
				found = append(found, m)
			}
		}
	}
	return found
}

// MatchHaltedSymbol returns the names that the symbol of a stored halt has in limits or at brokers. If it cannot tell, it returns a warning.
// If the symbol is known to match nothing, it returns an error.
func (r Resolver) MatchHaltedSymbol(ctx context.Context, scope risk.Scope, credentials []Credential) (names, warnings []string, err error) {
	allowed, isComplete := r.allowedSymbols(scope.Identity, credentials)
	if names = slices.DeleteFunc(slices.Clone(allowed), func(name string) bool { return !scope.HasSymbol(name) }); len(names) > 0 {
		return names, nil, nil
	}
	found := r.findAtBrokers(ctx, scope, credentials)
	hint := spelling.Hint(cmp.Or(symbol.Nearest(scope.Symbol, allowed), found.Nearest))
	switch {
	case len(found.Names) > 0 && isComplete:
		return found.Names, []string{"the limits do not allow " + scope.Symbol + ", so the halt stops no further orders" + hint}, nil
	case len(found.Names) > 0:
		return found.Names, nil, nil
	case found.IsAbsent || isComplete:
		where := "the exchanges list"
		if !found.IsAbsent {
			where = "the limits allow"
		}
		return nil, nil, fmt.Errorf("%w: %s no symbol %s, so its halt is stored, but stops nothing%s", ErrNoMatch, where, scope.Symbol, hint)
	}
	return nil, []string{"Warder cannot confirm that an exchange lists " + scope.Symbol + ", so check its spelling" + hint}, nil
}

// SuspectSymbol reports whether a symbol without positions and orders is probably not the one that the caller means. isRepeat means that
// the scope was halted before, so an earlier call may have closed a position that no limit lists.
func (r Resolver) SuspectSymbol(ctx context.Context, scope risk.Scope, credentials []Credential, isRepeat bool) (hint string, isWrong bool) {
	allowed, isComplete := r.allowedSymbols(scope.Identity, credentials)
	if slices.ContainsFunc(allowed, scope.HasSymbol) {
		return "", false
	}
	if nearest := symbol.Nearest(scope.Symbol, allowed); nearest != "" {
		return spelling.Hint(nearest), true
	}
	found := r.findAtBrokers(ctx, scope, credentials)
	if len(found.Names) > 0 {
		return "", isComplete && !isRepeat
	}
	return spelling.Hint(found.Nearest), found.IsAbsent || !isRepeat
}

// allowedSymbols returns the symbols that the credentials' limits list. isComplete means that no other symbol can be traded.
// If who is not zero, the limits of other identities do not count.
func (r Resolver) allowedSymbols(who identity.Principal, credentials []Credential) (allowed []string, isComplete bool) {
	isComplete = len(credentials) > 0
	for _, c := range credentials {
		isRestricted := false
		for _, l := range r.Controls.Rules.LimitsOf(c.Handle) {
			appliesToAll := l.Identity == identity.Principal{} || l.Identity == who
			if appliesToAll || who == (identity.Principal{}) {
				allowed = append(allowed, slices.DeleteFunc(slices.Clone(l.Symbols), symbol.IsPattern)...)
			}
			isRestricted = isRestricted || appliesToAll && len(l.Symbols) > 0 && !l.HasPattern()
		}
		isComplete = isComplete && isRestricted
	}
	slices.Sort(allowed)
	return slices.Compact(allowed), isComplete
}

// findAtBrokers looks for the scope's symbol at all brokers of the credentials at once. It stops when one has it.
func (r Resolver) findAtBrokers(ctx context.Context, scope risk.Scope, credentials []Credential) market.Finding {
	ctx, stop := context.WithTimeout(ctx, MaxSymbolSearch)
	defer stop()
	var searching sync.WaitGroup
	var findings []*market.Finding
	isSearched := map[*trade.Market]bool{} // by the first market of an environment
	for _, c := range credentials {
		markets := r.marketsOf(ctx, c.Handle, nil)
		if isSearched[cmp.Or(markets...)] {
			continue
		}
		isSearched[cmp.Or(markets...)] = true
		finding := &market.Finding{}
		findings = append(findings, finding)
		searching.Go(func() {
			*finding = r.Controls.Accounts.NewDirectory(c.Handle).Find(ctx, markets, scope.Symbol, func(name string, _ trade.MarketKind) bool {
				return scope.HasSymbol(name)
			})
			if len(finding.Names) > 0 {
				stop()
			}
		})
	}
	searching.Wait()
	all := market.Finding{IsAbsent: len(findings) > 0}
	for _, f := range findings {
		all = market.Finding{Names: append(all.Names, f.Names...), IsAbsent: all.IsAbsent && f.IsAbsent, Nearest: cmp.Or(all.Nearest, f.Nearest)}
	}
	slices.Sort(all.Names)
	all.Names = slices.Compact(all.Names)
	return all
}

// SymbolWarnings names the new symbols of a limit that its broker does not list, and those that Warder cannot check.
func (r Resolver) SymbolWarnings(ctx context.Context, l, previous *risk.Limit, profile *broker.Profile) (warnings []string) {
	added := slices.DeleteFunc(slices.Clone(l.Symbols), func(name string) bool {
		return symbol.IsPattern(name) || slices.Contains(previous.Symbols, name) && slices.Equal(previous.Markets, l.Markets)
	})
	if warnings = l.PatternWarnings(previous); len(added) == 0 || !profile.SupportsTrading() {
		return warnings
	}
	ctx, stop := context.WithTimeout(ctx, MaxSymbolSearch)
	defer stop()
	directory, markets := r.Controls.Accounts.NewDirectory(l.Credential), r.marketsOf(ctx, l.Credential, l.Markets)
	findings := make([]market.Finding, len(added))
	var searching errgroup.Group
	searching.SetLimit(maxSearchesAtOnce)
	for i, entry := range added[:min(len(added), maxSearchedSymbols)] {
		searching.Go(func() error {
			pair := symbol.Parse(entry)
			findings[i] = directory.Find(ctx, markets, entry, func(name string, kind trade.MarketKind) bool {
				return pair.Matches(name, kind == trade.Futures)
			})
			return nil
		})
	}
	_ = searching.Wait() // the searches return no errors
	var unchecked []string
	for i, f := range findings {
		switch {
		case len(f.Names) > 0:
		case f.IsAbsent:
			warnings = append(warnings, profile.Title+" does not list "+added[i]+" in the allowed markets"+spelling.Hint(f.Nearest))
		case f.Nearest != "":
			warnings = append(warnings, "Warder cannot confirm that "+profile.Title+" lists "+added[i]+spelling.Hint(f.Nearest))
		default:
			unchecked = append(unchecked, added[i])
		}
	}
	if len(unchecked) > 0 {
		warnings = append(warnings, "Warder cannot confirm that "+profile.Title+" lists "+strings.Join(unchecked, ", ")+", so check the spelling")
	}
	return warnings
}
