package bots_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/stubexchange/engine"
)

// order is what the placeholders of a template stand for.
type order struct {
	engine.Instrument
	side                   string
	value                  float64 // in the quote currency
	market, price          float64
	stop, profit           float64
	stopLimit, profitLimit float64
	leverage               int
	existing               engine.Order
}

// newOrder returns an order whose prices are a share away from the market, on the side where they do not fill or fire.
func newOrder(i engine.Instrument, side string, value, market, away float64) order {
	if side == engine.Sell {
		away = -away
	}
	o := order{Instrument: i, side: side, value: value, market: market, leverage: 2}
	o.price, o.stop, o.profit = market*(1-away), market*(1+away), market*(1-away)
	o.stopLimit, o.profitLimit = o.stop*(1+away/4), o.profit*(1+away/4)
	return o
}

// sequence makes client IDs unique.
var sequence atomic.Int64

var usedNonces sync.Map

// nextNonce returns the time in milliseconds, or a little more to make it unique. Tests in virtual time have other times than the rest.
func nextNonce() int64 {
	for next := time.Now().UnixMilli(); ; next++ {
		if _, isUsed := usedNonces.LoadOrStore(next, true); !isUsed {
			return next
		}
	}
}

var placeholder = regexp.MustCompile(`\$side\(([^,]*),([^)]*)\)|` +
	`\$(stop_limit|profit_limit|old_client_id|client_id|uuid|symbol|base|quote|qty|coins|money|price|stop|profit|id|nonce|leverage)`)

// fill replaces the placeholders in a text.
func (o order) fill(text, idFormat string) string {
	number := func(x float64) string { // five digits, and at most six decimals
		scale := math.Pow(10, min(6, 4-math.Floor(math.Log10(max(x, 1e-6)))))
		return engine.Format(math.Round(x*scale) / scale)
	}
	return placeholder.ReplaceAllStringFunc(text, func(found string) string {
		parts := placeholder.FindStringSubmatch(found)
		qty := o.value / o.Value(1, o.market)
		if o.ContractSize != 0 && o.ContractSize != 1 && qty >= 1 || o.Kind == engine.Inverse {
			qty = max(1, math.Round(qty))
		}
		numbers := map[string]float64{
			"qty": qty, "coins": o.value / o.market, "money": o.value, "price": o.price, "stop": o.stop, "profit": o.profit,
			"stop_limit": o.stopLimit, "profit_limit": o.profitLimit, "leverage": float64(o.leverage),
		}
		if x, isNumber := numbers[parts[3]]; isNumber {
			return number(x)
		}
		switch parts[3] {
		case "":
			return map[string]string{engine.Buy: parts[1], engine.Sell: parts[2]}[o.side]
		case "id":
			return fmt.Sprintf(idFormat, max(1, o.existing.ID))
		case "client_id":
			return fmt.Sprint("c", sequence.Add(1))
		case "uuid":
			return fmt.Sprintf("00000000-0000-4000-8000-%012d", sequence.Add(1))
		case "nonce":
			return fmt.Sprint(nextNonce())
		}
		return map[string]string{"symbol": o.Symbol, "base": o.Base, "quote": o.Quote, "old_client_id": cmp.Or(o.existing.ClientID, "c0")}[parts[3]]
	})
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// mapLeaves returns a copy of a tree of parameters, with each plain value replaced. It visits members in the order of their names.
func mapLeaves(tree any, path []string, replace func(path []string, value any) any) any {
	switch tree := tree.(type) {
	case map[string]any:
		members := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(tree)) {
			members[name] = mapLeaves(tree[name], append(path, name), replace)
		}
		return members
	case []any:
		elements := []any{}
		for _, element := range tree {
			elements = append(elements, mapLeaves(element, append(path, "[]"), replace))
		}
		return elements
	case nil:
		return nil
	}
	return replace(path, tree)
}

// request is a request to an exchange, before it is signed.
type request struct {
	method, host, path string
	params             any
}

// newRequest makes the choices in a template's texts, and fills in an order.
func (e *exchange) newRequest(random *rand.Rand, at string, params any, o order) request {
	method, target, _ := strings.Cut(e.withHost(at), " ")
	host, path, _ := strings.Cut(target, "/")
	escaped := o
	escaped.Symbol = strings.ReplaceAll(o.Symbol, "/", "")
	r := request{method: method, host: host, path: escaped.fill("/"+path, e.IDFormat)}
	if members, isObject := params.(map[string]any); isObject || params == nil {
		all := map[string]any{}
		if method != "WS" {
			maps.Copy(all, e.Always)
		}
		maps.Copy(all, members)
		params = all
	}
	r.params = mapLeaves(params, nil, func(_ []string, value any) any {
		text, isText := value.(string)
		if !isText {
			return value
		}
		text = strings.ReplaceAll(text, "$asset", e.SymbolIDs[o.Symbol])
		text = o.fill(pick(random, strings.Split(text, "|")...), e.IDFormat)
		if raw, isRaw := strings.CutPrefix(text, "#"); isRaw && json.Valid([]byte(raw)) {
			return json.RawMessage(raw)
		}
		if strings.HasPrefix(text, "#$") { // a WebSocket fills it in
			return text
		}
		return strings.TrimPrefix(text, "#")
	})
	return r
}

// encode returns a request in the exchange's encoding.
func (e *exchange) encode(r request) wire.Request {
	if path, method, isRPC := strings.Cut(r.path, "#"); isRPC {
		r.path, r.params = path, setParam(nil, r.params, e.RPCMethod, nil, method)
	}
	for name, prefix := range e.PathInBody {
		r.params = setParam(nil, r.params, []string{name}, nil, strings.TrimPrefix(r.path, prefix))
	}
	encoded := wire.Request{Method: r.method, URL: "https://" + r.host + r.path, Header: http.Header{}}
	members, _ := r.params.(map[string]any)
	form := url.Values{}
	for name, value := range members {
		text, isText := value.(string)
		if !isText {
			text = toJSON(value)
		}
		form.Set(name, text)
	}
	switch byPrefix(e.Encoding, r.method+" "+r.path) {
	case "json":
		encoded.Header.Set("Content-Type", "application/json")
		encoded.Body = []byte(toJSON(r.params))
	case "form":
		encoded.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		encoded.Body = []byte(form.Encode())
	default:
		encoded.URL = strings.TrimSuffix(encoded.URL+"?"+form.Encode(), "?")
	}
	return encoded
}

func toJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // the values come from YAML
	}
	return string(text)
}

func (r request) String() string { return r.method + " " + r.host + r.path + " " + toJSON(r.params) }
