// Package effect describes what a change does, as plain sentences. Policies, messages, the audit log and the questions of commands all use
// the same [List], which the row of the change's RPC makes.
package effect

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
)

// Kind says why an effect deserves attention.
type Kind string

// The kinds. If in doubt, a change loosens.
const (
	// Loosening means that somebody may do or risk more than before, or that less is noticed.
	Loosening Kind = "loosens"
	// Interrupting means that something stops working, or that Warder will sell.
	Interrupting Kind = "interrupts"
)

// Effect is one thing that a change does.
type Effect struct {
	Kind Kind
	// Text has no subject, as in "raises max position from 1000 to 50000". It must not have a time or a counter, because an approval
	// covers the text.
	Text string
	// NeedsAcceptance means that "warder apply" needs --accept-risks.
	NeedsAcceptance bool
	// StopsPrograms means that a running program loses a secret, so that commands need --stop-programs.
	StopsPrograms bool
	// IsAsTyped means that the effect only repeats what the request asks for, so that commands do not print it.
	IsAsTyped bool
	// Announced means that the effect loosens trading or watching, so that receivers get a message.
	Announced bool
	// GivesAccess is like Announced, but only where there is an exchange's credential to reach.
	GivesAccess bool
	// Destroys means that a key or a secret is lost for good. Policies can make that wait, so it is not for what stops a leaked key's use.
	Destroys bool
	// DependsOnTrading means that the effect comes and goes with the bots' positions, so that an approval does not cover its text.
	DependsOnTrading bool
	// HiddenWithout, if set, is the action that the caller lacks to read what the text quotes. Approvers, receivers and the audit log get the text.
	HiddenWithout string

	// Subject and Namespace name what is changed, such as "credential trading/main". By default they are the request's resource.
	Subject   string
	Namespace identity.Name
}

// Loosens returns an effect of the kind [Loosening].
func Loosens(format string, args ...any) Effect {
	return Effect{Kind: Loosening, Text: OneLine(fmt.Sprintf(format, args...))}
}

// Interrupts returns an effect of the kind [Interrupting].
func Interrupts(format string, args ...any) Effect {
	return Effect{Kind: Interrupting, Text: OneLine(fmt.Sprintf(format, args...))}
}

// OneLine escapes what could begin a line or turn the direction of text, so that a caller's words cannot pass for the node's.
func OneLine(text string) string {
	var line strings.Builder
	for _, r := range text {
		if unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			line.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			line.WriteRune(r)
		}
	}
	return line.String()
}

// NameSome joins the first distinct names in their order, and counts the others.
func NameSome(names []string) string {
	const most = 10
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		names = append(names[:most-1], fmt.Sprint(len(names)-most+1, " more"))
	}
	return strings.Join(names, ", ")
}

// WhileTrading sets DependsOnTrading.
func (e Effect) WhileTrading() Effect {
	e.DependsOnTrading = true
	return e
}

// ToAccept sets NeedsAcceptance.
func (e Effect) ToAccept() Effect {
	e.NeedsAcceptance = true
	return e
}

// StopPrograms sets StopsPrograms.
func (e Effect) StopPrograms() Effect {
	e.StopsPrograms = true
	return e
}

// AsTyped sets IsAsTyped.
func (e Effect) AsTyped() Effect {
	e.IsAsTyped = true
	return e
}

// Announce sets Announced.
func (e Effect) Announce() Effect {
	e.Announced = true
	return e
}

// GiveAccess sets GivesAccess.
func (e Effect) GiveAccess() Effect {
	e.GivesAccess = true
	return e
}

// Destroy sets Destroys.
func (e Effect) Destroy() Effect {
	e.Destroys = true
	return e
}

// String returns the effect with its kind and subject.
func (e Effect) String() string { return fmt.Sprintf("%s: %s: %s", e.Kind, e.Subject, e.Text) }

// List is what one request does.
type List []Effect

// Loosens reports whether one of the effects loosens.
func (l List) Loosens() bool { return len(l.Loosening()) > 0 }

// Destroys reports whether one of the effects destroys something for good.
func (l List) Destroys() bool {
	return slices.ContainsFunc(l, func(e Effect) bool { return e.Destroys })
}

// Loosening returns the effects that loosen.
func (l List) Loosening() List {
	return slices.DeleteFunc(slices.Clone(l), func(e Effect) bool { return e.Kind != Loosening })
}

// Messages converts the effects for their caller. If they have several subjects, each text begins with its own.
func (l List) Messages() (messages []*warderv1.Effect) {
	hasSeveralSubjects := slices.ContainsFunc(l, func(e Effect) bool { return e.Subject != l[0].Subject })
	for _, e := range l {
		message := &warderv1.Effect{Kind: warderv1.EffectKind_EFFECT_KIND_LOOSENS, Text: e.Text, NeedsAcceptance: e.NeedsAcceptance}
		message.StopsPrograms = e.StopsPrograms
		if e.Kind == Interrupting {
			message.Kind = warderv1.EffectKind_EFFECT_KIND_INTERRUPTS
		}
		if e.HiddenWithout != "" {
			message.Text = "the details need the action " + e.HiddenWithout
			if e.StopsPrograms {
				message.Text = "stops programs that run now; " + message.Text
			}
		}
		if hasSeveralSubjects {
			message.Text = e.Subject + ": " + message.Text
		}
		isSame := func(other *warderv1.Effect) bool { return proto.Equal(other, message) }
		if e.HiddenWithout == "" || !slices.ContainsFunc(messages, isSame) {
			messages = append(messages, message)
		}
	}
	return messages
}
