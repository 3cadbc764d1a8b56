// SPDX-License-Identifier: Apache-2.0

// Package grant writes the policies of "warder policy grant", and has the parts that those of "warder secret allow" share with them.
package grant

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/cli/internal/failure"
)

// System is the namespace whose policies apply everywhere.
const System = "system"

const firstWords = "// warder policy grant "

// Grant is the policy that gives one identity or group a role in one namespace.
type Grant struct {
	Who       Who
	Role      Role
	Namespace string    // in which the role applies
	End       time.Time // zero for a permanent grant

	PolicyNamespace, PolicyName, Text string
}

// New returns a grant. It refuses one that the node's built-in rules would leave without effect.
func New(who Who, role Role, namespace string, end time.Time) (Grant, error) {
	g := Grant{Who: who, Role: role, Namespace: namespace, End: end, PolicyNamespace: namespace}
	if err := g.check(); err != nil {
		return Grant{}, err
	}
	if role.isForJobs() || who.Namespace != namespace { // a job must not be able to change its own grant
		g.PolicyNamespace = System
	}
	arguments := fmt.Sprintf("%s %s --namespace %s", who, role, namespace)
	g.PolicyName = PolicyName("grant", string(role)+"-"+who.Name, arguments, end)
	g.Text = firstWords + arguments + EndArgument(end) + "\n" + g.statements()
	return g, nil
}

func (g Grant) check() error {
	if !slices.Contains(Roles, g.Role) {
		return failure.New("choose viewer, reader, editor, planner or deployer", "unknown role %q", g.Role)
	}
	if err := CheckNames(g.Namespace); err != nil {
		return err
	}
	if g.Role.isForJobs() && g.Who.Kind != Workload {
		return failure.New("name the job's workload, such as workload:shop/ci",
			"the role %s is only for a workload, because the right to write policies would give a person everything", g.Role)
	}
	if g.Who.Kind == Workload && g.Role.needsOwnNamespace() && !g.mayWorkloadsWrite() {
		return failure.New("create a workload in "+g.Namespace+", or choose the role reader",
			"the grant would have no effect: a workload can be %s only in its own namespace, and never in %s", g.Role, System)
	}
	if !slices.Contains([]string{g.Namespace, System}, g.Who.Namespace) && g.Namespace != System {
		return failure.New("share single secrets with warder secret allow, or give the role to a person or group of the namespace system",
			"the grant would have no effect: %s is isolated from the namespace %s", g.Who, g.Namespace)
	}
	return nil
}

func (g Grant) mayWorkloadsWrite() bool {
	return g.Who.Namespace == g.Namespace && g.Namespace != System
}

// Policy returns NAMESPACE/NAME of the policy.
func (g Grant) Policy() string { return g.PolicyNamespace + "/" + g.PolicyName }

// MayBeOne reports whether a policy's name can be that of a grant.
func MayBeOne(policyName string) bool {
	return strings.HasPrefix(policyName, "grant-") || strings.HasPrefix(policyName, timedPrefix+"-")
}

// Parse returns the grant that a policy's name and first line stand for. If its Text differs, somebody has edited the policy.
func Parse(policyName, text string) (g Grant, isOne bool) {
	var whom, role, namespace string
	_, _ = fmt.Sscanf(text, firstWords+"%s %s --namespace %s", &whom, &role, &namespace) // New refuses what is missing
	who, err := ParseWho(whom, "")
	if err != nil {
		return Grant{}, false
	}
	g, err = New(who, Role(role), namespace, EndIn(text))
	return g, err == nil && g.PolicyName == policyName
}

// timedPrefix begins the name of a policy that ends. So it never replaces a permanent one.
const timedPrefix = "timed"

// PolicyName returns a name of at most 63 characters that only policies with the same key get. The label is for people.
func PolicyName(prefix, label, key string, end time.Time) string {
	if !end.IsZero() {
		prefix = timedPrefix
	}
	digest := sha256.Sum256([]byte(key)) // names can have hyphens, and are too long to fit
	return fmt.Sprintf("%s-%s-%x", prefix, strings.TrimRight(fmt.Sprintf("%.40s", label), "-"), digest[:8])
}
