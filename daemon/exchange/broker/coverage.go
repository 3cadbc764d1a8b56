package broker

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/trade"
)

// RequestParts is a set of parts of a request, such as its path and its body. Each part is one bit.
type RequestParts uint8

// The parts of a request.
const (
	PartMethod RequestParts = 1 << iota
	PartHost
	PartPath
	PartQuery
	PartBody
)

func partNames() []string { return []string{"method", "host", "path", "query", "body"} }

func allParts() RequestParts { return PartMethod | PartHost | PartPath | PartQuery | PartBody }

// Names returns the names of the parts.
func (p RequestParts) Names() []string {
	var names []string
	for i, name := range partNames() {
		if p&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// UnmarshalYAML parses a list of parts in a profile.
func (p *RequestParts) UnmarshalYAML(list *yaml.Node) error {
	var names []string
	if err := list.Decode(&names); err != nil {
		return err
	}
	for _, name := range names {
		i := slices.Index(partNames(), name)
		if i < 0 {
			return fmt.Errorf("unknown part %q; use any of: %s", name, strings.Join(partNames(), ", "))
		}
		*p |= 1 << i
	}
	return nil
}

// signatureCoverage returns the parts of the request that its signature covers, and whether the signed request contains the secret. The
// scheme can depend on the credential, which is not known here. So signatureCoverage returns the parts that all possible schemes cover, and
// true if one of them puts the secret into the request.
func (c *Call) signatureCoverage() (covered RequestParts, containsSecret bool) {
	covered = allParts()
	for i := range c.profile.Schemes {
		s := &c.profile.Schemes[i]
		if !s.Match.Matches(c.profile, c.request) {
			continue
		}
		covered &= *s.Covers
		if !s.SeparatesBody && c.request.QueryCanMoveToBody() {
			covered &^= PartQuery | PartBody
		}
		containsSecret = containsSecret || s.ContainsSecret
		if len(s.Needs) == 0 {
			break // this scheme works with every credential, so no later one is used
		}
	}
	return covered, containsSecret
}

// ContainsSecret reports whether the signed request contains the credential's secret. Anyone who sees such a request can sign any
// other.
func (c *Call) ContainsSecret() bool {
	_, contains := c.signatureCoverage()
	return contains
}

// UnsignedParts returns the parts of the request that the policy decision depends on but the signature does not cover. Anyone who
// has the signed request can change them. The host is not included; see [Call.CrossHostPolicyContexts].
//
// Every decision depends on method and path, because they determine the class. It depends on query and body if policies can read
// attributes from them, if the request can move money, or if the request manages API keys.
func (c *Call) UnsignedParts() RequestParts {
	decisive := PartMethod | PartPath
	row := c.endpoint
	if row.Attributes.Expressions != nil || row.Class.MovesMoney() || row.Class == ClassKeyManagement {
		decisive |= PartQuery | PartBody
	}
	if c.request.Method == "GET" {
		decisive &^= PartBody // a GET body has no meaning (RFC 9110 section 9.3.1)
	}
	if len(row.RPCMethods) > 0 {
		decisive |= PartBody
	}
	covered, _ := c.signatureCoverage()
	if c.request.Query.HasEscapedSeparator() {
		covered &^= PartQuery
	}
	return decisive &^ (covered &^ row.NotCovered)
}

// CrossHostPolicyContexts returns the policy context that the request would have at each other host of the profile that accepts its
// signature. The result is empty if the signature covers the host. Policy must allow the request at every returned host.
func (c *Call) CrossHostPolicyContexts() []map[string]any {
	if covered, _ := c.signatureCoverage(); covered&PartHost != 0 {
		return nil
	}
	var others []map[string]any
	for _, host := range c.profile.Hosts {
		moved := *c.request
		moved.Host = host
		row, err := c.profile.classify(&moved)
		if host == c.request.Host || err != nil {
			continue // the same host, or one without this endpoint
		}
		there := &Call{profile: c.profile, request: &moved, endpoint: row}
		if there.readOrders(nil) != nil {
			there.common = trade.OrderFacts{Borrows: true, Leverage: trade.UnknownLeverage} // nothing is certain
		}
		context := there.PolicyContext()
		c.common.AddToContext(context)
		others = append(others, context)
	}
	return others
}
