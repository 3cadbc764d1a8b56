package audit

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/api/client"
	"warder/api/reason"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
)

// OutcomeMethod is the method name suffix that marks an audit record as the outcome of a broker request.
const OutcomeMethod = "/outcome"

// UnescapeSymbol decodes the letters of a symbol that the audit log has percent-encoded, because it stores only ASCII. A bot chooses the
// symbol, so characters that could control a terminal stay encoded.
func UnescapeSymbol(text string) string {
	decoded, err := url.PathUnescape(text)
	isUnprintable := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
	if err != nil || utf8.RuneCountInString(decoded) == len(decoded) || strings.ContainsFunc(decoded, isUnprintable) {
		return text
	}
	return decoded
}

// Attribute returns the named context attribute of an audit record as text, or "". Quantities and prices are stored in hundred-millionths.
func Attribute(r *warderv1.AuditRecord, name string) string {
	for _, fact := range r.GetContext() {
		if fact.GetName() != name {
			continue
		}
		switch value := fact.GetValue().(type) {
		case *warderv1.ContextAttribute_StringValue:
			if name == "symbol" {
				return UnescapeSymbol(value.StringValue)
			}
			return value.StringValue
		case *warderv1.ContextAttribute_IntValue:
			if name == "status" || name == verify.NoteBatchSize || name == verify.NoteDeletedFrom || name == verify.NoteDeletedTo {
				return fmt.Sprint(value.IntValue)
			}
			return formatFixedPoint(value.IntValue)
		}
	}
	return ""
}

// StoredValue returns an attribute's value as text, in the form in which the log stores it.
func StoredValue(fact *warderv1.ContextAttribute) string {
	switch value := fact.GetValue().(type) {
	case *warderv1.ContextAttribute_IntValue:
		return fmt.Sprint(value.IntValue)
	case *warderv1.ContextAttribute_BoolValue:
		return fmt.Sprint(value.BoolValue)
	}
	return fact.GetStringValue()
}

// formatFixedPoint formats n / 1e8 as a decimal number without trailing zeros.
func formatFixedPoint(n int64) string {
	text := fmt.Sprintf("%d.%08d", n/1e8, n%1e8)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// IsFinalRefusal reports whether a node has refused a request that it would refuse again.
func IsFinalRefusal(err error) bool {
	why := client.Reason(err)
	return reason.Known(why) && reason.Lookup(why).Retry == reason.Never && why != warderv1.Reason_REASON_CANCELED
}

// RecordedSubject returns the issuer and the subject in an audit record as name=value pairs.
func RecordedSubject(record *warderv1.AuditRecord) (pairs []string) {
	if issuer := Attribute(record, verify.NoteSignInIssuer); issuer != "" {
		pairs = append(pairs, "issuer="+issuer)
	}
	if subject := Attribute(record, verify.NoteSignInSubject); subject != "" {
		pairs = append(pairs, "subject="+subject)
	}
	return pairs
}

// OrderText describes an order, such as "buy 0.001 BTCUSDT at 50000". It returns "" if the request is not for a single order.
func OrderText(r *warderv1.AuditRecord) string {
	class, side, quantity := Attribute(r, "class"), Attribute(r, "side"), cmp.Or(Attribute(r, "qty"), Attribute(r, "quote_qty"))
	if class != "trade" || side == "" || quantity == "" {
		return ""
	}
	text := side + " " + quantity + " " + Attribute(r, "symbol")
	if Attribute(r, "qty") == "" {
		text = side + " " + Attribute(r, "symbol") + " for " + quantity
	}
	if price := Attribute(r, "price"); price != "" {
		text += " at " + price
	}
	if trigger := Attribute(r, verify.NoteTrigger); trigger != "" {
		text += ", trigger " + trigger
	}
	if account := Attribute(r, "account"); account != "" {
		text += " (" + account + ")"
	}
	return text
}

// Result says what became of a request, from the record of its outcome: accepted, rejected, partly-rejected, unclear, unsent or refused.
// It is "answered" if the answer shows no failure and names no order. Without a record, it is "unclear", which is how JSON spells unknown.
func Result(r *warderv1.AuditRecord) string {
	outcome, noted := Attribute(r, "outcome"), Attribute(r, verify.NoteResult)
	status, _ := strconv.Atoi(Attribute(r, "status")) // records before 0.3.0 have no note
	switch {
	case noted != "":
		return noted
	case outcome == "unsent" || outcome == "refused":
		return outcome
	case outcome != "answered" || status >= http.StatusInternalServerError || status == http.StatusRequestTimeout:
		return "unclear"
	case status >= http.StatusBadRequest:
		return "rejected"
	case Attribute(r, "order_id") != "":
		return "accepted"
	}
	return outcome
}

// AnswerText describes the broker's answer in the record of an outcome, such as "accepted: answered 200, order 7".
func AnswerText(r *warderv1.AuditRecord) string {
	outcome := Attribute(r, "outcome")
	text := outcome + " " + Attribute(r, "status")
	if outcome == "unknown" { // the status is the node's own
		text = "no answer"
	}
	if result := Result(r); result != outcome {
		text = strings.Replace(result, "unclear", "unknown", 1) + ": " + text
	}
	if id := Attribute(r, "order_id"); id != "" {
		text += ", order " + id
	}
	return text
}

// CloseAction is the action in the records of "warder close", and of closing at a loss limit.
const CloseAction = "trading.close"

// ClosingStepText describes an order or a cancellation that a node has sent to close positions. It returns "" for other records.
func ClosingStepText(r *warderv1.AuditRecord) string {
	if r.GetAction() != CloseAction {
		return ""
	}
	return cmp.Or(OrderText(r), strings.TrimSpace(Attribute(r, "class")+" "+Attribute(r, "symbol")))
}

// FreeText returns a note that can be in any language, and can continue in further attributes.
func FreeText(r *warderv1.AuditRecord, note string) string {
	return verify.DecodeFreeText(note, func(name string) string { return Attribute(r, name) })
}
