package vaultsource

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/cli/internal/failure"
)

// Access says who may do what at a server. Its lists are sorted.
type Access struct {
	Mounts   []Tree // of the key-value engine, without a root
	Policies []Policy
	Roles    []Role
	// Unread names the auth methods whose roles are missing, each with the reason.
	Unread []string
}

// Policy is an ACL policy. If Vault does not return it, Problem says why.
type Policy struct {
	Name, Text, Problem string
	Expires             time.Time // only OpenBao sets it
}

// Role is an AppRole.
type Role struct {
	Mount, Name   string   `json:"-"`
	Policies      []string `json:"token_policies"` // with "default", unless HasNoDefault
	HasNoDefault  bool     `json:"token_no_default_policy"`
	SecretIDCIDRs []string `json:"secret_id_bound_cidrs"`
	TokenCIDRs    []string `json:"token_bound_cidrs"`
	SecretIDUses  int      `json:"secret_id_num_uses"`
	TokenUses     int      `json:"token_num_uses"`
	// RoleID is empty if Vault does not return it.
	RoleID string `json:"role_id"`
	// NeedsSecretID is false if the role ID is enough for a login.
	NeedsSecretID bool `json:"bind_secret_id"`
	// These are in seconds. Renewals prolong a token up to MaxTTL, or for ever if it has a Period.
	MaxTTL         int `json:"token_max_ttl"`
	ExplicitMaxTTL int `json:"token_explicit_max_ttl"`
	Period         int `json:"token_period"`
}

// mount is Vault's description of an engine or an auth method.
type mount struct {
	Path, Type string
	Options    struct{ Version string }
}

// kvVersion returns the version of the key-value engine, or 0 for another engine.
func (m mount) kvVersion() int {
	switch {
	case m.Type != "kv" && m.Type != "generic":
		return 0
	case m.Options.Version == "2":
		return 2
	}
	return 1
}

// ReadAccess returns all policies, and the mounts and AppRoles that the token can see.
func (c *Client) ReadAccess(ctx context.Context) (access Access, err error) {
	var mounts struct{ Secret, Auth map[string]mount }
	var policies []string
	if err = c.get(ctx, "sys/internal/ui/mounts", "", &mounts); err == nil {
		policies, err = c.list(ctx, "sys/policies/acl")
	}
	if statusOf(err) != 0 {
		return access, failure.Refusal("let the token list and read sys/policies/acl/* and auth/approle/role/*, or leave out --drafts",
			"%s does not list its policies: %w", c, err)
	} else if err != nil {
		return access, err
	}
	for _, path := range slices.Sorted(maps.Keys(mounts.Secret)) {
		if version := mounts.Secret[path].kvVersion(); version != 0 {
			access.Mounts = append(access.Mounts, Tree{Mount: strings.TrimSuffix(path, "/"), Version: version})
		}
	}
	for _, name := range policies {
		var answer struct {
			Policy     string
			Expiration time.Time
		}
		switch err := c.get(ctx, "sys/policies/acl/"+name, "", &answer); {
		case name == "root": // it has no text, and no AppRole can have it
		case statusOf(err) != 0:
			access.Policies = append(access.Policies, Policy{Name: name, Problem: "Vault does not return it: " + err.Error()})
		case err != nil:
			return access, err
		default:
			access.Policies = append(access.Policies, Policy{Name: name, Text: answer.Policy, Expires: answer.Expiration})
		}
	}
	hasAppRoles := false
	for _, path := range slices.Sorted(maps.Keys(mounts.Auth)) {
		switch kind := mounts.Auth[path].Type; kind {
		case "token", "ns_token":
		case "approle":
			hasAppRoles = true
			if err := c.readRoles(ctx, "auth/"+strings.TrimSuffix(path, "/"), &access); err != nil {
				return access, err
			}
		default:
			access.Unread = append(access.Unread, "auth/"+path+": the roles and users of the method "+kind)
		}
	}
	if !hasAppRoles {
		access.Unread = append(access.Unread, "AppRoles: Vault shows the token no mount of that method")
	}
	return access, nil
}

func (c *Client) readRoles(ctx context.Context, mount string, into *Access) error {
	check := func(path string, err error) (found bool, _ error) {
		if status := statusOf(err); status == 0 {
			return err == nil, err
		} else if status != http.StatusNotFound {
			into.Unread = append(into.Unread, path+": Vault does not return it: "+err.Error())
		}
		return false, nil
	}
	names, err := c.list(ctx, mount+"/role")
	if _, err := check(mount+"/role", err); err != nil {
		return err
	}
	for _, name := range names {
		role := Role{Mount: mount, Name: name}
		path := mount + "/role/" + name
		found, err := check(path, c.get(ctx, path, "", &role))
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		if _, err := check(path+"/role-id", c.get(ctx, path+"/role-id", "", &role)); err != nil {
			return err
		}
		if !role.HasNoDefault {
			role.Policies = append(role.Policies, "default")
		}
		into.Roles = append(into.Roles, role)
	}
	return nil
}
