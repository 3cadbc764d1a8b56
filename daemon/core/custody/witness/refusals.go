package witness

import (
	"context"
	"maps"
	"slices"

	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const refusalsPrefix = "audit-refusals"

// Refusals has a node's refusals, by the witnesses' names. The cluster stores them, because only the leader sends messages.
type Refusals map[string]Refusal

// Set is the witnesses of one node.
type Set struct {
	Clients []*Client
	DB      *kv.DB
	Node    string
}

// own returns this node's refusals. A stored one stays until its witness has answered, so that a restart during an outage does not end it.
func (s Set) own(stored Refusals) Refusals {
	own := Refusals{}
	for _, c := range s.Clients {
		name, state := c.Key.Name(), c.State()
		if earlier, isStored := stored[name]; isStored && state.Cosigned == nil && state.Refusal == (Refusal{}) {
			state.Refusal = earlier
		}
		if state.Refusal != (Refusal{}) {
			own[name] = state.Refusal
		}
	}
	return own
}

// StoreRefusals updates the cluster's record of this node's refusals.
func (s Set) StoreRefusals(ctx context.Context) error {
	return s.DB.Update(ctx, func(tx *kv.Tx) error {
		var stored Refusals
		key := kv.K(refusalsPrefix, s.Node)
		if _, err := kvjson.Find(tx, key, &stored); err != nil || maps.Equal(stored, s.own(stored)) {
			return err
		}
		return kvjson.Put(tx, key, s.own(stored))
	})
}

// EachRefusal visits the refusals of all members, in a fixed order.
func (s Set) EachRefusal(ctx context.Context, visit func(node, witness string, refusal Refusal)) error {
	all, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (map[string]Refusals, error) {
		members, err := seal.Members(tx)
		all := map[string]Refusals{}
		for _, m := range members {
			var stored Refusals
			if _, err := kvjson.Find(tx, kv.K(refusalsPrefix, m.Node), &stored); err != nil {
				return nil, err
			}
			all[m.Node] = stored
		}
		return all, err
	})
	if err != nil {
		return err
	}
	all[s.Node] = s.own(all[s.Node])
	for _, node := range slices.Sorted(maps.Keys(all)) {
		for _, name := range slices.Sorted(maps.Keys(all[node])) {
			visit(node, name, all[node][name])
		}
	}
	return nil
}
