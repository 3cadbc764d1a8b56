package alerts

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
)

const (
	// missingNews is for how long a new leader looks into missing coins, in case the last one has not.
	missingNews = time.Hour
	// explanationLead is how long before the balances show missing coins an alert about their order or outflow can come.
	explanationLead = 5 * time.Minute
)

// noteMissing adds the new ones to a.unexplained, and reports whether there are any.
func (a *followedAccount) noteMissing(all []book.MissingCoins, now time.Time) (hasNews bool) {
	for _, m := range all {
		if !slices.Contains(a.missing, m) && now.Sub(m.At) < missingNews {
			a.unexplained, hasNews = append(a.unexplained, m), true
		}
	}
	a.missing = all
	return hasNews
}

// reportMissing raises an alert about each loss of coins that has no other one. An earlier step has reviewed the account for its cause.
func (w *watcher) reportMissing(ctx context.Context, of credential.Handle, a *followedAccount) error {
	if len(a.unexplained) == 0 || w.mayRaiseSoon(of) {
		return nil
	}
	alerts, err := w.alerts.List(ctx, of.Namespace)
	if err != nil {
		return err
	}
	for _, m := range a.unexplained {
		if slices.ContainsFunc(alerts, func(other watch.Alert) bool {
			isNear := other.LastSeen.After(m.At.Add(-explanationLead))
			return other.Credential == of.String() && isNear && strings.Contains(other.Moved, m.Asset)
		}) {
			continue
		}
		w.queue(detect.Finding{
			Kind: detect.MissingCoins, Credential: of.String(), Event: detect.Shorten(m.Asset) + " " + m.At.UTC().Format(time.RFC3339), Time: m.At,
			Summary: fmt.Sprintf(`In %s, %s. Warder has found no order or outflow for that. Look at the exchange's own history, and see "warder limit show %[1]s".`, of, m.Text),
		})
	}
	a.unexplained = nil
	return nil
}

// mayRaiseSoon reports whether an unknown order of an account waits to be judged, or a finding about its balances to be stored.
func (w *watcher) mayRaiseSoon(of credential.Handle) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.unraised {
		if f.Moved != "" && f.Credential == of.String() {
			return true
		}
	}
	return slices.Contains(w.undecided, of.String())
}
