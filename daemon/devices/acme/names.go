package acme

import (
	"crypto"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"warder/daemon/core/authorization/pki"
	"warder/internal/pkcs10"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

const (
	maxNames      = 16  // in a certificate
	maxNameLength = 128 // the audit log stores no longer fact
)

type identifier struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

func identifierOf(name string) identifier {
	if _, err := netip.ParseAddr(name); err == nil {
		return identifier{"ip", name}
	}
	return identifier{"dns", name}
}

// factsOf returns a name as policies read it.
func factsOf(name string) map[string]any {
	if strings.HasPrefix(name, "*.") {
		return map[string]any{"wildcard": name}
	}
	return map[string]any{identifierOf(name).Type: name}
}

// parseNames returns the names of an order, each once and in its one spelling.
func parseNames(identifiers []identifier) (names []string, _ error) {
	if len(identifiers) == 0 || len(identifiers) > maxNames {
		return nil, fmt.Errorf("%w: an order must have 1 to %d names and addresses", errMalformed, maxNames)
	}
	for _, one := range identifiers {
		name := lowerASCII(one.Value)
		switch one.Type {
		case "dns":
			if identifierOf(name).Type == "ip" {
				return nil, fmt.Errorf("%w: %.60q is not a DNS name; use a client that can order IP addresses (RFC 8738)", errName, one.Value)
			}
			if len(name) > maxNameLength || !pki.IsHostName(strings.TrimPrefix(name, "*.")) {
				return nil, fmt.Errorf("%w: %.140q is not a DNS name of at most %d characters", errName, one.Value, maxNameLength)
			}
		case "ip":
			address, err := netip.ParseAddr(name)
			if err != nil || address.Zone() != "" || address.Is4In6() || address.IsUnspecified() {
				return nil, fmt.Errorf("%w: %.60q is not a server's IP address", errName, one.Value)
			}
			name = address.String()
		default:
			return nil, errNameType
		}
		names = slicesx.AppendNew(names, name)
	}
	return names, nil
}

func lowerASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return r
		}
		return unicode.ToLower(r)
	}, text)
}

// CheckNoNode refuses the names under which nodes are reached. Devices trust their own CA too, so its certificate could pose as a node.
func CheckNoNode(tx *kv.Tx, names []string) error {
	hosts, err := pki.MemberHosts(tx)
	for _, host := range hosts {
		_, parent, _ := strings.Cut(host, ".")
		if at := slices.IndexFunc(names, func(name string) bool { return name == host || name == "*."+parent }); at >= 0 {
			return fmt.Errorf("a certificate for %s %w", names[at], errNodeName)
		}
	}
	return err
}

// checkCSR returns the key of a certificate request that has exactly the names of its order (RFC 8555, sections 7.4 and 11.1).
func checkCSR(der []byte, names []string, accountKey []byte) (crypto.PublicKey, error) {
	public, _, err := pki.VerifyCSR(der)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errCSR, err)
	}
	request, err := pkcs10.Parse(der)
	if err != nil {
		return nil, err
	}
	var requested []string
	for _, name := range append(request.DNSNames, request.Subject.CommonName) {
		if name != "" {
			requested = append(requested, lowerASCII(name))
		}
	}
	for _, address := range request.IPAddresses {
		requested = append(requested, address.String())
	}
	switch {
	case !haveSameNames(requested, names) || len(request.URIs) > 0 || len(request.EmailAddresses) > 0:
		return nil, fmt.Errorf("%w: it must have exactly the names of the order: %s", errCSR, strings.Join(names, ", "))
	case slices.Equal(request.RawSubjectPublicKeyInfo, accountKey):
		return nil, fmt.Errorf("%w: the certificate needs another key than the account", errCSR)
	}
	return public, nil
}
