package rpc

import (
	"context"
	"fmt"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/devices/device"
)

type keyService struct {
	keys     *device.Keys
	listings *listings
}

// NewKeyService returns warder.v1.KeyService.
func NewKeyService(keys *device.Keys) *Service {
	s := keyService{keys, newListings()}
	return NewService[warderv1connect.KeyServiceHandler](warderv1connect.NewKeyServiceHandler, s, Rows{
		"CreateKey":         {Action: policy.KeyCreate, Callers: registered, Limit: write, Resolve: createKeyTarget},
		"ListKeys":          {Action: policy.KeyRead, Callers: registered, Limit: read, NeedsToken: true, Resolve: NamespaceTarget},
		"GetKey":            {Action: policy.KeyRead, Callers: registered, Limit: read, NeedsToken: true, Resolve: TargetByName(policy.Key)},
		"RotateKey":         {Action: policy.KeyRotate, Callers: registered, Limit: write, Resolve: s.storedKeyTarget},
		"SignWithKey":       {Action: policy.KeySign, Callers: registered, Limit: read, NeedsToken: true, Resolve: s.signingTarget},
		"DestroyKeyVersion": {Action: policy.KeyDestroy, Callers: registered, Limit: write, Resolve: TargetByName(policy.Key)},
	}).withFastPaths(newFastPath("SignWithKey", s.SignWithKey))
}

func (s keyService) CreateKey(ctx context.Context, request *warderv1.CreateKeyRequest) (*warderv1.CreateKeyResponse, error) {
	defer clear(request.GetPrivateKey())
	at, spec := AuthorizedResource(ctx), AuthorizedObject[device.Spec](ctx)
	key, err := s.keys.Import(ctx, at.Namespace, at.Name, spec, request.GetPrivateKey())
	_, registered := pipelineOf(ctx).Registry.Lookup(spec.Owner)
	mayKnow := Permits(ctx, policy.IdentityRead, policy.Resource{Type: policy.Namespace, Namespace: at.Namespace})
	return &warderv1.CreateKeyResponse{Key: fromKey(key), OwnerUnknown: mayKnow && !registered}, err
}

func (s keyService) ListKeys(ctx context.Context, request *warderv1.ListKeysRequest) (*warderv1.ListKeysResponse, error) {
	namespace := AuthorizedResource(ctx).Namespace
	names, more, err := s.listings.page(namespace.String(), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) {
		all, err := s.keys.List(ctx, namespace)
		return convertAll(all, func(k device.Key) string { return k.Name.String() }), err
	})
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListKeysResponse{NextPageToken: s.listings.token(names, more)}
	for _, name := range names {
		key, err := s.keys.Get(ctx, namespace, identity.MustName(name))
		if err != nil {
			return nil, err
		}
		response.Keys = append(response.Keys, fromKey(key))
	}
	return response, nil
}

func (s keyService) GetKey(ctx context.Context, _ *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error) {
	at := AuthorizedResource(ctx)
	key, err := s.keys.Get(ctx, at.Namespace, at.Name)
	message := fromKey(key)
	for _, version := range message.GetVersions() {
		if err == nil && key.Spec.Purpose == device.PurposeFirmware {
			version.CertificatePem, err = s.keys.Certificate(ctx, key, version.GetNumber())
		}
	}
	return &warderv1.GetKeyResponse{Key: message}, err
}

func (s keyService) RotateKey(ctx context.Context, _ *warderv1.RotateKeyRequest) (*warderv1.RotateKeyResponse, error) {
	at := AuthorizedResource(ctx)
	key, err := s.keys.Rotate(ctx, at.Namespace, at.Name)
	return &warderv1.RotateKeyResponse{Key: fromKey(key)}, err
}

func (s keyService) SignWithKey(ctx context.Context, request *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error) {
	algorithm, err := toDomain(algorithmPairs, request.GetAlgorithm())
	if err != nil {
		return nil, err
	}
	record := &device.Signed{Level: device.LevelDigest, Signer: CallerOf(ctx).Principal, Approval: ApprovalOf(ctx)}
	signature, err := s.keys.SignAndRecord(ctx, AuthorizedObject[device.Key](ctx), algorithm, signingInput(request), record, nil)
	if err != nil {
		return nil, err
	}
	return &warderv1.SignWithKeyResponse{
		Signature: signature.Bytes, Algorithm: toWire(algorithmPairs, signature.Algorithm),
		Version: signature.Version, Custody: toWire(keyCustodyPairs, signature.Custody),
	}, nil
}

func (s keyService) DestroyKeyVersion(ctx context.Context, request *warderv1.DestroyKeyVersionRequest) (*warderv1.DestroyKeyVersionResponse, error) {
	at := AuthorizedResource(ctx)
	key, err := s.keys.Destroy(ctx, at.Namespace, at.Name, request.GetVersion())
	return &warderv1.DestroyKeyVersionResponse{Key: fromKey(key)}, err
}

func fromKey(key device.Key) *warderv1.Key {
	message := &warderv1.Key{
		Namespace: key.Namespace.String(), Name: key.Name.String(), Revision: key.Revision,
		Algorithm: toWire(algorithmPairs, key.Spec.Algorithm), Custody: toWire(keyCustodyPairs, key.Spec.Custody),
		Purpose: toWire(keyPurposePairs, key.Spec.Purpose), Owner: FromPrincipal(key.Spec.Owner),
		OwnerEnforced: key.Spec.OwnerEnforced, Published: key.Spec.Published,
	}
	if active, ok := key.Active(); ok {
		message.ActiveVersion = active.Number
	}
	for i, version := range key.Versions {
		if i == 0 {
			message.CreatedAt = Timestamp(version.Created)
		}
		message.Versions = append(message.Versions, &warderv1.KeyVersion{
			Number: version.Number, State: toWire(versionStatePairs, version.State), PublicKey: version.Public,
			CreatedAt: Timestamp(version.Created), RetiredAt: Timestamp(version.Retired), Imported: version.Imported,
		})
	}
	return message
}

func createKeyTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CreateKeyRequest)
	resource, err := namedResource(policy.Key, request)
	if err != nil {
		return access.Target{}, err
	}
	spec, err := ToKeySpec(request)
	if err == nil {
		spec.Owner, err = ToPrincipal(request.GetOwner())
	}
	if err == nil {
		spec.Purpose, err = ToPurpose(request.GetPurpose())
	}
	spec.OwnerEnforced = !request.GetShared()
	return access.Target{Resource: resource, Object: spec, Context: keyPolicyContext(spec, caller)}, err
}

func keyPolicyContext(spec device.Spec, caller access.Caller) map[string]any {
	return map[string]any{
		"purpose": string(spec.Purpose), "custody": string(spec.Custody), "algorithm": string(spec.Algorithm),
		"owner": spec.Owner.Kind.String() + ":" + spec.Owner.Name.String(), "by_owner": spec.Owner == caller.Principal,
	}
}

func (s keyService) storedKeyTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	return KeyTarget(ctx, s.keys, caller, message)
}

// KeyTarget returns the authorization target of an existing key, whose Object is the key. Policies can test the key's properties.
func KeyTarget(ctx context.Context, keys *device.Keys, caller access.Caller, message any) (access.Target, error) {
	resource, err := namedResource(policy.Key, message.(namedMessage))
	if err != nil {
		return access.Target{}, err
	}
	key, err := keys.Get(ctx, resource.Namespace, resource.Name)
	if err != nil {
		return access.Target{Resource: resource}, fmt.Errorf("key %s/%s: %w", resource.Namespace, resource.Name, err)
	}
	return access.Target{Resource: resource, Object: key, Context: keyPolicyContext(key.Spec, caller)}, nil
}

func (s keyService) signingTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := s.storedKeyTarget(ctx, caller, message)
	if err == nil {
		AddSigning(&target, device.LevelDigest)
		target.Notes[verify.NoteDigest] = target.Object.(device.Key).Digest(signingInput(message.(*warderv1.SignWithKeyRequest)))
	}
	return target, err
}

// AddSigning adds to the result of [KeyTarget] the level and the version that signs, and enforces the key's owner.
func AddSigning(target *access.Target, level device.Level) {
	key := target.Object.(device.Key)
	target.Context["level"], target.Notes = string(level), map[string]string{}
	target.Check = func(caller access.Caller) error { return key.Spec.CheckSigner(caller.Principal) }
	if version, ok := key.Active(); ok {
		target.Notes[verify.NoteKeyVersion] = fmt.Sprint(version.Number)
	}
}

func signingInput(request *warderv1.SignWithKeyRequest) []byte {
	if digest := request.GetDigest(); digest != nil {
		return digest
	}
	return request.GetMessage()
}
