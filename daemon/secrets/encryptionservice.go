package secrets

import (
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/encryption"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
)

const (
	maxEncryptionRequest = 3 << 19 // bytes; the ciphertext of 1 MiB fits, with its associated data
	dataKeySize          = 32
)

type encryptionService struct {
	keys       *signingkey.Keys
	encrypting *encryption.Service
	clock      func() time.Time
}

// encryptionParts serves warder.v1.EncryptionService, and counts the uses of its keys.
func encryptionParts(n *feature.Node, keys *signingkey.Keys, encrypting *encryption.Service) feature.Parts {
	s := encryptionService{keys, encrypting, n.Clock}
	use := func(action policy.Action, resolve rpc.TargetResolver) access.Operation {
		return access.Operation{Action: action, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: resolve}
	}
	storedKey := func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		return KeyTarget(ctx, keys, caller, message)
	}
	rewrap := use(policy.KeyRewrap, ciphertextTarget)
	rewrap.Limit = ratelimit.Write // it waits for the leader
	service := rpc.NewService[warderv1connect.EncryptionServiceHandler](warderv1connect.RegisterEncryptionServiceHandler, s, rpc.Rows{
		"CreateEncryptionKey": {
			Action: policy.KeyCreate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.createTarget,
			Judge: judgeNewKey, JudgedFields: 5, Asks: access.Asks{access.MayNeed: {policy.KeyRotate}},
		},
		"SetMinKeyVersion": {
			Action: policy.KeyRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: storedKey,
			Judge: s.judgeMinVersion, JudgedFields: 3,
		},
		"Encrypt":         use(policy.KeyEncrypt, rpc.TargetByName(policy.Key)),
		"GenerateDataKey": use(policy.KeyEncrypt, rpc.TargetByName(policy.Key)),
		"Decrypt":         use(policy.KeyDecrypt, ciphertextTarget),
		"Rewrap":          rewrap,
	}).WithLargeRequests(maxEncryptionRequest, "Encrypt", "Decrypt", "Rewrap").
		WithFastPaths(rpc.NewFastPath("Encrypt", s.Encrypt), rpc.NewFastPath("Decrypt", s.Decrypt), rpc.NewFastPath("GenerateDataKey", s.GenerateDataKey))
	return feature.Parts{
		Name: "encryption", Services: []*rpc.Service{service}, Loops: []func(context.Context) error{encrypting.Run}, Seal: encrypting.ClearCache,
		Jobs: []feature.Job{
			{Every: 10 * time.Second, When: n.Current, Run: encrypting.Report},
			{Every: 10 * time.Second, When: n.Current, Run: keys.StoreUses},
		},
	}
}

// createTarget treats an import into an existing key as a rotation. Its Object reports whether the key exists.
func (s encryptionService) createTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Key, message)
	target := access.Target{Resource: resource, Context: keyPolicyContext(signingkey.EncryptionSpec, caller), Object: false}
	if err != nil || len(message.(*warderv1.CreateEncryptionKeyRequest).GetVersions()) == 0 {
		return target, err
	}
	if _, err = s.keys.Get(ctx, resource.Namespace, resource.Name); errors.Is(err, keystore.ErrNotFound) {
		return target, nil
	}
	target.Object, target.Also = true, &access.Permission{Action: policy.KeyRotate, Resource: resource, Context: target.Context}
	return target, err
}

func (s encryptionService) CreateEncryptionKey(ctx context.Context, request *warderv1.CreateEncryptionKeyRequest) (*warderv1.CreateEncryptionKeyResponse, error) {
	var versions []signingkey.ImportedVersion
	for _, version := range request.GetVersions() {
		defer clear(version.GetKey())
		versions = append(versions, signingkey.ImportedVersion{Number: version.GetNumber(), Material: keystore.NewSecret(version.GetKey())})
	}
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.CreateForEncryption(ctx, at.Namespace, at.Name, versions, rpc.AuthorizedObject[bool](ctx))
	return &warderv1.CreateEncryptionKeyResponse{Key: fromKey(key)}, err
}

func (s encryptionService) SetMinKeyVersion(ctx context.Context, request *warderv1.SetMinKeyVersionRequest) (*warderv1.SetMinKeyVersionResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.SetMinVersion(ctx, at.Namespace, at.Name, request.GetMinVersion())
	return &warderv1.SetMinKeyVersionResponse{Key: fromKey(key)}, err
}

func (s encryptionService) Encrypt(ctx context.Context, request *warderv1.EncryptRequest) (*warderv1.EncryptResponse, error) {
	defer clear(request.GetPlaintext())
	at := rpc.AuthorizedResource(ctx)
	version := encryption.VersionRef{Namespace: at.Namespace, Name: at.Name, Number: request.GetKeyVersion()}
	ciphertext, err := s.encrypting.Encrypt(ctx, version, request.GetPlaintext(), request.GetAssociatedData())
	if err != nil {
		return nil, err
	}
	s.keys.NoteUse(useOf(ctx, signingkey.SignedOrEncrypted, ciphertext.Version), rpc.CallerOf(ctx).Principal)
	return &warderv1.EncryptResponse{Ciphertext: ciphertext.String(), KeyVersion: ciphertext.Version}, nil
}

func (s encryptionService) GenerateDataKey(ctx context.Context, request *warderv1.GenerateDataKeyRequest) (*warderv1.GenerateDataKeyResponse, error) {
	at, dataKey := rpc.AuthorizedResource(ctx), make([]byte, dataKeySize)
	_, _ = rand.Read(dataKey) // never returns an error: if it fails, crypto/rand ends the process
	ciphertext, err := s.encrypting.Encrypt(ctx, encryption.VersionRef{Namespace: at.Namespace, Name: at.Name}, dataKey, request.GetAssociatedData())
	if err != nil {
		return nil, err
	}
	s.keys.NoteUse(useOf(ctx, signingkey.SignedOrEncrypted, ciphertext.Version), rpc.CallerOf(ctx).Principal)
	return &warderv1.GenerateDataKeyResponse{Plaintext: dataKey, Ciphertext: ciphertext.String(), KeyVersion: ciphertext.Version}, nil
}

// ciphertextTarget parses a request's ciphertext into the Object. The audit log gets its version, which shows who still uses an old one.
func ciphertextTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Key, message)
	ciphertext, malformed := encryption.ParseCiphertext(message.(interface{ GetCiphertext() string }).GetCiphertext())
	target := access.Target{Resource: resource, Object: ciphertext, Check: func(access.Caller) error { return malformed }}
	if malformed == nil {
		target.Notes = map[string]string{verify.NoteKeyVersion: strconv.FormatUint(uint64(ciphertext.Version), 10)}
	}
	return target, err
}

func (s encryptionService) Decrypt(ctx context.Context, request *warderv1.DecryptRequest) (*warderv1.DecryptResponse, error) {
	at, ciphertext := rpc.AuthorizedResource(ctx), rpc.AuthorizedObject[encryption.Ciphertext](ctx)
	plaintext, err := s.encrypting.Decrypt(ctx, at.Namespace, at.Name, ciphertext, request.GetAssociatedData())
	if err != nil {
		return nil, err
	}
	s.keys.NoteDecryption(ctx, useOf(ctx, signingkey.Decrypted, ciphertext.Version), rpc.CallerOf(ctx).Principal)
	return &warderv1.DecryptResponse{Plaintext: plaintext, KeyVersion: ciphertext.Version}, nil
}

func (s encryptionService) Rewrap(ctx context.Context, request *warderv1.RewrapRequest) (*warderv1.RewrapResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	ciphertext, err := s.encrypting.Rewrap(ctx, at.Namespace, at.Name, rpc.AuthorizedObject[encryption.Ciphertext](ctx), request.GetAssociatedData())
	return &warderv1.RewrapResponse{Ciphertext: ciphertext.String(), KeyVersion: ciphertext.Version}, err
}
