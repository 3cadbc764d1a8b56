// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/internal/lazy"
	"warder/internal/vaultorigin"
)

// Part is the secrets of a namespace that a grant covers. At most one field is set. The zero Part is the whole namespace.
type Part struct {
	Secret string `json:"secret,omitempty"` // the name of one secret
	Path   string `json:"path,omitempty"`   // a folder of Vault with its mount, such as secret/shop/*
	Prefix string `json:"prefix,omitempty"` // the beginning of names, such as shop-
}

// Neither pattern admits a character that could change the meaning of a policy's text.
var (
	validPath   = lazy.Regexp(`^([\p{L}\p{N}_.@=:,~-]+/)+\*$`)
	validPrefix = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*-?$`)
)

func (p Part) check() error {
	if len(slices.DeleteFunc([]string{p.Secret, p.Path, p.Prefix}, func(field string) bool { return field == "" })) > 1 {
		return fmt.Errorf("%w: choose one of a secret, a path and a prefix", ErrInvalid)
	}
	switch {
	case p.Secret != "":
		_, err := identity.ParseName(p.Secret)
		return err
	case p.Path != "" && !validPath().MatchString(p.Path):
		return fmt.Errorf("%w: the path %q is not a mount and its folders followed by /*, such as secret/shop/*", ErrInvalid, p.Path)
	case strings.Contains("/"+p.Path, "/../"), strings.Contains("/"+p.Path, "/./"):
		return fmt.Errorf("%w: no secret has a path with the folder . or .., as in %q", ErrInvalid, p.Path)
	case p.Prefix != "" && !validPrefix().MatchString(p.Prefix):
		return fmt.Errorf("%w: the prefix %q is not the beginning of a name, such as shop-", ErrInvalid, p.Prefix)
	}
	return nil
}

// IsPattern reports whether the part is a path or a prefix.
func (p Part) IsPattern() bool { return p.Path != "" || p.Prefix != "" }

// folder returns how the paths in the part begin.
func (p Part) folder() string { return strings.TrimSuffix(p.Path, "*") }

// HasSecret reports whether a secret is in the part. vaultPath is empty for a secret without one.
func (p Part) HasSecret(name, vaultPath string) bool {
	if p.Secret != "" {
		return name == p.Secret
	}
	return strings.HasPrefix(name, p.Prefix) && strings.HasPrefix(vaultPath, p.folder())
}

// Includes reports whether each secret that can ever be in another part is in p, which is not one secret. vaultPath is that of
// other.Secret.
func (p Part) Includes(other Part, vaultPath string) bool {
	if other.Secret != "" {
		return p.HasSecret(other.Secret, vaultPath)
	}
	return p.HasSecret(other.Prefix, other.folder())
}

// IsNestedWith reports whether the names in one of two paths or prefixes are among those of the other, as with secret/shop/* and shop-.
// A whole mount says nothing about names, so it is nested with no prefix.
func (p Part) IsNestedWith(other Part) bool {
	if p.names() == "" || other.names() == "" {
		return p.Path != "" && other.Path != ""
	}
	return p.SharesNamesWith(other)
}

// HasSameNames reports whether two paths or prefixes stand for the same names, as secret/shop/* and shop- do.
func (p Part) HasSameNames(other Part) bool { return p.names() == other.names() }

// SharesNamesWith reports whether a secret could get a name that fits both of two paths or prefixes.
func (p Part) SharesNamesWith(other Part) bool {
	return strings.HasPrefix(p.names(), other.names()) || strings.HasPrefix(other.names(), p.names())
}

// names returns how the names in the part begin, if the path's mount has no slash.
func (p Part) names() string {
	_, belowMount, _ := strings.Cut(p.folder(), "/")
	if belowMount == "" {
		return p.Prefix
	}
	return vaultorigin.NamePrefix(belowMount) + "-"
}

// Sample returns a secret of the part. Unless the part is one secret, no policy is likely to name it.
func (p Part) Sample() (name identity.Name, vaultPath string) {
	if p.Secret != "" {
		return identity.MustName(p.Secret), ""
	}
	const unlikely = "any-new-name"
	if p.Path != "" {
		vaultPath = p.folder() + unlikely
	}
	return identity.MustName(strings.TrimRight(fmt.Sprintf("%.63s", p.Prefix+unlikely), "-")), vaultPath
}
