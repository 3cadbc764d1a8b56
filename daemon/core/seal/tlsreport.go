package seal

import (
	"context"
	"maps"

	"warder/daemon/core/kvread"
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

// TLSKeys returns the TLS keys that the members have reported, by node id.
func (k *Keeper) TLSKeys(ctx context.Context) (map[string]string, error) {
	members, err := kvread.View(ctx, k.cfg.DB, Members)
	keys := map[string]string{}
	for _, member := range members {
		keys[member.Node] = member.TLS.Key
	}
	return keys, err
}

// SetPeerKeys replaces PeerKeys with the given keys. It leaves out the keys of nodes that are not in Peers.
func (i *NodeIdentity) SetPeerKeys(keys map[string]string) {
	kept := map[string]string{}
	for _, peer := range i.Peers {
		if key := keys[peer]; key != "" {
			kept[peer] = key
		}
	}
	if !maps.Equal(kept, i.PeerKeys) { // an empty map must not replace nil: that would count as a change of node.json
		i.PeerKeys = kept
	}
}
