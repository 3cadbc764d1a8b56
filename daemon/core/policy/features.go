package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/upgrade"
	"warder/internal/lazy"
	"warder/internal/version"
	"warder/keystore/kv"
)

// checkFeatures returns an error that wraps [ErrInvalid] if the document has a term that some nodes may not know yet. They could not
// load the policy.
func (d *compiledDocument) checkFeatures(tx *kv.Tx) error {
	for _, s := range d.statements {
		for term, feature := range s.newTerms {
			if isEnabled, err := upgrade.Enabled(tx, feature); err != nil {
				return err
			} else if !isEnabled {
				return fmt.Errorf("%w: %s needs the feature %s, which the cluster does not use yet; `warder upgrade check` says what it waits for",
					ErrInvalid, term, feature)
			}
		}
	}
	return nil
}

// newTerms yields the statement's terms that release 0.1.0 does not know, each with the feature that introduced it.
func (s statement) newTerms(yield func(term, feature string) bool) {
	for term := range terms((*ast.Policy)(s.policy.AST()).Conditions) {
		if name := mentionedAttribute(term); newAttributes[name] != "" && !yield("context."+name, newAttributes[name]) {
			return
		}
	}
	for _, name := range newTypesIn(s.policy) {
		if !yield("the type "+name, version.Devices) {
			return
		}
	}
	if name := databaseType().Find(s.policy.MarshalCedar()); name != nil &&
		!yield("the type "+strings.Trim(strings.TrimPrefix(string(name), "is "), ":"), version.Databases) {
		return
	}
	if signerType().Match(s.policy.MarshalCedar()) && !yield("the type Signer", version.Release050) {
		return
	}
	for spec := range Actions() {
		if spec.Feature != "" && s.namesAction(spec.Name) && !yield("the action "+string(spec.Name), spec.Feature) {
			return
		}
	}
	if s.requirements.FactorForEachChange && !yield(`@second_factor("each")`, version.Release040) {
		return
	}
	if s.shares && !yield("@share", version.Release060) {
		return
	}
	if s.policy.Annotations()[onlyAnnotation] != "" && !yield("@only", version.Release070) {
		return
	}
	if forbidsAcrossNamespaces(s.document.namespace, s.tree()) && !yield("a forbid that names another namespace", version.Release060) {
		return
	}
	if s.needsWorkloadActions() && !yield("a statement about workloads that write", version.Release040) {
		return
	}
	if letsWorkloadsIssue(s.policy) {
		yield(string(IdentityIssueCertificate)+" for a workload", version.AccountLimits)
	}
}

// newAttributes has the feature of each attribute that release 0.1.0 does not know.
var newAttributes = map[string]string{
	"effect": version.AccountLimits, "market": version.AccountLimits, "borrows": version.AccountLimits, "leverage": version.AccountLimits,
	"account": version.AccountTypes, LoosensAttribute: version.Release040, revealsAttribute: version.Release040,
	"dns": version.Release040, "wildcard": version.Release040, "ip": version.Release040, VaultPathAttribute: version.Release040,
	"profile": version.Release040, "listed": version.Release040,
	AudienceAttribute: version.Release050, "ssh_principal": version.Release050,
	"forwards_ports": version.Release050, "forwards_agent": version.Release050, "forwards_x11": version.Release050,
	"owner": version.Devices, "by_owner": version.Devices, "level": version.Devices, "image_version": version.Devices, "security_counter": version.Devices,
	DestroysAttribute: version.Release060,
}

// newTypesIn returns the types of resources in a statement that release 0.1.0 does not know.
func newTypesIn(p *cedar.Policy) []string {
	text := string(p.MarshalCedar())
	return slices.DeleteFunc([]string{string(DeviceCA), string(DeviceProfile)}, func(name string) bool { return !strings.Contains(text, name) })
}

// databaseType matches the types [Database] and [DatabaseRole] in a formatted statement.
var databaseType = lazy.Regexp(`\bis Database(Role)?\b|\bDatabase(Role)?::`)

var signerType = lazy.Regexp(`\bis Signer\b|\bSigner::`)

// mentionedAttribute returns the name of the attribute that a term reads or tests in any value, or "".
func mentionedAttribute(term ast.IsNode) string {
	switch term := term.(type) {
	case ast.NodeTypeAccess:
		return string(term.Value)
	case ast.NodeTypeHas:
		return string(term.Value)
	}
	return ""
}
