package trading

import (
	"context"
	"fmt"
	"strings"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
)

// reviewGaps says what the reviews of an account do not find within two minutes.
func (s riskService) reviewGaps(ctx context.Context, profile *broker.Profile) (gaps []string) {
	spec := &profile.Account
	pace := spec.ReviewPaceAmong(s.countAccounts(ctx, profile))
	minutes := func(rounds int) float64 { return float64(rounds) * accountspec.ReviewRound.Minutes() }
	var unlisted string
	switch {
	case !spec.ListsEndedOrders() && !spec.ListsOutflows():
		unlisted = "foreign fills, withdrawals or transfers"
	case !spec.ListsEndedOrders():
		unlisted = "foreign fills"
	case !spec.ListsOutflows():
		unlisted = "withdrawals or transfers"
	case strings.HasPrefix(profile.Notes["review_outflows"], "no withdrawals"):
		unlisted = "withdrawals"
	}
	if unlisted != "" {
		gaps = append(gaps, fmt.Sprintf("Warder cannot list %s at %s; switch on the exchange's own notifications", unlisted, profile.Title))
	}
	if pace.Stride > 1 {
		gaps = append(gaps, fmt.Sprintf("the rate limit allows a review only every %g minutes, so the alert about a foreign fill or an outflow can take that long", minutes(pace.Stride)))
	}
	if spec.HasCostlyLists() {
		gaps = append(gaps, fmt.Sprintf("outside the limits' symbols, Warder finds no foreign fills, and looks for open orders every %g minutes", minutes(pace.Turn)))
	}
	if pace.IsCrowded {
		gaps = append(gaps, fmt.Sprintf("many accounts share the rate limit, so Warder looks for transfers between wallets every %g minutes, and when a reading shows one", minutes(pace.Turn)))
	}
	return gaps
}

// countAccounts returns how many accounts with limits share the rate limit of an exchange.
func (s riskService) countAccounts(ctx context.Context, at *broker.Profile) int {
	if at.Account.Spacing == 0 {
		return 1
	}
	limits, _ := s.controls.AllLimits(ctx) // a node that cannot read its records reports that as a problem of its own
	accounts := map[credential.Handle]bool{}
	for i := range limits {
		if profile, err := s.credentials.Profile(ctx, limits[i].Credential); err == nil && profile.Name == at.Name {
			accounts[limits[i].Credential] = true
		}
	}
	return len(accounts)
}
