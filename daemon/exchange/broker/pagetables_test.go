package broker_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/broker"
)

// describedProfile is a built-in profile with its YAML, for the tables of docs/reference/exchanges.md.
type describedProfile struct {
	*broker.Profile
	t        *testing.T
	document any
	unused   map[string]string // the notes that no table has shown yet
}

// values returns the values at a path in the YAML, such as "account.key.expires". It looks into all elements of lists.
func (p describedProfile) values(path string) []any {
	return valuesAt(p.document, strings.Split(path, "."))
}

func valuesAt(value any, path []string) (found []any) {
	if list, ok := value.([]any); ok {
		for _, element := range list {
			found = append(found, valuesAt(element, path)...)
		}
		return found
	}
	if len(path) == 0 && value != nil {
		return []any{value}
	}
	if object, ok := value.(map[string]any); ok {
		return valuesAt(object[path[0]], path[1:])
	}
	return nil
}

func (p describedProfile) has(paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return len(p.values(path)) > 0 })
}

func (p describedProfile) note(topic string) string {
	delete(p.unused, topic)
	return p.Notes[topic]
}

// yesOrNo returns "no" if something does not work. Otherwise it returns the topic's note, or "yes".
func (p describedProfile) yesOrNo(works bool, topic string) string {
	if !works {
		return "no" // a note stays unused, which fails the test
	}
	return cmp.Or(p.note(topic), "yes")
}

// tradeMessages returns the names of the messages at a path that have the class trade.
func (p describedProfile) tradeMessages(path string) (names []string) {
	for _, row := range p.values(path) {
		if slices.Contains(valuesAt(row, []string{"class"}), "trade") {
			for _, name := range valuesAt(row, []string{"rpc_methods"}) {
				names = append(names, fmt.Sprint(name))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// namesIf joins those names whose paths the profile has. Its arguments are name, path, name, path.
func (p describedProfile) namesIf(namesAndPaths ...string) string {
	var names []string
	for pair := range slices.Chunk(namesAndPaths, 2) {
		if p.has(pair[1]) {
			names = append(names, pair[0])
		}
	}
	return strings.Join(names, ", ")
}

// tablesWithNotes are the tables that combine a profile's facts with its notes. row returns nil for a profile without a row.
var tablesWithNotes = []struct {
	name, columns string
	row           func(p describedProfile) []string
}{
	{"no exits", "kinds of markets", func(p describedProfile) []string {
		return rowIf(len(p.NoExits) > 0, strings.Trim(strings.ReplaceAll(fmt.Sprint(p.NoExits), " ", ", "), "[]"))
	}},
	{"websockets", "orders on the socket | notes", func(p describedProfile) []string {
		if len(p.Sockets) == 0 {
			return nil
		}
		return []string{p.yesOrNo(len(p.tradeMessages("sockets.messages")) > 0, "websocket_orders"), p.note("websockets")}
	}},
	{"fix gateways", "`HOST:PORT` | version | keeps sequence numbers | notes", func(p describedProfile) []string {
		if len(p.FIX) == 0 {
			return nil
		}
		keeps := p.yesOrNo(slices.Contains(p.values("fix.rules.keeps_numbers"), true), "")
		if slices.Contains(p.values("fix.rules.resumes"), true) {
			keeps = "with `141=N`"
		}
		return []string{cmp.Or(asCode(p.FIXAddresses()), "the credential's"), asCode(slices.Compact(p.values("fix.versions"))), keeps, p.note("fix")}
	}},
	{"fix limits", "order messages | limits on value | limits on open orders, positions, losses | " +
		"allowed in a reduce-only halt", func(p describedProfile) []string {
		if len(p.FIX) == 0 {
			return nil
		}
		account := "no"
		if p.Account.ListsOpenOrders() {
			account = "as over REST"
		}
		if p.Notes["fix_value"] == "" {
			p.t.Errorf("%s needs the note fix_value", p.Name)
		}
		return []string{asCode(p.tradeMessages("fix.messages")), p.note("fix_value"), account, cmp.Or(p.note("fix_exits"), "none")}
	}},
	{"key checks", "says", func(p describedProfile) []string {
		if !p.has("account.key") {
			return nil
		}
		says := p.namesIf("permissions", "account.key.permissions", "addresses", "account.key.addresses", "expiry", "account.key.expires")
		return []string{cmp.Or(p.note("key_check"), says, "only whether the key works")}
	}},
	{"reviews", "orders with fills | withdrawals and transfers | new API keys | new key permissions", func(p describedProfile) []string {
		hasOutflows := p.has("account.withdrawals") || slices.ContainsFunc(p.values("account.equity.flows"), func(flow any) bool {
			return !slices.Contains(valuesAt(flow, []string{"not_outflow"}), "yes")
		})
		row := []string{
			p.yesOrNo(p.has("account.orders.history"), "review_fills"), p.yesOrNo(hasOutflows, "review_outflows"),
			p.yesOrNo(p.has("account.keys"), "review_keys"), p.yesOrNo(p.has("account.key.permissions", "account.key.addresses", "account.key.may_withdraw"), "review_rights"),
		}
		return rowIf(slices.ContainsFunc(row, func(cell string) bool { return cell != "no" }), row...)
	}},
	{"rate limits", "how the node tracks usage | notes", func(p describedProfile) []string {
		var sources []string
		if p.has("rate_limits.response") {
			sources = append(sources, "response headers")
		}
		if slices.ContainsFunc(p.RateLimits, func(l broker.RateLimit) bool { return l.IsCountedLocally() }) {
			sources = append(sources, "own count")
		}
		if len(sources) == 0 {
			return nil
		}
		return []string{strings.Join(sources, "; "), p.note("rate_limits")}
	}},
	{"signatures", "the signature covers | signed if the policy has conditions", func(p describedProfile) []string {
		if len(p.Schemes) == 0 {
			return nil
		}
		const route = broker.PartMethod | broker.PartPath
		parts := *p.Schemes[0].Covers
		covers, signed := cmp.Or(strings.Join(parts.Names(), ", "), "nothing"), "none"
		switch {
		case slices.Contains(valuesAt(p.values("schemes")[0], []string{"contains_secret"}), true):
			covers += ": the request contains the secret"
		case parts&^broker.PartHost == route|broker.PartQuery|broker.PartBody:
			signed = "all"
		case parts&route == route:
			signed = "read, cancel"
		}
		if exception := p.note("signature_covers"); exception != "" {
			covers += "; " + exception
		}
		return []string{covers, cmp.Or(p.note("signed_for_bots"), signed)}
	}},
	{"signature lifetimes", "the request stays valid", func(p describedProfile) []string {
		return rowIf(p.Notes["signature_lifetime"] != "", p.note("signature_lifetime"))
	}},
}

func rowIf(exists bool, cells ...string) []string {
	if !exists {
		return nil
	}
	return cells
}

func asCode[T any](values []T) string {
	var texts []string
	for _, value := range values {
		texts = append(texts, fmt.Sprintf("`%v`", value))
	}
	return strings.Join(texts, ", ")
}

// withNotedTables adds the text of each of tablesWithNotes to tables. It fails the test if no table shows some note.
func withNotedTables(t *testing.T, tables map[string]string) map[string]string {
	rows := map[string][]tableRow{}
	for _, name := range registry(t).Names() {
		p := describedProfile{Profile: profile(t, name), t: t}
		p.unused = maps.Clone(p.Notes)
		if err := yaml.Unmarshal([]byte(p.Source()), &p.document); err != nil {
			t.Fatal(err)
		}
		for _, table := range tablesWithNotes {
			if row := table.row(p); row != nil {
				rows[table.name] = addToRows(rows[table.name], "`"+name+"`", strings.Join(row, " | "))
			}
		}
		for topic := range p.unused {
			t.Errorf("%s: no table shows the note %s; its topic is unknown, or the profile lacks what it describes", name, topic)
		}
	}
	for _, table := range tablesWithNotes {
		if !strings.Contains(table.columns, "|") { // a list is easier to read than a table of two columns
			for _, row := range rows[table.name] {
				tables[table.name] += "- " + row.names + ": " + row.facts + "\n"
			}
			continue
		}
		tables[table.name] = "| exchange | " + table.columns + " |\n" + strings.Repeat("| --- ", 2+strings.Count(table.columns, "|")) + "|\n"
		for _, row := range rows[table.name] {
			tables[table.name] += strings.ReplaceAll("| "+row.names+" | "+row.facts+" |\n", "|  |", "| |")
		}
	}
	return tables
}

// tableRow names the exchanges or markets that have the same facts.
type tableRow struct{ names, facts string }

// addToRows adds name to the row that has these facts, or appends a new row.
func addToRows(rows []tableRow, name, facts string) []tableRow {
	i := slices.IndexFunc(rows, func(row tableRow) bool { return row.facts == facts })
	if i < 0 {
		return append(rows, tableRow{name, facts})
	}
	rows[i].names += ", " + name
	return rows
}
