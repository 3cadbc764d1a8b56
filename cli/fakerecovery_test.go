package cli_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"warder/api/reason"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// fakeRecovery stores a recovery set-up, and checks the proofs of drills. It refuses a set-up with a holder named "refused".
type fakeRecovery struct {
	setup atomic.Pointer[warderv1.SetUpRecoveryRequest]
}

const fakeNonce = "nonce"

func (f *fakeRecovery) describe() *warderv1.Recovery {
	setup := f.setup.Load()
	public, err := recovery.ParsePublicKey(setup.GetPublicKey())
	if err != nil {
		return nil
	}
	return &warderv1.Recovery{KeyId: public.ID(), Threshold: setup.GetThreshold(), Holders: setup.GetHolders(), HasCustodyKey: setup.GetTransportKey() != nil}
}

func (f *fakeRecovery) SetUpRecovery(_ context.Context, r *warderv1.SetUpRecoveryRequest) (*warderv1.SetUpRecoveryResponse, error) {
	if r.GetReplacesKeyId() != f.describe().GetKeyId() || slices.Contains(r.GetHolders(), "refused") {
		return nil, reason.New(warderv1.Reason_REASON_ILLEGAL_STATE, "refused")
	}
	f.setup.Store(r)
	return &warderv1.SetUpRecoveryResponse{Recovery: f.describe()}, nil
}

func (f *fakeRecovery) GetRecovery(context.Context, *warderv1.GetRecoveryRequest) (*warderv1.GetRecoveryResponse, error) {
	return &warderv1.GetRecoveryResponse{Recovery: f.describe()}, nil
}

func (f *fakeRecovery) StartDrill(context.Context, *warderv1.StartDrillRequest) (*warderv1.StartDrillResponse, error) {
	public, err := recovery.ParsePublicKey(f.setup.Load().GetPublicKey())
	if err != nil {
		return nil, err
	}
	nonce, nonceErr := public.Encrypt(recovery.DrillNonce, []byte(fakeNonce))
	entry, entryErr := public.Encrypt(recovery.KeyringEntry, []byte("secret"))
	return &warderv1.StartDrillResponse{Drill: &warderv1.Drill{}, KeyId: public.ID(), Nonce: nonce, KeyringEntry: entry}, errors.Join(nonceErr, entryErr)
}

func (f *fakeRecovery) FinishDrill(_ context.Context, r *warderv1.FinishDrillRequest) (*warderv1.FinishDrillResponse, error) {
	if _, err := recovery.OpenProof(f.setup.Load().GetBackupKey(), []byte(fakeNonce), r.GetProof()); err != nil {
		return nil, reason.New(warderv1.Reason_REASON_INVALID_ARGUMENT, "wrong proof")
	}
	return &warderv1.FinishDrillResponse{Recovery: f.describe()}, nil
}

// fakeBackups is the backup service of a node without a destination.
type fakeBackups struct {
	warderv1connect.UnimplementedBackupServiceHandler
}

func (fakeBackups) GetBackupStatus(context.Context, *warderv1.GetBackupStatusRequest) (*warderv1.GetBackupStatusResponse, error) {
	return &warderv1.GetBackupStatusResponse{}, nil
}
