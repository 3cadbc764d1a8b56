package issuer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/issuerpreset"
	"warder/internal/slicesx"
)

// Errors of this package. Their texts are safe to return to callers.
var (
	// ErrRefused is the only error for a wrong proof, so that a stranger learns nothing about issuers and identities.
	ErrRefused = problem.Public(problem.Unauthenticated, "the token or SVID was refused",
		problem.Hint("check the issuer's name; an operator can see the cause with: warder issuer show NAME"), problem.OAuthCode("invalid_request"))
	ErrNoKeys   = problem.Public(problem.IssuerUnavailable, "this node cannot fetch the issuer's keys")
	ErrBusy     = problem.Public(problem.Overloaded, "too many requests are waiting for this node to fetch an issuer's keys")
	ErrInvalid  = problem.Public(problem.InvalidArgument, "invalid issuer request")
	ErrNotFound = problem.Public(problem.NotFound, "no such issuer")
	ErrExists   = problem.Public(problem.AlreadyExists, "an issuer with this name already exists")
	ErrTooMany  = problem.Public(problem.LimitReached, "too many issuers or links")
	ErrLinked   = problem.Public(problem.AlreadyExists, "the link conflicts with an existing one")
	ErrNoLink   = problem.Public(problem.NotFound, "the identity has no link at this issuer")
)

// ID names an issuer.
type ID struct {
	Namespace identity.Name `json:"namespace"`
	Name      identity.Name `json:"name"`
}

// ParseID parses "namespace/name".
func ParseID(text string) (id ID, err error) {
	id.Namespace, id.Name, err = identity.ParseFullName(text)
	return id, err
}

// String returns "namespace/name".
func (id ID) String() string { return id.Namespace.String() + "/" + id.Name.String() }

// Resource returns the issuer as policies name it.
func (id ID) Resource() policy.Resource {
	return policy.Resource{Type: policy.Issuer, Namespace: id.Namespace, Name: id.Name}
}

// Issuer is a registered issuer. The message IssuerSettings of the API documents the settings and their defaults.
type Issuer struct {
	ID                 ID                 `json:"id"`
	Preset             Preset             `json:"preset"`
	URL                string             `json:"url"`
	Audience           string             `json:"audience,omitempty"`
	Conditions         []Condition        `json:"conditions,omitempty"`
	Identity           identity.Principal `json:"identity,omitzero"`
	Keys               string             `json:"keys,omitempty"`
	KeysURL            string             `json:"keys_url,omitempty"`
	CA                 string             `json:"ca,omitempty"`
	TTL                time.Duration      `json:"ttl"`
	SingleUse          bool               `json:"single_use,omitempty"`
	AccountClaim       string             `json:"account_claim,omitempty"`
	PublicClientSecret string             `json:"public_client_secret,omitempty"`
	RoleID             string             `json:"role_id,omitempty"`
	AddedBy            identity.Principal `json:"added_by"`
	People             People             `json:"people,omitzero"`
	AtEndpoint         AtEndpoint         `json:"at_endpoint,omitzero"`

	// The store sets the following fields.

	Endpoints Endpoints `json:"endpoints,omitzero"`
	AddedAt   time.Time `json:"added_at"`
	// Registration is random. It distinguishes the issuer from an earlier one with the same ID, or with settings that admitted more.
	Registration string `json:"registration"`
	// Removing means that [Store.Remove] has begun and not finished.
	Removing bool `json:"removing,omitempty"`
}

// Endpoints are the addresses at which people get an ID token. Only clients connect to these addresses; nodes never do.
type Endpoints struct {
	Authorization       string `json:"authorization_endpoint"`
	Token               string `json:"token_endpoint"`
	DeviceAuthorization string `json:"device_authorization_endpoint,omitempty"`
}

// HasLinks reports whether links say who signs in, because the issuer has no identity of its own.
func (i *Issuer) HasLinks() bool { return i.Identity == identity.Principal{} }

// isShared reports whether the issuer's links are for workloads.
func (i *Issuer) isShared() bool { return i.HasLinks() && i.Preset != OIDC }

// Scopes returns the OAuth scopes that a client must request, so that the ID token contains the account claim and the groups.
func (i *Issuer) Scopes() []string {
	scopes := []string{"openid"}
	switch i.AccountClaim {
	case "email":
		scopes = append(scopes, "email")
	case "oid":
		scopes = append(scopes, "profile")
	}
	return slicesx.AppendNew(scopes, i.People.MoreScopes...)
}

func (i *Issuer) setDefaults(audience string) {
	defaults := issuerpreset.Of(string(i.Preset))
	i.URL, i.TTL = cmp.Or(i.URL, defaults.URL), cmp.Or(i.TTL, defaults.TTL)
	switch i.Preset {
	case OIDC:
		i.AccountClaim = cmp.Or(i.AccountClaim, issuerpreset.AccountClaim)
	case SPIFFEX509, AppRole: // only tokens have an audience
	default:
		i.Audience = cmp.Or(i.Audience, audience)
	}
}

// validate returns the first mistake in the settings.
func (i *Issuer) validate() error {
	if _, known := presets()[i.Preset]; !known {
		return fmt.Errorf("the preset must be one of %v", presetNames())
	}
	if err := i.validateAtEndpoint(); err != nil {
		return err
	}
	if i.Preset == AppRole {
		return i.validateAppRole()
	}
	if i.RoleID != "" {
		return errors.New("only the preset approle has a role ID")
	}
	if i.Keys != "" && i.KeysURL != "" {
		return errors.New("give either the keys or their address")
	}
	for _, condition := range i.Conditions {
		if err := condition.validate(); err != nil {
			return err
		}
	}
	switch i.Preset {
	case OIDC:
		return i.validateForPeople()
	case SPIFFEJWT, SPIFFEX509:
		if err := i.validateSPIFFE(); err != nil {
			return err
		}
		return i.validateForWorkloads()
	}
	return i.validateForWorkloads()
}

func (i *Issuer) validateForPeople() error {
	switch {
	case i.ID.Namespace != peopleNamespace():
		return fmt.Errorf("an issuer for people belongs to the whole cluster: name it %s/%s", peopleNamespace(), i.ID.Name)
	case i.Identity != identity.Principal{}:
		return errors.New("an issuer for people has no identity: link each account to an operator instead")
	case i.Audience == "":
		return errors.New("the client ID is missing")
	case !i.SingleUse:
		return errors.New("people's tokens are always single-use")
	case !slices.Contains([]string{"email", "sub", "oid"}, i.AccountClaim):
		return errors.New("the account claim must be email, sub or oid, because people can often choose their other claims")
	}
	return i.People.validate()
}

func (i *Issuer) validateForWorkloads() error {
	switch {
	case i.URL == "":
		return errors.New("the issuer's URL is missing")
	case i.AccountClaim != "" || i.PublicClientSecret != "":
		return errors.New("only the preset oidc has an account claim and a client secret")
	case !i.People.IsZero():
		return errors.New("only the preset oidc has mapped groups, scopes, a namespace for people, and the setting provider-only")
	case i.HasLinks():
		return i.checkTenant(Condition{Claim: "sub"}) // each link is an exact condition
	case i.Identity.Kind != identity.Workload && i.Identity.Kind != identity.Device:
		return errors.New("the identity must be a workload or a device; operators use the preset oidc")
	case i.Identity.Namespace != i.ID.Namespace:
		return fmt.Errorf("the issuer must be in its identity's namespace: name it %s/%s", i.Identity.Namespace, i.ID.Name)
	}
	if err := i.checkTenant(); err != nil {
		return err
	}
	if len(i.Conditions) == 0 {
		return errors.New("every workload of the issuer could sign in: add a condition, for example on the claim sub")
	}
	return nil
}

// checkTenant returns an error if the issuer's conditions, and further ones, would admit other users of its platform.
func (i *Issuer) checkTenant(further ...Condition) error {
	conditions := slices.Concat(i.Conditions, further)
	if err := i.Preset.checkTenant(conditions); err != nil {
		return err
	}
	return Preset(issuerpreset.OfSharedURL(i.URL)).checkTenant(conditions)
}

func (i *Issuer) validateSPIFFE() error {
	trustDomain, ok := strings.CutPrefix(i.URL, "spiffe://")
	switch {
	case !ok || identity.CheckTrustDomain(trustDomain) != nil:
		return errors.New("the URL must be spiffe://TRUST-DOMAIN")
	case i.Keys == "" && i.KeysURL == "":
		return errors.New("give the trust domain's bundle, or its bundle endpoint")
	case i.Preset == SPIFFEX509 && (i.Audience != "" || i.SingleUse):
		return errors.New("an X.509-SVID has no audience and cannot be single-use")
	}
	return nil
}

// peopleNamespace is the namespace of all issuers for people.
func peopleNamespace() identity.Name { return identity.MustName("system") }
