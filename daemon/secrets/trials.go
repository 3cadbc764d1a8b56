package secrets

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/keystore/kv"
)

// ReportTrial tells a consumer how its previous versions relate to later ones. It stores nothing.
func (s consumerService) ReportTrial(ctx context.Context, request *warderv1.ReportTrialRequest) (*warderv1.ReportTrialResponse, error) {
	tags, err := s.consumers.Versions.TagsOf(rpc.CallerOf(ctx).Principal)
	if err != nil {
		return nil, err
	}
	if err := s.node.DB.Barrier(ctx); err != nil {
		return nil, err
	}
	response, mayRead := &warderv1.ReportTrialResponse{}, mayGetToken(ctx)
	for _, asked := range request.GetSecrets() {
		h, _, isValid := tags.Verify(asked.GetName(), asked.GetTag())
		_, previous, wasValid := tags.Verify(asked.GetName(), asked.GetPreviousTag())
		if !isValid || !wasValid {
			return nil, fmt.Errorf("%w: no read of %q has returned these tags to the caller", rpc.ErrField, asked.GetName())
		}
		if s.readable(ctx, &heldSecret{handle: h, isValid: true}, mayRead).Number == 0 {
			return nil, access.ErrDenied
		}
		secret, err := kvread.View(ctx, s.node.DB, func(tx *kv.Tx) (consumer.Secret, error) { return s.consumers.ReadSecret(tx, h) })
		if err != nil {
			return nil, err
		}
		response.Trials = append(response.Trials, &warderv1.Trial{
			PreviousEnded: secret.HasEnded(previous, asked.GetFields()),
			Restored:      secret.IsRestoredOver(previous),
		})
	}
	return response, nil
}
