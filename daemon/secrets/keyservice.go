package secrets

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/encryption"
	"warder/daemon/secrets/signingkey"
	"warder/hsm"
	"warder/internal/signing"
)

type keyService struct {
	keys       *signingkey.Keys
	encrypting *encryption.Service
	lister     *rpc.Lister
}

// NewKeyService returns warder.v1.KeyService.
func NewKeyService(keys *signingkey.Keys, encrypting *encryption.Service) *rpc.Service {
	s := keyService{keys, encrypting, rpc.NewLister()}
	return rpc.NewService[warderv1connect.KeyServiceHandler](warderv1connect.RegisterKeyServiceHandler, s, rpc.Rows{
		"CreateKey": {
			Action: policy.KeyCreate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: createKeyTarget,
			Judge: judgeNewKey, JudgedFields: 11, Asks: access.Asks{access.Shows: {policy.IdentityRead}},
		},
		"ListKeys": {
			Action: policy.KeyRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.KeyRead}},
		},
		"GetKey": {
			Action: policy.KeyRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: rpc.TargetByName(policy.Key),
		},
		"RotateKey": {
			Action: policy.KeyRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.storedKeyTarget,
			Judge: access.Neutral, JudgedFields: 2,
		},
		"ConfirmKey": {
			Action: policy.KeyCreate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.storedKeyTarget,
			Judge: access.Loosens("trusts a key that an intruder may have made"), JudgedFields: 3,
		},
		"SignWithKey": {Action: policy.KeySign, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.signingTarget},
		"DestroyKeyVersion": {
			Action: policy.KeyDestroy, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Key),
			Judge: s.judgeDestruction, JudgedFields: 3,
		},
	}).WithFastPaths(rpc.NewFastPath("SignWithKey", s.SignWithKey))
}

func (s keyService) CreateKey(ctx context.Context, request *warderv1.CreateKeyRequest) (*warderv1.CreateKeyResponse, error) {
	defer clear(request.GetPrivateKey())
	at, spec := rpc.AuthorizedResource(ctx), rpc.AuthorizedObject[signingkey.Spec](ctx)
	key, err := s.keys.Import(ctx, at.Namespace, at.Name, spec, request.GetPrivateKey())
	_, registered := rpc.PipelineOf(ctx).Registry.Lookup(spec.Owner)
	mayKnow := rpc.Permits(ctx, policy.IdentityRead, policy.Resource{Type: policy.Namespace, Namespace: at.Namespace})
	return &warderv1.CreateKeyResponse{Key: fromKey(key), OwnerUnknown: mayKnow && !registered}, err
}

func (s keyService) ListKeys(ctx context.Context, request *warderv1.ListKeysRequest) (*warderv1.ListKeysResponse, error) {
	namespace := rpc.AuthorizedResource(ctx).Namespace
	names, next, err := s.lister.Page(namespace.String(), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) {
		all, err := s.keys.List(ctx, namespace)
		return rpc.ConvertAll(all, func(k signingkey.Key) string { return k.Name.String() }), err
	})
	if err != nil {
		return nil, err
	}
	response, size := &warderv1.ListKeysResponse{NextPageToken: next}, 0
	for i, name := range names {
		key, err := s.keys.Get(ctx, namespace, identity.MustName(name))
		if err != nil {
			return nil, err
		}
		message := fromKey(key)
		if size += proto.Size(message); size > maxPageBytes && i > 0 { // each version of an ML-DSA key has up to 2.6 KB
			response.NextPageToken = s.lister.TokenAfter(names[i-1])
			break
		}
		response.Keys = append(response.Keys, message)
	}
	if request.GetPageToken() == "" && request.GetWithOtherNamespaces() {
		response.OtherNamespaces, err = rpc.OtherNamespaces(ctx, policy.KeyRead, s.keys.Namespaces)
	}
	return response, err
}

func (s keyService) GetKey(ctx context.Context, _ *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.Get(ctx, at.Namespace, at.Name)
	message := fromKey(key)
	if err == nil {
		err = s.addUses(ctx, key, message)
	}
	for _, version := range allVersions(message) {
		if err == nil && key.Spec.Purpose == signingkey.PurposeFirmware {
			version.CertificatePem, err = s.keys.Certificate(ctx, key, version.GetNumber())
		} else if err == nil && key.Spec.Purpose == signingkey.PurposeEncryption {
			version.Encryptions, err = s.encrypting.Reported(ctx, key, version.GetNumber())
		}
	}
	return &warderv1.GetKeyResponse{Key: message}, err
}

func (s keyService) RotateKey(ctx context.Context, _ *warderv1.RotateKeyRequest) (*warderv1.RotateKeyResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.Rotate(ctx, at.Namespace, at.Name)
	return &warderv1.RotateKeyResponse{Key: fromKey(key)}, err
}

func (s keyService) ConfirmKey(ctx context.Context, request *warderv1.ConfirmKeyRequest) (*warderv1.ConfirmKeyResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.Confirm(ctx, at.Namespace, at.Name, request.GetVersion())
	return &warderv1.ConfirmKeyResponse{Key: fromKey(key)}, err
}

func (s keyService) SignWithKey(ctx context.Context, request *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error) {
	algorithm, err := KeyAlgorithms.Parse(request.GetAlgorithm())
	if err != nil {
		return nil, err
	}
	record := &signingkey.Signed{Level: signingkey.LevelDigest, Signer: rpc.CallerOf(ctx).Principal, Approval: rpc.GrantOf(ctx).Approval()}
	key := rpc.AuthorizedObject[signingkey.Key](ctx)
	if request.GetMu() != nil && key.Spec.Algorithm == algorithm && !key.Spec.Scheme().IsMLDSA() {
		return nil, fmt.Errorf("%w: only an ML-DSA key signs a mu", signingkey.ErrInput)
	}
	signature, err := s.keys.SignAndRecord(ctx, key, algorithm, signingInput(key, request), record, nil)
	if err != nil {
		return nil, err
	}
	return &warderv1.SignWithKeyResponse{
		Signature: signature.Bytes, Algorithm: KeyAlgorithms.Wire(signature.Algorithm),
		Version: signature.Version, Custody: KeyCustodies.Wire(signature.Custody), Warnings: key.Warnings(),
	}, nil
}

func (s keyService) DestroyKeyVersion(ctx context.Context, request *warderv1.DestroyKeyVersionRequest) (*warderv1.DestroyKeyVersionResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.Destroy(ctx, at.Namespace, at.Name, request.GetVersion())
	return &warderv1.DestroyKeyVersionResponse{Key: fromKey(key)}, err
}

// allVersions returns the confirmed and the unconfirmed versions, in the order of [signingkey.Key.Versions].
func allVersions(key *warderv1.Key) []*warderv1.KeyVersion {
	all := slices.Concat(key.GetVersions(), key.GetUnconfirmedVersions())
	slices.SortFunc(all, func(a, b *warderv1.KeyVersion) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) })
	return all
}

func fromKey(key signingkey.Key) *warderv1.Key {
	message := &warderv1.Key{
		Namespace: key.Namespace.String(), Name: key.Name.String(), Revision: key.Revision,
		Algorithm: KeyAlgorithms.Wire(key.Spec.Algorithm), Custody: KeyCustodies.Wire(key.Spec.Custody),
		Purpose: KeyPurposes.Wire(key.Spec.Purpose), Owner: rpc.FromPrincipal(key.Spec.Owner),
		OwnerEnforced: key.Spec.OwnerEnforced, Published: key.Spec.Published,
	}
	if key.Spec.Purpose == signingkey.PurposeEncryption { // the maps lack these values, so that no request for a signing key can have them
		message.Algorithm, message.Purpose = warderv1.KeyAlgorithm_KEY_ALGORITHM_AES_256_GCM, warderv1.KeyPurpose_KEY_PURPOSE_ENCRYPTION
		message.Owner, message.MinVersion = nil, key.Spec.MinVersion
	}
	if active, ok := key.Active(); ok {
		message.ActiveVersion = active.Number
	}
	for i, version := range key.Versions {
		if i == 0 {
			message.CreatedAt = rpc.Timestamp(version.Created)
		}
		list := &message.Versions
		if version.IsUnconfirmed {
			list = &message.UnconfirmedVersions // clients trust the public keys in the other list
		}
		*list = append(*list, &warderv1.KeyVersion{
			Number: version.Number, State: versionStates.Wire(version.State), PublicKey: version.Public,
			CreatedAt: rpc.Timestamp(version.Created), RetiredAt: rpc.Timestamp(version.Retired), Imported: version.Imported,
		})
	}
	return message
}

func createKeyTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CreateKeyRequest)
	resource, err := rpc.NamedResource(policy.Key, request)
	if err != nil {
		return access.Target{}, err
	}
	spec, err := ToKeySpec(request)
	if err == nil {
		spec.Owner, err = rpc.ToPrincipal(request.GetOwner())
	}
	if err == nil {
		spec.Purpose, err = KeyPurposes.Parse(request.GetPurpose())
	}
	spec.OwnerEnforced = !request.GetShared()
	return access.Target{Resource: resource, Object: spec, Context: keyPolicyContext(spec, caller)}, err
}

func keyPolicyContext(spec signingkey.Spec, caller access.Caller) map[string]any {
	attributes := map[string]any{"purpose": string(spec.Purpose), "custody": string(spec.Custody), "algorithm": string(spec.Algorithm)}
	if spec.Purpose != signingkey.PurposeEncryption {
		attributes["owner"], attributes["by_owner"] = spec.Owner.Kind.String()+":"+spec.Owner.Name.String(), spec.Owner == caller.Principal
	}
	return attributes
}

func (s keyService) storedKeyTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	return KeyTarget(ctx, s.keys, caller, message)
}

// KeyTarget returns the authorization target of an existing key, whose Object is the key. Policies can test the key's properties.
func KeyTarget(ctx context.Context, keys *signingkey.Keys, caller access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Key, message)
	if err != nil {
		return access.Target{}, err
	}
	key, err := keys.Get(ctx, resource.Namespace, resource.Name)
	if err != nil {
		return access.Target{Resource: resource}, fmt.Errorf("key %s/%s: %w", resource.Namespace, resource.Name, err)
	}
	if request, ok := message.(interface{ GetKeyVersion() uint32 }); ok {
		key.Chosen = request.GetKeyVersion()
	}
	if request, ok := message.(interface{ GetRefuseToGuessVersion() bool }); ok {
		key.MustChoose = request.GetRefuseToGuessVersion()
	}
	return access.Target{Resource: resource, Object: key, Context: keyPolicyContext(key.Spec, caller)}, nil
}

func (s keyService) signingTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := s.storedKeyTarget(ctx, caller, message)
	if err == nil {
		AddSigning(&target, signingkey.LevelDigest)
		key := target.Object.(signingkey.Key)
		target.Notes[verify.NoteDigest] = key.Digest(signingInput(key, message.(*warderv1.SignWithKeyRequest)))
	}
	return target, err
}

// AddSigning adds to the result of [KeyTarget] the level and the version that signs, and enforces the key's owner.
func AddSigning(target *access.Target, level signingkey.Level) {
	key := target.Object.(signingkey.Key)
	target.Context["level"], target.Notes = string(level), map[string]string{}
	version, unusable := key.Signing()
	target.Check = func(caller access.Caller) error {
		if err := key.Spec.CheckSigner(caller.Principal); err != nil {
			return err
		}
		return unusable
	}
	if unusable == nil {
		target.Notes[verify.NoteKeyVersion] = fmt.Sprint(version.Number)
	}
}

// signingInput returns the input for [signingkey.Keys.Sign].
func signingInput(key signingkey.Key, request *warderv1.SignWithKeyRequest) []byte {
	if request.GetMessage() == nil || !key.Spec.Scheme().IsMLDSA() {
		return slices.Concat(request.GetDigest(), request.GetMessage(), request.GetMu()) // the request has one of them
	}
	version, _ := key.Signing() // Sign reports that error
	mu, err := signing.NewMu(version.Public)
	if err != nil {
		return nil
	}
	_, _ = mu.Write(request.GetMessage()) // never fails
	return mu.Sum()
}

// KeyAlgorithms maps the algorithms of the API to those of an HSM.
var KeyAlgorithms = rpc.Enum[warderv1.KeyAlgorithm, hsm.SigningAlgorithm]{
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256:     hsm.ECDSAP256SHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519:               hsm.Ed25519,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P384_SHA384:     hsm.ECDSAP384SHA384,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_2048_PKCS1_SHA256: hsm.RSA2048PKCS1SHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_3072_PKCS1_SHA256: hsm.RSA3072PKCS1SHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_4096_PKCS1_SHA256: hsm.RSA4096PKCS1SHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_2048_PSS_SHA256:   hsm.RSA2048PSSSHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_3072_PSS_SHA256:   hsm.RSA3072PSSSHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_4096_PSS_SHA256:   hsm.RSA4096PSSSHA256,
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ML_DSA_44:             "ml-dsa-44",
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ML_DSA_65:             "ml-dsa-65",
	warderv1.KeyAlgorithm_KEY_ALGORITHM_ML_DSA_87:             "ml-dsa-87",
}

// KeyCustodies maps the custody levels of the API to the stored ones.
var KeyCustodies = rpc.Enum[warderv1.KeyCustody, signingkey.Custody]{
	warderv1.KeyCustody_KEY_CUSTODY_HSM:    signingkey.CustodyHSM,
	warderv1.KeyCustody_KEY_CUSTODY_SEALED: signingkey.CustodySealed,
}

// KeyPurposes maps the purposes of the API to the stored ones.
var KeyPurposes = rpc.Enum[warderv1.KeyPurpose, signingkey.Purpose]{
	warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY: signingkey.PurposeTelemetry,
	warderv1.KeyPurpose_KEY_PURPOSE_FIRMWARE:  signingkey.PurposeFirmware,
	warderv1.KeyPurpose_KEY_PURPOSE_ORDER:     signingkey.PurposeOrder,
}

// ToKeySpec converts the properties of a key. The result has no owner.
func ToKeySpec(request interface {
	GetAlgorithm() warderv1.KeyAlgorithm
	GetCustody() warderv1.KeyCustody
}) (signingkey.Spec, error) {
	algorithm, err := KeyAlgorithms.Parse(request.GetAlgorithm())
	if err != nil {
		return signingkey.Spec{}, err
	}
	custody, err := KeyCustodies.Parse(request.GetCustody())
	return signingkey.Spec{Algorithm: algorithm, Custody: custody}, err
}
