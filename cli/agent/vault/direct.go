package vault

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/pages"
	"warder/internal/vaultorigin"
)

// This file has the engines for callers with sessions of their own. They keep nothing, so a node decides about each request.

// Direct makes the calls of the session in a request's context: see [client.InSession].
type Direct struct{ *client.Client }

// withToken returns a context with a token for one call.
func (d Direct) withToken(ctx context.Context, action string, resource *warderv1.Resource) (context.Context, error) {
	issued, err := d.Tokens.IssueToken(ctx, &warderv1.IssueTokenRequest{
		Grants: []*warderv1.Grant{{Actions: []string{action}, Resource: resource}}, Ttl: durationpb.New(time.Minute),
	})
	return client.WithToken(ctx, issued.GetToken()), err
}

// reveal reads linearizably, because the caller may just have written through another replica and node.
func (d Direct) reveal(ctx context.Context, fullName, path string, version uint32) (kvSecret, error) {
	namespace, name := input.SplitName(fullName, "")
	request := &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name, VaultPath: path, Version: version}
	reply, err := d.Credentials.RevealCredential(client.Linearizable(client.ForResponse(client.WithInlineToken(ctx))), request)
	if err != nil {
		return kvSecret{}, err
	}
	secret := newKVSecret(fullName, secretOf(reply))
	secret.storedAt = reply.GetCreatedAt().AsTime()
	return secret, nil
}

func (d Direct) named(ctx context.Context, fullName string, version uint32) (kvSecret, error) {
	secret, err := d.reveal(ctx, fullName, "", version)
	if isGone(err) {
		return kvSecret{}, ErrMissing
	}
	return secret, err
}

func (d Direct) at(ctx context.Context, namespace, mount, path string) (kvSecret, error) {
	refusal := ErrMissing
	for i, name := range vaultorigin.Names(mount, path) {
		name = namespace + "/" + name
		secret, err := d.reveal(ctx, name, mount+"/"+path, 0)
		switch {
		case isGone(err):
		case errors.Is(err, client.ErrPermissionDenied):
			if i == 0 || d.exists(ctx, name) { // a policy that names a missing secret does not also name its form with a suffix
				refusal = err
			}
		default:
			return secret, err
		}
	}
	return kvSecret{}, refusal
}

func (d Direct) exists(ctx context.Context, fullName string) bool {
	_, err := d.describe(ctx, fullName)
	return err == nil
}

func (d Direct) describe(ctx context.Context, fullName string) (*warderv1.Credential, error) {
	namespace, name := input.SplitName(fullName, "")
	ctx, err := d.withToken(ctx, "credential.read", &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name})
	if err != nil {
		return nil, err
	}
	reply, err := d.Credentials.GetCredential(client.Linearizable(ctx), &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
	return reply.GetCredential(), err
}

func (d Direct) keys(ctx context.Context, namespace, mount, folder string) ([]string, error) {
	ctx, err := d.withToken(ctx, "credential.read", &warderv1.Resource{Type: "namespace", Namespace: namespace})
	if err != nil {
		return nil, err
	}
	request := &warderv1.ListVaultFolderRequest{Namespace: namespace, Mount: mount, Folder: folder}
	reply, err := pages.FetchAll(client.Linearizable(ctx), d.Credentials.ListVaultFolder, request)
	return reply.GetKeys(), err
}

func (Direct) created(_ context.Context, s kvSecret) time.Time { return s.storedAt }

// Encrypt implements [Encrypter].
func (d Direct) Encrypt(ctx context.Context, request *warderv1.EncryptRequest) (*warderv1.EncryptResponse, error) {
	return useKey(ctx, d, "key.encrypt", d.Encryption.Encrypt, request)
}

// Decrypt implements [Encrypter].
func (d Direct) Decrypt(ctx context.Context, request *warderv1.DecryptRequest) (*warderv1.DecryptResponse, error) {
	return useKey(ctx, d, "key.decrypt", d.Encryption.Decrypt, request)
}

// Rewrap implements [Encrypter].
func (d Direct) Rewrap(ctx context.Context, request *warderv1.RewrapRequest) (*warderv1.RewrapResponse, error) {
	return useKey(ctx, d, "key.rewrap", d.Encryption.Rewrap, request)
}

// GetKey implements [KeyService].
func (d Direct) GetKey(ctx context.Context, request *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error) {
	return useKey(ctx, d, "key.read", d.Keys.GetKey, request)
}

// SignWithKey implements [KeyService].
func (d Direct) SignWithKey(ctx context.Context, request *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error) {
	return useKey(ctx, d, "key.sign", d.Keys.SignWithKey, request)
}

func useKey[Request keyRequest, Reply any](
	ctx context.Context, d Direct, action string, call func(context.Context, Request) (Reply, error), request Request,
) (none Reply, _ error) {
	ctx, err := d.withToken(ctx, action, &warderv1.Resource{Type: "key", Namespace: request.GetNamespace(), Name: request.GetName()})
	if err != nil {
		return none, err
	}
	return call(ctx, request)
}

// MountAll adds the engines of a configuration to a server.
func (d Direct) MountAll(server *Server, engines Engines) error {
	for mount, engine := range engines.KV {
		engine.direct = &d
		if err := server.Mount(mount, engine); err != nil {
			return err
		}
	}
	for mount, engine := range engines.Transit {
		engine.Cluster, engine.KeyService = d, d
		if err := server.Mount(mount, engine); err != nil {
			return err
		}
	}
	return server.mountDatabases(databases{users: d.Client, secret: d.login, roles: engines.Databases})
}

func (d Direct) login(ctx context.Context, fullName string) (client.TaggedSecret, error) {
	secret, err := d.named(ctx, fullName, 0)
	return client.TaggedSecret{Secret: secret.Secret, StoredAt: secret.storedAt}, err
}
