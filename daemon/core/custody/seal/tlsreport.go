package seal

import (
	"context"
	"maps"
	"slices"

	"warder/hsm"
	"warder/keystore/kv"
)

// TLSReport is a member's report about the TLS key and certificates that it has saved in node.json.
type TLSReport struct {
	Key       string `json:"key"`                  // SHA-256 of the TLS key's SubjectPublicKeyInfo, in hexadecimal
	Authority uint64 `json:"authority,omitempty"`  // the generation of the CA that issued the member's certificate
	TrustsOld bool   `json:"trusts_old,omitempty"` // the member also trusts the CA before that one
	Hosts     string `json:"hosts,omitempty"`      // the names and addresses in its certificate, with spaces between them
}

// HasKeys reports whether an HSM key and a TLS key are the member's. Until a new member has reported its TLS key, any TLS key matches.
// After that, not even somebody who has the CA's key can pose as the member.
func (m Member) HasKeys(nodeKey hsm.Fingerprint, tlsKey string) bool {
	return m.NodeFingerprint() == nodeKey && (m.TLS.Key == "" || m.TLS.Key == tlsKey)
}

// ReportTLS stores the report in this node's member record. It does nothing if the record has this report, or if the node was evicted.
func (k *Keeper) ReportTLS(ctx context.Context, report TLSReport) error {
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		return k.updateOwnMemberRecord(tx, func(m *Member) { m.TLS = report })
	})
}

// ReportAddresses stores the node's address for other members, and the URL of its API, in its member record. It does nothing if the record
// has them, or if the node was evicted.
func (k *Keeper) ReportAddresses(ctx context.Context, address, endpoint string) error {
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		return k.updateOwnMemberRecord(tx, func(m *Member) { m.Address, m.Endpoint = address, endpoint })
	})
}

// Pin replaces the pinned keys with those of the members that have reported a TLS key. Call [NodeIdentity.UnpinFormerPeers] next.
func (i *NodeIdentity) Pin(members []Member) {
	i.PeerKeys, i.PeerNodeKeys = map[string]string{}, map[string]string{}
	for _, member := range members {
		if member.TLS.Key != "" {
			i.PeerKeys[member.Node], i.PeerNodeKeys[member.Node] = member.TLS.Key, member.NodeFingerprint().String()
		}
	}
}

// UnpinFormerPeers drops the pinned keys of nodes that are not in Peers.
func (i *NodeIdentity) UnpinFormerPeers() {
	ofPeers := func(keys map[string]string) map[string]string {
		kept := maps.Clone(keys)
		maps.DeleteFunc(kept, func(node, _ string) bool { return !slices.Contains(i.Peers, node) })
		if len(kept) == 0 {
			return nil // an empty map would count as a change of node.json
		}
		return kept
	}
	i.PeerKeys, i.PeerNodeKeys = ofPeers(i.PeerKeys), ofPeers(i.PeerNodeKeys)
}

// ContradictsPin reports whether a certificate has a member's pinned TLS key, but names another HSM. No CA needs to sign a certificate
// with that key, so a thief of the member's disk could write any fingerprint into it.
func (i NodeIdentity) ContradictsPin(node string, nodeKey hsm.Fingerprint, tlsKey string) bool {
	return i.ProofsRequired && i.PeerKeys[node] == tlsKey && i.PeerNodeKeys[node] != nodeKey.String()
}
