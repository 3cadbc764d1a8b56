package mask_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"warder/cli/internal/mask"
)

func masked(t *testing.T, from io.Reader) string {
	var values mask.Values
	for _, value := range []string{"correct/horse", "hunt", "hunter2", "1", "", "first line\r\n  second line\n", "redis://:pass%40word@db"} {
		values.Add(value)
	}
	var to strings.Builder
	if err := values.Copy(&to, from); err != nil {
		t.Fatal(err)
	}
	return to.String()
}

func TestValuesAreHiddenAlsoBetweenWrites(t *testing.T) {
	for text, want := range map[string]string{
		"a correct/horse\nb hunter2":           "a ***\nb ***",
		`correct%2Fhorse "correct\/horse"`:     `*** "***"`,
		"Y29ycmVjdC9ob3JzZQ==":                 "***Q==",
		"log: first line\nlog: second line\n":  "log: ***\nlog: ***\n",
		"redis://:pass%40word@db or pass@word": "*** or ***",
		"1 \xff\r\n\ncorrect/":                 "1 \xff\r\n\ncorrect/",
	} {
		if got := masked(t, iotest.OneByteReader(strings.NewReader(text))); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestValuesAreHiddenInAVeryLongLine(t *testing.T) {
	const count = 90_000
	if masked(t, strings.NewReader(strings.Repeat("correct/horse", count))) != strings.Repeat("***", count) {
		t.Error("a part of a value is left, or output is lost")
	}
}

func FuzzCopy(f *testing.F) {
	f.Add("a\nb %", "\r&amp;", uint8(5))
	f.Fuzz(func(t *testing.T, before, after string, at uint8) {
		const value = "correct/horse"
		cut := int(at) % len(value)
		got := masked(t, io.MultiReader(strings.NewReader(before+value[:cut]), strings.NewReader(value[cut:]+after)))
		if strings.Contains(got, value) {
			t.Errorf("the output is %q", got)
		}
	})
}
