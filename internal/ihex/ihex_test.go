package ihex_test

import (
	"reflect"
	"strings"
	"testing"

	"warder/internal/ihex"
)

const end = ":00000001FF\n"

// sample has both kinds of base addresses, a start address, data out of order and across 64 KiB, small letters, and the habits of Windows.
const sample = "\xef\xbb\xbf:020000040001F9\r\n:02ffff000304f9\r\n\r\n:02FFFD000102FF\r\n:020000020100FB\r\n:0100100005EA\r\n:0400000500010001F5\r\n:00000001FF\r\n\x1a"

func TestParseAndEncode(t *testing.T) {
	file, err := ihex.Parse([]byte(sample))
	want := []ihex.Segment{{Address: 0x1010, Data: []byte{5}}, {Address: 0x1fffd, Data: []byte{1, 2, 3, 4}}}
	if err != nil || !ihex.Is([]byte(sample)) || !reflect.DeepEqual(file.Segments, want) {
		t.Fatalf("got %v (%v), want %v", file.Segments, err, want)
	}
	const text = ":0400000500010001F5\n:020000040000FA\n:0110100005DA\n:020000040001F9\n:03FFFD00010203FB\n:020000040002F8\n:0100000004FB\n" + end
	if got := string(file.Encode()); got != text {
		t.Errorf("got\n%swant\n%s", got, text)
	}
}

func TestRefusals(t *testing.T) {
	for text, cause := range map[string]string{
		":0100000004FB\n":                          "no end record",
		"\n:0100000005FB\n" + end:                  "line 2 of the Intel HEX has a wrong checksum",
		":0200000004FA\n" + end:                    "is not a record",
		";0100000004FB\n" + end:                    "is not a record",
		end + ":0100000004FB\n":                    "follows the end record",
		":0100000004FB\n:0100000005FA\n" + end:     "two values for the address 0x0",
		":00000006FA\n" + end:                      "unknown type 6",
		":020000020100FB\n:02FFFF000304F9\n" + end: "past the end",
		":02000004FFFFFC\n:02FFFF000304F9\n" + end: "past the end",
		strings.Repeat(":0400000500010001F5\n", 2): "second start address",
	} {
		if _, err := ihex.Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: got %v, want %q", text, err, cause)
		}
	}
}

// FuzzParse checks that encoding keeps all content.
func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := ihex.Parse(text)
		if err != nil {
			return
		}
		if again, err := ihex.Parse(file.Encode()); err != nil || !reflect.DeepEqual(again, file) {
			t.Errorf("got %v (%v), want %v", again, err, file)
		}
	})
}
