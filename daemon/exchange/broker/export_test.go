package broker

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Eval evaluates one expression, as the sign step of a scheme would. types and values are the fields of the credential.
func Eval(source string, r wire.Request, types map[string]string, values map[string][]byte, now time.Time) ([]byte, error) {
	p := &Profile{Name: "test", SecretFields: map[string]secretfield.Type{}}
	for name, written := range types {
		p.SecretFields[name] = secretfield.Type(written)
	}
	x := expr.Expression{Source: source}
	sc := expr.NewRequestScope(false)
	sc.Secret = func(name string) (secretfield.Type, bool, error) { return new(Scheme).useField(p, name) }
	if err := sc.Compile(&x, expr.Bytes); err != nil {
		return nil, err
	}
	request, err := (&Profile{}).ParseRequest(r)
	if err != nil {
		return nil, err
	}
	fields := &secretfield.Fields{}
	if len(values) > 0 {
		if fields, err = p.DecodeFields(values); err != nil {
			return nil, err
		}
	}
	v, err := x.Evaluate(&expr.Evaluation{Request: request, Fields: fields, Now: now, TimeUnit: "ms"})
	return v.Bytes, err
}

// Operations returns the names of all operations.
func Operations() []string {
	onRequests, _ := expr.Functions()
	delete(onRequests, "symbol_of") // only orders have it
	return slices.Collect(maps.Keys(onRequests))
}

// VerifyP256 verifies a signature that a caller made with a lease.
func VerifyP256(key *ecdsa.PublicKey, message, signature []byte) bool {
	return expr.VerifyP256(key, expr.Digest(crypto.SHA256, message), signature)
}

// Sign parses and signs a request in one step.
func (p *Profile) Sign(r wire.Request, f *secretfield.Fields, now time.Time) (wire.Request, *Call, error) {
	c, err := p.Parse(r)
	if err != nil {
		return wire.Request{}, nil, err
	}
	signed, err := c.Sign(f, now)
	return signed, c, err
}

// VerifyAndResign verifies the request with the lease and signs it again with the credential.
func (c *Call) VerifyAndResign(lease, credential *secretfield.Fields, now time.Time) (wire.Request, error) {
	return c.resign(lease, credential, now)
}

// Endpoint identifies the row of the endpoint table that the request matches.
func (c *Call) Endpoint() any { return c.endpoint }

// AllowsAnyParam reports whether the endpoint allows parameters that the profile does not list.
func (c *Call) AllowsAnyParam() bool { return c.endpoint.Allowed.Set.AllowsAny }

// Covers returns the parts of the request that its signature covers, as the profile declares.
func (c *Call) Covers() RequestParts {
	covered, _ := c.signatureCoverage()
	return covered
}

// Scheme returns the name of the scheme that signs the request.
func (c *Call) Scheme(f *secretfield.Fields) string {
	s, err := c.profile.schemeFor(c.request, f)
	if err != nil {
		return ""
	}
	return s.Name
}

// Classify returns the class of a request without checking its parameters.
func (p *Profile) Classify(r wire.Request) (Class, error) {
	c, err := p.parseAndClassify(r)
	if err != nil {
		return "", err
	}
	return c.Class(), nil
}

// DescribeEffect returns the endpoint's class, and for the class trade its effect and valuation.
func (row *Endpoint) DescribeEffect() string {
	if row.SetsTimer {
		return string(row.Class) + "(timer)"
	}
	if row.Scope != "" {
		return fmt.Sprintf("%s(%s, scope %s)", row.Class, row.Effect, row.Scope)
	}
	if row.Class != ClassTrade {
		return string(row.Class)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s(%s, value %s", row.Class, row.Effect, row.Value), ", value ") + ")"
}

// DescribeAttributes returns a line for each expression that reads the endpoint's orders and their parts.
func (row *Endpoint) DescribeAttributes() []string { return row.Attributes.describe("") }

func (l *AttributeSource) describe(outer string) (lines []string) {
	if l.Expressions == nil {
		return nil
	}
	location := l.Name
	if l.isList {
		location = strings.Join(l.Path, "/") + "[" + l.Name + "]"
	} else if len(l.Path) > 0 {
		location = strings.Join(l.Path, "/") + "{" + l.Name + "}"
	}
	location = outer + location
	for field, v := range reflect.ValueOf(*l.Expressions).Fields() {
		if !field.IsExported() {
			continue
		}
		if x, ok := v.Interface().(expr.Expression); ok && x.Source != "" {
			lines = append(lines, fmt.Sprintf("reads %s of %s: %s", field.Tag.Get("yaml"), location, x.Source))
		}
	}
	slices.Sort(lines)
	for _, rule := range l.Expressions.Refuse {
		lines = append(lines, fmt.Sprintf("refuses %s if: %s", location, rule.If.Source))
	}
	for _, group := range l.Expressions.Groups {
		lines = append(lines, fmt.Sprintf("is a group of %s if: %s; one fills if: %s", group.Attributes.Name, group.If.Source, cmp.Or(group.OneFills.Source, "never")))
		lines = append(lines, group.Attributes.describe(location+".")...)
	}
	for _, part := range l.Expressions.Parts {
		lines = append(lines, fmt.Sprintf("has the %s part %s if: %s", part.Role, part.Attributes.Name, cmp.Or(part.If.Source, "it has a price")))
		lines = append(lines, part.Attributes.describe(location+".")...)
	}
	return lines
}

// ParamNames returns the names of all parameters that the endpoint allows, sorted. It returns nil if it allows any.
func (row *Endpoint) ParamNames() []string {
	if row.Allowed == nil {
		return nil
	}
	return paramNames(*row.Allowed, "")
}

func paramNames(p allowlist.Param, at string) []string {
	if p.IsList {
		at += "[]"
	}
	if p.IsAny {
		return []string{at + "{*}"}
	}
	if p.Set == nil {
		return []string{at}
	}
	names := []string{}
	if p.Set.AllowsAny {
		names = append(names, strings.TrimPrefix(at+".*", "."))
	}
	for name, member := range p.Set.Params {
		names = append(names, paramNames(member, strings.TrimPrefix(at+"."+name, "."))...)
	}
	if p.Set.Pair != "" {
		names = append(names, strings.TrimPrefix(at+".@"+p.Set.Pair, "."))
	}
	for _, group := range p.Set.Exclusive {
		names = append(names, strings.TrimPrefix(at+"."+strings.Join(group, "|"), "."))
	}
	slices.Sort(names)
	return names
}

// OrderID returns the ID of a new order in the exchange's response, or "".
func (s *Signed) OrderID(body []byte) string { return s.profile.OrderIDIn(body) }

// OrderIDIn returns the ID of a new order in a response of the profile's exchange, or "".
func (p *Profile) OrderIDIn(body []byte) string { return p.orderIDIn(wire.DecodeAnswer(body), 0) }

// BodyText returns the request's body.
func (c *Call) BodyText() string { return string(c.request.Body()) }

// UnsplitLists returns the paths and messages that have a list of orders, and no entry in batches.
func (p *Profile) UnsplitLists() (names []string) {
	for _, row := range p.Endpoints {
		if !row.Attributes.isList || row.Effect != trade.Increases {
			continue
		}
		for _, path := range row.Paths {
			isSplit := slices.ContainsFunc(p.Batches, func(f batchForm) bool {
				return slices.ContainsFunc(f.Paths, path.Overlaps) || slices.ContainsFunc(f.RPCMethods, func(name string) bool { return slices.Contains(row.RPCMethods, name) })
			})
			if !isSplit && len(row.RPCMethods) > 0 {
				names = append(names, row.RPCMethods[0])
				break
			} else if !isSplit {
				names = append(names, path.String())
			}
		}
	}
	return names
}
