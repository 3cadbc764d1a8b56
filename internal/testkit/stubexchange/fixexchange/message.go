package fixexchange

import (
	"bufio"
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quickfixgo/quickfix"
)

// TimeFormat is the format of a UTCTimestamp with milliseconds.
const TimeFormat = "20060102-15:04:05.000"

// Field is a tag with its value.
type Field struct {
	Tag   int
	Value string
}

// Message is the fields of a message in their order. No value contains the separator, so binary data is not supported.
type Message []Field

// Parse returns the fields of a text in which SOH separates them. A field without a valid tag gets the tag 0.
func Parse(text string) (m Message) {
	for field := range strings.SplitSeq(strings.TrimSuffix(text, "\x01"), "\x01") {
		name, value, _ := strings.Cut(field, "=")
		tag, _ := strconv.Atoi(name)
		m = append(m, Field{tag, value})
	}
	return m
}

// Messagef formats a message in which | separates the fields.
func Messagef(format string, args ...any) Message {
	return Parse(fmt.Sprintf(strings.ReplaceAll(format, "|", "\x01"), args...))
}

// Read returns the bytes up to the end of the next field CheckSum.
func Read(r *bufio.Reader) (raw []byte, err error) {
	for {
		field, err := r.ReadBytes(1)
		if raw = append(raw, field...); err != nil || bytes.HasPrefix(field, []byte("10=")) {
			return raw, err
		}
	}
}

// Get returns the last value of a tag, as engines without a dictionary do, or "".
func (m Message) Get(tag int) string {
	for _, f := range slices.Backward(m) {
		if f.Tag == tag {
			return f.Value
		}
	}
	return ""
}

// Type returns the MsgType.
func (m Message) Type() string { return m.Get(35) }

// With returns a copy in which the tag has this value. An empty value removes the tag.
func (m Message) With(tag int, value string) Message {
	if value == "" {
		return slices.DeleteFunc(slices.Clone(m), func(f Field) bool { return f.Tag == tag })
	}
	changed := slices.Clone(m)
	if at := slices.IndexFunc(m, func(f Field) bool { return f.Tag == tag }); at >= 0 {
		changed[at].Value = value
		return changed
	}
	return append(changed, Field{tag, value})
}

// only returns the fields with these tags.
func (m Message) only(tags ...int) Message {
	return slices.DeleteFunc(slices.Clone(m), func(f Field) bool { return !slices.Contains(tags, f.Tag) })
}

// number returns 0 for a missing tag, and NaN, which the engine refuses, for an invalid value.
func (m Message) number(tag int) float64 {
	x, err := strconv.ParseFloat(m.Get(tag), 64)
	if err != nil && m.Get(tag) != "" {
		return math.NaN()
	}
	return x
}

// Group returns the entries of the repeating group with this counter. The last entry also has the fields that follow the group.
func (m Message) Group(counter int) (entries []Message) {
	at := slices.IndexFunc(m, func(f Field) bool { return f.Tag == counter })
	if at < 0 {
		return nil
	}
	for _, f := range m[at+1:] {
		if f.Tag == m[at+1].Tag {
			entries = append(entries, nil)
		}
		entries[len(entries)-1] = append(entries[len(entries)-1], f)
	}
	return entries
}

func (m Message) join() string {
	var text strings.Builder
	for _, f := range m {
		text.WriteString(strconv.Itoa(f.Tag) + "=" + f.Value + "\x01")
	}
	return text.String()
}

// String returns the message with | for the separator.
func (m Message) String() string { return strings.ReplaceAll(m.join(), "\x01", "|") }

// Encode returns a message that begins with its MsgType, with BeginString, BodyLength and CheckSum added.
func (m Message) Encode(version string) []byte {
	body := m.join()
	raw := fmt.Appendf(nil, "8=%s\x019=%d\x01%s", version, len(body), body)
	return append(raw, trailer(raw)...)
}

func trailer(raw []byte) []byte {
	var sum byte
	for _, b := range raw {
		sum += b
	}
	return fmt.Appendf(nil, "10=%03d\x01", sum)
}

// isWellFormed reports whether BodyLength and CheckSum are right. quickfixgo does not check the second.
func isWellFormed(raw []byte) bool {
	parts, end := bytes.SplitN(raw, []byte{1}, 3), len(raw)-len("10=000\x01")
	if len(parts) < 3 || end < 0 {
		return false
	}
	length, err := strconv.Atoi(strings.TrimPrefix(string(parts[1]), "9="))
	return err == nil && length == len(parts[2])-len(raw[end:]) && bytes.Equal(raw[end:], trailer(raw[:end]))
}

// ToMessage implements [quickfix.Messagable] for a message that has no header but its MsgType. A repeating group must come last.
func (m Message) ToMessage() *quickfix.Message {
	const noOrders, noQuoteEntries, noQuoteSets = 73, 295, 296
	message := quickfix.NewMessage()
	message.Header.SetString(35, m.Type())
	body := m.With(35, "")
	for i, f := range body {
		if f.Tag == noOrders || f.Tag == noQuoteEntries || f.Tag == noQuoteSets { // as one field, the group keeps its order
			message.Body.SetString(quickfix.Tag(f.Tag), strings.TrimSuffix(f.Value+"\x01"+body[i+1:].join(), "\x01"))
			break
		}
		if f.Value != "" {
			message.Body.SetString(quickfix.Tag(f.Tag), f.Value)
		}
	}
	return message
}
