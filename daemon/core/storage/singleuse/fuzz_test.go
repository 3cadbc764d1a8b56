package singleuse

import (
	"encoding/base64"
	"strings"
	"testing"
)

// FuzzParse checks that each token has only one spelling.
func FuzzParse(f *testing.F) {
	valid := "wet1." + strings.Repeat("A", 26) + "." + strings.Repeat("A", 43)
	for _, seed := range []string{valid, valid + "\n", valid + ".", valid[:len(valid)-1] + "B", "wjt1" + valid[4:]} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		id, secret, ok := Kind[Token]{Prefix: "wet1"}.parse(text)
		if again := "wet1." + id + "." + base64.RawURLEncoding.EncodeToString(secret); ok && again != text || !ok && text == valid {
			t.Errorf("%q was parsed like %q: %v", text, again, ok)
		}
	})
}
