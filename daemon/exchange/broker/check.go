package broker

import (
	"crypto/sha512"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// This file checks profiles against test vectors. Operators use it to test a profile: warder exchange check.

// Vector is a request to a broker that an independent client signed twice: with a lease, and with the broker's credential.
type Vector struct {
	Broker     string            `json:"broker"` // a key of a profile's test_fields
	NowMS      int64             `json:"now_ms"`
	Lease      map[string]string `json:"lease"`
	Credential map[string]string `json:"credential"`
	Inbound    VectorRequest     `json:"inbound"`  // signed with the lease
	Outbound   VectorRequest     `json:"outbound"` // signed with the credential
	Variant    string            `json:"variant"`
	Unified    string            `json:"unified"` // the client's method that made the request, such as createOrder
	Market     string            `json:"type"`    // spot, swap, inverse or account
	// Class and Order are what the profile must read from the request. They are optional. ClassAlso lists other classes that are
	// correct too.
	Class     Class        `json:"class"`
	ClassAlso []Class      `json:"class_also"`
	Order     *trade.Order `json:"facts"`
}

// VectorRequest is a request of a [Vector]. Body is nil if it has none.
type VectorRequest struct {
	Method  string            `json:"method"`
	URL     string            `json:"url"`
	Headers map[string]string `json:"headers"`
	Body    *string           `json:"body"`
}

// Request returns the vector's request in the form that [Profile.Parse] accepts.
func (v VectorRequest) Request() wire.Request {
	r := wire.Request{Method: v.Method, URL: v.URL, Header: wire.WithHeaders(http.Header{}, v.Headers)}
	if v.Body != nil {
		r.Body = []byte(*v.Body)
	}
	return r
}

// CheckVector tests the profile with a vector. The profile must accept the inbound request, and [LeasedCall.Resign] must produce exactly
// the bytes of the outbound request. If the vector has an order, the profile must read exactly this order. A vector without one tests
// only the signature: its parameters can be invented, so CheckVector does not compare them with the profile's.
// A profile without test_fields reads the vector's fields by their own names.
func (p *Profile) CheckVector(v Vector) (*Call, error) {
	testFields, ok := p.TestFields[v.Broker]
	if !ok && v.Broker != p.Name {
		return nil, fmt.Errorf("%w: the vector is for %q, and the profile is %s", ErrUnknownProfile, v.Broker, p.Name)
	}
	if !ok {
		testFields = map[string]string{}
		for name := range v.Credential {
			testFields[name] = name
		}
	}
	lease, err := p.selectFields(v.Lease, testFields)
	if err != nil {
		return nil, fmt.Errorf("the vector's lease: %w", err)
	}
	credential, err := p.selectFields(v.Credential, testFields)
	if err != nil {
		return nil, fmt.Errorf("the vector's credential: %w", err)
	}
	parse := p.Parse
	if v.Order == nil {
		parse = p.parseAndClassify
	}
	call, err := parse(v.Inbound.Request())
	if err != nil {
		return nil, fmt.Errorf("inbound request: %w", err)
	}
	if v.Class != "" && v.Class != call.Class() && !slices.Contains(v.ClassAlso, call.Class()) {
		return nil, fmt.Errorf("%s %s has class %s in the profile, and %s in the vector", call.Method(), call.Path(), call.Class(), v.Class)
	}
	if got := call.Order(); v.Order != nil && got != *v.Order {
		return nil, fmt.Errorf("%s %s: the profile parses the order as %+v, but the test vector expects %+v", call.Method(), call.Path(), got, *v.Order)
	}
	now := time.UnixMilli(v.NowMS)
	signed, err := call.resign(lease, credential, now)
	if err != nil {
		return nil, fmt.Errorf("inbound request: %w", err)
	}
	if err := compareRequests(signed, v.Outbound.Request()); err != nil && !p.equalExceptSignature(signed, v.Outbound.Request(), credential, now) {
		return nil, err
	}
	return call, nil
}

// resign verifies the request with the lease and signs it again with the credential.
func (c *Call) resign(lease, credential *secretfield.Fields, now time.Time) (wire.Request, error) {
	verified, err := c.Verify(lease, now)
	if err != nil {
		return wire.Request{}, err
	}
	signed, err := verified.Resign(credential, now)
	return signed.Request, err
}

// selectFields returns the fields of a vector's credential under the names that the profile uses.
func (p *Profile) selectFields(given, testFields map[string]string) (*secretfield.Fields, error) {
	selected := make(map[string][]byte, len(testFields))
	for field, name := range testFields {
		selected[field] = []byte(given[name])
	}
	return p.DecodeFields(selected)
}

// equalExceptSignature reports whether two signed requests differ only in their signatures, and both signatures are valid: ES256 has many
// valid signatures for one message. resign verifies want's signature and replaces it by Warder's own, so the result must equal got.
func (p *Profile) equalExceptSignature(got, want wire.Request, credential *secretfield.Fields, now time.Time) bool {
	call, err := p.parseAndClassify(want)
	if err != nil {
		return false
	}
	again, err := call.resign(credential, credential, now)
	return err == nil && compareRequests(again, got) == nil
}

// compareRequests returns an error if two requests differ. It names the parts that differ. It does not contain their values, which include
// signatures and keys.
func compareRequests(got, want wire.Request) error {
	var differences []string
	if got.Method != want.Method || got.URL != want.URL {
		differences = append(differences, "URL")
	}
	if string(got.Body) != string(want.Body) {
		differences = append(differences, "body")
	}
	headers := maps.Clone(got.Header)
	maps.Copy(headers, want.Header)
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if !slices.Equal(got.Header[name], want.Header[name]) {
			differences = append(differences, name)
		}
	}
	if len(differences) == 0 {
		return nil
	}
	return fmt.Errorf("the outbound request differs in: %s", strings.Join(differences, ", "))
}

// Try parses an unsigned request, and checks that a scheme can sign it. The key is made up.
func (p *Profile) Try(r wire.Request, now time.Time) (*Call, error) {
	call, err := p.Parse(r)
	if err != nil {
		return nil, err
	}
	values, err := p.LeaseFields("EXAMPLE", func(field string) [64]byte { return sha512.Sum512([]byte(field)) })
	if err != nil {
		return nil, err
	}
	fields, err := p.DecodeFields(values)
	if err == nil {
		_, err = call.Sign(fields, now)
	}
	return call, err
}
