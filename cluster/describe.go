package cluster

import (
	"context"
	"sync"
)

// describeTimeout is how long Descriptions waits for a member.
const describeTimeout = 3 * quickCallTimeout

// Descriptions asks every member for the result of its Config.Describe, and returns the results by ID. Members that do not
// respond are missing. It needs no leader.
func (n *Node) Descriptions(ctx context.Context) map[string][]byte {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	found := map[string][]byte{n.id: n.cfg.Describe()}
	var mu sync.Mutex // guards found
	var calls sync.WaitGroup
	for _, server := range n.servers() {
		id := string(server.ID)
		if id == n.id {
			continue
		}
		calls.Go(func() {
			if description, err := n.peers.call(ctx, id, opDescribe, nil); err == nil {
				mu.Lock()
				defer mu.Unlock()
				found[id] = description
			}
		})
	}
	calls.Wait()
	return found
}
