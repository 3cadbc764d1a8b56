package review

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
)

var errNoSecret = problem.Public(problem.NotFound, "no such secret",
	problem.Hint("name one that exists, such as credential:shop/db, key:shop/cards or databaserole:shop/orders"))

// Users returns who may use a secret of the namespace, and who did, in no order.
func (n *Node) Users(ctx context.Context, secret policy.Resource) ([]*warderv1.SecretUser, error) {
	secrets, err := n.listSecrets(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(secrets, func(s Secret) bool { return s.Resource == secret }) {
		return nil, fmt.Errorf("%w: %s", errNoSecret, access.ResourceText(secret))
	}
	facts, err := n.factsOf(ctx, secret)
	if err != nil {
		return nil, err
	}
	users := map[[2]string]*warderv1.SecretUser{}
	userOf := func(who identity.Principal, action policy.Action) *warderv1.SecretUser {
		key := [2]string{n.nameOf(who), string(action)}
		if users[key] == nil {
			users[key] = &warderv1.SecretUser{Identity: key[0], Action: key[1], May: warderv1.SecretAccess_SECRET_ACCESS_NO}
		}
		return users[key]
	}
	actions := usesOf(secrets, secret)
	for known := range n.Identities.All() {
		who := known.Principal
		if known.State != registry.Enabled {
			continue
		}
		for _, action := range actions {
			for _, version := range facts(who) {
				if e := n.estimateUse(known, action, secret, version); !e.Denies() {
					n.addAccess(userOf(who, action), known, secret, version, e)
				}
			}
		}
	}
	s := scan{Node: n, needsFacts: func(*request) bool { return false }, add: func(r *request) {
		for i, c := range r.checks() {
			isRepeated := i > 0 && c.Action == r.Action
			if r.reason == "" && c.role == access.Needs && c.Resource == secret && c.Action.IsUse() && !isRepeated {
				user := userOf(r.Principal, c.Action)
				user.Requests, user.LastAt = user.GetRequests()+r.count, later(user.GetLastAt(), r.last)
			}
		}
	}}
	if err := s.run(ctx); err != nil {
		return nil, err
	}
	if err := s.addRecordedHoldings(ctx); err != nil {
		return nil, err
	}
	return slices.Collect(maps.Values(users)), nil
}

// addAccess raises what a user may do, and adds the permits that the response may name.
func (n *Node) addAccess(
	user *warderv1.SecretUser, known registry.Identity, secret policy.Resource, version map[string]any, e policy.Estimate,
) {
	who, may := known.Principal, accessOf(e)
	use := policy.Request{Principal: who, Groups: known.Groups, Action: policy.Action(user.GetAction()), Resource: secret}
	user.UsesLastMappedGroups = user.GetUsesLastMappedGroups() || len(known.SeenGroups) > 0
	if use.NeedsToken() {
		path, _ := version[policy.VaultPathAttribute].(string)
		use.Context = map[string]any{policy.VaultPathAttribute: path}
		may = min(may, accessOf(n.Policies.EstimateToken(use)))
	}
	user.May = max(user.GetMay(), may)
	user.LacksToken = user.GetMay() == warderv1.SecretAccess_SECRET_ACCESS_NO
	for _, id := range e.Permits {
		isShown := n.seesIdentity(who) && (n.Sees(policy.SystemNamespace()) || !strings.HasPrefix(id, "system/"))
		if isShown && !slices.Contains(user.GetPermits(), id) {
			user.Permits = append(user.Permits, id)
		}
	}
}

// Readers returns those of some identities whose permits cover revealing a credential, in no order. Some may lack a token. An identity
// without a name stands for any member of its first group. Readers needs only the fields Policies, Identities and Sees.
func (n *Node) Readers(among []registry.Identity, secret policy.Resource, facts Facts) []*warderv1.SecretUser {
	readers := map[string]*warderv1.SecretUser{}
	for _, known := range among {
		name := n.nameOf(known.Principal)
		if known.Principal.Name.IsZero() {
			name = fmt.Sprintf("group:%s/%s", known.Principal.Namespace, known.Groups[0])
			known.Principal.Name = identity.MustName("any-new-member")
		}
		for _, version := range facts(known.Principal) {
			if e := n.estimateUse(known, policy.CredentialReveal, secret, version); !e.Denies() {
				if readers[name] == nil {
					readers[name] = &warderv1.SecretUser{Identity: name, Action: string(policy.CredentialReveal)}
					readers[name].EndsAt = timestamppb.New(e.End())
				}
				extendEnd(readers[name], e.End())
				n.addAccess(readers[name], known, secret, version, e)
			}
		}
	}
	return slices.Collect(maps.Values(readers))
}

// extendEnd lets a user's access last at least until an end, which is zero for access without one.
func extendEnd(user *warderv1.SecretUser, end time.Time) {
	if end.IsZero() {
		user.EndsAt = nil
	} else if user.GetEndsAt() != nil {
		user.EndsAt = later(user.GetEndsAt(), end)
	}
}

// MayUse reports false only if the policies deny an action in every sign-in and context.
func (n *Node) MayUse(known registry.Identity, action policy.Action, secret policy.Resource) bool {
	return !n.estimateUse(known, action, secret, nil).Denies()
}

// usesOf returns the actions that use a secret.
func usesOf(all []Secret, secret policy.Resource) (actions []policy.Action) {
	for spec := range policy.Actions() {
		isImpossible := func(s Secret) bool { return s.Resource == secret && slices.Contains(s.Cannot, spec.Name) }
		if spec.Name.IsUse() && slices.Contains(spec.Resources, secret.Type) && !slices.ContainsFunc(all, isImpossible) {
			actions = append(actions, spec.Name)
		}
	}
	return actions
}

func (n *Node) estimateUse(known registry.Identity, action policy.Action, secret policy.Resource, facts map[string]any) policy.Estimate {
	return n.Policies.Estimate(n.useQuestion(known, action, secret, facts))
}

func (n *Node) useQuestion(known registry.Identity, action policy.Action, secret policy.Resource, facts map[string]any) policy.Question {
	who := known.Principal
	asked := policy.Question{Principal: who, Groups: known.Groups, Action: action, Resource: secret,
		SignIn: n.lastSeen(known)}
	asked.Context, asked.Unknown = map[string]any{}, []string{policy.SignInAttribute}
	for _, name := range attributesOf(action) {
		if value, isKnown := facts[name]; isKnown {
			asked.Context[name] = value
		} else {
			asked.Unknown = append(asked.Unknown, name)
		}
	}
	if who.Kind == identity.Operator && slices.Contains(asked.Unknown, "class") { // an operator's order loosens, and a read does not
		asked.Unknown = append(asked.Unknown, policy.LoosensAttribute)
	}
	return asked
}

func accessOf(e policy.Estimate) warderv1.SecretAccess {
	switch {
	case e.Denies():
		return warderv1.SecretAccess_SECRET_ACCESS_NO
	case !e.IsSure:
		return warderv1.SecretAccess_SECRET_ACCESS_SOMETIMES
	case !e.Decision.Allow:
		return warderv1.SecretAccess_SECRET_ACCESS_WITH_STEPS
	}
	return warderv1.SecretAccess_SECRET_ACCESS_YES
}
