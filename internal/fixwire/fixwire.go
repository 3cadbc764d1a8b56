// Package fixwire cuts a stream into FIX messages, and frames messages. The node and the agent share it.
//
//	8=VERSION|9=LENGTH|BODY10=SUM|
//
// Here | is the byte 1. LENGTH counts the bytes of BODY, which begins with 35= and ends with |. SUM has three digits. It is the sum of all
// bytes before it, modulo 256.
package fixwire

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
)

// TimeFormat is the layout of a UTC time with milliseconds, which all supported versions accept.
const TimeFormat = "20060102-15:04:05.000"

const (
	trailerSize = len("10=000\x01")
	// maxOpening bounds each of the first two fields. Some engines pad the length with zeros.
	maxOpening = 16
)

// ErrGarbled means that a stream does not go on with a FIX message of the allowed size. No such error quotes the stream.
var ErrGarbled = errors.New("invalid FIX message")

// These errors wrap [ErrGarbled]. A session can go on after any other.
var (
	ErrVersion = fmt.Errorf("%w: BeginString (8) must be FIX.4.2, FIX.4.4 or FIXT.1.1", ErrGarbled)
	ErrTooLong = fmt.Errorf("%w: it is too long", ErrGarbled)
)

// Reader reads messages from a stream.
type Reader struct {
	*bufio.Reader
	maxBody int
}

// NewReader returns a reader of messages whose bodies have at most maxBody bytes.
func NewReader(r io.Reader, maxBody int) *Reader { return &Reader{bufio.NewReader(r), maxBody} }

// Next returns the next message in new memory. The error wraps [ErrGarbled], or is that of the stream. Only [Reader.Skip] can follow an error.
func (r *Reader) Next() ([]byte, error) {
	var opening [2 * maxOpening]byte
	message, version, err := r.readField(opening[:0], "8=")
	if err != nil {
		return nil, err
	}
	if v := string(version); v != "FIX.4.2" && v != "FIX.4.4" && v != "FIXT.1.1" {
		return nil, ErrVersion
	}
	message, digits, err := r.readField(message, "9=")
	if err != nil {
		return nil, err
	}
	length, err := strconv.ParseUint(string(digits), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%w: BodyLength (9) is no number", ErrGarbled)
	}
	if length > uint64(r.maxBody) { //nolint:gosec // a size
		return nil, fmt.Errorf("%w: its body has %d bytes, and the limit is %d", ErrTooLong, length, r.maxBody)
	}
	start := len(message)
	end := start + int(length) //nolint:gosec // checked above
	whole := make([]byte, end+trailerSize)
	copy(whole, message)
	if _, err := io.ReadFull(r, whole[start:end]); err != nil {
		return nil, err
	}
	trailer, err := r.Peek(trailerSize) // a wrong one can be shorter, and the next message must stay whole
	if err != nil {
		return nil, err
	}
	switch copy(whole[end:], trailer); {
	case !bytes.HasPrefix(whole[end-1:], []byte("\x0110=")):
		return nil, fmt.Errorf("%w: BodyLength (9) is wrong", ErrGarbled)
	case !bytes.Equal(whole[end:], appendTrailer(opening[:0], whole[:end])):
		return nil, fmt.Errorf("%w: CheckSum (10) is wrong", ErrGarbled)
	case !bytes.HasPrefix(whole[start:], []byte("35=")):
		return nil, fmt.Errorf("%w: the third field must be MsgType (35)", ErrGarbled)
	}
	_, _ = r.Discard(trailerSize) // the bytes are in the buffer
	return whole, nil
}

// Skip drops the rest of a garbled message, up to where the next one seems to begin. Its error is that of the stream.
func (r *Reader) Skip() error {
	const opening = "8=FIX"
	for {
		next, err := r.Peek(len(opening))
		if err != nil || string(next) == opening {
			return err
		}
		_, _ = r.Discard(1) // the byte is in the buffer
	}
}

// readField appends one of the first two fields to message. It fails at the first wrong byte, and does not wait for more.
func (r *Reader) readField(message []byte, prefix string) (longer, value []byte, err error) {
	start := len(message)
	for i := range maxOpening {
		b, err := r.ReadByte()
		if err != nil {
			return nil, nil, err
		}
		if i < len(prefix) && b != prefix[i] {
			break
		}
		if message = append(message, b); b == 1 {
			return message, message[start+len(prefix) : len(message)-1], nil
		}
	}
	return nil, nil, fmt.Errorf("%w: it must begin with BeginString (8) and BodyLength (9)", ErrGarbled)
}

func appendTrailer(to, message []byte) []byte {
	var sum byte
	for _, b := range message {
		sum += b
	}
	return append(to, '1', '0', '=', '0'+sum/100, '0'+sum/10%10, '0'+sum%10, 1)
}

// AppendMessage appends the message with this version and body.
func AppendMessage(to []byte, version string, body []byte) []byte {
	start := len(to)
	to = slices.Grow(to, len(body)+2*maxOpening+trailerSize)
	to = append(AppendField(AppendField(to, 8, version), 9, strconv.Itoa(len(body))), body...)
	return appendTrailer(to, to[start:])
}

// AppendField appends a field, unless its value is empty. Only a data field's value may contain the byte 1.
func AppendField(to []byte, tag int, value string) []byte {
	if value == "" {
		return to
	}
	return append(append(append(strconv.AppendInt(to, int64(tag), 10), '='), value...), 1)
}

// AppendReplyHeader appends the fields that address an answer to a message. get returns a field of that message.
func AppendReplyHeader(to []byte, get func(tag int) string) []byte {
	for _, tags := range [][2]int{{49, 56}, {56, 49}, {50, 57}, {57, 50}, {142, 143}, {143, 142}} {
		to = AppendField(to, tags[0], get(tags[1]))
	}
	return to
}

// maxText is the length in bytes of the longest result of [Text].
const maxText = 1024

// Text returns a text as the value of a field: shortened, and with a question mark for each character that is not printable ASCII.
func Text(text string) string {
	return string(bytes.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, []byte(text[:min(len(text), maxText)])))
}

// Peek returns the first value of a tag, or "". It does not know data fields, so no decision about an order may depend on it.
func Peek(message []byte, tag int) string {
	prefix := strconv.Itoa(tag) + "="
	for field := range bytes.SplitSeq(message, []byte{1}) {
		if value, found := bytes.CutPrefix(field, []byte(prefix)); found {
			return string(value)
		}
	}
	return ""
}
