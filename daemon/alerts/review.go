package alerts

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/base/attention"
	"warder/daemon/secrets/credential"
	"warder/internal/wait"
)

// maxUnreviewedWarnings bounds the lines of "warder status".
const maxUnreviewedWarnings = 5

func (w *watcher) reviewAccounts(ctx context.Context) error {
	w.step(ctx, 4*review.Interval, &w.reviewFails, func(ctx context.Context) error {
		accounts, err := w.accountsWithLimits(ctx)
		if err != nil {
			return err
		}
		return w.reviewer.ReviewAll(ctx, accounts)
	})
	wait.Wake(w.hasNews)
	return nil
}

func (w *watcher) accountsWithLimits(ctx context.Context) (accounts []review.Account, err error) {
	limits, err := w.trading.Risk.Limits.All(ctx)
	if err != nil {
		return nil, err
	}
	for i := range limits { // those of one credential follow each other
		l := &limits[i]
		if len(accounts) == 0 || accounts[len(accounts)-1].Credential != l.Credential {
			stored, err := w.credentials.Get(ctx, l.Credential)
			if errors.Is(err, credential.ErrNotFound) || err == nil && stored.ActiveVersion() == 0 {
				continue
			}
			// After another error, the review cannot open the account either, and reports that.
			accounts = append(accounts, review.Account{Credential: l.Credential, Profile: stored.Profile, KeyStored: stored.Active().Created})
		}
		a := &accounts[len(accounts)-1]
		for _, name := range l.Symbols {
			if len(a.Symbols) < review.MaxSymbols && !slices.Contains(a.Symbols, name) {
				a.Symbols = append(a.Symbols, name)
			}
		}
	}
	peers := map[string]int{}
	for _, a := range accounts {
		peers[a.Profile]++
	}
	for i := range accounts {
		accounts[i].Peers = peers[accounts[i].Profile]
	}
	return accounts, nil
}

// reviewNow reviews one account without waiting for its round.
func (w *watcher) reviewNow(ctx context.Context, of credential.Handle) error {
	accounts, err := w.accountsWithLimits(ctx)
	if at := slices.IndexFunc(accounts, func(a review.Account) bool { return a.Credential == of }); at >= 0 {
		defer wait.Wake(w.hasNews)
		return w.reviewer.ReviewNow(ctx, accounts[at])
	}
	return err
}

func (w *watcher) countUnreviewed() float64 {
	failures, _ := w.reviewer.Unreviewed(context.Background()) // a node that cannot read its records reports that as a problem of its own
	return float64(len(failures))
}

func (w *watcher) unreviewedWarnings(ctx context.Context) (warnings []attention.Condition) {
	failures, _ := w.reviewer.Unreviewed(ctx) // as in countUnreviewed
	mayRead := readableNamespaces(ctx)
	failures = slices.DeleteFunc(failures, func(f review.Failure) bool { return !mayRead(f.Credential.Namespace) })
	for i, f := range failures {
		if i == maxUnreviewedWarnings {
			return append(warnings, attention.New("mend the first ones to see them", "the reviews of %d more accounts fail", len(failures)-i))
		}
		warnings = append(warnings, attention.New("check the key's right to read, and the leader's connection to the exchange",
			"the review of the account of %s fails (%s), so a takeover can go unnoticed", f.Credential, f.Problem))
	}
	return warnings
}
