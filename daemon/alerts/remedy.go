package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/effect"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
	"warder/internal/lazy"
	"warder/internal/remedy"
)

// These match the explanations of refusals whose remedy is more than a look at the limit.
var (
	namesAssignment = lazy.Regexp(`warder limit assign \S+ --identity \S+ [\w./:-]+=`)
	exceedsLeverage = lazy.Regexp(`the leverage may be at most \S+, and the request sets ([0-9.]+)`)
	lacksSymbol     = lazy.Regexp(`the symbol \S+ is not allowed`)
)

// maxNamedHalts keeps a remedy within the length of an alert.
const maxNamedHalts = 3

// problemOf returns the explanation of a refusal, without the advice that follows it anyway.
func problemOf(o *gateway.Observed, advice string) string {
	return strings.TrimSuffix(strings.Replace(o.Explanation, "; "+risk.LacksCoins, "", 1), "; "+advice)
}

// remedyOf says what helps against a refusal.
func remedyOf(o *gateway.Observed, halts []risk.Halt) string {
	of, owner := o.Credential.String(), nameOf(o.LimitOwner)
	assignment, leverage := namesAssignment().FindString(o.Explanation), exceedsLeverage().FindStringSubmatch(o.Explanation)
	switch {
	case strings.Contains(o.Explanation, risk.ClosedByWarder):
		return risk.ClosedByWarder
	case strings.Contains(o.Explanation, risk.LacksCoins):
		return fmt.Sprintf(`if the trade was closed or its coins were sold, delete it in the bot; only if the bot has bought them without Warder, run "%s"`,
			remedy.Assign(of, o.Sender.String(), soldSymbol(o), remedy.Quantity))
	case errors.Is(o.Refusal, risk.ErrHalted):
		return remedyOfHalts(o, halts)
	case assignment != "": // a stored remedy has no quantity, because the bot may sell coins before somebody reads it
		return fmt.Sprintf(`check the account, and run "%s" with what the bot still has`, assignment+remedy.Quantity)
	case leverage != nil:
		return fmt.Sprintf(`lower the bot's leverage, or allow it with "%s"`, remedy.SetLimit(of, owner, "--max-leverage", leverage[1]))
	case errors.Is(o.Refusal, entries.ErrApproval):
		return `see "warder approval list", and approve or reject the entry`
	case errors.Is(o.Refusal, risk.ErrLimit):
		return fmt.Sprintf(`see "%s", and change the bot's settings or that limit`, remedy.ShowLimit(of, owner))
	case errors.Is(o.Refusal, access.ErrDenied):
		return fmt.Sprintf(`check the policies with "warder policy list --namespace %s"`, o.Credential.Namespace)
	}
	return `check the node with "warder diagnose"`
}

// remedyOfHalts names each halt that refuses a request, because the request passes only after all of them.
func remedyOfHalts(o *gateway.Observed, halts []risk.Halt) string {
	advice, command := "end the halt", resumeCommand
	if o.Purpose == gateway.ToExit {
		advice, command = "let exits pass", allowExitsCommand
	}
	var commands []string
	for _, h := range halts {
		if isStoppedBy(o, &h) && !slices.Contains(commands, command(&h)) {
			commands = append(commands, command(&h))
		}
	}
	if len(commands) == 0 || len(commands) > maxNamedHalts {
		return `see "warder halt list"`
	}
	return fmt.Sprintf(`%s with "%s"`, advice, strings.Join(commands, `" and "`))
}

// isStoppedBy reports whether a halt applies to a request that some halt has refused.
func isStoppedBy(o *gateway.Observed, h *risk.Halt) bool {
	if !h.Scope.Includes(o.Credential, o.Exchange, o.Sender) || h.ReduceOnly && o.Purpose == gateway.ToExit {
		return false
	}
	return o.Call == nil || len(o.Call.Orders()) == 0 ||
		slices.ContainsFunc(o.Call.Orders(), func(order trade.OrderFacts) bool { return order.Symbol == "" || h.Scope.HasSymbol(order.Symbol) })
}

// wayOut says how to close the position of a refused exit. It returns "" if the bot has no coins to sell.
func wayOut(o *gateway.Observed) string {
	scope := remedy.ScopeOf(o.Credential.String(), o.Sender.String())
	switch {
	case strings.Contains(o.Explanation, risk.ClosedByWarder):
		return ""
	case o.CannotClose:
		return ". To close positions without the bot, do so at the exchange"
	case lacksSymbol().MatchString(o.Explanation) && o.Call != nil && len(o.Call.Orders()) == 1: // only a named symbol exits outside the limit
		scope.Symbol = detect.Shorten(o.Call.Orders()[0].Symbol)
	}
	return fmt.Sprintf(`. To close positions without the bot, use "%s"`, remedy.Close(scope))
}

// soldSymbol returns the symbol of a request's sales, or a placeholder unless it has exactly one.
func soldSymbol(o *gateway.Observed) string {
	var names []string
	if o.Call != nil {
		for _, order := range o.Call.Orders() {
			if order.Side == "sell" {
				names = append(names, detect.Shorten(order.Symbol))
			}
		}
	}
	if names = slices.Compact(names); len(names) != 1 {
		return "SYMBOL"
	}
	return names[0]
}

// nameOf returns "" for the zero identity.
func nameOf(who identity.Principal) string {
	text, _ := who.MarshalText() // it never fails
	return string(text)
}

func scopeOf(s risk.Scope) remedy.Scope {
	return remedy.Scope{Namespace: s.Namespace.String(), Credential: s.Credential.String(), Exchange: s.Broker, Symbol: effect.OneLine(s.Symbol), Identity: nameOf(s.Identity)}
}

// resumeCommand returns the command that ends a halt for good.
func resumeCommand(h *risk.Halt) string {
	if h.ByDrawdown {
		return remedy.ResetPeak(h.Scope.Namespace.String() + "/" + h.Scope.Credential.String())
	}
	return remedy.Resume(scopeOf(h.Scope))
}

func allowExitsCommand(h *risk.Halt) string { return remedy.AllowExits(scopeOf(h.Scope)) }

// howToClose returns the words that follow "close its positions".
func howToClose(ctx context.Context, credentials *exchangekey.Store, of credential.Handle, bot string) string {
	if p, err := credentials.Profile(ctx, of); err == nil && !p.CanClose() {
		return "at the exchange"
	}
	return fmt.Sprintf(`with "%s"`, remedy.Close(remedy.ScopeOf(of.String(), bot)))
}

func (w *watcher) addAdviceOnSilence(ctx context.Context, f *detect.Finding) {
	if of, err := credential.ParseHandle(f.Credential); err == nil && f.Kind == detect.Silence {
		f.Summary += " Start the bot again, or close its positions " + howToClose(ctx, w.credentials, of, f.Identity) + "."
	}
}

// resumeAdvice matches what remedyOfHalts says, at the end of a summary.
var resumeAdvice = lazy.Regexp(`(End the halt|Let exits pass) with "(warder resume[^"]*(?:" and "[^"]*)*)"\.( To close .*)?$`)

// withCurrentAdvice leaves the commands out of a stored summary that somebody has already followed.
func withCurrentAdvice(kind detect.Kind, summary string, halts []risk.Halt) string {
	match := resumeAdvice().FindStringSubmatch(summary)
	if match == nil || !kind.IsRefusal() {
		return summary
	}
	advice := "That halt has ended."
	var needed []string
	for command := range strings.SplitSeq(match[2], `" and "`) {
		ending, isForExits := strings.CutSuffix(command, " --exits-only")
		for _, h := range halts {
			scope := scopeOf(h.Scope)
			// Alerts that release 0.3.0 has stored have the last spelling.
			spellings := []string{resumeCommand(&h), remedy.Resume(scope), "warder resume" + scope.Flags()}
			switch {
			case !slices.Contains(spellings, ending):
			case isForExits && h.ReduceOnly:
				advice = "That halt now lets exits pass."
			default:
				needed = append(needed, command)
			}
		}
	}
	if len(needed) > 0 {
		advice = fmt.Sprintf(`%s with "%s".`, match[1], strings.Join(slices.Compact(needed), `" and "`))
	}
	return strings.TrimSuffix(summary, match[0]) + advice + match[3]
}
