package vaultsource

import (
	"cmp"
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
	Keys     []Key
	// DatabaseRoles and CertificateRoles are those of the engines database and pki.
	DatabaseRoles    []DatabaseRole
	CertificateRoles []CertificateRole
	PKIMounts        []string
	// Entities is empty unless a policy's template needs them.
	Entities map[Alias]Entity
	// Unread names what is missing, each with the reason. LacksRoles means that some roles of Roles' methods are among that.
	Unread     []string
	LacksRoles bool
}

// Policy is an ACL policy. If Vault does not return it, Problem says why.
type Policy struct {
	Name, Text, Problem string
	Expires             time.Time // only OpenBao sets it
}

// mount is Vault's description of an engine or an auth method.
type mount struct {
	Path, Type, Accessor string
	Options              struct{ Version string }
	Config               Lifetimes
}

// Lifetimes are a mount's defaults for tokens and leases, in seconds.
type Lifetimes struct {
	DefaultTTL int `json:"default_lease_ttl"`
	MaxTTL     int `json:"max_lease_ttl"`
}

// Of returns how long a lease lasts at first, and with all renewals. Its arguments are a role's settings in seconds, or 0.
func (l Lifetimes) Of(roleTTL, roleMaxTTL int) (ttl, maxTTL time.Duration) {
	const systemDefault = 768 * 60 * 60
	longest := cmp.Or(l.MaxTTL, systemDefault)
	if roleMaxTTL > 0 {
		longest = min(longest, roleMaxTTL)
	}
	first := min(cmp.Or(roleTTL, l.DefaultTTL, systemDefault), longest)
	return time.Duration(first) * time.Second, time.Duration(longest) * time.Second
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

// ReadAccess returns all policies, and the mounts and roles that the token can see.
func (c *Client) ReadAccess(ctx context.Context) (access Access, err error) {
	var mounts struct{ Secret, Auth map[string]mount }
	var policies []string
	if err = c.get(ctx, "sys/internal/ui/mounts", "", &mounts); err == nil {
		policies, err = c.list(ctx, "sys/policies/acl")
	}
	if statusOf(err) != 0 {
		return access, failure.Refusal("let the token list and read sys/policies/acl/* and the roles below auth/, or leave out --drafts",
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
		case name == "root": // it has no text, and no role can have it
		case statusOf(err) != 0:
			access.Policies = append(access.Policies, Policy{Name: name, Problem: "Vault does not return it: " + err.Error()})
		case err != nil:
			return access, err
		default:
			access.Policies = append(access.Policies, Policy{Name: name, Text: answer.Policy, Expires: answer.Expiration})
		}
	}
	r := accessReader{c, &access}
	if err := r.readAuthMethods(ctx, mounts.Auth); err != nil {
		return access, err
	}
	if err := r.readEngines(ctx, mounts.Secret); err != nil {
		return access, err
	}
	err = r.readEntities(ctx)
	return access, err
}

// accessReader adds to an [Access]. It notes what Vault refuses, and goes on.
type accessReader struct {
	client *Client
	*Access
}

// check returns only those errors that are not Vault's answer about the path.
func (r accessReader) check(path string, err error) (found bool, _ error) {
	status := statusOf(err)
	if status == 0 {
		return err == nil, err
	}
	if status != http.StatusNotFound {
		r.Unread = append(r.Unread, path+": Vault does not return it: "+err.Error())
	}
	return false, nil
}

func (r accessReader) read(ctx context.Context, path string, data any) (found bool, _ error) {
	return r.check(path, r.client.get(ctx, path, "", data))
}

// readEach returns the objects of a folder. newObject returns the value into which it decodes one.
func readEach[T any](ctx context.Context, r accessReader, folder string, newObject func(name string) T) (all []T, _ error) {
	names, err := r.client.list(ctx, folder)
	if _, err := r.check(folder, err); err != nil {
		return nil, err
	}
	for _, name := range names {
		object := newObject(name)
		found, err := r.read(ctx, folder+"/"+name, &object)
		if err != nil {
			return nil, err
		}
		if found {
			all = append(all, object)
		}
	}
	return all, nil
}
