package ledger

import (
	"context"
	"slices"

	"warder/cluster"
	"warder/daemon/exchange/money"
)

// othersPeak remembers the owner's coins while a node may have sales that the record lacks. In the balance, such a sale looks like the owner's.
type othersPeak struct {
	// Peak is the most that has certainly belonged to no bot. It falls only when no node can explain that, or the bots have no coins.
	Peak money.Amount `json:"peak,omitzero"`
	// Unmerged are the nodes that can explain why Others is less than Peak.
	Unmerged []string `json:"unmerged,omitempty"`
}

// nodeReport says which members may have sales that the record lacks.
type nodeReport struct {
	members  []cluster.Member
	unmerged []string
}

// leastBalance returns what a balance is at least, unless coins have left without an order in the record.
func (r *record) leastBalance(b *balance) money.Amount {
	least := b.Peak
	for _, c := range r.Coins {
		if b.isOf(c.Symbol) {
			least = least.Add(c.Qty)
		}
	}
	return least
}

// askNodes returns nil unless a new balance is lower than the record explains.
func (b *book) askNodes(ctx context.Context, r *record, read *balanceReading) *nodeReport {
	for asset, now := range read.Assets {
		if last := r.Balances.Assets[asset]; last != nil && last.Peak.Sign() > 0 && now.Qty.Less(r.leastBalance(last)) {
			return &nodeReport{b.cfg.Outage.Members(ctx), b.cfg.Outage.Unmerged(ctx)}
		}
	}
	return nil
}

// notePeak follows compare. A node that has left the cluster never merges its sales, so it stays until an operator assigns coins.
func (h *holding) notePeak() {
	if h.s.needs.IsDedicated {
		return
	}
	now, held, asked := &h.now.othersPeak, h.sum(qtyOf), h.s.balances.nodes
	if h.last != nil {
		*now = h.last.othersPeak
	}
	if asked != nil {
		removed := slices.DeleteFunc(slices.Clone(now.Unmerged), func(id string) bool {
			return slices.ContainsFunc(asked.members, func(m cluster.Member) bool { return m.ID == id })
		})
		now.Unmerged = append(removed, asked.unmerged...)
	}
	if held.IsZero() || asked != nil && len(now.Unmerged) == 0 || !h.now.Others.Less(now.Peak) {
		*now = othersPeak{Peak: money.Min(now.Peak, h.now.Others)}
	}
	mayBeBots := held.Add(h.sum(soldOf))
	if h.hasUnconfirmed {
		mayBeBots = mayBeBots.Add(h.mayBuy)
	}
	now.Peak = money.Max(now.Peak, rest(h.now.Qty, mayBeBots))
}
