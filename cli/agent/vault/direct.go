package vault

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/input"
	"warder/cli/internal/pages"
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

func (d Direct) vaultSecrets() warderv1connect.VaultSecretServiceClient {
	return client.Service(d.Client, warderv1connect.NewVaultSecretServiceClient)
}

// RevealVersion implements [Node]. It reads linearizably, because the caller may just have written through another replica and node.
func (d Direct) RevealVersion(ctx context.Context, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	return d.Credentials.RevealCredential(client.Linearizable(client.ForResponse(client.WithInlineToken(ctx))), request)
}

// DescribeVersions implements [Node].
func (d Direct) DescribeVersions(ctx context.Context, request *warderv1.GetVaultSecretRequest) (*warderv1.GetVaultSecretResponse, error) {
	ctx, err := d.withToken(ctx, "credential.read", credentialResource(request.GetNamespace()+"/"+request.GetName()))
	if err != nil {
		return nil, err
	}
	return d.vaultSecrets().GetVaultSecret(client.Linearizable(ctx), request)
}

// Exists implements [Node].
func (d Direct) Exists(ctx context.Context, fullName string) bool {
	secret := credentialResource(fullName)
	ctx, err := d.withToken(ctx, "credential.read", secret)
	if err != nil {
		return false
	}
	request := &warderv1.GetCredentialRequest{Namespace: secret.GetNamespace(), Name: secret.GetName()}
	_, err = d.Credentials.GetCredential(client.Linearizable(ctx), request)
	return err == nil
}

func (d Direct) read(ctx context.Context, at kvPath, number uint32) (kvSecret, error) {
	return readAtNode(ctx, d, at, number)
}

func (d Direct) describe(ctx context.Context, at kvPath) (*warderv1.GetVaultSecretResponse, error) {
	return describeAtNode(ctx, d, at)
}

func (d Direct) keys(ctx context.Context, namespace, mount, folder string) ([]string, error) {
	return d.List(ctx, namespace, mount, folder)
}

// List implements [Node].
func (d Direct) List(ctx context.Context, namespace, mount, folder string) ([]string, error) {
	ctx, err := d.withToken(ctx, "credential.read", &warderv1.Resource{Type: "namespace", Namespace: namespace})
	if err != nil {
		return nil, err
	}
	request := &warderv1.ListVaultFolderRequest{Namespace: namespace, Mount: mount, Folder: folder}
	reply, err := pages.FetchAll(client.Linearizable(ctx), d.Credentials.ListVaultFolder, request)
	return reply.GetKeys(), err
}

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
	server.handleCapabilities(d)
	for _, namespace := range engines.Namespaces {
		server.AddNamespace(namespace)
	}
	for mount, engine := range engines.KV {
		engine.direct, engine.writer = &d, &d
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
	if err := server.mountPKI(d.Client, engines.PKI); err != nil {
		return err
	}
	return server.mountDatabases(databases{users: d.Client, secret: d.login, roles: engines.Databases})
}

func (d Direct) login(ctx context.Context, fullName string) (client.TaggedSecret, error) {
	namespace, name := input.SplitName(fullName, "")
	reply, err := d.RevealVersion(ctx, &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name})
	if isGone(err) {
		return client.TaggedSecret{}, ErrMissing
	}
	return client.TaggedSecret{Secret: secretOf(reply), StoredAt: reply.GetCreatedAt().AsTime()}, err
}
