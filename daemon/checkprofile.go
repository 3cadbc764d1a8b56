package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
)

// CheckProfile compiles a file as "warder exchange put" does, and tries it. Each request has the form "METHOD URL [BODY]". vectors is
// empty, or as for [CheckBrokerProfiles]. It returns a line for the file and for each test that passes, and an error for each that fails.
func CheckProfile(file []byte, requests []string, vectors []byte) (passed []string, failures []error, err error) {
	builtin, err := catalog.Builtin()
	if err != nil {
		return nil, nil, err
	}
	p, err := builtin.CheckFile(file)
	if err != nil {
		return nil, nil, err
	}
	var all []broker.Vector
	if len(vectors) > 0 {
		if err := json.Unmarshal(vectors, &all); err != nil || len(all) == 0 {
			if err == nil {
				err = errors.New("it is empty")
			}
			return nil, nil, fmt.Errorf("the file of --vectors must have a JSON array of test vectors: %w", err)
		}
	}
	passed = []string{"the profile " + p.Name + " is valid"}
	if p.ExtendsBuiltin() {
		passed = []string{"the addition to " + p.Name + " is valid"}
	}
	for _, text := range requests {
		if call, err := p.Try(exampleRequest(text), time.Now()); err != nil {
			failures = append(failures, fmt.Errorf("%.100s: %w", text, err))
		} else {
			passed = append(passed, describeCall(call))
		}
	}
	for i, v := range all {
		if call, err := p.CheckVector(v); err != nil {
			failures = append(failures, fmt.Errorf("vector %d, %s %s: %w", i, v.Broker, v.Variant, err))
		} else {
			passed = append(passed, fmt.Sprintf("vector %d: %s", i, describeCall(call)))
		}
	}
	return passed, failures, nil
}

// exampleRequest parses "METHOD URL [BODY]". A body is JSON if it begins like JSON, and otherwise a form.
func exampleRequest(text string) wire.Request {
	method, rest, _ := strings.Cut(strings.TrimSpace(text), " ")
	url, body, _ := strings.Cut(strings.TrimSpace(rest), " ")
	r := wire.Request{Method: method, URL: url, Header: http.Header{}}
	if body = strings.TrimSpace(body); body != "" {
		r.Body = []byte(body)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		if body[0] == '{' || body[0] == '[' {
			r.Header.Set("Content-Type", "application/json")
		}
	}
	return r
}

// describeCall says what policies see of a request.
func describeCall(call *broker.Call) string {
	order := call.Order()
	facts := map[string]string{"effect": string(call.Effect()), "symbol": order.Symbol, "side": order.Side, "qty": order.Qty, "price": order.Price, "quote_qty": order.QuoteQty}
	line := fmt.Sprintf("%s %s%s: class %s", call.Method(), call.Host(), call.Path(), call.Class())
	for _, name := range slices.Sorted(maps.Keys(facts)) {
		if facts[name] != "" {
			line += ", " + name + " " + facts[name]
		}
	}
	return line
}
