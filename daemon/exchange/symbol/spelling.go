package symbol

import (
	"cmp"
	"regexp"
	"strings"
)

// Spelling says how a broker writes the symbols that [Parse] does not take for the usual BASE/QUOTE. The forms have the placeholders
// {base} and {quote}. An empty form leaves a symbol as it is.
type Spelling struct {
	Spot    string `yaml:"spot"`
	Futures string `yaml:"futures"`
	// Coins has the broker's names of coins, by their usual names.
	Coins map[string]string `yaml:"coins"`
	// Example is a symbol of a broker that numbers its markets. No form can derive such a symbol.
	Example string `yaml:"example"`
}

// IsZero reports whether the spelling states nothing.
func (s *Spelling) IsZero() bool { return s.Spot+s.Futures+s.Example == "" && len(s.Coins) == 0 }

// Write returns a symbol in the broker's spelling, if it has the usual one.
func (s *Spelling) Write(name string, inFutures bool) string {
	pair, form := Parse(name), s.Spot
	if inFutures {
		form = s.Futures
	}
	if form == "" || pair.Quote == "" || pair.Rest != "" {
		return name
	}
	prefix, _, _ := strings.Cut(form, "{")
	if strings.HasPrefix(name, prefix) && !strings.Contains(name, "/") {
		return name
	}
	base, quote := cmp.Or(s.Coins[pair.Base], pair.Base), cmp.Or(s.Coins[pair.Quote], pair.Quote)
	return strings.NewReplacer("{base}", base, "{quote}", quote).Replace(form)
}

// IsContract reports whether a symbol names a futures contract, in the broker's spelling or in the usual one.
func (s *Spelling) IsContract(name string) bool {
	if hasForm(name, s.Futures) {
		return true
	}
	return ParseEntry(name).IsContract && !hasForm(name, s.Spot)
}

func hasForm(name, form string) bool {
	const coin = "[A-Z0-9]+"
	pattern := strings.NewReplacer(`\{base\}`, coin, `\{quote\}`, coin).Replace(regexp.QuoteMeta(form))
	return regexp.MustCompile("^" + pattern + "$").MatchString(name)
}
