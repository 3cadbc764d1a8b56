package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// This file writes the addition that would allow a refused request. An administrator will paste it, so it repeats only harmless
// characters of the request, and quotes them.

// maxHintParams is the largest number of parameters in a hint.
const maxHintParams = 16

var harmlessText = lazy.Regexp(`^[\w./:-]{1,200}$`)

// withParamHint adds the lines that would allow a request's unknown parameters to its refusal. It tries them on a copy of the row first.
func (p *Profile) withParamHint(r *wire.Parsed, listed *Endpoint, refusal error) error {
	if p.socket != nil && p.socket.Name == "" { // a FIX gateway, which no addition can change
		return refusal
	}
	row, entry, where := *listed, addedParams{Method: r.Method}, ""
	if p.socket != nil {
		entry, where = addedParams{Socket: p.socket.Name}, fmt.Sprintf("socket: '%s'", p.socket.Name)
	} else if i := slices.IndexFunc(row.Paths, func(path wire.PathPattern) bool { return path.Matches(r.Segments) }); i >= 0 {
		entry.Path, where = row.Paths[i], fmt.Sprintf("method: %s, path: '%s'", r.Method, strings.ReplaceAll(row.Paths[i].String(), "'", "''"))
	}
	if len(row.RPCMethods) > 0 || p.socket != nil {
		entry.RPCMethod = r.RPCMethod(p.RPCMethod)
		where += fmt.Sprintf(", rpc_method: '%s'", entry.RPCMethod)
	}
	if !entry.selects(&row) || (entry.RPCMethod != "" || p.socket != nil) && !harmlessText().MatchString(entry.RPCMethod) {
		return refusal
	}
	for err := refusal; err != nil; err = p.checkParams(r, &row) {
		unknown, ok := errors.AsType[*allowlist.UnknownError](err)
		if !ok || unknown.IsObject || len(entry.Allow) == maxHintParams || strings.Contains(strings.Join(unknown.Path, ""), "/") {
			return refusal
		}
		name := strings.Join(unknown.Path, "/")
		if unknown.IsList {
			name += "[]"
		}
		if !addedParam().MatchString(name) {
			return refusal
		}
		if why := p.allowParam(&row, name); why != nil {
			return fmt.Errorf("%w; %s", refusal, why.Error())
		}
		entry.Allow = append(entry.Allow, name)
	}
	return p.withHint(refusal, "", fmt.Sprintf("params:\n- {%s, allow: ['%s']}", where, strings.Join(entry.Allow, "', '")))
}

// withEndpointHint adds the lines that would list a request's endpoint to its refusal. Nobody knows what the request does. So only a GET
// counts as a read, and only at a broker where no GET changes anything. Any other request is a trade that limits in money refuse.
func (p *Profile) withEndpointHint(r *wire.Parsed, refusal error) error {
	row := p.rowOf(r)
	isSigned := slices.ContainsFunc(p.Schemes, func(s Scheme) bool { return s.Match.Matches(p, r) })
	if p.socket != nil || r.Method == "WS" || !isSigned ||
		!harmlessText().MatchString(r.Path+strings.Join(row.RPCMethods, "")) || p.checkNoOverlap(row) != nil {
		return refusal
	}
	line := fmt.Sprintf("methods: [%s], paths: ['%s']", r.Method, r.Path)
	if len(row.RPCMethods) > 0 {
		line += fmt.Sprintf(", rpc_methods: ['%s']", row.RPCMethods[0])
	}
	getChanges := func(other Endpoint) bool { return other.Class.MovesMoney() && slices.Contains(other.Methods, "GET") }
	if r.Method == "GET" && len(row.RPCMethods) == 0 && !slices.ContainsFunc(p.Endpoints, getChanges) {
		row.Class, line = ClassRead, line+", class: read"
	} else {
		params, ok := p.paramsOf(r)
		if !ok {
			return refusal
		}
		row.Class, row.Effect, row.Value, row.Params = ClassTrade, trade.Increases, valueNone, &params
		line += fmt.Sprintf(", class: trade, effect: increases, value: none, params: '%s'", params)
	}
	if row.compile(p) != nil || p.checkParams(r, row) != nil || p.hasSimilarEndpoint(r, row) {
		return refusal
	}
	return p.withHint(refusal, "check the class in the exchange's documentation, and ", "endpoints:\n- {"+line+"}")
}

var harmlessName = lazy.Regexp(`^\w[\w.-]{0,47}$`)

// paramsOf returns a list of parameters that allows those of the request.
func (p *Profile) paramsOf(r *wire.Parsed) (list string, ok bool) {
	var words []string
	ok = true
	add := func(name, suffix string) {
		if ok = ok && harmlessName().MatchString(name) && len(words) < 2*maxHintParams; ok && !slices.Contains(words, name+suffix) {
			words = append(words, name+suffix)
		}
	}
	for _, pair := range slices.Concat(r.Query.Pairs, r.Form.Pairs) {
		if name, _, isNested := strings.Cut(pair.Name, "["); isNested {
			add(name, "{*}")
		} else if pair.Raw != "" {
			add(name, "")
		}
	}
	if r.JSON != nil {
		for _, node := range r.JSON.Nodes {
			if node.Parent == 0 && node.Kind > wire.JSONString {
				add(node.Name, "{*}")
			} else if node.Parent == 0 {
				add(node.Name, "")
			}
		}
	}
	return strings.Join(words, " "), ok
}

func (p *Profile) withHint(refusal error, first, lines string) error {
	step := "store these lines"
	if p.Version > 0 {
		step = "append these lines to the file of " + p.Name + " and store it"
	}
	return fmt.Errorf("%w. To allow it, %s%s with warder exchange put, and run warder credential set-profile:\n---\nextends: %s\n%s\n", refusal, first, step, p.Name, lines) //nolint:revive // the text that follows must not join the last line
}
