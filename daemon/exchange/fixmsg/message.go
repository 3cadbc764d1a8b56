// Package fixmsg parses and encodes FIX messages, and converts them from and to the JSON that profiles describe.
package fixmsg

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// Field is one tag=value field of a FIX message.
type Field struct {
	Tag   int
	Value string
}

// Message is the fields of a FIX message in their order, without BodyLength (9) and CheckSum (10).
type Message []Field

// The tags that this package reads. FIX.md names those of the profiles.
const (
	TagBeginString   = 8
	TagClOrdID       = 11
	TagMsgSeqNum     = 34
	TagMsgType       = 35
	tagPossDup       = 43
	TagRefSeqNum     = 45
	TagSender        = 49
	TagSendingTime   = 52
	TagTarget        = 56
	TagText          = 58
	TagRawDataLength = 95
	TagRawData       = 96
	tagPossResend    = 97
	TagResetSeqNum   = 141
	TagRejectRefID   = 379
	TagUsername      = 553
	TagPassword      = 554
	TagNewPassword   = 925
	TagApplVerID     = 1128
)

// IsSessionTag reports whether a field of the header belongs to one of the two sessions, so that it never reaches the other one.
func IsSessionTag(tag int) bool {
	const origSendingTime, lastMsgSeqNumProcessed = 122, 369
	switch tag {
	case TagBeginString, TagMsgSeqNum, tagPossDup, TagSender, TagSendingTime, TagTarget, tagPossResend, origSendingTime, lastMsgSeqNumProcessed:
		return true
	}
	return false
}

// DataTagOf returns the tag of the data field whose length a field states, or 0. A data field can contain any byte.
func DataTagOf(lengthTag int) int {
	switch lengthTag {
	case 93:
		return 89
	case 90, 95, 212, 348, 350, 352, 354, 356, 358, 360, 362, 364, 445, 618, 621, 1184, 1401, 1403:
		return lengthTag + 1
	}
	return 0
}

// Parse parses one whole message, and checks its length and checksum. Its error is [wire.ErrMalformed], and contains no value.
// If a tag is a number below 1, the error is a [Fault], and the result has the fields before it.
//
//	8=version | 9=length | 35=type | … | 10=checksum |
//	                      └─── length ──┘
func Parse(frame []byte) (Message, error) {
	const trailer = len("10=000\x01")
	text := string(frame)
	end := len(text) - trailer
	if end < 1 || text[end-1:] != "\x01"+checksumField(frame[:end]) {
		return nil, wire.Malformedf("the FIX message does not end with its checksum (10)")
	}
	version, rest, _ := strings.Cut(text[:end], "\x01")
	length, rest, _ := strings.Cut(rest, "\x01")
	version, hasVersion := strings.CutPrefix(version, "8=")
	length, hasLength := strings.CutPrefix(length, "9=")
	if n, ok := Number(length); !hasVersion || !hasLength || !ok || n != len(rest) || !strings.HasPrefix(rest, "35=") {
		return nil, wire.Malformedf("the FIX message must begin with its version (8), the length of its body (9) and its type (35)")
	}
	m := append(make(Message, 0, min(strings.Count(rest, "\x01")+1, 256)), Field{TagBeginString, version})
	for rest != "" {
		name, after, found := strings.Cut(rest, "=")
		tag, ok := Number(name)
		if !found || !ok || name[0] == '0' || tag >= TagBeginString && tag <= 10 {
			err := wire.Malformedf("field %d of the FIX message has an invalid tag", len(m)+2)
			if _, isNumber := Number(strings.TrimPrefix(name, "-")); found && isNumber && (tag == 0 || name[0] == '-') {
				return m, &Fault{InvalidTag, name, err}
			}
			return nil, err
		}
		size := strings.IndexByte(after, 1)
		if before := m[len(m)-1]; DataTagOf(before.Tag) == tag {
			if size, ok = Number(before.Value); !ok || size >= len(after) || after[size] != 1 {
				return nil, wire.Malformedf("the tag %d does not state the length of the tag %d", before.Tag, tag)
			}
		}
		m, rest = append(m, Field{tag, after[:size]}), after[size+1:]
	}
	return m, nil
}

// Number parses a whole number without a sign. Some engines write lengths with leading zeros.
func Number(digits string) (n int, ok bool) {
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	return n, len(digits) > 0 && len(digits) <= 9
}

func checksumField(before []byte) string {
	var sum byte
	for _, c := range before {
		sum += c
	}
	return string([]byte{'1', '0', '=', '0' + sum/100, '0' + sum/10%10, '0' + sum%10, 1})
}

// Encode returns the message as it is sent. Its first field must be BeginString (8).
func (m Message) Encode() []byte {
	body := make([]byte, 0, 512) // on the stack, and long enough for most messages
	for _, f := range m[1:] {
		body = append(append(append(strconv.AppendInt(body, int64(f.Tag), 10), '='), f.Value...), 1)
	}
	frame := append(append(append(make([]byte, 0, len(body)+40), "8="...), m[0].Value...), "\x019="...)
	frame = append(append(strconv.AppendInt(frame, int64(len(body)), 10), 1), body...)
	return append(frame, checksumField(frame)...)
}

// Get returns the value of the first field with a tag, or "".
func (m Message) Get(tag int) string {
	for _, f := range m {
		if f.Tag == tag {
			return f.Value
		}
	}
	return ""
}

// Type returns MsgType (35).
func (m Message) Type() string { return m.Get(TagMsgType) }

// Body returns a copy of the message without the fields of its session: version, comp IDs, sequence numbers, times and the flags of a resend.
func (m Message) Body() Message {
	return slices.DeleteFunc(slices.Clone(m), func(f Field) bool { return IsSessionTag(f.Tag) })
}

// Format prints only the message's type, because a Logon contains secrets.
func (m Message) Format(s fmt.State, _ rune) {
	_, _ = fmt.Fprintf(s, "[FIX message %.8q]", m.Type())
}

// MayBeRepeated reports whether the sender says that it may have sent the message before.
func (m Message) MayBeRepeated() bool {
	return m.Get(tagPossDup) == "Y" || m.Get(tagPossResend) == "Y"
}

// Orders returns the fields of each order that has a ClOrdID (11). In a list, each order begins with that tag.
func (m Message) Orders() (orders []Message) {
	end := len(m)
	for i, f := range slices.Backward(m) {
		if f.Tag == TagClOrdID {
			orders, end = append(orders, m[i:end]), i
		}
	}
	if len(orders) == 1 {
		return []Message{m}
	}
	slices.Reverse(orders)
	return orders
}

// Refusal describes the messages with which a broker refuses a bot's message. Warder uses the first entry that matches.
type Refusal struct {
	Types    []string `yaml:"types"`    // of the bot's message; empty for all
	Versions []string `yaml:"versions"` // empty for all
	// EachOrder is sent once for each ClOrdID (11) of the bot's message, and Once after that. Both list fields, beginning with the type:
	// "39=8" is a value, "55" copies the bot's field if there is one, and "37?NONE" has a value in case there is none.
	// A value can be {message}, {uuid}, {now}, or the bot's field with another tag, such as {34}.
	EachOrder string `yaml:"each_order"`
	Once      string `yaml:"once"`
}

// StandardRefusals returns the refusals of the FIX standard. The last one applies to all messages.
func StandardRefusals() []Refusal {
	const report = "37=NONE 11 66 17={uuid} 150=8 39=8 1 55?NONE 54?1 38 152 40 44 151=0 14=0 6=0 60={now} 58={message}"
	orders, old := []string{"D", "E"}, []string{"FIX.4.2"}
	return []Refusal{
		{Types: orders, Versions: old, EachOrder: "35=8 20=0 103=0 " + report},
		{Types: orders, EachOrder: "35=8 103=99 " + report},
		{Types: []string{"F"}, Once: "35=9 37?NONE 11?NONE 41?NONE 39=8 434=1 102=2 58={message}"},
		{Types: []string{"G"}, Once: "35=9 37?NONE 11?NONE 41?NONE 39=8 434=2 102=2 58={message}"},
		{Types: []string{"q"}, Once: "35=r 11 37=NONE 530?7 531=0 532=99 58={message}"},
		{Types: []string{"S", "i"}, Versions: old, Once: "35=b 117 297=5 58={message}"},
		{Types: []string{"S"}, Once: "35=AI 131 117?NONE 55?NONE 297=5 58={message}"},
		{Types: []string{"i"}, Once: "35=b 117 297=5 300=99 58={message}"},
		{Once: "35=j 45={34} 372={35} 379={11} 380=0 58={message}"},
	}
}

// StandardTryAgain returns the values that mark a refusal as passing. The standard has a code for that only in a BusinessMessageReject:
// 380=4, "application not available".
func StandardTryAgain() map[int]string {
	return map[int]string{380: "4", TagText: "try again: " + syntax.MessagePlaceholder}
}

func (r *Refusal) Compile() error {
	if !strings.Contains(r.EachOrder+r.Once, syntax.MessagePlaceholder) {
		return fmt.Errorf("a refusal needs each_order or once, with %s", syntax.MessagePlaceholder)
	}
	for _, template := range []string{r.EachOrder, r.Once} {
		if template != "" && !strings.HasPrefix(template, "35=") {
			return errors.New("a refusal must begin with its type, such as 35=8")
		}
		for word := range strings.FieldsSeq(template) {
			if tag, _, _ := CutTemplate(word); tag == 0 {
				return fmt.Errorf("cannot parse %q; write TAG, TAG=VALUE or TAG?VALUE", word)
			}
		}
	}
	return nil
}

// CutTemplate parses one field of a refusal. The tag is 0 if it is invalid.
func CutTemplate(word string) (tag int, copies bool, value string) {
	name, value, isFixed := strings.Cut(word, "=")
	if !isFixed {
		name, value, _ = strings.Cut(word, "?")
	}
	if tag, ok := Number(name); ok {
		return tag, !isFixed, value
	}
	return 0, false, ""
}
