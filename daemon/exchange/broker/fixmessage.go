package broker

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// FIXField is one tag=value field of a FIX message.
type FIXField struct {
	Tag   int
	Value string
}

// FIXMessage is the fields of a FIX message in their order, without BodyLength (9) and CheckSum (10).
type FIXMessage []FIXField

// The tags that this package reads. FIX.md names those of the profiles.
const (
	tagBeginString   = 8
	tagClOrdID       = 11
	tagMsgSeqNum     = 34
	tagMsgType       = 35
	tagPossDup       = 43
	tagRefSeqNum     = 45
	tagSender        = 49
	tagSendingTime   = 52
	tagTarget        = 56
	tagText          = 58
	tagRawDataLength = 95
	tagRawData       = 96
	tagPossResend    = 97
	tagResetSeqNum   = 141
	tagRejectRefID   = 379
	tagUsername      = 553
	tagPassword      = 554
	tagNewPassword   = 925
	tagApplVerID     = 1128
)

// isSessionTag reports whether a field of the header belongs to one of the two sessions, so that it never reaches the other one.
func isSessionTag(tag int) bool {
	const origSendingTime, lastMsgSeqNumProcessed = 122, 369
	switch tag {
	case tagBeginString, tagMsgSeqNum, tagPossDup, tagSender, tagSendingTime, tagTarget, tagPossResend, origSendingTime, lastMsgSeqNumProcessed:
		return true
	}
	return false
}

// dataTagOf returns the tag of the data field whose length a field states, or 0. A data field can contain any byte.
func dataTagOf(lengthTag int) int {
	switch lengthTag {
	case 93:
		return 89
	case 90, 95, 212, 348, 350, 352, 354, 356, 358, 360, 362, 364, 445, 618, 621, 1184, 1401, 1403:
		return lengthTag + 1
	}
	return 0
}

// ParseFIX parses one whole message, and checks its length and checksum. Its error is [ErrMalformed], and contains no value.
//
//	8=version | 9=length | 35=type | … | 10=checksum |
//	                      └─── length ──┘
func ParseFIX(frame []byte) (FIXMessage, error) {
	const trailer = len("10=000\x01")
	text := string(frame)
	end := len(text) - trailer
	if end < 1 || text[end-1:] != "\x01"+checksumField(frame[:end]) {
		return nil, malformed("the FIX message does not end with its checksum (10)")
	}
	version, rest, _ := strings.Cut(text[:end], "\x01")
	length, rest, _ := strings.Cut(rest, "\x01")
	version, hasVersion := strings.CutPrefix(version, "8=")
	length, hasLength := strings.CutPrefix(length, "9=")
	if n, ok := fixNumber(length); !hasVersion || !hasLength || !ok || n != len(rest) || !strings.HasPrefix(rest, "35=") {
		return nil, malformed("the FIX message must begin with its version (8), the length of its body (9) and its type (35)")
	}
	m := append(make(FIXMessage, 0, min(strings.Count(rest, "\x01")+1, 256)), FIXField{tagBeginString, version})
	for rest != "" {
		name, after, found := strings.Cut(rest, "=")
		tag, ok := fixNumber(name)
		if !found || !ok || name[0] == '0' || tag >= tagBeginString && tag <= 10 {
			return nil, malformed("field %d of the FIX message has an invalid tag", len(m)+2)
		}
		size := strings.IndexByte(after, 1)
		if before := m[len(m)-1]; dataTagOf(before.Tag) == tag {
			if size, ok = fixNumber(before.Value); !ok || size >= len(after) || after[size] != 1 {
				return nil, malformed("the tag %d does not state the length of the tag %d", before.Tag, tag)
			}
		}
		m, rest = append(m, FIXField{tag, after[:size]}), after[size+1:]
	}
	return m, nil
}

// fixNumber parses a whole number without a sign. Some engines write lengths with leading zeros.
func fixNumber(digits string) (n int, ok bool) {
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
func (m FIXMessage) Encode() []byte {
	body := make([]byte, 0, 512) // on the stack, and long enough for most messages
	for _, f := range m[1:] {
		body = append(append(append(strconv.AppendInt(body, int64(f.Tag), 10), '='), f.Value...), 1)
	}
	frame := append(append(append(make([]byte, 0, len(body)+40), "8="...), m[0].Value...), "\x019="...)
	frame = append(append(strconv.AppendInt(frame, int64(len(body)), 10), 1), body...)
	return append(frame, checksumField(frame)...)
}

// Get returns the value of the first field with a tag, or "".
func (m FIXMessage) Get(tag int) string {
	for _, f := range m {
		if f.Tag == tag {
			return f.Value
		}
	}
	return ""
}

// Type returns MsgType (35).
func (m FIXMessage) Type() string { return m.Get(tagMsgType) }

// Body returns a copy of the message without the fields of its session: version, comp IDs, sequence numbers, times and the flags of a resend.
func (m FIXMessage) Body() FIXMessage {
	return slices.DeleteFunc(slices.Clone(m), func(f FIXField) bool { return isSessionTag(f.Tag) })
}

// Format prints only the message's type, because a Logon contains secrets.
func (m FIXMessage) Format(s fmt.State, _ rune) {
	_, _ = fmt.Fprintf(s, "[FIX message %.8q]", m.Type())
}

// mayBeRepeated reports whether the sender says that it may have sent the message before.
func (m FIXMessage) mayBeRepeated() bool {
	return m.Get(tagPossDup) == "Y" || m.Get(tagPossResend) == "Y"
}

// orders returns the fields of each order that has a ClOrdID (11). In a list, each order begins with that tag.
func (m FIXMessage) orders() (orders []FIXMessage) {
	end := len(m)
	for i, f := range slices.Backward(m) {
		if f.Tag == tagClOrdID {
			orders, end = append(orders, m[i:end]), i
		}
	}
	if len(orders) == 1 {
		return []FIXMessage{m}
	}
	slices.Reverse(orders)
	return orders
}

// fixRefusal describes the messages with which a broker refuses a bot's message. Warder uses the first entry that matches.
type fixRefusal struct {
	Types    []string `yaml:"types"`    // of the bot's message; empty for all
	Versions []string `yaml:"versions"` // empty for all
	// EachOrder is sent once for each ClOrdID (11) of the bot's message, and Once after that. Both list fields, beginning with the type:
	// "39=8" is a value, "55" copies the bot's field if there is one, and "37?NONE" has a value in case there is none.
	// A value can be {message}, {uuid}, {now}, or the bot's field with another tag, such as {34}.
	EachOrder string `yaml:"each_order"`
	Once      string `yaml:"once"`
}

// standardFIXRefusals returns the refusals of the FIX standard. The last one applies to all messages.
func standardFIXRefusals() []fixRefusal {
	const report = "37=NONE 11 66 17={uuid} 150=8 39=8 1 55?NONE 54?1 38 152 40 44 151=0 14=0 6=0 60={now} 58={message}"
	orders, old := []string{"D", "E"}, []string{"FIX.4.2"}
	return []fixRefusal{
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

func (r *fixRefusal) compile() error {
	if !strings.Contains(r.EachOrder+r.Once, messagePlaceholder) {
		return fmt.Errorf("a refusal needs each_order or once, with %s", messagePlaceholder)
	}
	for _, template := range []string{r.EachOrder, r.Once} {
		if template != "" && !strings.HasPrefix(template, "35=") {
			return errors.New("a refusal must begin with its type, such as 35=8")
		}
		for word := range strings.FieldsSeq(template) {
			if tag, _, _ := cutFIXTemplate(word); tag == 0 {
				return fmt.Errorf("cannot parse %q; write TAG, TAG=VALUE or TAG?VALUE", word)
			}
		}
	}
	return nil
}

// cutFIXTemplate parses one field of a refusal. The tag is 0 if it is invalid.
func cutFIXTemplate(word string) (tag int, copies bool, value string) {
	name, value, isFixed := strings.Cut(word, "=")
	if !isFixed {
		name, value, _ = strings.Cut(word, "?")
	}
	if tag, ok := fixNumber(name); ok {
		return tag, !isFixed, value
	}
	return 0, false, ""
}
