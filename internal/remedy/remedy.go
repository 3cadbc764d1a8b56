// Package remedy writes the commands that Warder suggests against trouble in trading. Nodes and the warder command use it, so that each
// command has one spelling, the shortest.
//
// TestRemedies runs each function's command, and fails for a function that it does not know.
package remedy

import (
	"strings"

	"warder/internal/lazy"
)

// Quantity stands for a number of coins that only the account's owner knows. A guess could hand the owner's coins to a bot.
const Quantity = "QUANTITY"

// BotGroup is the group of the workloads that "warder bot add" creates.
const BotGroup = "warder-bots"

// BotPolicyPrefix and a bot's name are the name of the policy that "warder bot add" stores for it.
const BotPolicyPrefix = "bot-"

// ModelGroup is the group of the bots that a language model drives. Their own refusals name no command, because a model may run it.
const ModelGroup = "warder-models"

// Scope selects trading, as the flags of "warder halt" do. An empty field matches everything.
type Scope struct {
	Namespace, Credential string // the credential's namespace and name
	Exchange, Symbol      string
	Identity              string // such as workload:trading/grid
}

// ScopeOf returns the scope of a credential, written as NAMESPACE/NAME, and an identity, which may be empty.
func ScopeOf(credential, identity string) Scope {
	namespace, name, _ := strings.Cut(credential, "/")
	return Scope{Namespace: namespace, Credential: name, Identity: identity}
}

// In narrows the scope to a symbol.
func (s Scope) In(symbol string) Scope {
	s.Symbol = symbol
	return s
}

// Flags returns the scope with a flag for each field. Each flag follows a space.
func (s Scope) Flags() string {
	credential := s.Namespace + "/" + s.Credential
	if s.Namespace == "" {
		credential = ""
	} else if s.Credential == "" {
		credential += "*"
	}
	return flag("credential", credential) + flag("exchange", s.Exchange) + flag("symbol", s.Symbol) + flag("identity", s.Identity)
}

// botName matches the workloads that the argument BOT can name.
var botName = lazy.Regexp(`^workload:([a-z0-9-]+/[a-z0-9-]{1,59})$`)

// arguments is like Flags, but names a bot as BOT. That includes the credential of the same name.
func (s Scope) arguments() string {
	bot := botName().FindStringSubmatch(s.Identity)
	if bot == nil {
		return s.Flags()
	}
	if bot[1] == s.Namespace+"/"+s.Credential {
		s.Namespace, s.Credential = "", ""
	}
	s.Identity = ""
	return " " + bot[1] + s.Flags()
}

var plainWord = lazy.Regexp(`^[\w./,:=@+-]+$`)

// quote protects a word from the shell. A bot or an exchange can choose a symbol.
func quote(word string) string {
	if plainWord().MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func flag(name, value string) string {
	if value == "" {
		return ""
	}
	return " --" + name + " " + quote(value)
}

// Resume returns the command that ends the halt of a scope.
func Resume(s Scope) string { return "warder resume" + s.arguments() }

// AllowExits returns the command that makes the halt of a scope reduce-only.
func AllowExits(s Scope) string { return Resume(s) + " --exits-only" }

// ResetPeak returns the command that counts a credential's drawdown anew, and ends its halt.
func ResetPeak(credential string) string { return Resume(ScopeOf(credential, "")) + " --reset-peak" }

// HaltEntries returns the command that refuses the entries of a scope, and lets its exits pass.
func HaltEntries(s Scope) string {
	command := "warder halt" + s.arguments() + " --reduce-only"
	if !botName().MatchString(s.Identity) {
		command += " --reason 'only exits'"
	}
	return command
}

// Close returns the command that closes the positions of a scope. For an identity that is no bot, it selects the whole credential.
func Close(s Scope) string {
	if !botName().MatchString(s.Identity) {
		s.Identity = ""
	}
	return "warder close" + s.arguments()
}

// Assign returns the command that sets how many coins of a symbol are a bot's.
func Assign(credential, bot, symbol, quantity string) string {
	return "warder limit assign " + credential + flag("identity", bot) + " " + quote(symbol+"="+quantity)
}

// ShowLimit returns the command that shows a limit. identity is empty for the limit of all identities together.
func ShowLimit(credential, identity string) string {
	return "warder limit show " + credential + flag("identity", identity)
}

// SetLimit returns the command that changes a limit with some flags and their values.
func SetLimit(credential, identity string, words ...string) string {
	command := "warder limit set " + credential + flag("identity", identity)
	for _, word := range words {
		command += " " + quote(word)
	}
	return command
}
