// Package hostname checks the names that callers request for certificates: DNS names, wildcards and IP addresses.
package hostname

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"warder/daemon/core/authorization/pki"
	"warder/keystore/kv"
)

const maxLength = 128 // the audit log stores no longer fact

// ParseDNS returns a DNS name or a wildcard in lower case.
func ParseDNS(text string) (string, error) {
	name := Lower(text)
	if len(name) > maxLength || !pki.IsHostName(strings.TrimPrefix(name, "*.")) {
		return "", fmt.Errorf("%.140q is not a DNS name of at most %d characters", text, maxLength)
	}
	return name, nil
}

// ParseIP returns an IP address in its shortest form.
func ParseIP(text string) (string, error) {
	address, err := netip.ParseAddr(text)
	isOfOneHost := address.Zone() == "" && !address.IsUnspecified()
	if err != nil || !isOfOneHost || address.Is4In6() {
		return "", fmt.Errorf("%.60q is not a server's IP address", text)
	}
	return address.String(), nil
}

// Lower changes only the letters of ASCII. [strings.ToLower] would turn the Kelvin sign into k.
func Lower(text string) string {
	return strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return r
		}
		return unicode.ToLower(r)
	}, text)
}

// IsIP reports whether a name is an IP address.
func IsIP(name string) bool {
	_, err := netip.ParseAddr(name)
	return err == nil
}

// IsWildcard reports whether a parsed name is a wildcard.
func IsWildcard(name string) bool { return strings.HasPrefix(name, "*.") }

// Facts returns a parsed name as policies read it.
func Facts(name string) map[string]any {
	switch {
	case IsWildcard(name):
		return map[string]any{"wildcard": name}
	case IsIP(name):
		return map[string]any{"ip": name}
	}
	return map[string]any{"dns": name}
}

// FindNode returns one of the parsed names under which a node is reached, or "". Devices trust their own CA too, so its certificate
// for such a name could pose as a node.
func FindNode(tx *kv.Tx, names []string) (string, error) {
	hosts, err := pki.MemberHosts(tx)
	for _, host := range hosts {
		_, parent, _ := strings.Cut(host, ".")
		if at := slices.IndexFunc(names, func(name string) bool { return name == host || name == "*."+parent }); at >= 0 {
			return names[at], nil
		}
	}
	return "", err
}
