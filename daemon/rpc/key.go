package rpc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/access"
	"warder/daemon/device"
	"warder/daemon/identity"
	"warder/daemon/policy"
	"warder/hsm"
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

func (s keyService) CreateKey(ctx context.Context, _ *warderv1.CreateKeyRequest) (*warderv1.CreateKeyResponse, error) {
	at := AuthorizedResource(ctx)
	key, err := s.keys.Create(ctx, at.Namespace, at.Name, AuthorizedObject[device.Spec](ctx))
	return &warderv1.CreateKeyResponse{Key: fromKey(key)}, err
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
	return &warderv1.GetKeyResponse{Key: fromKey(key)}, err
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
	signature, err := s.keys.Sign(ctx, AuthorizedObject[device.Key](ctx), algorithm, signingInput(request))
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
			CreatedAt: Timestamp(version.Created), RetiredAt: Timestamp(version.Retired),
		})
	}
	return message
}

func createKeyTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CreateKeyRequest)
	resource, err := namedResource(policy.Key, request)
	if err != nil {
		return access.Target{}, err
	}
	owner, err := ToPrincipal(request.GetOwner())
	if err != nil {
		return access.Target{}, err
	}
	spec, err := toKeySpec(request, owner)
	return access.Target{Resource: resource, Object: spec, Context: keyPolicyContext(spec)}, err
}

func keyPolicyContext(spec device.Spec) map[string]any {
	return map[string]any{"purpose": string(spec.Purpose), "custody": string(spec.Custody), "algorithm": string(spec.Algorithm)}
}

// storedKeyTarget returns the authorization target of an existing key. It loads the key, because policies can test its purpose, custody and algorithm.
func (s keyService) storedKeyTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := namedResource(policy.Key, message.(namedMessage))
	if err != nil {
		return access.Target{}, err
	}
	key, err := s.keys.Get(ctx, resource.Namespace, resource.Name)
	if err != nil {
		return access.Target{Resource: resource}, fmt.Errorf("key %s/%s: %w", resource.Namespace, resource.Name, err)
	}
	return access.Target{Resource: resource, Object: key, Context: keyPolicyContext(key.Spec)}, nil
}

// signingTarget adds to a key's target what will be signed, and with which version.
func (s keyService) signingTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := s.storedKeyTarget(ctx, caller, message)
	if err != nil {
		return target, err
	}
	request, key := message.(*warderv1.SignWithKeyRequest), target.Object.(device.Key)
	digest := signingInput(request)
	if key.Spec.Algorithm == hsm.Ed25519 || len(digest) != sha256.Size { // the key signs a whole message, or will refuse the input
		sum := sha256.Sum256(digest)
		digest = sum[:]
	}
	target.Notes = map[string]string{verify.NoteDigest: hex.EncodeToString(digest)}
	if version, ok := key.Active(); ok {
		target.Notes[verify.NoteKeyVersion] = fmt.Sprint(version.Number)
	}
	return target, nil
}

func signingInput(request *warderv1.SignWithKeyRequest) []byte {
	if digest := request.GetDigest(); digest != nil {
		return digest
	}
	return request.GetMessage()
}
