package secrets

import (
	"context"
	"errors"
	"fmt"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/internal/vaultorigin"
)

// This file has the part of CredentialService that knows the paths of secrets in Vault.

// VaultPathContext returns what policies see about a credential's version, or about its active one if number is 0. It is nil without a path.
func VaultPathContext(ctx context.Context, credentials *credential.Store, of policy.Resource, number uint32) (map[string]any, error) {
	path, err := credentials.VaultPath(ctx, credential.Handle{Namespace: of.Namespace, Name: of.Name}, number)
	return credential.ContextOfPath(path), err
}

// targetWithVaultPath resolves a request for the metadata of one credential. It looks up the path only if a policy reads it.
func (s credentialService) targetWithVaultPath(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	if err == nil && s.policies.Latest(ctx).ReadsVaultPath() {
		target.Context, err = VaultPathContext(ctx, s.credentials, target.Resource, 0)
	}
	return target, err
}

func vaultFolderTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.ListVaultFolderRequest)
	path := request.GetMount() + "/" + request.GetFolder()
	if !strings.HasSuffix(path, "/") {
		return access.Target{}, fmt.Errorf("%w: folder must be empty, or end with a slash", rpc.ErrField)
	}
	target, err := rpc.NamespaceTarget(ctx, caller, message)
	if !request.GetDeleted() {
		target.Context = map[string]any{policy.VaultPathAttribute: path}
	}
	return target, err
}

func (s credentialService) ListVaultFolder(ctx context.Context, request *warderv1.ListVaultFolderRequest) (*warderv1.ListVaultFolderResponse, error) {
	namespace, list := rpc.AuthorizedResource(ctx).Namespace, s.credentials.VaultFolder
	if request.GetDeleted() {
		list = s.credentials.DeletedVaultPaths
	}
	scope := fmt.Sprintf("%s %q %q %t", namespace, request.GetMount(), request.GetFolder(), request.GetDeleted())
	keys, next, err := s.lister.Page(scope, request.GetPageSize(), request.GetPageToken(), func() ([]string, error) {
		return list(ctx, namespace, request.GetMount(), request.GetFolder())
	})
	return &warderv1.ListVaultFolderResponse{Keys: keys, NextPageToken: next}, err
}

// describePath returns the path of the request's secret, and how its caller may learn of it.
func (s credentialService) describePath(ctx context.Context) (path, text string, _ error) {
	path, err := s.credentials.VaultPath(ctx, AuthorizedCredential(ctx), 0)
	switch {
	case path == "":
		return path, "no Vault path", err
	case !rpc.Permits(ctx, policy.CredentialRead, rpc.AuthorizedResource(ctx)):
		return path, "a Vault path of its own", err
	}
	return path, fmt.Sprintf("the Vault path %q", path), err
}

// explainTakenName replaces the advice to rotate if the name belongs to another path. That path's readers would get the new value.
func (s credentialService) explainTakenName(ctx context.Context, wanted vaultorigin.Origin, cause error) error {
	if !errors.Is(cause, credential.ErrExists) {
		return cause
	}
	path, text, err := s.describePath(ctx)
	if err != nil {
		return err
	}
	if path == wanted.FullPath() {
		return cause
	}
	taken, advice := AuthorizedCredential(ctx), "choose another name"
	if names := vaultorigin.Names(wanted.Mount, wanted.Path); wanted.Mount != "" && names[len(names)-1] != taken.Name.String() {
		advice = "use the name " + names[len(names)-1]
	}
	return fmt.Errorf("%w: %s is another secret, with %s, so others may read any value under this name; %s",
		credential.ErrNameTaken, taken, text, advice)
}

// inheritedPathWarnings names the path that a new value has got without asking for it, if policies choose readers by paths, and a workload
// has stored the last value. That workload may have taken the name under a path that it can read.
func (s credentialService) inheritedPathWarnings(ctx context.Context, stored credential.Credential, given credential.Values) []string {
	if !s.policies.Current().ReadsVaultPath() || len(stored.Versions) < 2 {
		return nil
	}
	author, _ := identity.ParsePrincipal(stored.Versions[len(stored.Versions)-2].By) // old versions name none
	if author.Kind != identity.Workload || author == rpc.CallerOf(ctx).Principal {
		return nil
	}
	if path, text, _ := s.describePath(ctx); path != "" && path != given.Origin().FullPath() {
		return []string{"the secret keeps " + text + ", and whoever may read that path gets the new value"}
	}
	return nil
}
