// SPDX-License-Identifier: Apache-2.0

// Package grant describes who has which role, and writes the Cedar policy that gives it. It reads no stored state.
//
// A policy's record has its [Grant] beside the text. The text decides requests, so no later release widens a stored role.
// The data decides everything else: lists, what an owner may give, and what ends with a secret.
package grant

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// system is the namespace whose policies apply everywhere.
const system = "system"

// The errors of [Grant.Check].
var (
	ErrInvalid = problem.Public(problem.InvalidArgument, "invalid grant", problem.Hint("see warder policy grant --help"))
	// ErrIsolated means that no request of the grantee reaches the namespace.
	ErrIsolated = problem.Public(problem.InvalidArgument, "the grant would have no effect",
		problem.Hint("give a person the role with --for, share single secrets with warder secret allow, or use the namespace system"))
	errWorkloadWrites = problem.Public(problem.InvalidArgument, "the grant would have no effect",
		problem.Hint("create a workload in that namespace, or choose the role reader"))
)

// Grant gives one identity or group a role: in a namespace, in a part of it, or for one secret.
type Grant struct {
	Who       Who           `json:"who"`
	Role      Role          `json:"role"`
	Namespace identity.Name `json:"namespace"` // in which the role applies
	Part
	End time.Time `json:"end,omitzero"` // zero for a permanent grant
	// WhileIn names groups of Namespace, separated by commas. The grant counts only while its person is in all of them.
	WhileIn string `json:"while_in,omitempty"`
}

// Check refuses a grant that is malformed, or that the built-in rules would leave without effect. Call it before the other methods.
func (g Grant) Check() error {
	if !slices.Contains(roles, g.Role) {
		return fmt.Errorf("%w: unknown role %q; choose viewer, reader, editor, owner, planner or deployer", ErrInvalid, g.Role)
	}
	if err := g.check(); err != nil {
		return err
	}
	if g.Secret != "" && g.Role != Reader {
		return fmt.Errorf("%w: only the role reader can be for one secret", ErrInvalid)
	}
	if g.Role.isForJobs() && g.Part != (Part{}) {
		return fmt.Errorf("%w: the role %s is for a whole namespace", ErrInvalid, g.Role)
	}
	for _, group := range g.teams() {
		if _, err := identity.ParseName(group); err != nil {
			return err
		}
	}
	return g.checkWho()
}

// NeedsTeams reports whether the grant must name its person's teams, to end when she leaves one. isCreated says that a provider has
// created her. Between namespaces, [Grant.NeedsMappedGroup] is enough for a whole one.
func (g Grant) NeedsTeams(isCreated bool) bool {
	if g.crossesNamespaces() {
		return g.NeedsMappedGroup() && g.IsPattern()
	}
	return isCreated && g.Secret == "" && g.End.IsZero()
}

// ForTeams returns the grant for the time that its person has those of some mapped groups that are in the role's namespace.
func (g Grant) ForTeams(mapped identity.MappedGroups) Grant {
	var names []string
	for _, group := range mapped.Sorted() {
		if group.Namespace == g.Namespace {
			names = append(names, group.Name.String())
		}
	}
	g.WhileIn = strings.Join(names, ",")
	return g
}

func (g Grant) teams() []string {
	return strings.FieldsFunc(g.WhileIn, func(r rune) bool { return r == ',' })
}

func (g Grant) checkWho() error {
	switch {
	case g.Role.isForJobs() && g.Who.Kind != Workload:
		return fmt.Errorf("%w: the role %s is only for a workload, because the right to write policies would give a person everything",
			ErrInvalid, g.Role)
	case g.Role == Owner && g.Who.Kind != Operator:
		return fmt.Errorf("%w: the role owner is only for a person, because an identity provider can fill a group", ErrInvalid)
	case g.Who.Kind == Workload && g.Role.writes() && !g.mayWorkloadsWrite():
		return fmt.Errorf("%w: a workload can be %s only in its own namespace, and never in %s", errWorkloadWrites, g.Role, system)
	case g.crossesNamespaces() && g.Secret == "" && g.Who.Kind != Operator:
		return g.Isolated()
	}
	return nil
}

// Isolated returns the [ErrIsolated] for the grant.
func (g Grant) Isolated() error {
	return fmt.Errorf("%w: %s is isolated from the namespace %s", ErrIsolated, g.Who, g.Namespace)
}

func (g Grant) mayWorkloadsWrite() bool {
	return g.Who.Namespace == g.Namespace && g.Namespace.String() != system
}

// crossesNamespaces reports whether the grantee and the role are in different namespaces, of which neither is system.
func (g Grant) crossesNamespaces() bool {
	return g.Who.Namespace != g.Namespace && g.Who.Namespace.String() != system && g.Namespace.String() != system
}

// NeedsMappedGroup reports whether the grant counts only while its person's session has a group of the role's namespace.
func (g Grant) NeedsMappedGroup() bool {
	return g.crossesNamespaces() && g.Secret == "" && g.End.IsZero()
}

// SharesForGood reports whether the grant gives a secret to another namespace, or to a person whom a provider has created, with no end and
// whatever teams its grantee is in.
func (g Grant) SharesForGood(isCreated bool) bool {
	mayChangeTeams := g.crossesNamespaces() || isCreated
	return mayChangeTeams && g.Secret != "" && g.End.IsZero()
}

// PolicyNamespace returns the namespace in which the grant's policy is stored.
func (g Grant) PolicyNamespace() identity.Name {
	if g.Role.isForJobs() || g.Who.Namespace != g.Namespace { // a job must not be able to change its own grant
		return identity.MustName(system)
	}
	return g.Namespace
}

// PolicyName returns the name of the grant's policy. Only grants that differ in nothing but when they end share one.
func (g Grant) PolicyName() identity.Name {
	if !g.End.IsZero() {
		return g.policyName(timedPrefix)
	}
	if g.Secret != "" {
		return g.policyName("allow")
	}
	return g.policyName("grant")
}

// PolicyNames returns the names of the grant's policy without an end, and with one.
func (g Grant) PolicyNames() []identity.Name {
	g.End = time.Time{}
	return []identity.Name{g.PolicyName(), g.policyName(timedPrefix)}
}

// timedPrefix begins the name of a policy that ends, so that it never replaces a permanent one.
const timedPrefix = "timed"

func (g Grant) policyName(prefix string) identity.Name {
	label := cmp.Or(g.Secret, string(g.Role)) + "-" + g.Who.Name.String()
	digest := sha256.Sum256([]byte(g.arguments())) // names can have hyphens, and are too long to fit
	return identity.MustName(fmt.Sprintf("%s-%s-%x", prefix, strings.TrimRight(fmt.Sprintf("%.40s", label), "-"), digest[:8]))
}

// arguments returns the arguments of the command that makes the grant, without its end.
func (g Grant) arguments() string {
	if g.Secret != "" {
		return fmt.Sprintf("%s/%s %s", g.Namespace, g.Secret, g.Who)
	}
	text := fmt.Sprintf("%s %s --namespace %s", g.Who, g.Role, g.Namespace)
	if g.Path != "" {
		text += " --path " + g.Path
	}
	if g.Prefix != "" {
		text += " --prefix " + g.Prefix
	}
	return text
}

// Access says what the grant gives, such as "the role editor for the path secret/shop/* in the namespace shop".
func (g Grant) Access() string {
	switch {
	case g.Secret != "":
		return fmt.Sprintf("access to the secret %s/%s", g.Namespace, g.Secret)
	case g.Path != "":
		return fmt.Sprintf("the role %s for the path %s in %s", g.Role, g.Path, g.Namespace)
	case g.Prefix != "":
		return fmt.Sprintf("the role %s for the prefix %s in %s", g.Role, g.Prefix, g.Namespace)
	}
	return fmt.Sprintf("the role %s in %s", g.Role, g.Namespace)
}

// HasEnded reports whether the grant's time is over.
func (g Grant) HasEnded(now time.Time) bool { return !g.End.IsZero() && !g.End.After(now) }

// Outlasts reports whether the grant ends later than another.
func (g Grant) Outlasts(other Grant) bool {
	return !other.End.IsZero() && (g.End.IsZero() || g.End.After(other.End))
}
