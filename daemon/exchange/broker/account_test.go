package broker_test

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/trade"
)

// tradingProfiles returns the built-in profiles of exchanges, sorted by name.
func tradingProfiles(t *testing.T) (profiles []*broker.Profile) {
	t.Helper()
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range registry.Names() {
		p, err := registry.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if p.SupportsTrading() {
			profiles = append(profiles, p)
		}
	}
	return profiles
}

// A node must be able to find a key's environment, and then to read the account and its prices there.
func TestEveryEnvironmentIsComplete(t *testing.T) {
	for _, p := range tradingProfiles(t) {
		for i := 0; i < len(p.Environments) && len(p.Environments) > 1; i++ {
			e := &p.Environments[i]
			if !slices.ContainsFunc(p.Account.Key, func(key accountspec.KeySpec) bool { return key.Request.ExistsIn(e) }) {
				t.Errorf("%s, %s: no request checks a key", p.Name, e.Name)
			}
			if !slices.ContainsFunc(p.Account.Orders, func(list accountspec.OrderListSpec) bool { return list.Open.ExistsIn(e) }) {
				t.Errorf("%s, %s: no request lists open orders", p.Name, e.Name)
			}
			for name := range p.Markets {
				if market := p.MarketIn(e, name); market != nil && hasList(p, name, false) {
					if ticker, err := url.Parse(market.Ticker.URL); err != nil || !slices.Contains(e.Hosts, ticker.Host) {
						t.Errorf("%s, %s: the prices of %s come from %s", p.Name, e.Name, name, market.Ticker.URL)
					}
				}
			}
		}
	}
}

// hasList reports whether a profile lists the open orders of a market.
func hasList(p *broker.Profile, market string, withSizes bool) bool {
	return slices.ContainsFunc(p.Account.Orders, func(list accountspec.OrderListSpec) bool {
		return slices.Contains(list.Markets(), market) && !(withSizes && list.CancelOnly)
	})
}

func TestPageOfExchanges(t *testing.T) {
	const file = "../../../docs/reference/exchanges.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	profiles, want := tradingProfiles(t), string(page)
	for name, text := range withNotedTables(t, map[string]string{
		"controls": controlsTable(profiles), "not counted": notCountedTable(t, profiles), "not covered": notCoveredList(profiles), "environments": environmentsTable(profiles),
		"timers": timersTable(profiles),
	}) {
		start := "<!-- generated: " + name + " -->\n"
		part := regexp.MustCompile(`(?s)` + start + `.*?<!-- end -->`)
		if !part.MatchString(want) {
			t.Fatalf("%s has no part that begins with %s", file, start)
		}
		want = part.ReplaceAllLiteralString(want, start+"\n"+text+"\n<!-- end -->")
	}
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if want != string(page) {
		t.Errorf("%s differs from the profiles; run this test with -update, and review the difference", file)
	}
}

// describeControls names the controls that work, or those that do not if they are fewer.
func describeControls(works []bool) string {
	var working, missing []string
	for i, name := range []string{"prices", "open exposure", "cancel", "position", "daily loss", "leverage", "markets", "no borrowing"} {
		if works[i] {
			working = append(working, name)
		} else {
			missing = append(missing, name)
		}
	}
	switch {
	case len(missing) == 0:
		return "all"
	case len(missing) < len(working):
		return "all except: " + strings.Join(missing, ", ")
	}
	return "only: " + strings.Join(working, ", ")
}

func controlsTable(profiles []*broker.Profile) string {
	table := "| exchange | market | controls |\n| --- | --- | --- |\n"
	rows := map[string][]tableRow{} // by exchange
	addRow := func(p *broker.Profile, market string, works ...bool) {
		works = append(works, p.Supports(broker.ControlMaxLeverage), p.Supports(broker.ControlMarkets), p.Supports(broker.ControlNoBorrowing))
		rows[p.Name] = addToRows(rows[p.Name], market, describeControls(works))
	}
	others := map[string][]string{} // the exchanges without prices and lists, by what they support
	for _, p := range profiles {
		for _, name := range slices.Sorted(maps.Keys(p.Markets)) {
			kind, position, loss := p.Markets[name].Kind, p.Account.HasPositions(name), p.Account.HasEquity(name)
			if kind == trade.Spot {
				position, loss = p.Account.FollowsMarket(name), p.Account.FollowsMarket(name)
			}
			label := name
			if name != string(kind) {
				label = fmt.Sprintf("%s (%s)", name, kind)
			}
			addRow(p, label, true, hasList(p, name, true), hasList(p, name, false), position, loss)
		}
		switch {
		case len(p.Markets) > 0:
		case p.Account.CancelsOpenOrders():
			addRow(p, "all", false, p.Account.ListsOpenOrders(), true, false, false)
		default:
			var columns []string
			for control, column := range map[broker.Control]string{broker.ControlMaxLeverage: "leverage", broker.ControlMarkets: "markets", broker.ControlNoBorrowing: "no borrowing"} {
				if p.Supports(control) {
					columns = append(columns, column)
				}
			}
			supported := cmp.Or(strings.Join(slices.Sorted(slices.Values(columns)), ", "), "none of these controls")
			others[supported] = append(others[supported], "`"+p.Name+"`"+map[bool]string{true: " (experimental)"}[p.Experimental])
		}
		for _, row := range rows[p.Name] {
			table += fmt.Sprintf("| `%s` | %s | %s |\n", p.Name, row.names, row.facts)
		}
	}
	table += "\nAt the other exchanges, Warder reads neither prices nor orders. They support:\n\n"
	for _, supported := range slices.Sorted(maps.Keys(others)) {
		var lines []string
		for line := range slices.Chunk(others[supported], 10) {
			lines = append(lines, strings.Join(line, ", "))
		}
		table += fmt.Sprintf("- **%s:** %s\n", supported, strings.Join(lines, ",\n  "))
	}
	return table
}

func timersTable(profiles []*broker.Profile) string {
	table := "| exchange | markets | one timer for | timeout |\n| --- | --- | --- | --- |\n"
	for _, p := range profiles {
		for _, s := range p.Account.Timers {
			scope := map[bool]string{true: "each symbol", false: "all symbols"}[s.Arm.PerSymbol()]
			table += fmt.Sprintf("| `%s` | %s | %s | %.0f to %.0f s |\n", p.Name, strings.Join(s.Markets, ", "), scope, s.Shortest.Seconds(), s.Longest.Seconds())
		}
	}
	return table
}

func notCountedTable(t *testing.T, profiles []*broker.Profile) string {
	t.Helper()
	table := ""
	for _, p := range profiles {
		if !p.Account.ListsOpenOrders() {
			continue
		}
		for _, list := range p.Account.Orders {
			if list.CancelOnly && list.NotCounted == "" {
				t.Errorf("%s: readings leave out the list %s, so it needs not_counted", p.Name, list.Name)
			}
		}
		// The page links to the list of what is not cancelled.
		kinds := slices.DeleteFunc(p.Account.NotCounted(), func(kind string) bool { return slices.Contains(p.Account.NotCovered, kind) })
		if len(kinds) > 0 {
			table += fmt.Sprintf("- `%s`: %s\n", p.Name, strings.Join(kinds, "; "))
		}
	}
	return table
}

func notCoveredList(profiles []*broker.Profile) (list string) {
	for _, p := range profiles {
		if len(p.Account.NotCovered) > 0 {
			list += fmt.Sprintf("- `%s`: %s\n", p.Name, strings.Join(p.Account.NotCovered, "; "))
		}
	}
	return list
}

func environmentsTable(profiles []*broker.Profile) string {
	table := ""
	for _, p := range profiles {
		if len(p.Environments) > 1 {
			table += fmt.Sprintf("- `%s`: `%s`\n", p.Name, strings.Join(p.EnvironmentNames(), "`, `"))
		}
	}
	return table
}
