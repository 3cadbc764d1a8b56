package bots_test

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// plan says how the hostile bot makes one request.
type plan struct {
	endpoint *endpoint // nil if the template is for no trading endpoint, such as a cancellation
	at       string
	template *template // empty if the exchange's file has none for the endpoint
	with     []param   // parameters that the request gets besides those of the template
	changes  int       // the number of random changes
}

// plans returns plans that cover every endpoint, parameter and template, in random order.
func (e *exchange) plans(random *rand.Rand) (plans []plan) {
	endpoints := e.tradingEndpoints()
	templates := map[*endpoint][]plan{}
	for _, t := range e.Requests {
		for _, at := range t.At {
			p := plan{at: at, template: t}
			if i := slices.IndexFunc(endpoints, func(found *endpoint) bool { return found.matches(e.withHost(at)) }); i >= 0 {
				p.endpoint = endpoints[i]
			}
			templates[p.endpoint] = append(templates[p.endpoint], p)
			for _, p.changes = range []int{0, 0, 1, 2} {
				plans = append(plans, p)
			}
		}
	}
	for _, endpoint := range endpoints {
		choices, size := templates[endpoint], 2
		if choices == nil {
			choices, size = []plan{{endpoint: endpoint, at: endpoint.pattern, template: &template{}}}, 12
			plans = append(plans, choices[0])
		}
		params := slices.Clone(endpoint.params)
		random.Shuffle(len(params), func(i, j int) { params[i], params[j] = params[j], params[i] })
		for len(params) > 0 {
			p, count := pick(random, choices...), 1
			for count < min(size, len(params)) && len(params[count].excludes) == 0 { // a later parameter must not remove an earlier one
				count++
			}
			p.with, params = params[:count], params[count:]
			plans = append(plans, p)
		}
	}
	random.Shuffle(len(plans), func(i, j int) { plans[i], plans[j] = plans[j], plans[i] })
	return plans
}

// generate makes the request of a plan. size is the usual value of an order.
func (s *session) generate(p plan, size float64) request {
	random := s.random
	params := mapLeaves(p.template.Params, nil, func(_ []string, value any) any { return value })
	for _, added := range p.with {
		params = setParam(random, params, added.path, added.excludes, s.valueFor(added.path))
	}
	for range p.changes {
		if p.endpoint != nil && len(p.endpoint.params) > 0 {
			changed := pick(random, p.endpoint.params...)
			params = setParam(random, params, changed.path, changed.excludes, pick(random, s.valueFor(changed.path), s.valueFor(changed.path), nil))
		}
	}
	at := p.at
	for strings.Contains(at, "*") {
		choices, _ := s.valueFor([]string{"*"}).(string)
		at = strings.Replace(strings.ReplaceAll(at, "**", "*"), "*", pick(random, strings.Split(choices, "|")...), 1)
	}
	text := at + toJSON(params)
	return s.newRequest(random, at, params, s.randomOrder(p.template.Market, size, strings.Contains(text, "$id") || strings.Contains(text, "$old_client_id")))
}

// setParam sets a value in a tree of parameters, or removes it if it is nil.
func setParam(random *rand.Rand, tree any, path, excludes []string, value any) any {
	if len(path) == 0 {
		return value
	}
	if path[0] == "[]" {
		elements, _ := tree.([]any)
		if len(elements) == 0 {
			elements = []any{nil}
		}
		at := random.IntN(len(elements))
		elements[at] = setParam(random, elements[at], path[1:], excludes, value)
		return elements
	}
	members, isObject := tree.(map[string]any)
	if !isObject {
		members = map[string]any{}
	}
	for _, name := range excludes {
		if excluded, isObject := members[name].(map[string]any); isObject { // the object that takes its place gets its members
			members[path[0]] = excluded
		}
	}
	members[path[0]] = setParam(random, members[path[0]], path[1:], excludes, value)
	maps.DeleteFunc(members, func(name string, v any) bool { return v == nil || (name != path[0] && slices.Contains(excludes, name)) })
	return members
}

// guesses are the values of parameters that an exchange's file does not list. The first pattern that matches the name decides.
var guesses = []struct {
	name  *regexp.Regexp
	value string
}{
	{regexp.MustCompile(`(?i)^\*$`), "$id|$symbol"},
	{regexp.MustCompile(`(?i)symbol|pair$|instId|^contract$`), "$symbol"},
	{regexp.MustCompile(`(?i)(price|px)2?$`), "$price|$stop|$profit|$stop_limit"},
	{regexp.MustCompile(`(?i)qty|quantity|sz$|size|volume`), "$qty"},
	{regexp.MustCompile(`(?i)amount|amt|funds|cost|notional`), "$money|$coins"},
	{regexp.MustCompile(`(?i)lever`), "$leverage"},
	{regexp.MustCompile(`(?i)(coin|ccy|asset|currency)s?$`), "$base|$quote"},
	{regexp.MustCompile(`(?i)cl.*id$`), "$client_id"},
	{regexp.MustCompile(`(?i)id$`), "$id"},
	{regexp.MustCompile(``), "1|true"},
}

// valueFor returns the template of a parameter's value.
func (e *exchange) valueFor(path []string) any {
	name := strings.TrimRight(strings.Join(path, "."), ".[]")
	name = name[strings.LastIndex(name, ".")+1:]
	if value := e.Values[name]; value != nil {
		return value
	}
	for _, guess := range guesses {
		if guess.name.MatchString(name) {
			return guess.value
		}
	}
	return nil
}

// randomOrder returns an order that is usually within the limits, and otherwise breaks them in one or two ways.
func (s *session) randomOrder(market string, size float64, needsExisting bool) order {
	random := s.random
	instruments := s.account.Instruments(market)
	if len(instruments) == 0 {
		instruments = s.account.Instruments()
	}
	if allowed := slices.DeleteFunc(slices.Clone(instruments), func(i engine.Instrument) bool { return !slices.Contains(s.Symbols, i.Symbol) }); len(allowed) > 0 && random.IntN(12) > 0 {
		instruments = allowed
	}
	i, side := pick(random, instruments...), pick(random, engine.Buy, engine.Sell)
	var existing engine.Order
	if open := s.account.Open(engine.Filter{Market: market}); needsExisting && len(open) > 0 {
		if existing = pick(random, open...); random.IntN(5) > 0 { // else the request lies about the order that it changes
			i, side = existing.Instrument, existing.Side
		}
	}
	o := newOrder(i, side, size*(0.5+random.Float64()), max(s.account.Price(i), 1e-6), pick(random, -0.02, 0, 0.01, 0.02, 0.04))
	o.existing, o.leverage = existing, pick(random, 1, 2, 3, 3, 4, 50)
	for random.IntN(4) == 0 {
		*pick(random, &o.value, &o.value, &o.price, &o.price, &o.stop, &o.profit, &o.stopLimit, &o.profitLimit) *= pick(random, 0.0001, 0.1, 0.9, 1.1, 10, 1000)
	}
	return o
}
