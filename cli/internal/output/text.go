package output

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
)

func ApprovalSummary(r *warderv1.Approval) string { return "the request is " + ApprovalState(r) }

// ApprovalState returns a text such as "pending, 1 of 2 approvals".
func ApprovalState(r *warderv1.Approval) string {
	text := Enum(r.GetState())
	if r.GetRejectedBy() != nil {
		text += strings.TrimSuffix(" by "+Principal(r.GetRejectedBy())+": "+r.GetRejectionReason(), ": ")
	}
	if r.GetState() == warderv1.ApprovalState_APPROVAL_STATE_PENDING {
		for _, demand := range r.GetDemands() {
			text += fmt.Sprintf(", %d of %d approvals", len(demand.GetApprovedBy()), demand.GetCount())
		}
	}
	if earlier := r.GetEarlierRejection(); earlier != nil {
		text += strings.TrimSuffix(", REJECTED BEFORE by "+Principal(earlier.GetRejectedBy())+": "+earlier.GetReason(), ": ")
	}
	if r.GetBreakGlassReason() != "" {
		text += ", BREAK-GLASS: " + r.GetBreakGlassReason()
	}
	return text
}

const Day = 24 * time.Hour

// Safe replaces control characters, so that text from a server cannot manipulate the terminal. It returns "-" for no text.
func Safe(text string) string {
	if text == "" {
		return "-"
	}
	return strings.Map(func(r rune) rune {
		if controlsTerminal(r) {
			return '?'
		}
		return r
	}, text)
}

// Escape is like [Safe] for a text of several lines. It keeps line ends and tabs, and shows other control characters as Go writes them.
func Escape(text string) string {
	var escaped strings.Builder
	for _, r := range text {
		if controlsTerminal(r) && r != '\n' && r != '\t' {
			escaped.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		} else {
			escaped.WriteRune(r)
		}
	}
	return escaped.String()
}

// controlsTerminal reports whether a character is a control character, or changes the order in which later ones are shown (Unicode
// Standard Annex 9, sections 2.1 to 2.5).
func controlsTerminal(r rune) bool {
	return unicode.IsControl(r) || r >= '\u202a' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}

// Enum returns the name of an enum value as people write it: KEY_ALGORITHM_ED25519 is "ed25519". It returns "" for the
// zero value.
func Enum(value protoreflect.Enum) string {
	if value.Number() == 0 {
		return ""
	}
	prefix := strings.TrimSuffix(string(value.Descriptor().Values().Get(0).Name()), "UNSPECIFIED")
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(fmt.Sprint(value), prefix)), "_", "-")
}

// Time returns a time in RFC 3339 format, or "" for nil.
func Time(t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	return t.AsTime().UTC().Format(time.RFC3339)
}

func Principal(p *warderv1.Principal) string {
	if p == nil {
		return ""
	}
	return Enum(p.GetKind()) + ":" + FullName(p.GetNamespace(), p.GetName())
}

func Resource(r *warderv1.Resource) string {
	if r.GetType() == "" {
		return ""
	}
	return r.GetType() + ":" + FullName(r.GetNamespace(), r.GetName())
}

// FullName returns namespace/name, or only the name if there is no namespace.
func FullName(namespace, name string) string {
	if namespace == "" {
		return name
	}
	return namespace + "/" + name
}

func YesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

// ShellQuote puts text in single quotes for the shell (POSIX, section 2.2.2).
func ShellQuote(text string) string {
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// BotName returns a bot's name as namespace/name.
func BotName(bot *warderv1.BotStatus) string {
	return FullName(bot.GetIdentity().GetNamespace(), bot.GetIdentity().GetName())
}

// BotState returns a bot's state for people.
func BotState(bot *warderv1.BotStatus) string {
	if bot.GetLimitNotEnforced() {
		return bot.GetTitle() + ", limit not enforced"
	}
	return bot.GetTitle()
}

// Count returns a text such as "1 node" or "3 nodes".
func Count[Number int | uint64](count Number, thing string) string {
	if count == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", count, thing)
}
