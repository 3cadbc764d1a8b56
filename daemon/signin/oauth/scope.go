package oauth

import (
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// parseScope parses grants that are separated by spaces (RFC 6749, section 3.3). Each has the form action[,action]=type:namespace[/name].
func parseScope(scope string) ([]token.Grant, error) {
	if strings.Count(scope, " ") >= token.MaxGrants {
		return nil, refuse(invalidScope, "a scope can have at most 16 grants")
	}
	var grants []token.Grant
	for text := range strings.SplitSeq(scope, " ") {
		actions, resource, _ := strings.Cut(text, "=")
		kind, path, _ := strings.Cut(resource, ":")
		namespace, name, hasName := strings.Cut(path, "/")
		if !isName(namespace) || hasName && !isName(name) {
			return nil, refuse(invalidScope, "write the scope as ACTION=TYPE:NAMESPACE/NAME, for example credential.reveal=credential:shop/database")
		}
		grant := token.Grant{Resource: token.Resource{Type: kind, Namespace: namespace, Name: name}}
		for action := range strings.SplitSeq(actions, ",") {
			if slices.Contains(grant.Actions, action) || !appliesTo(policy.Action(action), kind) {
				return nil, refuse(invalidScope, "an action in the scope is unknown, repeated, or not for this type of resource; see: warder policy schema")
			}
			grant.Actions = append(grant.Actions, action)
		}
		grants = append(grants, grant)
	}
	return grants, nil
}

// formatScope is the inverse of parseScope.
func formatScope(grants []token.Grant) string {
	texts := make([]string, len(grants))
	for i, grant := range grants {
		texts[i] = strings.Join(grant.Actions, ",") + "=" + grant.Resource.Type + ":" + grant.Resource.Namespace
		if grant.Resource.Name != "" {
			texts[i] += "/" + grant.Resource.Name
		}
	}
	return strings.Join(texts, " ")
}

func isName(text string) bool {
	_, err := identity.ParseName(text)
	return err == nil
}

// appliesTo reports whether an action exists for this type of resource.
func appliesTo(action policy.Action, resourceType string) bool {
	for spec := range policy.Actions() {
		if spec.Name == action {
			return slices.ContainsFunc(spec.Resources, func(t policy.ResourceType) bool { return access.ResourceTypeName(t) == resourceType })
		}
	}
	return false
}
