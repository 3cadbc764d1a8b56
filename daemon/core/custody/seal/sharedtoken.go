package seal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/inventory"
	"warder/hsm"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Nodes can share an HSM token. Each has keys of its own there, but the PIN gives access to all of them. So a removed node can open every
// later keyring with a member's root key, until the PIN changes. Serial numbers do not show who shares a token, because one device can keep
// its users apart. Each member therefore looks for the other nodes' keys with its own login.

var errTokenNotShared = problem.Public(problem.IllegalState, "the removed node shares no HSM token with a member",
	problem.Hint("run the command without --pin-changed-for"))

// RemovedKeys is the record of the keys that removed nodes of one name had in their HSMs.
type RemovedKeys struct {
	Node    string               `json:"node"`
	NodeKey string               `json:"node_key"` // the fingerprint, of the last such node
	Keys    []string             `json:"keys"`     // fingerprints
	Token   inventory.TokenState `json:"token,omitempty"`
	// DroppedByRestore means that one of these nodes may still be a member of the original cluster.
	DroppedByRestore bool `json:"dropped_by_restore,omitempty"`
}

func removedKeysPrefix() kv.Key         { return kv.K("seal-removed-keys") }
func removedKeysKey(node string) kv.Key { return kv.K("seal-removed-keys", node) }

// ListRemovedKeys returns the records of all removed nodes, in no particular order.
func ListRemovedKeys(tx *kv.Tx) ([]RemovedKeys, error) {
	return kvjson.List[RemovedKeys](tx, removedKeysPrefix())
}

// readRemovedKeys returns a record without keys if the node has none.
func readRemovedKeys(tx *kv.Tx, node string) (RemovedKeys, error) {
	removed := RemovedKeys{Node: node}
	_, err := kvjson.Find(tx, removedKeysKey(node), &removed)
	return removed, err
}

func (r RemovedKeys) put(tx *kv.Tx) error { return kvjson.Put(tx, removedKeysKey(r.Node), r) }

// HSMKeys returns the fingerprints of the member's keys in its HSM.
func (m Member) HSMKeys() []string {
	keys := []string{m.NodeFingerprint().String()}
	if len(m.TransportKey) > 0 {
		keys = append(keys, fingerprintOf(m.TransportKey).String())
	}
	for _, root := range []*RootKey{&m.Root, m.Next, m.Previous} {
		if root != nil {
			keys = append(keys, root.Fingerprint().String())
		}
	}
	return keys
}

// sharesTokenWith reports whether one of two members can use the other's keys. Before release 0.9.0, they then had the same node key.
func (m Member) sharesTokenWith(other Member) bool {
	return slices.Contains(m.TokenPeers, other.Node) || slices.Contains(other.TokenPeers, m.Node) || bytes.Equal(m.NodeKey, other.NodeKey)
}

// recordRemovedKeys notes a removed member's keys, and whether it can use those of a remaining member.
func recordRemovedKeys(tx *kv.Tx, member Member, remaining []Member) error {
	removed, err := readRemovedKeys(tx, member.Node)
	if err != nil {
		return err
	}
	removed.NodeKey = member.NodeFingerprint().String()
	removed.Keys = slices.Compact(slices.Sorted(slices.Values(append(removed.Keys, member.HSMKeys()...))))
	if removed.Token == inventory.TokenSecured { // that was an earlier node with this name
		removed.Token = inventory.TokenNotShared
	}
	if slices.ContainsFunc(remaining, member.sharesTokenWith) {
		removed.Token = inventory.TokenShared
	}
	return removed.put(tx)
}

// recordDroppedKeys notes the keys of a member that a restore has dropped.
func recordDroppedKeys(tx *kv.Tx, member Member) error {
	if err := recordRemovedKeys(tx, member, nil); err != nil {
		return err
	}
	removed, err := readRemovedKeys(tx, member.Node)
	if err != nil {
		return err
	}
	removed.DroppedByRestore = true
	return removed.put(tx)
}

// confirmNewPIN notes that a removed node does not know its token's PIN. Whatever was replaced until now, the node could get it too.
func (k *Keeper) confirmNewPIN(tx *kv.Tx, node string) error {
	removal, err := ReadRemoval(tx, node)
	if err != nil {
		return err
	}
	if removal.Token == inventory.TokenNotShared {
		return fmt.Errorf("%w: %s", errTokenNotShared, node)
	}
	removed, err := readRemovedKeys(tx, node)
	if err != nil || removed.Token != inventory.TokenShared {
		return err
	}
	removed.Token = inventory.TokenPINChanged
	removal.Stage, removal.Reached = inventory.Removed, k.cfg.Clock().UTC()
	return errors.Join(removed.put(tx), putRemoval(tx, removal))
}

// secureTokens runs when a data rotation ends. Each confirmation of a new PIN is at least as old as that rotation.
func secureTokens(tx *kv.Tx) error {
	all, err := ListRemovedKeys(tx)
	if err != nil {
		return err
	}
	for _, removed := range all {
		if removed.Token != inventory.TokenPINChanged {
			continue
		}
		removed.Token = inventory.TokenSecured
		if err := removed.put(tx); err != nil {
			return err
		}
	}
	return nil
}

// noteTokenPeers records which other nodes have keys in this node's token: members in its own record, and removed nodes in theirs.
func (k *Keeper) noteTokenPeers(ctx context.Context) error {
	token, _ := k.Token() // maintain has logged in
	shared, canShare := token.(hsm.SharedToken)
	if !canShare {
		return nil
	}
	var others otherNodes
	err := k.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		others, err = k.readOtherNodes(tx)
		return err
	})
	if err != nil {
		return err
	}
	if err := k.tokenKeys.lookFor(ctx, shared, others.keys()); err != nil {
		return fmt.Errorf("look for other nodes' keys in the HSM: %w", err)
	}
	return k.cfg.DB.Update(ctx, k.writeTokenPeers)
}

// writeTokenPeers writes nothing if the records already agree with k.tokenKeys.
func (k *Keeper) writeTokenPeers(tx *kv.Tx) error {
	others, err := k.readOtherNodes(tx)
	if err != nil {
		return err
	}
	for _, removed := range others.removed {
		if !slices.ContainsFunc(removed.Keys, k.tokenKeys.has) {
			continue
		}
		removed.Token = inventory.TokenShared
		if err := removed.put(tx); err != nil {
			return err
		}
	}
	var peers []string
	for _, member := range others.members {
		if slices.ContainsFunc(member.HSMKeys(), k.tokenKeys.has) {
			peers = append(peers, member.Node)
		}
	}
	slices.Sort(peers)
	return k.updateOwnMemberRecord(tx, func(m *Member) { m.TokenPeers = peers })
}

// otherNodes are the nodes whose keys a member looks for in its token.
type otherNodes struct {
	members []Member
	removed []RemovedKeys // without those that are known to share a token, and a predecessor whose node key this member has
}

func (k *Keeper) readOtherNodes(tx *kv.Tx) (others otherNodes, _ error) {
	self, found, err := k.ownMemberRecord(tx)
	if err != nil || !found {
		return others, err
	}
	members, err := Members(tx)
	if err != nil {
		return others, err
	}
	others.members = slices.DeleteFunc(members, func(m Member) bool { return m.Node == self.Node })
	removed, err := ListRemovedKeys(tx)
	others.removed = slices.DeleteFunc(removed, func(r RemovedKeys) bool {
		return r.Token != inventory.TokenNotShared || r.NodeKey == self.NodeFingerprint().String()
	})
	return others, err
}

func (o otherNodes) keys() (keys []string) {
	for _, member := range o.members {
		keys = append(keys, member.HSMKeys()...)
	}
	for _, removed := range o.removed {
		keys = append(keys, removed.Keys...)
	}
	return keys
}

// tokenKeys says for each fingerprint that was looked for whether the token had that key. Some HSMs log or bill each search.
type tokenKeys map[string]bool

func (t tokenKeys) has(fingerprint string) bool { return t[fingerprint] }

// lookFor searches the token if one of the wanted keys is new.
func (t tokenKeys) lookFor(ctx context.Context, token hsm.SharedToken, wanted []string) error {
	isNew := func(fingerprint string) bool {
		_, isKnown := t[fingerprint]
		return !isKnown
	}
	if !slices.ContainsFunc(wanted, isNew) {
		return nil
	}
	stored, err := token.Keys(ctx)
	if err != nil {
		return err
	}
	clear(t)
	for _, fingerprint := range wanted {
		t[fingerprint] = slices.ContainsFunc(stored, func(key hsm.StoredKey) bool { return key.Fingerprint.String() == fingerprint })
	}
	return nil
}

// NodesWithLeftRootKeys returns the sorted names of the removed nodes whose root key is in this node's token, or serves a restored
// member. No rotation destroys such a key: after a restore, it may belong to the original cluster, which can still be running.
func (k *Keeper) NodesWithLeftRootKeys(ctx context.Context) (names []string, _ error) {
	existing, err := k.rootKeysInToken(ctx)
	if err != nil {
		return nil, err
	}
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		members, membersErr := Members(tx)
		for _, member := range members {
			existing = append(existing, member.Root.Fingerprint().String())
		}
		removed, removedErr := ListRemovedKeys(tx)
		for _, node := range removed {
			if slices.ContainsFunc(node.Keys, func(key string) bool { return slices.Contains(existing, key) }) {
				names = append(names, node.Node)
			}
		}
		return errors.Join(membersErr, removedErr)
	})
	slices.Sort(names)
	return names, err
}

// rootKeysInToken returns the fingerprints of all nodes' root keys in this node's token, if the token can list them.
func (k *Keeper) rootKeysInToken(ctx context.Context) (fingerprints []string, _ error) {
	token, err := k.Token()
	shared, canShare := token.(hsm.SharedToken)
	if !canShare {
		return nil, err
	}
	stored, err := shared.Keys(ctx)
	for _, key := range stored {
		if key.Kind == hsm.KindRoot {
			fingerprints = append(fingerprints, key.Fingerprint.String())
		}
	}
	return fingerprints, err
}

// NodesWithOneNodeKey returns the sorted names of the members whose node key another member has too.
func NodesWithOneNodeKey(tx *kv.Tx) (names []string, _ error) {
	members, err := Members(tx)
	for _, member := range members {
		hasItsKey := func(other Member) bool {
			return other.Node != member.Node && bytes.Equal(other.NodeKey, member.NodeKey)
		}
		if slices.ContainsFunc(members, hasItsKey) {
			names = append(names, member.Node)
		}
	}
	slices.Sort(names)
	return names, err
}
