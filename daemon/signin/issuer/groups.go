package issuer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxSessionGroups is the largest number of mapped groups of one session.
const MaxSessionGroups = 64

// errClaim is for a person whose ID token is genuine, so it may name the cause.
var errClaim = problem.Public(problem.Unauthenticated, "the ID token was refused",
	problem.Hint("ask the administrator of your identity provider"))

// GroupMapping gives one of Warder's groups to the sessions of the people who are in one of the provider's groups.
type GroupMapping struct {
	From string         `json:"from"` // compared byte by byte
	To   identity.Group `json:"to"`
}

// People are the further settings of an issuer for people.
type People struct {
	GroupsClaim string         `json:"groups_claim,omitempty"`
	MoreScopes  []string       `json:"scopes,omitempty"`
	Mappings    []GroupMapping `json:"mappings,omitempty"`
	// Namespace is where people are created at their first sign-in. If it is zero, only linked accounts sign in.
	Namespace    identity.Name `json:"namespace,omitzero"`
	ProviderOnly bool          `json:"provider_only,omitempty"`
}

// IsZero reports whether no setting is used.
func (p People) IsZero() bool { return p.equals(People{}) }

func (p People) equals(other People) bool {
	if p.GroupsClaim != other.GroupsClaim || p.Namespace != other.Namespace || p.ProviderOnly != other.ProviderOnly {
		return false
	}
	return slices.Equal(p.MoreScopes, other.MoreScopes) && slices.Equal(p.Mappings, other.Mappings)
}

func (p People) claim() string { return cmp.Or(p.GroupsClaim, "groups") }

// Groups returns the groups that the issuer maps to.
func (p People) Groups() identity.MappedGroups {
	var groups identity.MappedGroups
	for _, mapping := range p.Mappings {
		groups = append(groups, mapping.To)
	}
	return groups.Sorted()
}

// groupsBeyond returns the groups that the issuer maps to, and none of the stored issuers does.
func (i *Issuer) groupsBeyond(stored []*Issuer) identity.MappedGroups {
	return slices.DeleteFunc(i.People.Groups(), func(group identity.Group) bool {
		return slices.ContainsFunc(stored, func(other *Issuer) bool { return slices.Contains(other.People.Groups(), group) })
	})
}

// keepsSessionsOf reports whether these settings give each session of the earlier ones the same person and at least the same groups.
func (p People) keepsSessionsOf(earlier People) bool {
	if len(earlier.Mappings) == 0 {
		return true
	}
	isDropped := func(mapping GroupMapping) bool { return !slices.Contains(p.Mappings, mapping) }
	stopsCreating := p.Namespace.IsZero() && !earlier.Namespace.IsZero()
	return p.claim() == earlier.claim() && !stopsCreating && !slices.ContainsFunc(earlier.Mappings, isDropped)
}

func (p People) validate() error {
	needsMapping := p.GroupsClaim != "" || !p.Namespace.IsZero()
	switch {
	case needsMapping && len(p.Mappings) == 0:
		return errors.New("a claim for groups and a namespace for people need at least one mapped group")
	case p.Namespace == peopleNamespace():
		return errors.New("a provider never creates people in the namespace system: choose another, such as people")
	}
	for _, mapping := range p.Mappings {
		switch {
		case !isSubject(mapping.From):
			return fmt.Errorf("the provider's group for %s must be printable text of 1 to %d bytes", mapping.To, maxSubject)
		case strings.HasSuffix(mapping.From, "*"):
			return fmt.Errorf("%q is a pattern: map each of the provider's groups by its exact name", mapping.From)
		case mapping.To.Namespace == peopleNamespace():
			return fmt.Errorf("a provider never chooses the members of %s or another group of system: link administrators instead", mapping.To)
		}
	}
	return nil
}

// mapGroups returns the groups of a session. A missing claim means none, because some providers leave out an empty list.
func (p People) mapGroups(c claims) (groups identity.MappedGroups, err error) {
	if len(p.Mappings) == 0 {
		return nil, nil
	}
	claimed, err := c.groups(p.claim())
	if err != nil {
		return nil, err
	}
	for _, mapping := range p.Mappings {
		if slices.Contains(claimed, mapping.From) {
			groups = append(groups, mapping.To)
		}
	}
	if groups = groups.Sorted(); len(groups) > MaxSessionGroups {
		return nil, refuseOpenly("%q is in %d mapped groups, and a session can have %d", c.text("sub"), len(groups), MaxSessionGroups)
	}
	return groups, nil
}

// groups returns the texts of a claim that is missing, one text, or a list of texts.
func (c claims) groups(name string) ([]string, error) {
	if c.isLeftOut(name) {
		return nil, refuseOpenly("the provider has left out the claim %s of %q, because it has too many groups; "+
			"let it send only the groups that are assigned to this application", name, c.text("sub"))
	}
	var texts []string
	for _, element := range c.list(name) {
		text, isText := element.(string)
		if !isText {
			return nil, refuseOpenly("the claim %s of %q is neither a text nor a list of texts", name, c.text("sub"))
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// explainNoGroup says why claims give no mapped group.
func (p People) explainNoGroup(c claims) string {
	name := p.claim()
	if c.list(name) != nil {
		return fmt.Sprintf("its claim %s has no mapped group", name)
	}
	if pointer := "/" + strings.ReplaceAll(name, ".", "/"); c.list(pointer) != nil {
		return fmt.Sprintf("the claim %s is missing from its ID token; for a nested claim, the issuer needs --groups-claim %s", name, pointer)
	}
	return fmt.Sprintf("the claim %s is missing from its ID token", name)
}

// isLeftOut reports whether the token points to another API in place of a claim (OpenID Connect Core, section 5.6.2), or has Entra ID's
// short form of that.
func (c claims) isLeftOut(name string) bool {
	name = strings.TrimPrefix(name, "/")
	elsewhere, _ := c["_claim_names"].(map[string]any)
	return elsewhere[name] != nil || (name == "groups" && slices.Contains(c.values("hasgroups"), "true"))
}

// MappedGroups returns the groups that any issuer maps to, as policies name them.
func MappedGroups(tx *kv.Tx) (groups []string, _ error) {
	issuers, err := kvjson.List[*Issuer](tx, kv.K(issuerPrefix, peopleNamespace().String()))
	for _, one := range issuers {
		groups = append(groups, one.People.Groups().Strings()...)
	}
	return groups, err
}

// PeopleNamespaces returns the namespaces in which any issuer creates people.
func PeopleNamespaces(tx *kv.Tx) (namespaces []string, _ error) {
	issuers, err := kvjson.List[*Issuer](tx, kv.K(issuerPrefix, peopleNamespace().String()))
	for _, one := range issuers {
		if !one.People.Namespace.IsZero() {
			namespaces = append(namespaces, one.People.Namespace.String())
		}
	}
	return namespaces, err
}
