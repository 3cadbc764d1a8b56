package vaultsource

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// The auth methods whose roles are for programs. Vault's method "oidc" is [JWT] under another name.
const (
	AppRole    = "approle"
	Kubernetes = "kubernetes"
	JWT        = "jwt"
)

// Role is a role of an auth method.
type Role struct {
	Mount, Name string     `json:"-"` // the mount begins with auth/
	Method      AuthMethod `json:"-"`

	Policies     []string `json:"token_policies"` // with "default", unless HasNoDefault
	HasNoDefault bool     `json:"token_no_default_policy"`
	TokenType    string   `json:"token_type"`
	TokenCIDRs   []string `json:"token_bound_cidrs"`
	TokenUses    int      `json:"token_num_uses"`
	// These are in seconds. Renewals prolong a token up to MaxTTL, or for ever if it has a Period.
	TTL            int `json:"token_ttl"`
	MaxTTL         int `json:"token_max_ttl"`
	ExplicitMaxTTL int `json:"token_explicit_max_ttl"`
	Period         int `json:"token_period"`

	// Only an AppRole has these. RoleID is empty if Vault does not return it. NeedsSecretID is false if the role ID is enough for a login.
	RoleID        string   `json:"role_id"`
	NeedsSecretID bool     `json:"bind_secret_id"`
	SecretIDCIDRs []string `json:"secret_id_bound_cidrs"`
	SecretIDUses  int      `json:"secret_id_num_uses"`
	SecretIDTTL   int      `json:"secret_id_ttl"` // in seconds

	// Only a role for Kubernetes has these. An account or a namespace can begin or end with *.
	Accounts          []string `json:"bound_service_account_names"`
	Namespaces        []string `json:"bound_service_account_namespaces"`
	NamespaceSelector string   `json:"bound_service_account_namespace_selector"`
	Audience          string   `json:"audience"`
	AliasSource       string   `json:"alias_name_source"`

	// Only a role for JWTs has these.
	RoleType      string            `json:"role_type"` // "oidc" is for people
	Audiences     []string          `json:"bound_audiences"`
	Subject       string            `json:"bound_subject"`
	Claims        map[string]any    `json:"bound_claims"`
	ClaimsType    string            `json:"bound_claims_type"` // "string" or "glob"
	ClaimMappings map[string]string `json:"claim_mappings"`    // claim -> key in the alias's metadata
	UserClaim     string            `json:"user_claim"`
}

// AuthMethod is what the roles of one mount share.
type AuthMethod struct {
	Kind      string    `json:"-"`
	Accessor  string    `json:"-"`
	Lifetimes Lifetimes `json:"-"`

	// Only Kubernetes has these.
	APIServer   string   `json:"kubernetes_host"`
	APIServerCA string   `json:"kubernetes_ca_cert"`
	Issuer      string   `json:"issuer"`
	PEMKeys     []string `json:"pem_keys"`
	// PublishesKeys means that the API server has answered a request without a token. [Client.AskAPIServers] sets it.
	PublishesKeys bool `json:"-"`

	// Only JWT has these.
	BoundIssuer  string   `json:"bound_issuer"`
	DiscoveryURL string   `json:"oidc_discovery_url"`
	DiscoveryCA  string   `json:"oidc_discovery_ca_pem"`
	KeysURL      string   `json:"jwks_url"`
	KeysCA       string   `json:"jwks_ca_pem"`
	PublicKeys   []string `json:"jwt_validation_pubkeys"`
	DefaultRole  string   `json:"default_role"`
}

func (r accessReader) readAuthMethods(ctx context.Context, mounts map[string]mount) error {
	hasRoles := false
	for _, path := range slices.Sorted(maps.Keys(mounts)) {
		method := AuthMethod{Kind: mounts[path].Type, Accessor: mounts[path].Accessor, Lifetimes: mounts[path].Config}
		if method.Kind == "oidc" {
			method.Kind = JWT
		}
		switch method.Kind {
		case "token", "ns_token":
		case AppRole, Kubernetes, JWT:
			hasRoles = true
			unread := len(r.Unread)
			if err := r.readRoles(ctx, "auth/"+strings.TrimSuffix(path, "/"), method); err != nil {
				return err
			}
			r.LacksRoles = r.LacksRoles || len(r.Unread) > unread
		default:
			r.Unread = append(r.Unread, "auth/"+path+": the roles and users of the method "+method.Kind+", which Warder lacks")
		}
	}
	if !hasRoles {
		r.Unread = append(r.Unread, "roles: Vault shows the token no mount of the methods approle, kubernetes and jwt")
	}
	return nil
}

func (r accessReader) readRoles(ctx context.Context, mount string, method AuthMethod) error {
	if method.Kind != AppRole {
		if _, err := r.read(ctx, mount+"/config", &method); err != nil {
			return err
		}
	}
	roles, err := readEach(ctx, r, mount+"/role", func(name string) Role { return Role{Mount: mount, Name: name, Method: method} })
	if err != nil {
		return err
	}
	for _, role := range roles {
		if method.Kind == AppRole {
			if _, err := r.read(ctx, mount+"/role/"+role.Name+"/role-id", &role); err != nil {
				return err
			}
		}
		if !role.HasNoDefault {
			role.Policies = append(role.Policies, "default")
		}
		r.Roles = append(r.Roles, role)
	}
	return nil
}
