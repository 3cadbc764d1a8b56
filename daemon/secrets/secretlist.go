package secrets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/internal/vaultorigin"
)

// secretList is one request for a page of secrets.
type secretList struct {
	secretService
	request  *warderv1.ListSecretsRequest
	response *warderv1.ListSecretsResponse
	rules    *policy.Set
}

func (s secretService) ListSecrets(ctx context.Context, request *warderv1.ListSecretsRequest) (*warderv1.ListSecretsResponse, error) {
	l := secretList{s, request, &warderv1.ListSecretsResponse{}, s.policies.Latest(ctx)}
	scope := fmt.Sprintln(rpc.CallerOf(ctx).Principal, request.GetNamespace(), request.GetAllProfiles(), request.GetDeleted(),
		request.GetExpiring(), request.GetSearch())
	names, next, err := s.lister.Page(scope, request.GetPageSize(), request.GetPageToken(), func() ([]string, error) { return l.names(ctx) })
	size := 0
	for i, name := range names {
		item, err := l.read(ctx, name) // the secret and the policies may have changed since the first page
		if err != nil {
			return nil, err
		}
		size += proto.Size(item)
		if size > maxPageBytes && i > 0 {
			next = s.lister.TokenAfter(names[i-1])
			break
		}
		if item != nil {
			l.response.Secrets = append(l.response.Secrets, item)
		}
	}
	l.response.NextPageToken = next
	return l.response, err
}

// names returns the names in the whole list. Page tokens contain them, so it leaves out what the caller may not see.
func (l secretList) names(ctx context.Context) (names []string, err error) {
	var stored []credential.Credential
	switch {
	case l.request.GetDeleted():
		names, err = l.credentials.KeptNames(ctx)
		names = slices.DeleteFunc(names, func(name string) bool {
			item, failed := l.read(ctx, name)
			err = errors.Join(err, failed)
			return item == nil
		})
	case l.request.GetExpiring():
		stored, err = l.credentials.Expiring(ctx, l.clock())
	case l.request.GetNamespace() != "":
		stored, err = l.credentials.List(ctx, identity.MustName(l.request.GetNamespace()))
	default:
		stored, err = l.credentials.ListAll(ctx)
	}
	for _, c := range stored {
		if ctx.Err() != nil { // the caller may be trying again
			return nil, ctx.Err()
		}
		if l.describe(ctx, c, time.Time{}) != nil {
			names = append(names, c.Handle.String())
		}
	}
	l.response.Total = int64(len(names))
	return names, err
}

// read returns the item with a name, or nil if the list has none.
func (l secretList) read(ctx context.Context, name string) (*warderv1.ListedSecret, error) {
	h, err := credential.ParseHandle(name)
	if err != nil {
		return nil, err
	}
	var item *warderv1.ListedSecret
	switch stored, err := l.credentials.Get(ctx, h); {
	case err != nil && !errors.Is(err, credential.ErrNotFound):
		return nil, err
	case err == nil && !l.request.GetDeleted():
		item = l.describe(ctx, stored, time.Time{})
	case err != nil && l.request.GetDeleted():
		history, err := l.credentials.History(ctx, h, l.clock())
		if err != nil {
			return nil, err
		}
		if kept := history.All(); len(kept) > 0 {
			item = l.describe(ctx, credential.Credential{Handle: h, Profile: credential.Static}, kept[0].Until)
		}
	}
	return item, nil
}

// describe returns what the caller may see of a credential, or nil if the list leaves it out.
func (l secretList) describe(ctx context.Context, c credential.Credential, restorableUntil time.Time) *warderv1.ListedSecret {
	namespace := l.request.GetNamespace()
	if namespace != "" && namespace != c.Handle.Namespace.String() || c.Profile != credential.Static && !l.request.GetAllProfiles() {
		return nil
	}
	path := l.pathContext(ctx, l.rules, c)
	caller := rpc.CallerOf(ctx)
	asked := caller.PolicyRequest(policy.CredentialRead, policy.Resource{Type: policy.Namespace, Namespace: c.Handle.Namespace}, nil)
	asked.IsAboutKey = c.Profile != credential.Static
	list, read := l.rules.Decide(asked), l.rules.Decide(caller.PolicyRequest(policy.CredentialRead, c.Handle.Resource(), path))
	item := &warderv1.ListedSecret{
		MayRead: !read.Denied(), MayReveal: !l.rules.Decide(caller.PolicyRequest(policy.CredentialReveal, c.Handle.Resource(), path)).Denied(),
	}
	switch {
	case list.Denied() && len(list.Policies) > 0: // a forbid
		return nil
	case list.AllowsWith(asked.SignIn), list.Denied() && read.AllowsWith(asked.SignIn):
		c, item.RestorableUntil = l.asListed(ctx, l.rules, c), rpc.Timestamp(restorableUntil)
	case !list.Denied(), !read.Denied():
		l.response.NeedsFurtherSteps = true
		return nil
	case item.GetMayReveal() && !l.request.GetDeleted():
		c = credential.Credential{Handle: c.Handle, Profile: c.Profile}
	default:
		return nil
	}
	text := strings.ToLower(fmt.Sprintln(c.Handle, c.Owner, c.Description))
	if !strings.Contains(text, strings.ToLower(l.request.GetSearch())) || l.request.GetExpiring() && !c.IsExpiring(l.clock()) {
		return nil
	}
	item.Credential = l.fromCredential(ctx, c)
	return item
}

// pathContext returns a credential's path in Vault, if policies can decide by it.
func (s credentialService) pathContext(ctx context.Context, rules *policy.Set, c credential.Credential) (path map[string]any) {
	if rules.ReadsVaultPath() && (c.ActiveVersion() == 0 || slices.Contains(c.Active().Fields, vaultorigin.Field)) {
		path, _ = VaultPathContext(ctx, s.credentials, c.Handle.Resource(), 0) // a damaged value must not hide the other secrets
	}
	return path
}

// asListed returns what a list shows of a credential. A forbid of credential.read on it hides its labels and expiry dates.
func (s credentialService) asListed(ctx context.Context, rules *policy.Set, c credential.Credential) credential.Credential {
	if c.Labels == (credential.Labels{}) && !slices.ContainsFunc(c.Versions, func(v credential.Version) bool { return !v.Expires.IsZero() }) {
		return c
	}
	caller := rpc.CallerOf(ctx)
	asked := caller.PolicyRequest(policy.CredentialRead, c.Handle.Resource(), s.pathContext(ctx, rules, c))
	read := rules.Decide(asked)
	if lacksOnlyAPermit := read.Denied() && len(read.Policies)+len(read.Errors) == 0; lacksOnlyAPermit || read.AllowsWith(asked.SignIn) {
		return c
	}
	c.Labels, c.Versions = credential.Labels{}, slices.Clone(c.Versions)
	for i := range c.Versions {
		c.Versions[i].Expires = time.Time{}
	}
	return c
}
