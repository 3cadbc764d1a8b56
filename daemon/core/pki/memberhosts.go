package pki

import (
	"net/url"
	"slices"
	"strings"

	"warder/daemon/core/seal"
	"warder/keystore/kv"
)

// MemberHosts returns the names and addresses under which the members are reached.
func MemberHosts(tx *kv.Tx) (hosts []string, _ error) {
	members, err := seal.Members(tx)
	for _, m := range members {
		addresses := []string{m.Address}
		if endpoint, err := url.Parse(m.Endpoint); err == nil {
			addresses = append(addresses, strings.TrimSuffix(endpoint.Host, ":"+endpoint.Port())+":0")
		}
		hosts = slices.Concat(hosts, NodeHosts(addresses), strings.Fields(m.TLS.Hosts))
	}
	return hosts, err
}
