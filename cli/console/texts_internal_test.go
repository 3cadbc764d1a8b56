package console

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/policy"
)

func TestPercentEscapesBecomeText(t *testing.T) {
	for stored, want := range map[string]string{
		"March%C3%A9":        "Marché",
		"5% or %41, %C3%A0":  "5% or %41, à",
		"%FF is no text":     "%FF is no text",
		"cut %C3%A9%C3...":   "cut é...",
		"cut %C3%A9%C3%A...": "cut é...",
	} {
		if got := unescapeNonASCII(stored); got != want {
			t.Errorf("%s: got %q, want %q", stored, got, want)
		}
	}
}

func TestOnlyVisibleCharactersAreUnquoted(t *testing.T) {
	for text, want := range map[string]string{
		"Accès 😀":                  `"Accès 😀"`,
		`\u00e8 is typed so`:       `"\\u00e8 is typed so"`,
		"\n\u202e\u200b\u3164\xe8": `"\n\u202e\u200b\u3164\xe8"`,
	} {
		if got := unquoteNonASCII(strconv.QuoteToASCII(text)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestSearchKnowsEachResourceType(t *testing.T) {
	for _, known := range policy.ResourceTypes() {
		if got, err := resourceForSearch(string(known)); err != nil || got != strings.ToLower(string(known)) {
			t.Errorf("%s: got %q, %v", known, got, err)
		}
	}
	for text, want := range map[string]string{
		"secret:shop/db": "credential:shop/db", "secret:": "credential", "shop/db": "", "keys:a/b": "",
	} {
		if got, err := resourceForSearch(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
		}
	}
}

func TestEachKindOfAlertHasItsStep(t *testing.T) {
	steps, err := files.ReadFile("page/alertsteps.js")
	if err != nil {
		t.Fatal(err)
	}
	for _, known := range detect.Kinds() {
		if !strings.Contains(string(steps), strconv.Quote(string(known.Kind))+": ") {
			t.Errorf("page/alertsteps.js lacks %s", known.Kind)
		}
	}
}

func TestBadEnvTextIsRefusedWithoutItsValues(t *testing.T) {
	for text, want := range map[string]string{
		"A=hunter2\nA=hunter2": "lines 1 and 2 both set A",
		"A=1\nhunter2 x":       "line 2",
		"# hunter2":            "no value",
	} {
		request, _ := json.Marshal(map[string]string{"text": text})
		_, err := handle(parseEnv)(t.Context(), request)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
