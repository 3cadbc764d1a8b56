package rules

import (
	"iter"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

// listerOf lets a reviewer look into a catalog.
func listerOf(credentials credential.Catalog) policy.CredentialLister {
	return func(namespace, name identity.Name) iter.Seq[policy.Resource] {
		selected := credentials
		if !namespace.IsZero() {
			selected = credentials.In(namespace)
		}
		return func(yield func(policy.Resource) bool) {
			if !name.IsZero() {
				if c := selected.Find(credential.Handle{Namespace: namespace, Name: name}); c != nil {
					yield(c.Handle.Resource())
				}
				return
			}
			for _, c := range selected {
				if !yield(c.Handle.Resource()) {
					return
				}
			}
		}
	}
}

// profileOf returns the profile of a credential, or zero if there is no such credential.
func profileOf(credentials credential.Catalog, h credential.Handle) credential.Pin {
	if c := credentials.Find(h); c != nil {
		return c.Pin
	}
	return credential.Pin{}
}

// PolicyReviewer returns a reviewer for the policies of a cluster.
func PolicyReviewer(profiles *catalog.Registry, credentials credential.Catalog, identities iter.Seq[policy.Subject]) *policy.Reviewer {
	inventory := policy.Inventory{
		Brokers: profiles.AllNames(), Hosts: profiles.Hosts, Identities: identities, Credentials: listerOf(credentials),
		Trades: func(namespace identity.Name) bool {
			isKey := func(c *credential.Summary) bool { return c.Pin.Name != credential.Static }
			if namespace.IsZero() {
				return slices.ContainsFunc(credentials, isKey)
			}
			return slices.ContainsFunc(credentials.In(namespace), isKey)
		},
	}
	stored := map[string]*broker.Profile{}
	for _, p := range profiles.Stored() {
		stored[p.ID()] = p
	}
	inventory.Misspelling = func(name string, covered []policy.Resource, alternatives ...string) string {
		var brokers []*broker.Profile
		for _, c := range covered {
			id := profileOf(credentials, credential.Handle{Namespace: c.Namespace, Name: c.Name}).String()
			p, err := profiles.Get(id)
			if err != nil {
				p = stored[id]
			}
			if p != nil && len(p.Hosts) > 0 && !slices.Contains(brokers, p) {
				brokers = append(brokers, p)
			}
		}
		others := slices.DeleteFunc(slices.Clone(brokers), func(p *broker.Profile) bool {
			return slices.ContainsFunc(alternatives, func(other string) bool {
				return other != name && lettersOf(other) == lettersOf(name) && misspelling(other, []*broker.Profile{p}) == ""
			})
		})
		if usual := misspelling(name, brokers); usual != "" { // no broker writes it so
			return usual
		}
		return misspellingAtSome(name, others)
	}
	return policy.NewReviewer(inventory)
}

// misspellingAtSome names the brokers that never write a symbol as it is, with their spellings. It returns "" if there are none.
func misspellingAtSome(name string, brokers []*broker.Profile) string {
	var spellings []string
	for _, p := range brokers {
		if usual := misspelling(name, []*broker.Profile{p}); usual != "" {
			spellings = append(spellings, usual+" for "+p.Title)
		}
	}
	if len(spellings) == 0 {
		return ""
	}
	slices.Sort(spellings)
	return strings.Join(spellings, ", and ") + ", where " + name + " never matches; a statement for each credential avoids this warning"
}

// misspelling returns how some brokers write a symbol, or "" if one of them may write it as it is. It judges only case and separators,
// because a profile does not list the further names of a market, such as XXBTZUSD at Kraken.
func misspelling(name string, brokers []*broker.Profile) string {
	pair := symbol.Parse(name)
	isCcxtContract := pair.IsContract && strings.Contains(name, "/") && strings.Contains(name, ":")
	if pair.Quote == "" || pair.Rest != "" && !isCcxtContract {
		return ""
	}
	var usual []string
	for _, p := range brokers {
		before := len(usual)
		for _, market := range p.Markets {
			spelled := market.Spell(pair.Base, pair.Quote)
			if spelled == name {
				return ""
			}
			if spelled != "" && (isCcxtContract && market.Kind == trade.Futures || lettersOf(spelled) == lettersOf(name)) {
				usual = append(usual, spelled)
			}
		}
		if len(usual) == before && !isCcxtContract {
			return ""
		}
	}
	if len(usual) == 0 && (isCcxtContract || name != strings.ToUpper(name) && (symbol.IsMoney(pair.Quote) || pair.Quote == "BTC")) {
		return "the exchange's own name, such as " + pair.Base + pair.Quote
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(usual))), " or ")
}

// lettersOf returns a symbol in upper case, without its separators.
func lettersOf(name string) string {
	return strings.NewReplacer("/", "", "-", "", "_", "", ":", "", ",", "", ";", "", "*", "", " ", "").Replace(strings.ToUpper(name))
}

// Policy names the parts of a stored policy that probably do not do what its author meant.
func Policy(doc policy.Document, review policy.Mistakes) diagnose.Findings {
	r := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	name := doc.Namespace.String() + "/" + doc.ID.String()
	for _, p := range slices.Concat(review.Errors, review.Warnings) {
		r.Warn("change it with warder policy show and put ("+p.Hint+")", "policy %s, line %d: %s", name, p.Line, p.Message)
	}
	return r.Findings
}
