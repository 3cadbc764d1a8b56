package custody

import (
	"context"
	"errors"

	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

type recoveryService struct{ keeper *seal.Keeper }

// NewRecoveryService returns warder.v1.RecoveryService.
func NewRecoveryService(keeper *seal.Keeper) *rpc.Service {
	s := recoveryService{keeper}
	return rpc.NewService[warderv1connect.RecoveryServiceHandler](warderv1connect.RegisterRecoveryServiceHandler, s, rpc.Rows{
		// The person who chooses the holders of the recovery key can read every secret. So no policy can permit the set-up.
		"SetUpRecovery": {Callers: access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget},
		"GetRecovery":   {Action: policy.ClusterRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget},
		"StartDrill":    {Action: policy.RecoveryChallenge, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget},
		"FinishDrill":   {Action: policy.RecoveryDrill, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: s.drillTarget},
	})
}

func (s recoveryService) SetUpRecovery(ctx context.Context, request *warderv1.SetUpRecoveryRequest) (*warderv1.SetUpRecoveryResponse, error) {
	setup := seal.RecoverySetup{
		PublicKey: request.GetPublicKey(), BackupKey: request.GetBackupKey(),
		Threshold: int(request.GetThreshold()), Holders: request.GetHolders(), Replaces: request.GetReplacesKeyId(),
	}
	if key := request.GetTransportKey(); key != nil {
		setup.TransportKey = &recovery.TransportKey{Public: key.GetPublicKey(), EncryptedPrivate: key.GetEncryptedPrivateKey()}
	}
	record, err := s.keeper.SetUpRecovery(ctx, setup)
	if err != nil {
		return nil, err
	}
	rpc.PipelineOf(ctx).Logger.Warn("recovery was set up over the local socket", "key_id", record.KeyID, "threshold", record.Threshold, "holders", len(record.Holders))
	return &warderv1.SetUpRecoveryResponse{Recovery: fromRecovery(record)}, nil
}

func (s recoveryService) GetRecovery(ctx context.Context, _ *warderv1.GetRecoveryRequest) (*warderv1.GetRecoveryResponse, error) {
	record, err := s.keeper.Recovery(ctx)
	if errors.Is(err, seal.ErrNoRecovery) {
		return &warderv1.GetRecoveryResponse{}, nil
	}
	return &warderv1.GetRecoveryResponse{Recovery: fromRecovery(record)}, err
}

func (s recoveryService) StartDrill(ctx context.Context, _ *warderv1.StartDrillRequest) (*warderv1.StartDrillResponse, error) {
	drill, challenge, err := s.keeper.StartDrill(ctx)
	if err != nil {
		return nil, err
	}
	return &warderv1.StartDrillResponse{
		Drill: &warderv1.Drill{Number: drill.Number, KeyringEpoch: drill.Epoch, StartedAt: rpc.Timestamp(drill.Started)},
		KeyId: challenge.KeyID, Nonce: challenge.Nonce, KeyringEntry: challenge.KeyringEntry,
		EncryptedTransportKey: challenge.EncryptedTransportKey, StoredCustodyKey: challenge.StoredCustodyKey, CurrentCustodyKey: challenge.CurrentCustodyKey,
	}, nil
}

// drillTarget makes the proof a part of the authorization. So the request's audit record shows whether the drill passed.
func (s recoveryService) drillTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.FinishDrillRequest)
	return access.Target{Resource: rpc.ClusterResource(), Check: func(access.Caller) error {
		return s.keeper.CheckDrill(ctx, toDrill(request.GetDrill()), request.GetProof())
	}}, nil
}

func (s recoveryService) FinishDrill(ctx context.Context, request *warderv1.FinishDrillRequest) (*warderv1.FinishDrillResponse, error) {
	record, err := s.keeper.FinishDrill(ctx, toDrill(request.GetDrill()), request.GetProof())
	return &warderv1.FinishDrillResponse{Recovery: fromRecovery(record)}, err
}

// VisibleRecovery returns the recovery set-up for a status, or nil. The holders' names need the permission cluster.read.
func VisibleRecovery(ctx context.Context, keeper *seal.Keeper) *warderv1.Recovery {
	record, err := keeper.Recovery(ctx)
	if err != nil || !rpc.Permits(ctx, policy.ClusterRead, rpc.AuthorizedResource(ctx)) {
		return nil // the status's warnings report the error
	}
	return fromRecovery(record)
}

func fromRecovery(record seal.Recovery) *warderv1.Recovery {
	return &warderv1.Recovery{
		KeyId: record.KeyID, Threshold: uint32(record.Threshold), Holders: record.Holders, HasCustodyKey: record.HasCustodyKey(),
		SetUpAt: rpc.Timestamp(record.SetUp), LastDrillAt: rpc.Timestamp(record.LastDrill),
	}
}

func toDrill(drill *warderv1.Drill) seal.Drill {
	return seal.Drill{Number: drill.GetNumber(), Epoch: drill.GetKeyringEpoch(), Started: drill.GetStartedAt().AsTime()}
}
