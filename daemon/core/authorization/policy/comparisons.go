package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
	"warder/internal/signing"
)

// values returns all values that an attribute can have, or nil if they are not a closed set.
func (r *Reviewer) values(attribute string) []string {
	if attribute == "context.host" && r.Hosts != nil {
		return r.Hosts()
	}
	return map[string][]string{
		"context.broker":    r.Brokers,
		"context.class":     {"read", "trade", "cancel", "transfer", "withdraw", "keymgmt", "token"},
		"context.method":    {"GET", "POST", "PUT", "PATCH", "DELETE", "WS", "FIX"},
		"context.side":      {"buy", "sell"},
		"context.effect":    {"increases", "reduces", "setting", "stops"},
		"context.market":    {"spot", "margin", "futures", "options"},
		"context.account":   {"demo", "real"},
		"context.kind":      {"operator", "workload", "device", "node"},
		"context.purpose":   {"telemetry", "firmware", "order", "encryption"},
		"context.custody":   {"hsm", "sealed"},
		"context.algorithm": append(signing.Names(signing.All()), "aes-256-gcm"),
		"context.level":     {"digest", "grant", "exact"},
		"context.state":     {"active", "suspended", "revoked", "pending"},
		"principal.sign_in.method": {
			identity.MethodCertificate, identity.MethodOIDC, identity.MethodJWT, identity.MethodX509SVID, identity.MethodSecurityKey, identity.MethodTOTP, identity.MethodOAuth,
			identity.MethodTelegram, identity.MethodAppRole,
		},
	}[attribute]
}

// checkTerm checks one term of a condition, without the terms inside it.
func (r statementReviewer) checkTerm(term ast.IsNode) {
	switch term := term.(type) {
	case ast.NodeValue:
		if uid, ok := term.Value.(types.EntityUID); ok {
			r.checkExists(uid)
		}
	case ast.NodeTypeHas:
		r.checkAttributeExists(string(term.Value))
	case ast.NodeTypeLike:
		r.checkPattern(attributeName(term.Arg), term.Value)
	case ast.NodeTypeEquals:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeNotEquals:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeLessThan:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeLessThanOrEqual:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeGreaterThan:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeGreaterThanOrEqual:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeContains:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeContainsAny:
		r.checkComparison(term.BinaryNode)
	case ast.NodeTypeContainsAll:
		r.checkComparison(term.BinaryNode)
	}
}

// checkAttributeExists checks the name after "has". Cedar accepts any name there, and does not validate the terms that such a test guards.
func (r statementReviewer) checkAttributeExists(name string) {
	if c, err := schemaChecker(); err == nil && !slices.Contains(c.members, name) {
		r.refuse(name, "no request has the attribute "+name, spellingHint(name, c.members))
	}
}

// checkComparison checks each literal on one side against the attribute on the other side. If that side has several attributes, as in
// [context.class, context.side], a literal may be meant for any of them, so it is not checked.
func (r statementReviewer) checkComparison(term ast.BinaryNode) {
	for _, sides := range [][2]ast.IsNode{{term.Left, term.Right}, {term.Right, term.Left}} {
		attributes := operands(sides[0])
		if len(attributes) != 1 {
			continue
		}
		var texts []string
		for _, other := range operands(sides[1]) {
			literal, _ := other.(ast.NodeValue)
			switch value := literal.Value.(type) {
			case types.String:
				texts = append(texts, string(value))
			case types.Long:
				r.checkAmount(attributeName(attributes[0]), int64(value))
			}
		}
		for _, text := range texts {
			r.checkText(attributeName(attributes[0]), text, texts...)
		}
	}
}

// operands returns the elements of a set, the results of an if, or else the term itself.
func operands(term ast.IsNode) []ast.IsNode {
	switch term := term.(type) {
	case ast.NodeTypeSet:
		return term.Elements
	case ast.NodeTypeIfThenElse:
		return slices.Concat(operands(term.Then), operands(term.Else))
	}
	return []ast.IsNode{term}
}

// attributeName returns the name of the attribute that a term reads, such as "context.class", or "" for other terms.
func attributeName(term ast.IsNode) string {
	switch term := term.(type) {
	case ast.NodeTypeVariable:
		return string(term.Name)
	case ast.NodeTypeAccess:
		if owner := attributeName(term.Arg); owner != "" {
			return owner + "." + string(term.Value)
		}
	}
	return ""
}

func (r statementReviewer) checkText(attribute, text string, alternatives ...string) {
	never := fmt.Sprintf("%s is never %q", attribute, text)
	switch attribute {
	case "context.symbol":
		if usual := r.Misspelling(text, slices.Collect(r.credentialsOf(r.statement)), alternatives...); usual != "" {
			r.warn(text, fmt.Sprintf("context.symbol is the symbol as the exchange writes it, which is probably never %q", text), "write "+usual)
		}
	case "principal.name", "principal.namespace", "resource.name", "resource.namespace":
		report := r.refuse
		mayBePerson := attribute == "principal.name" && strings.Contains(text, "/") // the name of a provider's person has its namespace
		if mayBePerson && r.statement.policy.Effect() == cedar.Permit {
			report = r.warn
		}
		if _, err := identity.ParseName(text); err != nil {
			report(text, never, "it has only a-z, 0-9 and single hyphens between them; a name does not include its namespace")
		}
	case "context.identity":
		if _, err := identity.ParsePrincipal(text); err != nil {
			r.refuse(text, never, "it has the form workload:trading/bot")
		}
	default:
		if values := r.values(attribute); values != nil && !slices.Contains(values, text) {
			r.refuse(text, never, valuesHint(attribute, text, values))
		}
	}
}

func (r statementReviewer) checkPattern(attribute string, pattern types.Pattern) {
	text := strings.Trim(string(pattern.MarshalCedar()), `"`)
	matches := func(value string) bool { return pattern.Match(types.String(value)) }
	if values := r.values(attribute); values != nil && !slices.ContainsFunc(values, matches) {
		r.refuse(text, fmt.Sprintf("%s is never like %q", attribute, text), valuesHint(attribute, text, values))
	} else if attribute == "context.symbol" && !strings.Contains(text, "*") {
		r.checkText(attribute, text)
	}
}

func valuesHint(attribute, wrong string, values []string) string {
	hint := "its values are " + strings.Join(values, ", ")
	if attribute == "context.host" { // there are hundreds
		hint = "warder exchange show lists the hosts of an exchange"
	}
	if similar := spelling.Nearest(wrong, values); similar != "" {
		return "did you mean " + similar + "? " + hint
	}
	return hint
}

// checkAmount warns of a number that is so small that its author has probably not counted in hundred-millionths.
func (r statementReviewer) checkAmount(attribute string, number int64) {
	const one = 100_000_000
	smallest := map[string]int64{
		"context.notional": one, "context.quote_qty": one, "context.leverage": one, "context.qty": one / 100, "context.price": one / 100,
	}
	if number <= 0 || number >= smallest[attribute] {
		return
	}
	name := strings.TrimPrefix(attribute, "context.")
	r.warn(name, fmt.Sprintf("%s counts hundred-millionths, so %d means %s", attribute, number, strings.TrimRight(fmt.Sprintf("0.%08d", number), "0")),
		fmt.Sprintf("amounts belong in limits, see warder limit set; here, write %d for %d", number*one, number))
}
