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
)

// Eval evaluates one expression, as the sign step of a scheme would. types and values are the fields of the credential.
func Eval(source string, r Request, types map[string]string, values map[string][]byte, now time.Time) ([]byte, error) {
	p := &Profile{Name: "test", SecretFields: map[string]fieldType{}}
	for name, written := range types {
		p.SecretFields[name] = fieldType(written)
	}
	x := expression{source: source}
	sc := newRequestScope(false)
	sc.secret = func(name string) (fieldType, bool, error) { return new(scheme).useField(p, name) }
	if err := sc.compile(&x, typeBytes); err != nil {
		return nil, err
	}
	request, err := (&Profile{}).parseRequest(r)
	if err != nil {
		return nil, err
	}
	fields := &Fields{}
	if len(values) > 0 {
		if fields, err = p.DecodeFields(values); err != nil {
			return nil, err
		}
	}
	v, err := x.evaluate(&evaluation{request: request, fields: fields, now: now, timeUnit: "ms"})
	return v.bytes, err
}

// IndexJSON parses a JSON text in the same way as the body of a request.
func IndexJSON(text []byte) error {
	_, err := indexJSON(text)
	return err
}

// EncodeBase58 encodes a seed.
func EncodeBase58(seed [32]byte) []byte { return encodeBase58(seed) }

// Operations returns the names of all operations.
func Operations() []string {
	onRequests, _ := Functions()
	delete(onRequests, "symbol_of") // only orders have it
	return slices.Collect(maps.Keys(onRequests))
}

// VerifyP256 verifies a signature that a caller made with a lease.
func VerifyP256(key *ecdsa.PublicKey, message, signature []byte) bool {
	return verifyP256(key, digest(crypto.SHA256, message), signature)
}

// Sign parses and signs a request in one step.
func (p *Profile) Sign(r Request, f *Fields, now time.Time) (Request, *Call, error) {
	c, err := p.Parse(r)
	if err != nil {
		return Request{}, nil, err
	}
	signed, err := c.Sign(f, now)
	return signed, c, err
}

// VerifyAndResign verifies the request with the lease and signs it again with the credential.
func (c *Call) VerifyAndResign(lease, credential *Fields, now time.Time) (Request, error) {
	return c.resign(lease, credential, now)
}

// Endpoint identifies the row of the endpoint table that the request matches.
func (c *Call) Endpoint() any { return c.endpoint }

// AllowsAnyParam reports whether the endpoint allows parameters that the profile does not list.
func (c *Call) AllowsAnyParam() bool { return c.endpoint.params.set.allowsAny }

// Covers returns the parts of the request that its signature covers, as the profile declares.
func (c *Call) Covers() RequestParts {
	covered, _ := c.signatureCoverage()
	return covered
}

// Scheme returns the name of the scheme that signs the request.
func (c *Call) Scheme(f *Fields) string {
	s, err := c.profile.schemeFor(c.request, f)
	if err != nil {
		return ""
	}
	return s.Name
}

// Classify returns the class of a request without checking its parameters.
func (p *Profile) Classify(r Request) (Class, error) {
	c, err := p.parseAndClassify(r)
	if err != nil {
		return "", err
	}
	return c.Class(), nil
}

// DescribeEffect returns the endpoint's class, and for the class trade its effect and valuation.
func (row *endpoint) DescribeEffect() string {
	if row.SetsTimer {
		return string(row.Class) + "(timer)"
	}
	if row.Class != ClassTrade {
		return string(row.Class)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s(%s, value %s", row.Class, row.Effect, row.Value), ", value ") + ")"
}

// DescribeAttributes returns a line for each expression that reads the endpoint's orders and their parts.
func (row *endpoint) DescribeAttributes() []string { return row.Attributes.describe("") }

func (l *attributeSource) describe(outer string) (lines []string) {
	if l.expressions == nil {
		return nil
	}
	location := l.name
	if l.isList {
		location = strings.Join(l.path, "/") + "[" + l.name + "]"
	} else if len(l.path) > 0 {
		location = strings.Join(l.path, "/") + "{" + l.name + "}"
	}
	location = outer + location
	for field, v := range reflect.ValueOf(*l.expressions).Fields() {
		if !field.IsExported() {
			continue
		}
		if x, ok := v.Interface().(expression); ok && x.source != "" {
			lines = append(lines, fmt.Sprintf("reads %s of %s: %s", field.Tag.Get("yaml"), location, x.source))
		}
	}
	slices.Sort(lines)
	for _, rule := range l.expressions.Refuse {
		lines = append(lines, fmt.Sprintf("refuses %s if: %s", location, rule.If.source))
	}
	for _, group := range l.expressions.Groups {
		lines = append(lines, fmt.Sprintf("is a group of %s if: %s; one fills if: %s", group.Attributes.name, group.If.source, cmp.Or(group.OneFills.source, "never")))
		lines = append(lines, group.Attributes.describe(location+".")...)
	}
	for _, part := range l.expressions.Parts {
		lines = append(lines, fmt.Sprintf("has the %s part %s if: %s", part.Role, part.Attributes.name, cmp.Or(part.If.source, "it has a price")))
		lines = append(lines, part.Attributes.describe(location+".")...)
	}
	return lines
}

// ParamNames returns the names of all parameters that the endpoint allows, sorted. It returns nil if it allows any.
func (row *endpoint) ParamNames() []string {
	if row.params == nil {
		return nil
	}
	return paramNames(*row.params, "")
}

func paramNames(p allowedParam, at string) []string {
	if p.isList {
		at += "[]"
	}
	if p.isAny {
		return []string{at + "{*}"}
	}
	if p.set == nil {
		return []string{at}
	}
	names := []string{}
	if p.set.allowsAny {
		names = append(names, strings.TrimPrefix(at+".*", "."))
	}
	for name, member := range p.set.params {
		names = append(names, paramNames(member, strings.TrimPrefix(at+"."+name, "."))...)
	}
	if p.set.pair != "" {
		names = append(names, strings.TrimPrefix(at+".@"+p.set.pair, "."))
	}
	for _, group := range p.set.exclusive {
		names = append(names, strings.TrimPrefix(at+"."+strings.Join(group, "|"), "."))
	}
	slices.Sort(names)
	return names
}

// OrderID returns the ID of a new order in the exchange's response, or "".
func (s *Signed) OrderID(body []byte) string { return s.profile.OrderIDIn(body) }

// OrderIDIn returns the ID of a new order in a response of the profile's exchange, or "".
func (p *Profile) OrderIDIn(body []byte) string { return p.orderIDIn(DecodeAnswer(body), 0) }

var ExtractSession = extractSession
