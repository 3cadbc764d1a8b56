package cluster

// WasRemoved reports whether this node knows that it is no longer a member. It learns that from its log. If it was absent at the time,
// it learns it from a member that refuses it with [transport.ErrRemoved].
func (n *Node) WasRemoved() bool {
	upToDateAt := n.freshAt.Load()
	if _, isListed := n.findServer(n.id); !isListed {
		isNew := n.eligibility.ineligible.Load() && upToDateAt == nil // it replays entries from before its admission
		if !isNew {
			return true
		}
	}
	leader, _ := n.Leader()
	toldAt := n.peers.toldOfRemoval.Load()
	return leader == "" && toldAt != nil && (upToDateAt == nil || toldAt.After(*upToDateAt))
}
