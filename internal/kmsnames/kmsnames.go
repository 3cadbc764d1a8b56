// Package kmsnames has the marks of a node's keys in AWS KMS, and checks the settings that lead there. It does not import AWS's SDK.
package kmsnames

import (
	"net/netip"
	"net/url"
	"strings"

	"warder/internal/lazy"
)

// The tags of each key. IAM policies refer to them.
const (
	TrustDomainTag = "warder-trust-domain"
	NodeTag        = "warder-node"
)

// AliasPrefix begins the aliases of one node's keys. An alias cannot contain dots. A trust domain has no capitals, so no two get the same prefix.
func AliasPrefix(trustDomain, node string) string {
	return "alias/warder/" + strings.NewReplacer(".", "_", "_", "U").Replace(trustDomain) + "/" + node + "/"
}

// MaxTrustDomain leaves room for a node's name and a fingerprint in the 256 characters of an alias.
const MaxTrustDomain = 90

var (
	words  = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	domain = lazy.Regexp(`^[a-z0-9._-]+$`)
)

// IsName reports whether text can be the name of a node or of a region.
func IsName(text string) bool { return len(text) <= 63 && words().MatchString(text) }

// IsTrustDomain reports whether text is a trust domain that fits into an alias.
func IsTrustDomain(text string) bool {
	return len(text) <= MaxTrustDomain && domain().MatchString(text)
}

// EndpointRule describes what IsEndpoint accepts.
const EndpointRule = "must be https://HOST or https://HOST:PORT; http:// is only for a loopback address such as 127.0.0.1"

// IsEndpoint reports whether text is empty, or a URL from which decrypted keys do not travel in the clear.
func IsEndpoint(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || strings.TrimSuffix(text, "/") != u.Scheme+"://"+u.Host {
		return text == ""
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // a name is no loopback address
	return u.Scheme == "https" || u.Scheme == "http" && ip.IsLoopback()
}
