package custody

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

var (
	clusterExposure = policy.Declare(policy.ActionSpec{
		Name: "cluster.exposure", Resources: []policy.ResourceType{policy.Cluster}, Principals: []identity.Kind{identity.Operator},
		NeverLoosens: true, ForEmergencies: true, Doc: "list what a removed node could expose, in all namespaces",
	})
	clusterRotateTokens = policy.Declare(policy.ActionSpec{
		Name: "cluster.rotate-tokens", Resources: []policy.ResourceType{policy.Cluster}, Principals: []identity.Kind{identity.Operator},
		NeverLoosens: true, ForEmergencies: true, Doc: "replace the key that signs access tokens",
	})
)

// keysPerMessage bounds one message of a stream.
const keysPerMessage = 1000

type inventoryService struct {
	node  *feature.Node
	kinds func() []inventory.Kind
}

// NewInventoryService returns warder.v1.InventoryService.
func NewInventoryService(n *feature.Node, kinds func() []inventory.Kind) *rpc.Service {
	s := inventoryService{n, kinds}
	return rpc.NewService[warderv1connect.InventoryServiceHandler](warderv1connect.RegisterInventoryServiceHandler, s, rpc.Rows{
		"GetNodeExposure": {
			Action: clusterExposure, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget,
			Asks: access.Asks{access.Prepares: {policy.CredentialReveal}},
		},
		"RotateTokenKeys": {
			Action: clusterRotateTokens, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Neutral, JudgedFields: 1,
		},
	})
}

func (s inventoryService) GetNodeExposure(
	ctx context.Context, request *warderv1.GetNodeExposureRequest, stream warderv1connect.InventoryServiceGetNodeExposureServerStream,
) error {
	removal, err := kvread.View(ctx, s.node.DB, func(tx *kv.Tx) (none inventory.Removal, _ error) {
		if request.GetNodeId() == "" {
			return none, nil
		}
		return seal.ReadRemoval(tx, request.GetNodeId())
	})
	if err != nil {
		return err
	}
	removal.Now = s.node.Clock()
	kinds := s.kinds()
	slices.SortStableFunc(kinds, func(a, b inventory.Kind) int { return cmp.Compare(rank(a), rank(b)) })
	for _, kind := range kinds {
		keys, err := s.find(ctx, kind, removal)
		if err != nil {
			return err
		}
		response := &warderv1.GetNodeExposureResponse{
			Kind: &warderv1.KeyKind{Name: kind.Name, Permits: kind.Permits, Replacement: kind.Replacement}, RemovedAt: rpc.Timestamp(removal.Time),
		}
		for from := 0; from == 0 || from < len(keys); from += keysPerMessage {
			response.Keys = keys[from:min(from+keysPerMessage, len(keys))]
			if err := stream.Send(response); err != nil {
				return err
			}
		}
	}
	return nil
}

// rank returns the stage from which a kind can be replaced. What cannot be replaced comes last.
func rank(kind inventory.Kind) inventory.Stage {
	if kind.Replacement == "" {
		return inventory.Secured + 1
	}
	return cmp.Or(kind.After, inventory.Secured)
}

func (s inventoryService) find(ctx context.Context, kind inventory.Kind, r inventory.Removal) (all []*warderv1.ExposedKey, err error) {
	var keys []inventory.Key
	switch {
	case r.Node == "":
	case kind.Replacement == "":
		keys = []inventory.Key{{State: warderv1.ExposureState_EXPOSURE_STATE_PERMANENT, Next: "none; the holder can " + kind.Permits}}
	case kind.Find == nil:
		keys = []inventory.Key{{State: unknown}}
	default:
		keys, err = kind.Find(ctx, s.node.DB, r)
	}
	slices.SortFunc(keys, func(a, b inventory.Key) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Part, b.Part)) })
	for _, key := range keys {
		state := cmp.Or(key.State, exposed)
		if state >= exposed {
			key.Next = cmp.Or(key.Next, kind.Replacement)
		}
		const maxAffected = 20
		slices.Sort(key.Affected)
		if more := len(key.Affected) - maxAffected; more > 0 {
			key.Affected = append(key.Affected[:maxAffected:maxAffected], fmt.Sprintf("and %d more", more))
		}
		all = append(all, &warderv1.ExposedKey{
			Kind: kind.Name, Name: key.Name, Part: key.Part, State: state, CreatedAt: rpc.Timestamp(key.Created), Next: key.Next,
			Affected: key.Affected, Automatic: key.Automatic,
			Blocked: state == exposed && r.Stage < rank(kind) && key.Automatic != warderv1.AutomaticStep_AUTOMATIC_STEP_WAIT,
		})
	}
	return all, err
}

func (s inventoryService) RotateTokenKeys(
	ctx context.Context, request *warderv1.RotateTokenKeysRequest,
) (*warderv1.RotateTokenKeysResponse, error) {
	change := token.AddKey
	if request.GetDropOld() {
		change = dropTokenKeys
	}
	var keys []token.KeyInfo
	err := s.node.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if err := change(tx, s.node.Clock()); err != nil {
			return err
		}
		keys, err = token.Keys(tx)
		return err
	})
	if err != nil {
		return nil, err
	}
	old, newest := keys[:len(keys)-1], keys[len(keys)-1]
	return &warderv1.RotateTokenKeysResponse{
		KeyId: newest.ID, SignsFrom: rpc.Timestamp(newest.From), OldKeyIds: rpc.ConvertAll(old, func(k token.KeyInfo) string { return k.ID }),
	}, kv.WrapPostCommitReadError(s.node.Tokens.Reload(ctx))
}

// dropTokenKeys also ends the join tokens, which a thief of those keys could have created.
func dropTokenKeys(tx *kv.Tx, now time.Time) error {
	return errors.Join(token.ReplaceKeys(tx, now), seal.DeleteAllJoinTokens(tx), seal.AdvanceRemovals(tx, inventory.TokensDropped, now))
}
