package secrets

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/wait"
)

// This file has the part of SourceService that "warder agent rotate" calls.

func (s sourceService) WaitForRotationStep(
	ctx context.Context, _ *warderv1.WaitForRotationStepRequest,
) (*warderv1.WaitForRotationStepResponse, error) {
	rpc.Release(ctx)
	isDue, err := s.store.HasStep(ctx, AuthorizedCredential(ctx))
	if err == nil && !isDue && wait.Sleep(ctx, time.Second) != nil {
		err = errStopping
	}
	return &warderv1.WaitForRotationStepResponse{Due: isDue}, err
}

// claimTarget also asks for the right to read the secret.
func (s sourceService) claimTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	secret, err := rpc.NamedResource(policy.Credential, message)
	read := &access.Permission{Action: policy.CredentialReveal, Resource: secret}
	if err == nil && s.policies.Current().ReadsVaultPath() {
		read.Context, err = VaultPathContext(ctx, s.credentials, secret, 0)
	}
	return access.Target{Resource: secret, Also: read}, err
}

func (s sourceService) ClaimRotationStep(
	ctx context.Context, request *warderv1.ClaimRotationStepRequest,
) (*warderv1.ClaimRotationStepResponse, error) {
	claim, err := s.store.Claim(ctx, AuthorizedCredential(ctx), request.GetTimeout().AsDuration())
	if err != nil || claim == nil {
		return &warderv1.ClaimRotationStepResponse{}, err
	}
	defer claim.Active.Wipe()
	operation, value := claim.Source.Operation()
	response := &warderv1.ClaimRotationStepResponse{
		Attempt: claim.Attempt, Rotation: claim.Source.ID, Step: string(operation), Active: fromValues(claim.Active),
	}
	if operation == machine.Create {
		response.Password, response.RemoveOrphans = claim.Source.Password, s.store.MayRemoveOrphans(ctx, claim.Source)
		return response, nil
	}
	for name, text := range value.Fields {
		response.Value = append(response.Value, &warderv1.SecretField{Name: name, Value: []byte(text)})
	}
	return response, nil
}

func (s sourceService) ReportRotationStep(
	ctx context.Context, request *warderv1.ReportRotationStepRequest,
) (*warderv1.ReportRotationStepResponse, error) {
	result := machine.Result{Failure: effect.OneLine(request.GetFailure()), IsAccepted: request.GetAccepted()}
	if len(request.GetValue()) > 0 {
		result.Created = map[string]string{}
	}
	for _, field := range request.GetValue() {
		result.Created[field.GetName()] = string(field.GetValue())
	}
	return &warderv1.ReportRotationStepResponse{}, s.store.Report(ctx, AuthorizedCredential(ctx), request.GetAttempt(), result)
}
