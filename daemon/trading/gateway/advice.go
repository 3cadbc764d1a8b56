package gateway

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/lazy"
	"warder/internal/remedy"
)

// This file fits a refusal to the bot that reads it.

// PermittedClasses returns the classes of requests that the policies permit a caller with a credential. It lists reading, trading and
// cancelling if some such request could pass, and another class if a request without further facts would.
func (p *Path) PermittedClasses(caller access.Caller, of credential.Handle, profile *broker.Profile) (classes []string) {
	policies := p.cfg.Access.Policies.Current()
	for _, class := range []broker.Class{broker.ClassRead, broker.ClassTrade, broker.ClassCancel} {
		if policies.CouldPermitClass(caller.PolicyRequest(policy.CredentialUse, of.Resource(), nil), profile.Name, string(class)) {
			classes = append(classes, string(class))
		}
	}
	for _, class := range []broker.Class{broker.ClassTransfer, broker.ClassWithdraw, broker.ClassKeyManagement, broker.ClassToken} {
		facts := map[string]any{"broker": profile.Name, "class": string(class), "host": "", "method": "POST"}
		if !policies.Decide(caller.PolicyRequest(policy.CredentialUse, of.Resource(), facts)).Denied() {
			classes = append(classes, string(class))
		}
	}
	return classes
}

// adviseBot returns the explanation of a refusal as the bot gets it.
func (o *order) adviseBot(err error, explanation string) string {
	if o.caller.Principal == (identity.Principal{}) {
		return explanation
	}
	if errors.Is(err, access.ErrDenied) && o.call.Call != nil {
		explanation += ": " + describeRights(o.PermittedClasses(o.caller, o.credential, o.profile), string(o.call.Class()))
	}
	if !IsModel(o.caller.Groups) {
		return explanation
	}
	if excess, ok := errors.AsType[risk.ExcessSaleError](err); ok {
		return fmt.Sprintf("%s; you can sell at most %s, whatever the account's balance shows", withoutCommands(explanation), excess.Free)
	}
	return withoutCommands(explanation)
}

// IsModel reports whether a language model drives the bot with these groups.
func IsModel(groups []identity.Name) bool {
	return slices.Contains(groups, identity.MustName(remedy.ModelGroup))
}

func describeRights(permitted []string, refused string) string {
	verb := strings.NewReplacer(string(broker.ClassKeyManagement), "manage keys", string(broker.ClassToken), "get tokens").Replace
	if len(permitted) == 0 {
		return "this bot may do nothing with the credential"
	}
	list := strings.Join(permitted, ", ")
	if at := strings.LastIndex(list, ", "); at >= 0 {
		list = list[:at] + " and " + list[at+len(", "):]
	}
	if slices.Contains(permitted, refused) {
		return fmt.Sprintf("this bot may %s, but a policy excludes this request, for example by its symbol or size", verb(list))
	}
	return fmt.Sprintf("this bot may %s, but not %s", verb(list), verb(refused))
}

var commandOrFlag = lazy.Regexp(`\bwarder [a-z]|(^|\s)--[a-z]`)

// withoutCommands cuts each sentence or clause with a command or a flag out of an explanation. A language model takes those for its
// next step, and may have a shell. The owner still gets them, in alerts and in the bot's state.
func withoutCommands(explanation string) string {
	text, _, _ := strings.Cut(explanation, "\n---\n") // the lines of an addition to a profile
	var kept []string
	for part := range strings.SplitSeq(text, "; ") {
		if command := commandOrFlag().FindStringIndex(part); command != nil {
			before := part[:command[1]]
			end := strings.LastIndex(before, ". ")
			if end < 0 {
				end = max(strings.LastIndex(before, ", "), strings.LastIndex(before, ": "))
			}
			if end < 0 {
				continue
			}
			part = part[:end]
		}
		kept = append(kept, part)
	}
	if text = strings.Join(kept, "; "); text != explanation {
		return text + "; only your owner can change that"
	}
	return explanation
}
