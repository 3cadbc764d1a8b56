package vaultdraft

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"warder/cli/internal/vaultsource"
	"warder/internal/issuerpreset"
)

// This file has the roles of Vault's method jwt. See path_login.go and claims.go of github.com/hashicorp/vault-plugin-auth-jwt.

// boundValues returns the values of a bound claim as text. It drops those that no claim can equal.
func boundValues(bound any) (texts []string) {
	switch value := bound.(type) {
	case []any:
		for _, element := range value {
			texts = append(texts, boundValues(element)...)
		}
	case string:
		texts = []string{value}
	case bool:
		texts = []string{strconv.FormatBool(value)}
	case float64:
		texts = []string{strconv.FormatFloat(value, 'f', -1, 64)}
	}
	return texts
}

// fixedClaim returns the one value that a claim has in all logins of a role, or "".
func fixedClaim(source vaultsource.Role, claim string) string {
	values := boundValues(source.Claims[claim])
	if claim == "sub" && source.Subject != "" {
		values = []string{source.Subject}
	}
	if len(values) != 1 || hasWildcard(values[0]) {
		return ""
	}
	return values[0]
}

func aliasOfJWT(source vaultsource.Role) alias {
	metadata := map[string]string{}
	for claim, key := range source.ClaimMappings {
		metadata[key] = fixedClaim(source, claim)
	}
	metadata["role"] = source.Name
	return alias{source.Method.Accessor, fixedClaim(source, source.UserClaim), metadata}
}

func (d *drafter) settingsForJWT(r *role) (*issuerSettings, error) {
	s := &issuerSettings{url: cmp.Or(r.Method.BoundIssuer, r.Method.DiscoveryURL), audiences: r.Audiences}
	if s.url == "" {
		return nil, errNoURL(r)
	}
	if len(s.audiences) == 0 {
		return nil, errors.New("it has no bound_audiences, and Warder accepts no token without an audience")
	}
	s.preset = issuerpreset.OfSharedURL(s.url)
	if err := s.setKeys(r.Method); err != nil {
		return nil, err
	}
	if err := d.addConditions(r, s); err != nil {
		return nil, err
	}
	if len(s.audiences) > 1 {
		d.leaveOutf("%s: the audiences %q, because an issuer has only one", r, s.audiences[1:])
		s.audiences = s.audiences[:1]
	}
	return s, nil
}

func (s *issuerSettings) setKeys(method vaultsource.AuthMethod) (err error) {
	switch {
	case len(method.PublicKeys) > 0:
		s.keys, err = toKeySet(method.PublicKeys)
	case method.KeysURL != "":
		s.keysURL, s.ca = method.KeysURL, method.KeysCA
	case method.DiscoveryURL == s.url:
		s.ca = method.DiscoveryCA
	default:
		err = errors.New("an issuer needs public keys, one jwks_url, or discovery at the URL in its tokens")
	}
	return err
}

func (d *drafter) addConditions(r *role, s *issuerSettings) error {
	add := func(claim string, bound []string, areGlobs bool) error {
		values := d.keepValues(r, "the claim "+claim, bound, areGlobs)
		if len(values) == 0 {
			return fmt.Errorf("no value for the claim %s is left", claim)
		}
		s.conditions = append(s.conditions, condition{claim, values})
		return nil
	}
	if r.Subject != "" {
		if err := add("sub", []string{r.Subject}, false); err != nil {
			return err
		}
	}
	for _, claim := range slices.Sorted(maps.Keys(r.Claims)) {
		if err := add(claim, boundValues(r.Claims[claim]), r.ClaimsType == "glob"); err != nil {
			return err
		}
	}
	if len(s.conditions) == 0 {
		return errors.New("it admits every token with its audience; give it a bound_subject or bound_claims")
	}
	tenants := issuerpreset.TenantClaims(s.preset)
	namesTenant := func(c condition) bool { return slices.Contains(tenants, c.claim) && c.isExact() }
	if len(tenants) > 0 && !slices.ContainsFunc(s.conditions, namesTenant) {
		return fmt.Errorf("strangers can get tokens from %s; bind the role to the claim %s", s.url, strings.Join(tenants, " or "))
	}
	// Vault admits all branches unless the role names some. A node wants the issuer to say that.
	ci, isForJobs := issuerpreset.CIOf(s.preset, s.url)
	if isForJobs && !slices.ContainsFunc(s.conditions, func(c condition) bool { return ci.NamesBranch(c.claim, c.values) }) {
		s.conditions = append(s.conditions, condition{ci.RefClaim, []string{issuerpreset.AnyRef}})
	}
	return nil
}
