package alerts

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// remedy names the command that helps against a refusal.
func remedy(o *gateway.Observed, halts []risk.Halt) string {
	switch {
	case strings.Contains(o.Explanation, "warder limit assign"): // the bot is not told the command's arguments
		return fmt.Sprintf(`If the coins are the bot's, run "warder limit assign %s --identity %s SYMBOL=QUANTITY".`, o.Credential, o.Sender)
	case errors.Is(o.Refusal, risk.ErrHalted):
		if at := slices.IndexFunc(halts, func(h risk.Halt) bool { return isStoppedBy(o, &h) }); at >= 0 && o.Purpose == gateway.ToExit {
			return fmt.Sprintf(`Let exits pass with "warder resume%s --exits-only".`, flagsOf(halts[at].Scope))
		} else if at >= 0 {
			return fmt.Sprintf(`End the halt with "warder resume%s".`, flagsOf(halts[at].Scope))
		}
		return `See "warder halt list".`
	case errors.Is(o.Refusal, risk.ErrLimit):
		return fmt.Sprintf(`See "warder limit show %s", and change the limit with "warder limit set %[1]s".`, limitOf(o))
	case errors.Is(o.Refusal, access.ErrDenied):
		return fmt.Sprintf(`Check the policies with "warder policy list --namespace %s".`, o.Credential.Namespace)
	}
	return `Check the node with "warder diagnose".`
}

// isStoppedBy reports whether a halt applies to a request that some halt has refused.
func isStoppedBy(o *gateway.Observed, h *risk.Halt) bool {
	if !h.Scope.Includes(o.Credential, o.Exchange, o.Sender) || h.ReduceOnly && o.Purpose == gateway.ToExit {
		return false
	}
	return o.Call == nil || len(o.Call.Orders()) == 0 ||
		slices.ContainsFunc(o.Call.Orders(), func(order trade.OrderFacts) bool { return order.Symbol == "" || h.Scope.HasSymbol(order.Symbol) })
}

// flagsOf returns the flags of "warder resume" that select a scope, each after a space.
func flagsOf(s risk.Scope) (flags string) {
	switch {
	case !s.Credential.IsZero():
		flags = fmt.Sprintf(" --credential %s/%s", s.Namespace, s.Credential)
	case !s.Namespace.IsZero():
		flags = fmt.Sprintf(" --credential '%s/*'", s.Namespace)
	}
	if s.Broker != "" {
		flags += " --exchange " + s.Broker
	}
	if strings.Contains(s.Symbol, " ") {
		flags += " --symbol '" + s.Symbol + "'"
	} else if s.Symbol != "" {
		flags += " --symbol " + s.Symbol
	}
	if s.Identity != (identity.Principal{}) {
		flags += " --identity " + s.Identity.String()
	}
	return flags
}

// limitOf returns the arguments of "warder limit show" and "warder limit set" for the limit that has decided about a request.
func limitOf(o *gateway.Observed) string {
	if o.LimitOwner == (identity.Principal{}) {
		return o.Credential.String()
	}
	return fmt.Sprintf("%s --identity %s", o.Credential, o.LimitOwner)
}

// closeCommand returns the command that closes a bot's positions. For any other identity, it selects the whole credential.
func closeCommand(who identity.Principal, of credential.Handle) string {
	if who.Kind != identity.Workload {
		return "warder close --credential " + of.String()
	}
	return fmt.Sprintf("warder close %s/%s --credential %s", who.Namespace, who.Name, of)
}

func addAdviceOnSilence(f *detect.Finding) {
	var who identity.Principal
	if of, err := parseHandle(f.Credential); f.Kind == detect.Silence && err == nil && who.UnmarshalText([]byte(f.Identity)) == nil {
		f.Summary += fmt.Sprintf(` Start the bot again, or close its positions with "%s".`, closeCommand(who, of))
	}
}

// resumeAdvice matches what remedy says about a halt, at the end of a summary.
var resumeAdvice = regexp.MustCompile(`(?:End the halt|Let exits pass) with "warder resume([^"]*?)( --exits-only)?"\.( To close [^"]*"[^"]*"\.)?$`)

// withCurrentAdvice replaces a stored summary's advice about a halt if somebody has already followed it.
func withCurrentAdvice(kind detect.Kind, summary string, halts []risk.Halt) string {
	match := resumeAdvice.FindStringSubmatch(summary)
	if match == nil || !kind.IsRefusal() {
		return summary
	}
	before, flags, isForExits, after := strings.TrimSuffix(summary, match[0]), match[1], match[2] != "", match[3]
	same := slices.DeleteFunc(slices.Clone(halts), func(h risk.Halt) bool { return flagsOf(h.Scope) != flags })
	switch {
	case len(same) == 0:
		return before + "That halt has ended." + after
	case isForExits && !slices.ContainsFunc(same, func(h risk.Halt) bool { return !h.ReduceOnly }):
		return before + "That halt now lets exits pass." + after
	}
	return summary
}
