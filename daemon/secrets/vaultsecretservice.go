package secrets

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/internal/vaultorigin"
	"warder/keystore/kv"
)

// credentialDestroy is an action of its own, so that no permit for credential.delete from an earlier release gains that power.
var credentialDestroy = policy.Declare(policy.ActionSpec{
	Name: "credential.destroy", Resources: []policy.ResourceType{policy.Credential}, Principals: []identity.Kind{identity.Workload},
	NeverLoosens: true, MayDestroy: true, MustBeNamed: true,
	Doc: "with credential.delete, destroy values for good through Vault's API; only a permit that names this action gives it",
	Context: []policy.ContextAttribute{
		{Name: policy.VaultPathAttribute, Type: policy.TypeString, Default: "", Doc: "the secret's path in Vault, such as secret/prod/db"},
		policy.VaultEndpointContext(),
	},
})

type vaultSecretService struct{ secretService }

func newVaultSecretService(secrets secretService) *rpc.Service {
	s := vaultSecretService{secrets}
	return rpc.NewService[warderv1connect.VaultSecretServiceHandler](warderv1connect.RegisterVaultSecretServiceHandler, s, rpc.Rows{
		"GetVaultSecret": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.readTarget,
			OmitsUnreadFacts: true,
		},
		"AnnotateVaultSecret": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.annotationTarget,
			Judge: access.Neutral, JudgedFields: 10, Asks: access.Asks{access.MayNeed: {policy.CredentialWrite}},
		},
		"DeleteVaultSecret": {
			Action: policy.CredentialDelete, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.deletionTarget,
			Judge: access.Replacing(credentialSettings, judgeVaultDeletion), JudgedFields: 5,
			Asks: access.Asks{
				access.MayNeed: {rotationConfigure, credentialDestroy}, access.Shows: {policy.CredentialRead},
				access.Prepares: {policy.CredentialReveal},
			},
		},
		"UndeleteVaultSecret": { // it is neutral, because the version keeps its path, and so its readers
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.undeletionTarget,
			Judge: access.Replacing(credentialSettings, access.Neutral), JudgedFields: 4,
			Asks: access.Asks{access.Needs: {policy.CredentialDelete}},
		},
		"ListVaultRights": {
			Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByCaller(policy.Identity),
			Asks: access.Asks{access.Prepares: actionsBehindVault()},
		},
	}).ForWorkloads("AnnotateVaultSecret", "DeleteVaultSecret", "UndeleteVaultSecret")
}

func (s vaultSecretService) readTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	path := message.(*warderv1.GetVaultSecretRequest).GetVaultPath()
	if path == "" {
		return s.targetWithVaultPath(ctx, caller, message)
	}
	secret, err := rpc.NamedResource(policy.Credential, message)
	return access.Target{Resource: secret, Context: credential.ContextOfPath(path)}, err
}

func (s vaultSecretService) GetVaultSecret(
	ctx context.Context, request *warderv1.GetVaultSecretRequest,
) (response *warderv1.GetVaultSecretResponse, err error) {
	err = s.credentials.View(ctx, func(tx *kv.Tx) error {
		secret, err := credential.ReadVaultSecret(tx, AuthorizedCredential(ctx), request.GetVaultPath(), s.clock())
		if err != nil {
			return err
		}
		response = &warderv1.GetVaultSecretResponse{
			Versions: rpc.ConvertAll(secret.Versions, fromVaultVersion), Labels: fromVaultLabels(secret.Labels),
			CasRequired: secret.RequiresCAS, CreatedAt: rpc.Timestamp(secret.Created()),
		}
		return nil
	})
	return response, err
}

func originOf(request *warderv1.AnnotateVaultSecretRequest) vaultorigin.Origin {
	return vaultorigin.Origin{Mount: request.GetMount(), Path: request.GetPath()}
}

func (s vaultSecretService) annotationTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.AnnotateVaultSecretRequest)
	if !vaultorigin.IsPath(originOf(request).FullPath()) {
		return access.Target{}, fmt.Errorf("%w: mount and path need printable text, and no empty part", rpc.ErrField)
	}
	secret, err := rpc.NamedResource(policy.Credential, message)
	if err != nil {
		return access.Target{}, err
	}
	target, err := s.vaultWriteTarget(ctx, secret, originOf(request), credential.VaultCondition{})
	if request.GetMustExist() {
		target.Action = policy.CredentialRotate
	}
	return target, err
}

func (s vaultSecretService) AnnotateVaultSecret(
	ctx context.Context, request *warderv1.AnnotateVaultSecretRequest,
) (*warderv1.AnnotateVaultSecretResponse, error) {
	change := credential.VaultAnnotation{
		RequiresCAS: request.CasRequired, Labels: map[string]string{}, ReplacesLabels: request.GetReplaceLabels(),
		MustExist: request.GetMustExist(), IsUpdate: rpc.AuthorizedObject[bool](ctx),
	}
	for _, label := range request.GetLabels() {
		if text := label.GetKey() + label.GetValue(); text != effect.OneLine(text) {
			return nil, fmt.Errorf("%w: a label must not have control characters", rpc.ErrField)
		}
		change.Labels[label.GetKey()] = label.GetValue()
	}
	err := s.credentials.AnnotateForVault(ctx, AuthorizedCredential(ctx), originOf(request), change, s.clock())
	return &warderv1.AnnotateVaultSecretResponse{}, err
}

// checking returns a target's check, so that nobody is asked to approve a change of nothing.
func (s vaultSecretService) checking(
	ctx context.Context, secret policy.Resource, check func(*kv.Tx, credential.Handle) error,
) func(access.Caller) error {
	h := credential.Handle{Namespace: secret.Namespace, Name: secret.Name}
	return func(access.Caller) error {
		return s.credentials.View(ctx, func(tx *kv.Tx) error { return check(tx, h) })
	}
}

// deletionTarget has the object true if the request destroys values for good.
func (s vaultSecretService) deletionTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.DeleteVaultSecretRequest)
	if request.GetDeletion() == warderv1.VaultDeletion_VAULT_DELETION_DESTROY_VERSIONS && len(request.GetVersions()) == 0 {
		return access.Target{}, fmt.Errorf("%w: name the versions to destroy", rpc.ErrField)
	}
	secret, err := rpc.NamedResource(policy.Credential, message)
	if err != nil {
		return access.Target{}, err
	}
	target := access.Target{Resource: secret, Context: contextOfDeletion(request.GetVaultPath(), endpointOf(request))}
	mayDestroyWith := func(action policy.Action) bool {
		asked := caller.PolicyRequest(action, target.Resource, target.Context)
		asked.Loosens, asked.Destroys = new(false), new(true)
		return !s.policies.Latest(ctx).Decide(asked).Denied()
	}
	wantsToDestroy := request.GetDeletion() != warderv1.VaultDeletion_VAULT_DELETION_VERSIONS
	isFinal := wantsToDestroy && mayDestroyWith(credentialDestroy) && mayDestroyWith(policy.CredentialDelete)
	target.Object = isFinal
	target.Check = s.checking(ctx, secret, func(tx *kv.Tx, h credential.Handle) error {
		return toVaultDeletion(request).Check(tx, h, isFinal, s.clock())
	})
	return target, nil
}

func contextOfDeletion(path, endpoint string) map[string]any {
	return map[string]any{policy.VaultPathAttribute: path, policy.VaultEndpointAttribute: endpoint}
}

// endpointOf returns the endpoint at which Vault serves a deletion.
func endpointOf(request *warderv1.DeleteVaultSecretRequest) string {
	switch deletion := toVaultDeletion(request); {
	case deletion.IsWhole:
		return "metadata"
	case deletion.ShowsDestroyed:
		return "destroy"
	case len(deletion.Versions) > 0:
		return "delete"
	}
	return "data"
}

func toVaultDeletion(request *warderv1.DeleteVaultSecretRequest) credential.VaultDeletion {
	return credential.VaultDeletion{
		Path: request.GetVaultPath(), Versions: request.GetVersions(),
		IsWhole:        request.GetDeletion() == warderv1.VaultDeletion_VAULT_DELETION_PATH,
		ShowsDestroyed: request.GetDeletion() == warderv1.VaultDeletion_VAULT_DELETION_DESTROY_VERSIONS,
	}
}

func judgeVaultDeletion(ctx context.Context, tx *kv.Tx, change *access.Change) error {
	secret, deletion := change.Target.Resource, toVaultDeletion(change.Message.(*warderv1.DeleteVaultSecretRequest))
	if isFinal, _ := change.Target.Object.(bool); isFinal {
		change.AddQuoting("", effect.Interrupts("destroys versions of a secret for good").Destroy())
		change.Needs = append(change.Needs, access.Permission{Action: credentialDestroy, Resource: secret, Context: change.Target.Context})
	} else {
		change.AddQuoting("", effect.Interrupts("deletes versions of a secret, which programs can no longer read; they can be restored"))
	}
	if !deletion.EndsCredential(tx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name}) {
		return nil
	}
	return judgeDeletedSource(ctx, tx, change)
}

// refusingIfHeld is an [endingRequest]. A client of Vault has no way to accept that a value lives on.
type refusingIfHeld struct{}

func (refusingIfHeld) GetRefuseIfHeld() bool { return true }

func (s vaultSecretService) DeleteVaultSecret(
	ctx context.Context, request *warderv1.DeleteVaultSecretRequest,
) (*warderv1.DeleteVaultSecretResponse, error) {
	h, deletion := AuthorizedCredential(ctx), toVaultDeletion(request)
	if isFinal := rpc.AuthorizedObject[bool](ctx); isFinal {
		deletion.Ending = s.newEnding(ctx, refusingIfHeld{})
	}
	last := &rotation.Record{}
	deletion.Credential.Source = func(tx *kv.Tx) json.RawMessage {
		last, _ = rotation.Load(tx, h) // a damaged source is deleted too
		return last.Keep()
	}
	if err := s.credentials.DeleteForVault(ctx, h, deletion, s.clock()); err != nil {
		return nil, explainRefusal(ctx, deletion.Ending, err)
	}
	s.sources.AfterDeletion(ctx, h, last) // Vault's response has no place for its warnings
	return &warderv1.DeleteVaultSecretResponse{}, kv.WrapPostCommitReadError(s.node.Tokens.ReloadIfChanged(ctx))
}

func (s vaultSecretService) undeletionTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	path := message.(*warderv1.UndeleteVaultSecretRequest).GetVaultPath()
	secret, err := rpc.NamedResource(policy.Credential, message)
	check := func(tx *kv.Tx, h credential.Handle) error { return credential.CheckUndeletion(tx, h, path, s.clock()) }
	return access.Target{
		Resource: secret, Context: credential.ContextOfPath(path), Check: s.checking(ctx, secret, check),
		Also: &access.Permission{Action: policy.CredentialDelete, Resource: secret, Context: contextOfDeletion(path, "undelete")},
	}, err
}

func (s vaultSecretService) UndeleteVaultSecret(
	ctx context.Context, request *warderv1.UndeleteVaultSecretRequest,
) (*warderv1.UndeleteVaultSecretResponse, error) {
	h := AuthorizedCredential(ctx)
	verify := func(tx *kv.Tx) error { return refuseRevokedLogins(tx, h) }
	err := s.credentials.UndeleteForVault(ctx, h, request.GetVaultPath(), request.GetVersions(), verify, s.clock())
	return &warderv1.UndeleteVaultSecretResponse{}, err
}

func actionsBehindVault() []policy.Action {
	return []policy.Action{
		policy.CredentialRead, policy.CredentialReveal, policy.CredentialWrite, policy.CredentialRotate, policy.CredentialDelete,
		policy.KeyRead, policy.KeyEncrypt, policy.KeyDecrypt, policy.KeyRewrap, policy.KeySign, databaseConnect, policy.CertificateIssue,
	}
}

func (s vaultSecretService) ListVaultRights(
	ctx context.Context, request *warderv1.ListVaultRightsRequest,
) (*warderv1.ListVaultRightsResponse, error) {
	resource, err := rpc.ToResource(request.GetResource())
	if err != nil {
		return nil, err
	}
	caller, policies, response := rpc.CallerOf(ctx), s.policies.Latest(ctx), &warderv1.ListVaultRightsResponse{}
	facts := contextOfDeletion(request.GetVaultPath(), request.GetVaultEndpoint())
	for _, action := range actionsBehindVault() {
		if mayBePermitted(policies, caller.PolicyRequest(action, resource, nil), facts) {
			response.Actions = append(response.Actions, string(action))
		}
	}
	return response, nil
}

// mayBePermitted reports whether the policies permit some ordinary request with these facts, and the token that it needs.
func mayBePermitted(policies *policy.Set, use policy.Request, facts map[string]any) bool {
	spec := use.Action.Spec()
	if !slices.Contains(spec.Resources, use.Resource.Type) || !policies.Reaches(use) {
		return false
	}
	asked := policy.Question{Request: use}
	asked.Loosens, asked.Destroys, asked.Context = new(false), new(false), map[string]any{}
	for _, attribute := range spec.Context {
		if value, isKnown := facts[attribute.Name]; isKnown {
			asked.Context[attribute.Name] = value
		} else if attribute.Name != policy.MovesAttribute {
			asked.Unknown = append(asked.Unknown, attribute.Name)
		}
	}
	if policies.Estimate(asked).Denies() {
		return false
	}
	return !use.NeedsToken() || !policies.EstimateToken(asked.Request).Denies()
}

func fromVaultVersion(v credential.VaultVersion) *warderv1.VaultVersion {
	return &warderv1.VaultVersion{
		Number: v.Number, CreatedAt: rpc.Timestamp(v.Created), DeletedAt: rpc.Timestamp(v.Deleted), Destroyed: v.IsDestroyed,
	}
}

func fromVaultLabels(labels map[string]string) (messages []*warderv1.VaultLabel) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		messages = append(messages, &warderv1.VaultLabel{Key: key, Value: labels[key]})
	}
	return messages
}
