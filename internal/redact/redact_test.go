package redact_test

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"warder/internal/redact"
)

func setOf(secret string) *redact.Set {
	var s redact.Set
	s.Add(redact.Secret{Text: secret, Replacement: "GONE", MayBeEncoded: true})
	return &s
}

func eachRune(format string) func(string) string {
	return func(text string) (escaped string) {
		for _, c := range text {
			escaped += fmt.Sprintf(format, c)
		}
		return escaped
	}
}

var spellings = map[string]func(string) string{
	"plain": func(text string) string { return text },
	"upper": strings.ToUpper, "lower": strings.ToLower, "query": url.QueryEscape, "path": url.PathEscape, "HTML": html.EscapeString,
	"decimal entities": eachRune("&#%d;"), "hexadecimal entities": eachRune("&#x%x;"),
	"named entities": strings.NewReplacer("&", "&amp;", `"`, "&quot;", "'", "&apos;", "/", "&sol;", "!", "&excl;").Replace,
	"PHP":            strings.NewReplacer(`\`, `\\`, "/", `\/`, "'", `\'`).Replace,
	"JSON": func(text string) string {
		quoted, _ := json.Marshal(text)
		return string(quoted[1 : len(quoted)-1])
	},
	"JSON in ASCII": func(text string) (escaped string) {
		for _, unit := range utf16.Encode([]rune(text)) {
			escaped += fmt.Sprintf(`\u%04X`, unit)
		}
		return escaped
	},
}

func TestEveryPairOfSpellingsIsRemoved(t *testing.T) {
	const before, after = `{"a":"x\u0026y &lt; 5% `, ` &amp; \"z\""}`
	for _, secret := range []string{"vmPUZE6mv9SD5VNHk4Hl", `a<b>&c"d'e/f!`, `p\q r\s t`, "kQH5/HW+8p==", "pä€ß😀wörd", "looks-like-50%41&lt;x\\u0041", "Passphrase"} {
		s := setOf(secret)
		for first, inner := range spellings {
			for second, outer := range spellings {
				if first == "named entities" && second == "upper" { // &SOL; is no entity
					continue
				}
				text := before + outer(inner(secret)) + after
				if got := string(s.Replace([]byte(text))); got != before+"GONE"+after {
					t.Errorf("%s, then %s: %s has become %s", first, second, text, got)
				}
			}
		}
	}
}

func TestEncodedSecretIsRemoved(t *testing.T) {
	const secret = "key~~~???0123456789"
	texts := []string{hex.EncodeToString([]byte(secret))}
	for _, before := range []string{"", "a", "ab"} {
		plain := []byte(before + secret + ":x")
		texts = append(texts, base64.StdEncoding.EncodeToString(plain), base64.RawURLEncoding.EncodeToString(plain))
	}
	for _, text := range texts {
		if got := string(setOf(secret).Replace([]byte(url.QueryEscape(text)))); !strings.Contains(got, "GONE") || len(got) > len("GONE")+16 {
			t.Errorf("%s has become %s", text, got)
		}
	}
}

func TestOrdinaryTextStays(t *testing.T) {
	const text = `{"positionSide":"LONG","position":1,"type":"CLOSEPOSITION","note":"100% \u00e4 &amp; &; \"}`
	for _, secret := range []string{"Position", "LONG"} {
		if got := string(setOf(secret).Replace([]byte(text))); got != text {
			t.Errorf("without %s, the text is %s", secret, got)
		}
	}
}

func TestSweepForgetsOnlyExpiredSecrets(t *testing.T) {
	now, s := time.Unix(1_800_000_000, 0), setOf("kept-secret")
	for _, text := range []string{"kept-secret", "old-secret", "used-again"} {
		s.Add(redact.Secret{Text: text, Expires: now})
	}
	s.Add(redact.Secret{Text: "used-again", Expires: now.Add(time.Minute)})
	s.Sweep(now.Add(time.Second))
	if got := string(s.Blank([]byte("kept-secret old-secret used%2Dagain"))); got != "xxxxxxxxxxx old-secret xxxxxxxxxxxx" || s.Len() != 2 {
		t.Errorf("%d secrets leave %s", s.Len(), got)
	}
}

// FuzzReplace puts a secret into any text.
func FuzzReplace(f *testing.F) {
	f.Add("%", "41secret-key", `\`)
	f.Add(`\u20ac&#x1F600`, "\x82\xac%e2%82secret", `&amp;\ud83d\u`)
	f.Add("&euro;", "\xacsecret\xe2", "&euro;")
	f.Fuzz(func(t *testing.T, before, secret, after string) {
		s, text := setOf(secret), []byte(before+secret+after)
		if s.Contains(text) != (len(secret) >= redact.MinLength) || len(s.Blank(text)) != len(text) {
			t.Errorf("%q has become %q", text, s.Blank(text))
		}
	})
}
