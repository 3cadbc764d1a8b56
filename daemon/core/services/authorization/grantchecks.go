// SPDX-License-Identifier: Apache-2.0

package authorization

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/internal/version"
	"warder/keystore/kv"
)

// This file refuses a grant that would have no effect, or that goes beyond what an owner has.

// maxGrantTime is 30 days, and an hour for a client whose clock is ahead.
const maxGrantTime = 30*24*time.Hour + time.Hour

var (
	errNoSecret = problem.Public(problem.NotFound, "secret not found",
		problem.Hint("correct the name, store the secret first, or add --no-check"))
	errNoGrantee = problem.Public(problem.NotFound, "identity not found",
		problem.Hint("check the name, or run warder identity create; name a person from single sign-on after the first sign-in"))
	errDisabledGrantee = problem.Public(problem.IllegalState, "the grant would have no effect",
		problem.Hint("first run warder identity enable"))
	errNoMappedGroup = problem.Public(problem.IllegalState, "the grant would have no effect",
		problem.Hint("add --for, or have the person join a team of that namespace and sign in again"))
	errKey = problem.Public(problem.IllegalState, "the grant would have no effect",
		problem.Hint("warder bot add lets a program use the key without seeing it"))
	errShortens = problem.Public(problem.IllegalState, "the grant would end access earlier",
		problem.Hint("to shorten it, first run warder policy revoke or warder secret disallow"))
	errOverlaps = problem.Public(problem.IllegalState, "the part overlaps another",
		problem.Hint("give all teams of a namespace paths, or all prefixes; if both should have these secrets, add --no-check"))
	errForbidden     = problem.Public(problem.IllegalState, "the grant would have no effect", problem.Hint("change that policy first"))
	errOwnerNeedsEnd = problem.Public(problem.IllegalState, "an owner may not do that for good", problem.Hint("add --for"))
	errBeyondOwner   = problem.Public(problem.PermissionDenied, "an owner may not do that", problem.Hint("ask an administrator"))
)

// requiringFormats returns a context whose transactions refuse a policy that a node of the last release would find invalid.
func requiringFormats(ctx context.Context, writes ...policy.Write) context.Context {
	if !slices.ContainsFunc(writes, policy.Write.NeedsRelease0100) {
		return ctx
	}
	return kv.WithCheck(ctx, func(tx *kv.Tx) error {
		const what = "an owner, an editor of a part, a timed role in another namespace, or a policy about certificates for services"
		return upgrade.Require(tx, version.Release0100, what)
	})
}

func checkSecretExists(reviewer *policy.Reviewer, g grant.Grant) error {
	if !reviewer.HasCredential(policy.Resource{Type: policy.Credential, Namespace: g.Namespace, Name: identity.MustName(g.Secret)}) {
		return fmt.Errorf("%w: %s/%s", errNoSecret, g.Namespace, g.Secret)
	}
	return nil
}

// vaultPath returns the path in Vault that a secret has, or had when it was deleted. It returns "" for an empty name.
func (s grantService) vaultPath(ctx context.Context, namespace identity.Name, name string) string {
	if name == "" {
		return ""
	}
	secret := policy.Resource{Type: policy.Credential, Namespace: namespace, Name: identity.MustName(name)}
	read := func(tx *kv.Tx) (map[string]any, error) { return s.node.Access.StoredContext(tx, secret) }
	facts, _ := kvread.View(ctx, s.node.DB, read) // a damaged secret is in no path
	path, _ := facts[policy.VaultPathAttribute].(string)
	return path
}

// subjectsOfGrant returns the grant's identity. For a group, it returns a person and a workload who are in no other group.
func (s grantService) subjectsOfGrant(g grant.Grant) []policy.Subject {
	if principal, isIdentity := g.Who.Principal(); isIdentity {
		known, _ := s.identities.Lookup(principal) // a missing identity has no groups
		return []policy.Subject{{Principal: principal, Groups: known.Groups, SignIn: policy.LastSeen(known)}}
	}
	member := func(kind identity.Kind) policy.Subject {
		principal := identity.Principal{Kind: kind, Namespace: g.Who.Namespace, Name: identity.MustName("any-new-member")}
		return policy.Subject{Principal: principal, Groups: []identity.Name{g.Who.Name}}
	}
	return []policy.Subject{member(identity.Operator), member(identity.Workload)}
}

// withMembers adds the present members of the grant's group to [grantService.subjectsOfGrant].
func (s grantService) withMembers(g grant.Grant) []policy.Subject {
	subjects := s.subjectsOfGrant(g)
	if g.Who.Kind != grant.Group {
		return subjects
	}
	for known := range s.identities.All() {
		if isMember(known.Principal, known.Groups, known.SeenGroups, g.Who) {
			subjects = append(subjects, policy.Subject{Principal: known.Principal, Groups: known.Groups, SignIn: policy.LastSeen(known)})
		}
	}
	return subjects
}

func isMember(who identity.Principal, groups []identity.Name, mapped identity.MappedGroups, group grant.Who) bool {
	if slices.Contains(mapped, identity.Group{Namespace: group.Namespace, Name: group.Name}) {
		return true
	}
	return who.Namespace == group.Namespace && slices.Contains(groups, group.Name)
}

func (s grantService) checkHasEffect(ctx context.Context, caller access.Caller, g grant.Grant) error {
	if g.End.After(s.policies.Clock().Add(maxGrantTime)) {
		return fmt.Errorf("%w: the access must end in the next 30 days", grant.ErrInvalid)
	}
	if err := s.checkGrantee(g); err != nil {
		return err
	}
	policies, vaultPath, forbid := s.policies.Latest(ctx), s.vaultPath(ctx, g.Namespace, g.Secret), ""
	if g.Secret != "" && policies.IsKey(g.Namespace, identity.MustName(g.Secret)) {
		return fmt.Errorf("%w: %s/%s is an exchange's key", errKey, g.Namespace, g.Secret)
	}
	for _, who := range s.withMembers(g) {
		forbid = policies.ForbidOfAll(policy.SampleRequest(who, policy.Action(g.Role.MainAction()), g, vaultPath), g)
		if forbid == "" && who.Principal.Kind == identity.Workload && g.NeedsTokens() {
			forbid = policies.ForbidOfAll(policy.SampleRequest(who, policy.TokenIssue, g, ""), g)
		}
		if forbid == "" {
			return nil
		}
	}
	return fmt.Errorf("%w: a forbid keeps %s from using it: %s", errForbidden, g.Who, nameOfStatement(caller, forbid))
}

// checkKeepsTime refuses a grant that would replace a longer one, on which a program may rely.
func (s grantService) checkKeepsTime(ctx context.Context, g grant.Grant) error {
	stored, _ := s.policies.Get(ctx, g.PolicyNamespace(), g.PolicyName()) // the write reports a damaged record
	if old := stored.Grant; old != nil && old.Outlasts(g) && !old.HasEnded(s.policies.Clock()) {
		return fmt.Errorf("%w: %s already has %s until %s", errShortens, g.Who, g.Access(), old.End.Format(time.RFC3339))
	}
	return nil
}

// checkStandsApart refuses a new path that overlaps somebody else's prefix, and the reverse. Nobody sees that in their texts, because
// a secret's name leaves out its mount, and has dashes for the other punctuation of its path.
func (s grantService) checkStandsApart(reviewer *policy.Reviewer, g grant.Grant) error {
	var others []grant.Grant
	for _, stored := range reviewer.Stored.Grants() {
		other := *stored.Grant
		if other.Namespace != g.Namespace || !other.IsPattern() || other.HasEnded(s.policies.Clock()) {
			continue
		}
		if other.Includes(g.Part, "") { // the part is not new
			return nil
		}
		isOfSameTeam := other.Who == g.Who || other.HasSameNames(g.Part)
		if isOtherForm := (other.Path == "") != (g.Path == ""); isOtherForm && !isOfSameTeam {
			others = append(others, other)
		}
	}
	for _, other := range others {
		if other.SharesNamesWith(g.Part) {
			return fmt.Errorf("%w: %s has %s, and a secret's name follows its path without the mount", errOverlaps, other.Who, other.Access())
		}
	}
	if len(others) == 0 || reviewer.Credentials == nil {
		return nil
	}
	for secret := range reviewer.Credentials(g.Namespace, identity.Name{}) {
		name, path := secret.Name.String(), reviewer.Stored.VaultPath(secret)
		for _, other := range others {
			if g.HasSecret(name, path) && other.HasSecret(name, path) {
				return fmt.Errorf("%w: %s has %s, and %s at %s is in both", errOverlaps, other.Who, other.Access(), name, path)
			}
		}
	}
	return nil
}

func (s grantService) checkGrantee(g grant.Grant) error {
	principal, isIdentity := g.Who.Principal()
	if !isIdentity {
		return nil
	}
	known, exists := s.identities.Lookup(principal)
	switch {
	case !exists:
		return fmt.Errorf("%w: %s does not exist%s", errNoGrantee, g.Who, s.suggestFor(principal))
	case known.State != registry.Enabled:
		return fmt.Errorf("%w: %s is disabled", errDisabledGrantee, g.Who)
	case !g.NeedsMappedGroup():
		return nil
	case !known.IsCreated() && len(known.SeenGroups) == 0:
		return g.Isolated()
	case !known.SeenGroups.HasNamespace(g.Namespace):
		return fmt.Errorf("%w: the last sign-in of %s had no group of %s", errNoMappedGroup, g.Who, g.Namespace)
	}
	return nil
}

// suggestFor returns a question that names a similar identity of the same kind and namespace, or "".
func (s grantService) suggestFor(missing identity.Principal) string {
	var names []string
	for known := range s.identities.All() {
		if who := known.Principal; who.Kind == missing.Kind && who.Namespace == missing.Namespace {
			names = append(names, who.Name.String())
		}
	}
	slices.Sort(names)
	if similar := spelling.Nearest(missing.Name.String(), names); similar != "" {
		return fmt.Sprintf("; did you mean %s/%s?", missing.Namespace, similar)
	}
	return ""
}

// including returns those of an owner's grants whose parts include that of another grant.
func (s grantService) including(ctx context.Context, owned []grant.Grant, g grant.Grant) []grant.Grant {
	vaultPath := s.vaultPath(ctx, g.Namespace, g.Secret)
	return slices.DeleteFunc(slices.Clone(owned), func(own grant.Grant) bool { return !own.Includes(g.Part, vaultPath) })
}

// partsThatInclude returns the grants by which an owner may give or take another, or an error if there is none.
func (s grantService) partsThatInclude(ctx context.Context, owned []grant.Grant, g grant.Grant) ([]grant.Grant, error) {
	if !g.Role.IsBelowOwner() {
		return nil, fmt.Errorf("%w: the role %s is above editor", errBeyondOwner, g.Role)
	}
	including := s.including(ctx, owned, g)
	if len(including) == 0 {
		return nil, fmt.Errorf("%w: that is outside your part; you have %s", errBeyondOwner, owned[0].Access())
	}
	return including, nil
}

// checkOwnerMayChange refuses to give or take a grant that is beyond the owner's role, part, time or people. It returns her grants that
// cover it.
func (s grantService) checkOwnerMayChange(
	ctx context.Context, caller access.Caller, owned []grant.Grant, g grant.Grant,
) ([]grant.Grant, error) {
	including, err := s.partsThatInclude(ctx, owned, g)
	if err != nil {
		return nil, err
	}
	lasting := slices.DeleteFunc(slices.Clone(including), g.Outlasts)
	if len(lasting) == 0 {
		end := including[0].End.Format(time.RFC3339)
		return nil, fmt.Errorf("%w: the grant lasts longer than your role, which ends at %s", errBeyondOwner, end)
	}
	known := s.granteeOf(g)
	isColleague := g.Who.Namespace == caller.Principal.Namespace || known.IsCreated()
	if g.Who.Namespace != g.Namespace && !isColleague {
		return nil, fmt.Errorf("%w: %s is neither of %s, nor of your namespace, nor from single sign-on", errBeyondOwner, g.Who, g.Namespace)
	}
	return lasting, nil
}

// checkOwnerMayTake refuses to delete or replace stored grants that the owner could not have given.
func (s grantService) checkOwnerMayTake(ctx context.Context, caller access.Caller, owned []grant.Grant, forms ...policy.Stored) error {
	for _, stored := range forms {
		if stored.Grant == nil { // the judge asks for policy.write
			continue
		}
		if _, err := s.checkOwnerMayChange(ctx, caller, owned, *stored.Grant); err != nil {
			return fmt.Errorf("the stored grant stays: %w", err)
		}
	}
	return nil
}

// checkOwnerMayGive refuses a grant that would give anybody more than the owner has, or leave her anything after her role has ended.
// It returns what she must meet to give it.
func (s grantService) checkOwnerMayGive(
	ctx context.Context, caller access.Caller, owned []grant.Grant, g grant.Grant,
) (none policy.Requirements, _ error) {
	covering, err := s.checkOwnerMayChange(ctx, caller, owned, g)
	if err != nil {
		return none, err
	}
	if err := s.checkOwnersGrantee(caller, g); err != nil {
		return none, err
	}
	if err := s.checkOwnersSecret(ctx, covering, g); err != nil {
		return none, err
	}
	forms, _ := s.readForms(ctx, g) // the write reports a damaged record
	replaced := slices.DeleteFunc(forms, func(stored policy.Stored) bool { return stored.ID != g.PolicyName() })
	if err := s.checkOwnerMayTake(ctx, caller, owned, replaced...); err != nil {
		return none, err
	}
	return s.avoidedByGrantee(ctx, caller, g)
}

// checkOwnersSecret checks a grant for one secret. It covers each version, whatever path that had.
func (s grantService) checkOwnersSecret(ctx context.Context, owned []grant.Grant, g grant.Grant) error {
	if g.Secret == "" {
		return nil
	}
	reviewer, _ := s.reviewer(ctx)                         // a damaged secret counts as missing
	if err := checkSecretExists(reviewer, g); err != nil { // its name could go to another part
		return err
	}
	secret := policy.Resource{Type: policy.Credential, Namespace: g.Namespace, Name: identity.MustName(g.Secret)}
	paths, err := kvread.View(ctx, s.node.DB, func(tx *kv.Tx) ([]string, error) { return s.node.Access.ReadablePaths(tx, secret) })
	for _, path := range paths {
		if !slices.ContainsFunc(owned, func(own grant.Grant) bool { return own.HasSecret(g.Secret, path) }) {
			return fmt.Errorf("%w: an earlier version of the secret is outside your part, and can still be read", errBeyondOwner)
		}
	}
	return err
}

func (s grantService) checkOwnersGrantee(caller access.Caller, g grant.Grant) error {
	principal, isIdentity := g.Who.Principal()
	if principal == caller.Principal {
		return fmt.Errorf("%w: you cannot give yourself access", errBeyondOwner)
	}
	if !isIdentity && isMember(caller.Principal, caller.Groups, slices.Concat(caller.SignIn.Groups, caller.SeenGroups), g.Who) {
		return fmt.Errorf("%w: you are in %s", errBeyondOwner, g.Who)
	}
	if known := s.granteeOf(g); g.SharesForGood(known.IsCreated()) {
		return fmt.Errorf("%w: %s would keep the secret after a change of team", errOwnerNeedsEnd, g.Who)
	}
	return nil
}

// avoidedByGrantee keeps an owner from having somebody else do what a forbid denies to her. It returns the second factor and the
// approvals that she needs for such requests, and the grantee does not.
func (s grantService) avoidedByGrantee(ctx context.Context, caller access.Caller, g grant.Grant) (required policy.Requirements, _ error) {
	policies, vaultPath := s.policies.Latest(ctx), s.vaultPath(ctx, g.Namespace, g.Secret)
	isCovered := func(secret identity.Name) bool {
		return g.HasSecret(secret.String(), s.vaultPath(ctx, g.Namespace, secret.String()))
	}
	own := caller.PolicyRequest(policy.GrantWrite, policy.Resource{}, nil)
	owner := policy.Subject{Principal: own.Principal, Groups: own.Groups, SignIn: own.SignIn}
	for _, grantee := range s.withMembers(g) {
		for _, name := range g.Actions() {
			action := policy.Action(name)
			if !slices.Contains(action.Spec().Principals, grantee.Principal.Kind) {
				continue
			}
			ofOwner, ofGrantee := policy.SampleRequest(owner, action, g, vaultPath), policy.SampleRequest(grantee, action, g, vaultPath)
			avoided := policies.AvoidedBy(ofOwner, ofGrantee, g, isCovered)
			if avoided.Forbid != "" {
				return required, fmt.Errorf("%w: a forbid limits your %s, and not that of %s: %s",
					errBeyondOwner, action, g.Who, nameOfStatement(caller, avoided.Forbid))
			}
			required = required.And(avoided.Required)
		}
	}
	return required, nil
}
