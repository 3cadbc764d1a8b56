package trading

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
	"warder/internal/lazy"
)

// haltScopeFlags are the flags that say what a halt applies to. Each can be repeated, and takes a list.
type haltScopeFlags struct{ credentials, brokers, symbols, identities []string }

func (f *haltScopeFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.credentials, "credential", nil, "only requests with these credentials, as NAME or NAMESPACE/NAME; NAMESPACE/* means all of a namespace, and * all")
	cmd.Flags().StringArrayVar(&f.brokers, "exchange", nil, "only requests to these exchanges, separated by commas")
	cmd.Flags().StringArrayVar(&f.symbols, "symbol", nil, "only orders for these symbols; BTCUSDT, btc_usdt, BTC/USDT and BTC/USDT:USDT are the same")
	cmd.Flags().StringArrayVar(&f.identities, "identity", nil, "only requests of these identities, for example workload:trading/bot")
}

// addBot adds the bot that the command's argument names to the identities. Without an argument, it returns the zero value.
func (f *haltScopeFlags) addBot(c *session.Client) (b tradingBot, err error) {
	if len(c.Args) == 0 {
		return b, nil
	}
	b, err = parseBotName(input.NormalizeName(c.Args[0]), c.Settings.Namespace)
	f.identities = append(f.identities, "workload:"+b.String())
	return b, err
}

// haltSelection is what the flags select.
type haltSelection struct {
	scopes []*warderv1.HaltScope // one for each combination
	empty  []string              // a sentence for each flag with an empty value
	// ownNamespace is set if --credential is *. It is the namespace for callers who have no rights in the others.
	ownNamespace string
}

// spacedPair matches one symbol that is written with a space, such as "BTC USDT" or the share "BRK B".
var spacedPair = lazy.Regexp(`(?i)^\s*(\w{1,5})\s+(USD\w?|EUR|\w)\s*$`)

// parse returns all combinations of the flags' values. With an error about one value, it still returns the combinations of the others.
// The namespace completes names. If --namespace states it, it also narrows what would otherwise cover all namespaces.
func (f *haltScopeFlags) parse(c *session.Client) (s haltSelection, err error) {
	namespace, isNamespaceStated := c.Settings.Namespace, c.Flags.Namespace != ""
	if c.Cmd.Flags().Changed("namespace") && !isNamespaceStated {
		s.empty = append(s.empty, "--namespace has an empty value")
	}
	symbols := slices.Clone(f.symbols)
	for i := range symbols {
		symbols[i] = spacedPair().ReplaceAllString(symbols[i], "$1/$2")
	}
	credentials := s.values("credential", f.credentials)
	brokers, identities := s.values("exchange", f.brokers), s.values("identity", f.identities)
	symbols = s.values("symbol", symbols)

	var principals []*warderv1.Principal
	for _, text := range identities {
		principal, failed := parseBotIdentity(text, namespace)
		if failed != nil {
			err = failed
			continue
		}
		principals = append(principals, principal)
	}
	for _, text := range credentials {
		space, name := input.SplitName(text, namespace)
		switch {
		case text == "*" && !isNamespaceStated || text == "*/*":
			space, s.ownNamespace = "", namespace
		case text == "":
			space = ""
		case space == "" || name == "":
			s.empty = append(s.empty, "--credential "+text+" has an empty part")
		}
		if space == "" && name != "" && name != "*" {
			space = namespace
		}
		for _, broker := range brokers {
			for _, symbol := range symbols {
				for _, principal := range principals {
					scope := &warderv1.HaltScope{
						Namespace: space, Credential: emptyIfAny(name), Broker: emptyIfAny(broker), Symbol: emptyIfAny(symbol), Identity: principal,
					}
					if isNamespaceStated && text == "" && principal == nil {
						scope.Namespace = namespace
					}
					s.scopes = append(s.scopes, scope)
				}
			}
		}
	}
	return s, err
}

// values returns the different items of a flag, and notes empty ones. Without items, it returns one empty text, which selects everything.
func (s *haltSelection) values(flag string, given []string) []string {
	items, hasEmpty := input.SplitLists(given)
	if hasEmpty {
		s.empty = append(s.empty, "--"+flag+" has an empty value")
	}
	if len(items) == 0 {
		return []string{""}
	}
	if flag != "symbol" {
		items = session.NamesOf(items, input.NormalizeName)
	}
	return input.Unique(items)
}

// afterDenial returns the scope to try if a caller may not use * for all namespaces. Otherwise it returns nil.
func (s *haltSelection) afterDenial(scope *warderv1.HaltScope, err error) *warderv1.HaltScope {
	isDenied := errors.Is(err, client.ReasonError(warderv1.Reason_REASON_PERMISSION_DENIED))
	if !isDenied || s.ownNamespace == "" || scope.GetNamespace() != "" {
		return nil
	}
	return &warderv1.HaltScope{Namespace: s.ownNamespace, Broker: scope.GetBroker(), Symbol: scope.GetSymbol(), Identity: scope.GetIdentity()}
}

func emptyIfAny(text string) string {
	if text == "*" {
		return ""
	}
	return text
}

// parseBotIdentity parses a principal, which is a workload unless the text has a kind. It returns nil for "" and "*".
func parseBotIdentity(text, namespace string) (*warderv1.Principal, error) {
	switch {
	case emptyIfAny(text) == "":
		return nil, nil
	case !strings.Contains(text, ":"):
		text = "workload:" + text
	}
	return input.ParsePrincipal(text, namespace)
}
