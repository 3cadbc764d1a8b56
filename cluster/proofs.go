package cluster

import (
	"fmt"
	"slices"

	"warder/cluster/transport"
)

// This file restricts members that lack a required proof, see [transport.Prover] and DESIGN.md, "Members without a proof".

// errUnproven wraps ErrNoLeader, because the request had no effect, and can succeed in a moment.
var errUnproven = fmt.Errorf("%w: %w", ErrNoLeader, transport.ErrUnproven)

// senderNeedsProof reports whether only a proven member may request an operation. That is so for each one that is not listed here.
func senderNeedsProof(operation byte) bool {
	return !slices.Contains([]byte{opReadIndex, opTerm, opState, opClock, opProcessID, opDescribe}, operation)
}

// responderNeedsProof reports whether only a proven member may confirm an operation. That is so for all that a leader does,
// and for queries, whose callers act on the response.
func responderNeedsProof(operation byte) bool {
	return !slices.Contains([]byte{opTerm, opState, opDemoted, opDiverged, opClock, opProcessID, opDescribe}, operation)
}

// restrictResponse returns what counts of a successful response of a member without a proof.
func restrictResponse(operation byte, body []byte) ([]byte, error) {
	if responderNeedsProof(operation) {
		return nil, transport.ErrUnproven
	}
	if operation != opState {
		return body, nil
	}
	state, err := decodeMemberState(body)
	state.unproven, state.samples = true, nil // with made-up hashes, it could stop other members
	return state.encode(), err
}

// UnprovenVoters returns the voters that run, but cannot lead, because they lack a required proof. It sends no requests.
func (n *Node) UnprovenVoters() []string {
	return slices.DeleteFunc(n.voters(), func(id string) bool {
		if id == n.id {
			return !n.cfg.TLS.LacksProof()
		}
		return !n.peers.respondsWithoutProof(id)
	})
}
