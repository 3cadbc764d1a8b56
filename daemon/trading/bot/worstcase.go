package bot

import (
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// WorstCase is the most that a stolen bot can lose. Its texts are for people.
type WorstCase struct {
	// Amount is nil if Warder knows no number.
	Amount   *money.Amount
	Currency string
	PerDay   bool // the bot can lose Amount again on each day
	Summary  string
	// NextStep is the one step that lowers it most.
	NextStep string
	// OtherCoins says what the bot can sell although it has not bought it. That is not part of Amount.
	OtherCoins string
}

// Exposure is all that decides what a bot can lose.
type Exposure struct {
	Credential credential.Handle
	Profile    *broker.Profile
	Rights     Rights
	Limits     risk.Limits // the enforced ones
	Observing  *risk.Limit // a limit of the bot that is not enforced, or nil
	Bounds     risk.AtRisk
	Equity     *warderv1.AccountEquity
}

const subaccount = "give the bot a subaccount that holds only its budget"

// WorstCase returns the most that the bot can lose.
func (e *Exposure) WorstCase() WorstCase {
	var w WorstCase
	switch {
	case len(e.Rights.BeyondLimits) > 0:
		w = e.wholeAccount(false, "a policy can let the bot "+strings.Join(e.Rights.BeyondLimits, ", and "))
		w.NextStep = "the limits do not cover that; find the policy with: warder policy list --namespace " + e.Credential.Namespace.String()
		return w
	case e.Profile.TakesStakes():
		return e.ofStakes()
	case len(e.Limits) == 0:
		return e.withoutLimit()
	case e.isGuarded():
		return e.ofGuarded()
	case e.Limits.AllowOnlySpot() && e.tellsMarkets():
		w = e.ofSpot()
	default:
		w = e.ofDerivatives()
	}
	w.OtherCoins = e.otherCoins()
	return w
}

func (e *Exposure) withoutLimit() WorstCase {
	w := e.wholeAccount(false, "the bot has no limit that is enforced")
	if e.Observing != nil {
		w.NextStep = "enforce the limit: " + e.Observing.SetCommand() + " --observe=false"
	}
	return w
}

func (e *Exposure) ofStakes() WorstCase {
	turnover := e.Bounds.Turnover
	switch {
	case !e.Rights.MayUseRealMoney:
		const text = "no real money, because the policies permit trades only in demo accounts; the bot can read the real accounts"
		return WorstCase{Amount: new(money.Amount), Summary: text}
	case turnover.IsZero():
		return WorstCase{Summary: "the whole account, because no limit bounds the stakes of a day", NextStep: subaccount}
	}
	w := e.amount(turnover, "its stakes: %s in each day (UTC), in the account's currency, until the account is empty")
	w.PerDay, w.NextStep = true, subaccount
	return w
}

func (e *Exposure) withoutPositionLimit() WorstCase {
	w := e.wholeAccount(false, "without a position limit, the bot can go on buying, and can sell your own coins")
	forbidsLoans := slices.ContainsFunc(e.Limits, func(l *risk.Limit) bool { return l.NoBorrowing })
	if turnover := e.Bounds.Turnover; !turnover.IsZero() && forbidsLoans {
		spent := e.Limits.MostInCoins(turnover, money.Amount{})
		w = e.amount(spent, "%s a day, until the account is empty: only the turnover bounds its purchases")
		w.PerDay = true
	}
	w.NextStep = e.stepIfSupported(MaxPosition, "AMOUNT")
	return w
}

// wholeAccount states the equity, if that was read. isConfined means that the bot can reach no other wallet.
func (e *Exposure) wholeAccount(isConfined bool, because string) WorstCase {
	w := WorstCase{NextStep: subaccount}
	held, isKnown := money.Parse(e.Equity.GetValue())
	what := "all collateral for futures and margin"
	if e.Equity.GetIncludesSpot() {
		what = "all collateral, with your own coins or shares"
	}
	switch {
	case !isKnown:
		w.Summary = "the whole account (" + e.Equity.GetError() + ")"
	case isConfined:
		w.Amount, w.Currency, w.Summary = &held, "USD", fmt.Sprintf("%s dollars (%s)", rounded(held), what)
	default:
		w.Summary = fmt.Sprintf("%s dollars (%s) and any other wallet of the account", rounded(held), what)
	}
	if e.Equity.GetDebtCanExceed() {
		w.Summary += ", and a debt can exceed that"
	}
	w.Summary += ", because " + because
	return w
}

// amount returns a worst case in the limits' currency. The text has one %s for it.
func (e *Exposure) amount(a money.Amount, text string) WorstCase {
	a = rounded(a)
	return WorstCase{Amount: &a, Currency: e.Bounds.Currency, Summary: strings.Replace(text, "%s", e.format(a), 1)}
}

func (e *Exposure) format(a money.Amount) string {
	return strings.TrimSpace(rounded(a).String() + " " + e.Bounds.Currency)
}

func rounded(a money.Amount) money.Amount { return a.Round(valueDecimals(a), money.Up) }

// stepIfSupported proposes a control, or a subaccount if the exchange lacks that.
func (e *Exposure) stepIfSupported(flag, value string) string {
	if !slices.Contains(Controls(e.Profile, e.namedMarkets()), flag) {
		return subaccount
	}
	return "run: " + e.command(flag, value)
}

// tellsMarkets reports whether Warder refuses every order outside the limits' markets. Under a position limit, it refuses those that it
// cannot follow.
func (e *Exposure) tellsMarkets() bool {
	return e.Profile.Supports(broker.ControlMarkets) || e.Limits.LimitPositions()
}

func (e *Exposure) namedMarkets() []trade.MarketKind {
	return slices.DeleteFunc(trade.MarketKinds(), func(kind trade.MarketKind) bool { return !e.Limits.NameMarket(kind) })
}

// command returns the command that adds a flag to the bot's own limit, or else to the credential's.
func (e *Exposure) command(flag string, value ...string) string {
	changed := e.Limits[len(e.Limits)-1]
	if limitfield.ByFlag(strings.TrimPrefix(flag, "--")).OnlyForAll != "" && changed.Identity != (identity.Principal{}) {
		changed = &risk.Limit{Credential: e.Credential}
		if len(e.Limits) > 1 {
			changed = e.Limits[0]
		}
	}
	words := []string{changed.SetCommand()}
	if len(changed.Symbols) == 0 && len(value) > 0 {
		words = append(words, "--symbols SYMBOLS")
	}
	return strings.Join(slices.Concat(words, []string{flag}, value), " ")
}
