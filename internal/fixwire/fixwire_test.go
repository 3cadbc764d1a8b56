package fixwire_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/quickfixgo/quickfix"

	"warder/internal/fixwire"
)

const maxBody = 100

func wire(text string) []byte { return []byte(strings.ReplaceAll(text, "|", "\x01")) }

// heartbeat is built by an independent engine.
func heartbeat() []byte {
	m := quickfix.NewMessage()
	m.Header.SetString(8, "FIX.4.4").SetString(35, "0").SetString(34, "2")
	return m.Bytes()
}

func TestMessagesAreCutAnywhereAndFramedAsAnEngineDoes(t *testing.T) {
	if got := fixwire.AppendMessage(nil, "FIX.4.4", wire("35=0|34=2|")); !bytes.Equal(got, heartbeat()) {
		t.Errorf("got %q, want %q", got, heartbeat())
	}
	messages := [][]byte{
		heartbeat(),
		fixwire.AppendMessage(nil, "FIXT.1.1", wire("35=A|95=8|96=|10=000||")),
		fixwire.AppendMessage(nil, "FIX.4.2", wire("35=0|58="+strings.Repeat("x", maxBody-9)+"|")),
		wire("8=FIX.4.4|9=0000005|35=0|10=195|"),
	}
	reader := fixwire.NewReader(iotest.OneByteReader(bytes.NewReader(bytes.Join(messages, nil))), maxBody)
	for _, want := range messages {
		if got, err := reader.Next(); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("got %q and %v, want %q", got, err, want)
		}
	}
	if _, err := reader.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("at the end: %v", err)
	}
}

func TestGarbledMessagesAreRefusedWithoutWaiting(t *testing.T) {
	for text, want := range map[string]string{
		"G":                          "must begin with",
		"\x16":                       "must begin with",
		"8=FIX.4.4|3":                "must begin with",
		"8=FIX.4.44444444444":        "must begin with",
		"8=FIX.4.1|":                 "BeginString (8) must be",
		"8=FIX.4.4|9=|":              "no number",
		"8=FIX.4.4|9=-5|":            "no number",
		"8=FIX.4.4|9=101|":           "the limit is 100",
		"8=FIX.4.4|9=9999999999999|": "the limit is 100",
		"8=FIX.4.4|9=4|35=0|10=000|": "BodyLength (9) is wrong",
		"8=FIX.4.4|9=5|35=0|10=000|": "CheckSum (10) is wrong",
		string(fixwire.AppendMessage(nil, "FIX.4.4", nil)):           "MsgType",
		string(fixwire.AppendMessage(nil, "FIX.4.4", wire("34=1|"))): "MsgType",
	} {
		if _, err := fixwire.NewReader(bytes.NewReader(wire(text)), maxBody).Next(); !errors.Is(err, fixwire.ErrGarbled) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestTextCannotAddAField(t *testing.T) {
	if got := fixwire.Text("no\x0139=0 é\n" + strings.Repeat("x", 5000)); !strings.HasPrefix(got, "no?39=0 ??x") || len(got) > 1024 {
		t.Errorf("got %d bytes: %.20q", len(got), got)
	}
}

func FuzzReader(f *testing.F) {
	f.Add(append(heartbeat(), heartbeat()...))
	f.Add(wire("8=FIX.4.4|9=0000005|35=0|10=195|8=FIXT.1.1|9=99|35=A|"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		whole, pieces := fixwire.NewReader(bytes.NewReader(stream), maxBody), fixwire.NewReader(iotest.OneByteReader(bytes.NewReader(stream)), maxBody)
		for {
			message, err := whole.Next()
			if other, otherErr := pieces.Next(); !bytes.Equal(message, other) || (err == nil) != (otherErr == nil) {
				t.Fatalf("%q (%v) depends on how the bytes arrive: %q (%v)", message, err, other, otherErr)
			}
			if err != nil {
				if whole.Skip() == nil {
					if next, _ := whole.Peek(5); string(next) != "8=FIX" {
						t.Fatalf("the reader has skipped to %q", next)
					}
				}
				return
			}
			rest, isNext := bytes.CutPrefix(stream, message)
			if stream = rest; !isNext || len(message) > maxBody+40 {
				t.Fatalf("%q is too long, or not the stream's next part", message)
			}
			parts := bytes.SplitN(message[:len(message)-7], []byte{1}, 3)
			if again := fixwire.AppendMessage(nil, fixwire.Peek(message, 8), parts[2]); parts[1][2] != '0' && !bytes.Equal(again, message) {
				t.Fatalf("%q is accepted, but its body is framed as %q", message, again)
			}
		}
	})
}
