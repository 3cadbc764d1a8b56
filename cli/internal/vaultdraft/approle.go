package vaultdraft

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"warder/cli/internal/vaultsource"
	"warder/internal/durationtext"
	"warder/internal/slicesx"
)

// The nodes' limits for issuers.
const (
	maxIssuers = 256
	maxRoleID  = 255
	minTTL     = time.Minute
	maxTTL     = 24 * time.Hour
)

// vaultDefaultTTL is the maximum if neither the role nor its mount has one.
const vaultDefaultTTL = 768 * time.Hour

// addAppRole drafts the issuer at which a role's programs log in as the workload of the same name.
func (d *Drafts) addAppRole(role vaultsource.Role, namespace, name string, notef func(string, ...any)) {
	if cause := d.whyNoLogin(role); cause != "" {
		notef("its login, because %s; the workload %s has no way to sign in yet", cause, name)
		return
	}
	lifetime := longestLifetime(role)
	const hint = "a program that does not log in again needs the local agent"
	switch {
	case role.Period > 0 && role.ExplicitMaxTTL == 0:
		notef("its periodic tokens, which never end; " + hint)
	case lifetime > maxTTL:
		notef("its tokens of %.0f hours, because sessions last at most 24; "+hint, lifetime.Hours())
	}
	ttl := min(max(lifetime, minTTL), maxTTL)
	d.Files[issuerFile(namespace, name)] = fmt.Sprintf("preset: approle\nidentity: workload:%s/%s\nrole_id: %q\nttl: %s\n",
		namespace, name, role.RoleID, durationtext.Format(ttl))
	d.AppRoles++
	d.AuthMounts = slicesx.AppendNew(d.AuthMounts, strings.TrimPrefix(role.Mount, "auth/"))
}

func issuerFile(namespace, name string) string { return path.Join(namespace, "issuers", name+".yaml") }

// whyNoLogin returns an empty string if an issuer would admit nobody whom Vault refuses.
func (d *Drafts) whyNoLogin(role vaultsource.Role) string {
	networks := slices.Concat(role.SecretIDCIDRs, role.TokenCIDRs)
	switch {
	case len(networks) > 0:
		return "Warder lacks its binding to " + strings.Join(networks, ", ")
	case role.SecretIDUses+role.TokenUses > 0:
		return "Warder lacks its limit on the uses of a secret ID or token"
	case !role.NeedsSecretID:
		return "it has no secret IDs"
	case role.RoleID == "":
		return "Vault does not return its role_id"
	case len(role.RoleID) > maxRoleID, strings.ContainsFunc(role.RoleID, unicode.IsControl):
		return fmt.Sprintf("a role_id must be printable text of at most %d bytes", maxRoleID)
	case d.AppRoles == maxIssuers:
		return fmt.Sprintf("a namespace can have only %d issuers", maxIssuers)
	}
	return ""
}

// longestLifetime returns for how long a program can use a token if it renews it. A session cannot be renewed, so it must last as long.
func longestLifetime(role vaultsource.Role) time.Duration {
	lifetime := vaultDefaultTTL
	if role.MaxTTL > 0 && role.Period == 0 {
		lifetime = time.Duration(role.MaxTTL) * time.Second
	}
	if role.ExplicitMaxTTL > 0 {
		return min(lifetime, time.Duration(role.ExplicitMaxTTL)*time.Second)
	}
	return lifetime
}
