package cli_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"warder/cli/internal/relay"
)

func TestPrefixIsSplitWithoutAShell(t *testing.T) {
	got, err := relay.CommandLine(` ssh -o 'A b="c"' C:\key $HOME;  "" me@{node}`, "a.example.org", "/run/{node}.sock")
	want := []string{"ssh", "-o", `A b="c"`, `C:\key`, "$HOME;", "", "me@a.example.org", "warder", "operator", "relay", "--socket", "/run/a.example.org.sock"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, prefix := range []string{"", "ssh host", "ssh '{node}"} {
		if got, err := relay.CommandLine(prefix, "a", "/s"); err == nil {
			t.Errorf("%q becomes %q", prefix, got)
		}
	}
}

func FuzzRelayCommandLine(f *testing.F) {
	for _, text := range []string{"a", "-oProxyCommand", "a b", "a\n", "$(id)", "a;b", "a*", ""} {
		f.Add(text, text, "/s")
		f.Add("'", "a", "/"+text)
		f.Add(text, "a", "/"+text)
	}
	f.Fuzz(func(t *testing.T, word, node, socket string) {
		words, err := relay.CommandLine("{node} '"+word+"'", node, socket)
		if err != nil {
			return
		}
		if strings.ContainsAny(words[0]+words[len(words)-1], " \t\n'\"`$\\;&|<>()*?[]{}~#!=") || words[0][0] == '-' {
			t.Errorf("a shell or ssh would interpret %q", words)
		}
		if utf8.ValidString(word) && !strings.ContainsAny(word, "'{") && words[1] != word {
			t.Errorf("%q becomes %q", word, words[1])
		}
	})
}
