package certexpiry_test

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/internal/certexpiry"
	"warder/internal/testkit/usertexttest"
)

// read returns a certificate that OpenSSL has made.
func read(t testing.TB, name string) string {
	text, err := os.ReadFile("testdata/" + name + ".pem")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestAChainExpiresWithItsLeaf(t *testing.T) {
	ca := read(t, "ca")
	for _, name := range []string{"brainpool", "negative", "trusted"} {
		leaf := read(t, name)
		forms := usertexttest.Saved(leaf + ca)
		for form, text := range map[string]string{
			"a mark in the middle": ca + "\uFEFF" + leaf, "joined": strings.TrimSpace(ca) + leaf, "in JSON": strconv.Quote(ca + leaf),
			"indented": strings.ReplaceAll(ca+leaf, "\n", "\n  "), "on one line": strings.ReplaceAll(ca+leaf, "\n", " "),
		} {
			forms[form] = []byte(text)
		}
		for form, data := range forms {
			if date, isComplete := certexpiry.Earliest(data); date.Format(time.DateOnly) != "2027-01-08" || !isComplete {
				t.Errorf("%s, %s: got %s, %t", name, form, date, isComplete)
			}
		}
		if date, isComplete := certexpiry.Earliest([]byte(leaf[:200] + ca)); isComplete || date.Year() != 2109 {
			t.Errorf("%s, cut off: got %s, %t", name, date, isComplete)
		}
	}
}

func FuzzEarliest(f *testing.F) {
	f.Add(read(f, "trusted") + read(f, "ca"))
	f.Fuzz(func(t *testing.T, text string) {
		data := []byte(text)
		if date, _ := certexpiry.Earliest(data); string(data) != text || date.Year() > 9999 {
			t.Errorf("the secret was changed, or %s cannot be stored", date)
		}
	})
}
