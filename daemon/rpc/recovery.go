package rpc

import (
	"context"
	"errors"

	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/policy"
	"warder/daemon/seal"
)

// recoveryService implements warder.v1.RecoveryService.
type recoveryService struct{ *Server }

func (s recoveryService) SetUpRecovery(ctx context.Context, request *warderv1.SetUpRecoveryRequest) (*warderv1.SetUpRecoveryResponse, error) {
	setup := seal.RecoverySetup{
		PublicKey: request.GetPublicKey(), BackupKey: request.GetBackupKey(),
		Threshold: int(request.GetThreshold()), Holders: request.GetHolders(), Replaces: request.GetReplacesKeyId(),
	}
	if key := request.GetTransportKey(); key != nil {
		setup.TransportKey = &recovery.TransportKey{Public: key.GetPublicKey(), EncryptedPrivate: key.GetEncryptedPrivateKey()}
	}
	record, err := s.Keeper.SetUpRecovery(ctx, setup)
	if err != nil {
		return nil, err
	}
	s.Logger.Warn("recovery was set up over the local socket", "key_id", record.KeyID, "threshold", record.Threshold, "holders", len(record.Holders))
	return &warderv1.SetUpRecoveryResponse{Recovery: fromRecovery(record)}, nil
}

func (s recoveryService) GetRecovery(ctx context.Context, _ *warderv1.GetRecoveryRequest) (*warderv1.GetRecoveryResponse, error) {
	record, err := s.Keeper.Recovery(ctx)
	if errors.Is(err, seal.ErrNoRecovery) {
		return &warderv1.GetRecoveryResponse{}, nil
	}
	if err != nil {
		return nil, err
	}
	return &warderv1.GetRecoveryResponse{Recovery: fromRecovery(record)}, nil
}

func (s recoveryService) StartDrill(ctx context.Context, _ *warderv1.StartDrillRequest) (*warderv1.StartDrillResponse, error) {
	drill, challenge, err := s.Keeper.StartDrill(ctx)
	if err != nil {
		return nil, err
	}
	return &warderv1.StartDrillResponse{
		Drill: &warderv1.Drill{Number: drill.Number, KeyringEpoch: drill.Epoch, StartedAt: timestamp(drill.Started)},
		KeyId: challenge.KeyID, Nonce: challenge.Nonce, KeyringEntry: challenge.KeyringEntry,
		EncryptedTransportKey: challenge.EncryptedTransportKey, StoredCustodyKey: challenge.StoredCustodyKey, CurrentCustodyKey: challenge.CurrentCustodyKey,
	}, nil
}

// drillTarget makes the proof a part of the authorization. So the request's audit record shows whether the drill passed.
func (s *Server) drillTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.FinishDrillRequest)
	target, err := clusterTarget(ctx, caller, message)
	target.Check = func(access.Caller) error {
		return s.Keeper.CheckDrill(ctx, toDrill(request.GetDrill()), request.GetProof())
	}
	return target, err
}

func (s recoveryService) FinishDrill(ctx context.Context, request *warderv1.FinishDrillRequest) (*warderv1.FinishDrillResponse, error) {
	record, err := s.Keeper.FinishDrill(ctx, toDrill(request.GetDrill()), request.GetProof())
	if err != nil {
		return nil, err
	}
	return &warderv1.FinishDrillResponse{Recovery: fromRecovery(record)}, nil
}

// visibleRecovery returns the recovery set-up for a status, or nil. The holders' names need the permission cluster.read.
func (s *Server) visibleRecovery(ctx context.Context) *warderv1.Recovery {
	record, err := s.Keeper.Recovery(ctx)
	if err != nil || !s.Access.Permits(callerOf(ctx), policy.ClusterRead, authorizedResource(ctx)) {
		return nil // the status's warnings report the error
	}
	return fromRecovery(record)
}

func fromRecovery(record seal.Recovery) *warderv1.Recovery {
	return &warderv1.Recovery{
		KeyId: record.KeyID, Threshold: uint32(record.Threshold), Holders: record.Holders, HasCustodyKey: record.HasCustodyKey(),
		SetUpAt: timestamp(record.SetUp), LastDrillAt: timestamp(record.LastDrill),
	}
}

func toDrill(drill *warderv1.Drill) seal.Drill {
	return seal.Drill{Number: drill.GetNumber(), Epoch: drill.GetKeyringEpoch(), Started: drill.GetStartedAt().AsTime()}
}
