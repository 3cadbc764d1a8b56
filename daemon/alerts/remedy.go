package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/remedy"
	"warder/internal/slicesx"
)

// maxNamedHalts keeps a remedy within the length of an alert.
const maxNamedHalts = 3

// problemOf returns the explanation of a refusal, without the advice that follows it anyway.
func problemOf(o *gateway.Observed, advice string) string {
	return strings.TrimSuffix(strings.Replace(o.Explanation, "; "+risk.ErrLacksCoins.Error(), "", 1), "; "+advice)
}

// remedyOf says what helps against a refusal.
func remedyOf(o *gateway.Observed, halts []risk.Halt) string {
	of, owner := o.Credential.String(), nameOf(o.LimitOwner)
	cause := o.Refusal
	if cause == nil {
		cause = o.Cut
	}
	coins, areCoinsUnknown := errors.AsType[book.UnknownCoinsError](cause)
	leverage, isLeverageTooHigh := errors.AsType[risk.LeverageError](o.Refusal)
	switch {
	case errors.Is(o.Refusal, risk.ErrClosedByWarder):
		return risk.ErrClosedByWarder.Error()
	case errors.Is(o.Refusal, risk.ErrLacksCoins):
		return fmt.Sprintf(`if the trade was closed or its coins were sold, delete it in the bot; only if the bot still has them, run "%s"`,
			remedy.Assign(of, o.Sender.String(), soldSymbol(o), remedy.Quantity))
	case errors.Is(o.Refusal, risk.ErrHalted):
		return remedyOfHalts(refusingHalts(o, halts), o.Purpose == gateway.ToExit)
	case areCoinsUnknown: // a stored remedy has no quantity, because the bot may sell coins before somebody reads it
		return fmt.Sprintf(`check the account, and run "%s" with what the bot still has`,
			remedy.Assign(of, coins.Owner.String(), coins.Symbol, remedy.Quantity))
	case isLeverageTooHigh:
		return fmt.Sprintf(`lower the bot's leverage, or allow it with "%s"`,
			remedy.SetLimit(of, owner, "--max-leverage", leverage.Wanted.String()))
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
func remedyOfHalts(halts []risk.Halt, isForExit bool) string {
	advice, command := "end the halt", resumeCommand
	if isForExit {
		advice, command = "let exits pass", allowExitsCommand
	}
	var commands []string
	for _, h := range halts {
		if !slices.Contains(commands, command(&h)) {
			commands = append(commands, command(&h))
		}
	}
	if len(commands) == 0 || len(commands) > maxNamedHalts {
		return `see "warder halt list"`
	}
	return fmt.Sprintf(`%s with "%s"`, advice, strings.Join(commands, `" and "`))
}

func refusingHalts(o *gateway.Observed, halts []risk.Halt) []risk.Halt {
	return slices.DeleteFunc(slices.Clone(halts), func(h risk.Halt) bool { return !isStoppedBy(o, &h) })
}

// haltAdviceOf returns what [withCurrentAdvice] needs. It is zero unless halts have refused the request.
func haltAdviceOf(o *gateway.Observed, halts []risk.Halt) detect.HaltAdvice {
	halts, isForExit := refusingHalts(o, halts), o.Purpose == gateway.ToExit
	if !errors.Is(o.Refusal, risk.ErrHalted) || len(halts) == 0 {
		return detect.HaltAdvice{}
	}
	return detect.HaltAdvice{
		Text: attention.Sentence(remedyOfHalts(halts, isForExit)), IsForExit: isForExit,
		Scopes: slicesx.Map(halts, func(h risk.Halt) string { return h.Scope.String() }),
	}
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
	outside, isOutsideLimit := errors.AsType[risk.SymbolError](o.Refusal)
	switch {
	case errors.Is(o.Refusal, risk.ErrClosedByWarder):
		return ""
	case o.CannotClose:
		return ". To close positions without the bot, do so at the exchange"
	case isOutsideLimit: // only a named symbol exits outside the limit
		scope.Symbol = detect.Shorten(outside.Symbol)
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

// withCurrentAdvice leaves the commands out of a stored summary that somebody has already followed.
func withCurrentAdvice(summary string, stored detect.HaltAdvice, halts []risk.Halt) string {
	if stored.Text == "" {
		return summary
	}
	halts = slices.DeleteFunc(slices.Clone(halts), func(h risk.Halt) bool { return !slices.Contains(stored.Scopes, h.Scope.String()) })
	refusing := slices.DeleteFunc(slices.Clone(halts), func(h risk.Halt) bool { return stored.IsForExit && h.ReduceOnly })
	advice := "That halt has ended."
	if len(refusing) > 0 {
		advice = attention.Sentence(remedyOfHalts(refusing, stored.IsForExit))
	} else if len(halts) > 0 {
		advice = "That halt now lets exits pass."
	}
	return strings.Replace(summary, stored.Text, advice, 1)
}
