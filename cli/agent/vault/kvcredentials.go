package vault

import (
	"context"
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/host"
	"warder/cli/internal/pages"
)

// kvCredentials implements [Credentials].
type kvCredentials struct {
	*client.SecretStore
	cluster *host.Cluster
}

func (k kvCredentials) RevealAt(ctx context.Context, fullName, path string) (client.Secret, error) {
	ctx = client.ForResponse(ctx)
	secret, err := k.cluster.ReadCredentialAt(client.Linearizable(ctx), fullName, path)
	if errors.Is(err, client.ErrInvalidArgument) { // the path may be too long
		return k.cluster.ReadCredential(client.Linearizable(ctx), fullName)
	}
	return secret, err
}

func (k kvCredentials) RevealVersion(
	ctx context.Context, request *warderv1.RevealCredentialRequest,
) (*warderv1.RevealCredentialResponse, error) {
	c, err := k.cluster.DialFor("credential.reveal", credentialResource(request.GetNamespace()+"/"+request.GetName()))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Credentials.RevealCredential(client.Linearizable(client.ForResponse(ctx)), request)
}

func (k kvCredentials) DescribeVersions(
	ctx context.Context, request *warderv1.GetVaultSecretRequest,
) (*warderv1.GetVaultSecretResponse, error) {
	c, err := k.cluster.DialFor("credential.read", credentialResource(request.GetNamespace()+"/"+request.GetName()))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return Direct{c.Client}.vaultSecrets().GetVaultSecret(client.Linearizable(ctx), request)
}

func (k kvCredentials) Exists(ctx context.Context, fullName string) bool {
	secret := credentialResource(fullName)
	c, err := k.cluster.DialFor("credential.read", secret)
	if err != nil {
		return false
	}
	defer c.Close()
	_, err = c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: secret.GetNamespace(), Name: secret.GetName()})
	return err == nil
}

func (k kvCredentials) List(ctx context.Context, namespace, mount, folder string) ([]string, error) {
	c, err := k.cluster.DialFor("credential.read", &warderv1.Resource{Type: "namespace", Namespace: namespace})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	request := &warderv1.ListVaultFolderRequest{Namespace: namespace, Mount: mount, Folder: folder}
	reply, err := pages.FetchAll(ctx, c.Credentials.ListVaultFolder, request)
	return reply.GetKeys(), err
}

// checkNamespace returns an error unless the agent can list a namespace, and finds a credential there.
func (k kvCredentials) checkNamespace(ctx context.Context, namespace string) error {
	c, err := k.cluster.DialFor("credential.read", &warderv1.Resource{Type: "namespace", Namespace: namespace})
	if err != nil {
		return err
	}
	defer c.Close()
	reply, err := c.Credentials.ListCredentials(ctx, &warderv1.ListCredentialsRequest{Namespace: namespace, PageSize: 1})
	if err == nil && len(reply.GetCredentials()) == 0 {
		return errEmptyNamespace
	}
	return err
}
