package pki

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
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

// MemberEndpoints returns the members' addresses for callers, sorted. They are only a hint, so it returns none after an error.
func (a *Authority) MemberEndpoints(ctx context.Context) (endpoints []string) {
	members, _ := kvread.View(ctx, a.db, seal.Members)
	for _, m := range members {
		endpoints = append(endpoints, m.Endpoint)
	}
	slices.Sort(endpoints)
	return slices.Compact(endpoints) // the nodes behind a load balancer advertise one address
}
