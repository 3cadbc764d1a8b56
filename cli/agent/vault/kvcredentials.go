package vault

import (
	"context"
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/host"
	"warder/cli/internal/input"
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

func (k kvCredentials) Reveal(ctx context.Context, fullName string, version uint32) (client.Secret, error) {
	namespace, name := input.SplitName(fullName, "")
	c, err := k.cluster.DialFor("credential.reveal", &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name})
	if err != nil {
		return client.Secret{}, err
	}
	defer c.Close()
	request := &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name, Version: version}
	reply, err := c.Credentials.RevealCredential(client.Linearizable(client.ForResponse(ctx)), request)
	return secretOf(reply), err
}

func secretOf(reply *warderv1.RevealCredentialResponse) client.Secret {
	secret := client.Secret{Version: reply.GetVersion(), Fields: map[string]string{}}
	for _, field := range reply.GetFields() {
		secret.Fields[field.GetName()] = string(field.GetValue())
	}
	return secret
}

func (k kvCredentials) Describe(ctx context.Context, fullName string) (*warderv1.Credential, error) {
	namespace, name := input.SplitName(fullName, "")
	c, err := k.cluster.DialFor("credential.read", &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reply, err := c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
	return reply.GetCredential(), err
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
