package lifecycle

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/keystore/kv"
)

// judgeWeakerKey judges a request that can accept a weaker root key.
func judgeWeakerKey(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	if !change.Message.(interface{ GetAcceptWeakerKey() bool }).GetAcceptWeakerKey() {
		return nil
	}
	return access.Loosens("accepts a root key of 2048 bits, which then sets the strength of the whole cluster")(ctx, tx, change)
}

// RotateRoot first asks the nodes which keys they would generate. A rotation cannot be cancelled, and would wait for a node whose key is too weak.
func (s clusterService) RotateRoot(ctx context.Context, request *warderv1.RotateRootRequest) (*warderv1.RotateRootResponse, error) {
	nodes, err := s.upgrades.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	response := &warderv1.RotateRootResponse{}
	for _, node := range nodes {
		if node.RootKeyBits == 0 || request.GetNodeId() != "" && request.GetNodeId() != node.ID {
			continue
		}
		err := s.db.View(ctx, func(tx *kv.Tx) error {
			return seal.CheckStrength(tx, node.ID, node.RootKeyBits, request.GetAcceptWeakerKey())
		})
		if err != nil {
			return nil, err
		}
		// Whoever names the node says that its firmware is updated.
		if member, _, err := s.keeper.Member(ctx, node.ID); err == nil && member.HasROCA() && request.GetNodeId() == "" {
			return nil, fmt.Errorf("%w; replace node %s, or rotate it with --node after the update", seal.ErrROCA, node.ID)
		}
	}
	former, _ := s.keeper.NodesWithLeftRootKeys(ctx) // a token that fails here holds up the rotation, whose status says so
	for _, node := range former {
		response.Warnings = append(response.Warnings, fmt.Sprintf("the HSM keeps the earlier root keys of %s, which open earlier backups; "+
			"unless another cluster uses them, destroy them afterwards; in a PKCS#11 token, warder hsm keys %[1]s lists them", node))
	}
	if _, err := s.keeper.StartRootRotation(ctx, request.GetNodeId(), request.GetAcceptWeakerKey()); err != nil {
		return nil, err
	}
	response.Rotation, err = s.rotationStatus(ctx)
	return response, err
}
