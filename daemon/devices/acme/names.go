package acme

import (
	"crypto"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/devices/hostname"
	"warder/internal/pkcs10"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

const maxNames = 16 // in a certificate

type identifier struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

func identifierOf(name string) identifier {
	if hostname.IsIP(name) {
		return identifier{"ip", name}
	}
	return identifier{"dns", name}
}

// parseNames returns the names of an order, each once and in its one spelling.
func parseNames(identifiers []identifier) (names []string, _ error) {
	if len(identifiers) == 0 || len(identifiers) > maxNames {
		return nil, fmt.Errorf("%w: an order must have 1 to %d names and addresses", errMalformed, maxNames)
	}
	for _, one := range identifiers {
		parse := hostname.ParseIP
		switch one.Type {
		case "dns":
			if hostname.IsIP(one.Value) {
				return nil, fmt.Errorf("%w: %.60q is not a DNS name; use a client that can order IP addresses (RFC 8738)", errName, one.Value)
			}
			parse = hostname.ParseDNS
		case "ip":
		default:
			return nil, errNameType
		}
		name, err := parse(one.Value)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errName, err)
		}
		names = slicesx.AppendNew(names, name)
	}
	return names, nil
}

// CheckNoNode refuses the names under which nodes are reached.
func CheckNoNode(tx *kv.Tx, names []string) error {
	name, err := hostname.FindNode(tx, names)
	if name != "" {
		return fmt.Errorf("a certificate for %s %w", name, errNodeName)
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
			requested = append(requested, hostname.Lower(name))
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
