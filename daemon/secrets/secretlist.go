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
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
)

// secretList is one request for a page of secrets.
type secretList struct {
	secretService
	request  *warderv1.ListSecretsRequest
	response *warderv1.ListSecretsResponse
	rules    *policy.Set
	search   string // in lower case
	rights   map[listedKind]listRights
	labels   labelFilter
}

func (s secretService) ListSecrets(ctx context.Context, request *warderv1.ListSecretsRequest) (*warderv1.ListSecretsResponse, error) {
	rules := s.policies.Latest(ctx)
	l := secretList{
		secretService: s, request: request, response: &warderv1.ListSecretsResponse{}, rules: rules,
		search: strings.ToLower(request.GetSearch()), rights: map[listedKind]listRights{}, labels: s.newLabelFilter(rules),
	}
	scope := fmt.Sprintln(rpc.CallerOf(ctx).Principal, request.GetNamespace(), request.GetAllProfiles(), request.GetDeleted(),
		request.GetExpiring(), request.GetSearch())
	names, next, err := s.lister.Page(scope, request.GetPageSize(), request.GetPageToken(), func() ([]string, error) { return l.names(ctx) })
	if err != nil {
		return nil, err
	}
	read, err := l.reader(ctx)
	size := 0
	for i, name := range names {
		item, err := read(ctx, name) // the secret and the policies may have changed since the first page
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
	if l.request.GetDeleted() {
		names, err = l.credentials.KeptNames(ctx)
		names = slices.DeleteFunc(names, func(name string) bool {
			item, failed := l.read(ctx, name)
			err = errors.Join(err, failed)
			return item == nil
		})
		l.response.Total = int64(len(names))
		return names, err
	}
	catalog, err := l.credentials.Catalog(ctx)
	if namespace := l.request.GetNamespace(); namespace != "" {
		catalog = catalog.In(identity.MustName(namespace))
	}
	for _, c := range catalog {
		if ctx.Err() != nil { // the caller may be trying again
			return nil, ctx.Err()
		}
		if l.visibility(ctx, c) != unlisted {
			names = append(names, c.Handle.String())
		}
	}
	l.response.Total = int64(len(names))
	return names, err
}

// reader returns the function that makes the items of a page.
func (l secretList) reader(ctx context.Context) (func(context.Context, string) (*warderv1.ListedSecret, error), error) {
	if !l.request.GetBrief() || l.request.GetDeleted() {
		return l.read, nil
	}
	catalog, err := l.credentials.Catalog(ctx)
	find := catalog.Finder()
	return func(ctx context.Context, name string) (*warderv1.ListedSecret, error) {
		h, err := credential.ParseHandle(name)
		return l.describeBriefly(ctx, find(h)), err
	}, err
}

// describeBriefly is [secretList.describe] with only what the catalog has. c is nil if the credential was deleted.
func (l secretList) describeBriefly(ctx context.Context, c *credential.Summary) *warderv1.ListedSecret {
	if c == nil {
		return nil
	}
	brief := &warderv1.Credential{Namespace: c.Handle.Namespace.String(), Name: c.Handle.Name.String(), Profile: c.Pin.Name}
	switch l.visibility(ctx, c) {
	case unlisted:
		return nil
	case described:
		brief.ActiveVersion = c.ActiveVersion
		hasLabels := c.Labels != (credential.Labels{}) || !c.Expires.IsZero()
		if hasLabels && !l.labels.hides(ctx, c) {
			brief.Owner, brief.Description, brief.ExpiresAt = c.Owner, c.Description, rpc.Timestamp(c.Expires)
		}
	case onlyName:
	}
	return &warderv1.ListedSecret{Credential: brief}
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
	summary, item := c.Summary(), &warderv1.ListedSecret{}
	switch l.visibility(ctx, summary) {
	case unlisted:
		return nil
	case onlyName:
		c = credential.Credential{Handle: c.Handle, Profile: c.Profile}
	case described:
		c, item.RestorableUntil = l.labels.asListed(ctx, c), rpc.Timestamp(restorableUntil)
	}
	path := l.pathContext(ctx, l.rules, summary)
	item.MayRead = !l.decide(ctx, policy.CredentialRead, summary, path).Denied()
	item.MayReveal = !l.decide(ctx, policy.CredentialReveal, summary, path).Denied()
	item.Credential = l.fromCredential(ctx, c)
	return item
}

func (l secretList) decide(ctx context.Context, action policy.Action, c *credential.Summary, path map[string]any) policy.Decision {
	asked := new(rpc.CallerOf(ctx)).PolicyRequest(action, c.Handle.Resource(), path)
	asked.IsAboutKey, asked.IsLookedUp = c.Pin.Name != credential.Static, true
	return l.rules.Decide(asked)
}

// visibility says how a list shows a credential.
type visibility int

const (
	unlisted visibility = iota
	onlyName
	described
)

// visibility applies the request's filters and the policies. A filter must not reveal labels or dates that the caller may not see.
func (l secretList) visibility(ctx context.Context, c *credential.Summary) visibility {
	if !l.selects(c) { // first, because the policies cost more
		return unlisted
	}
	permitted := l.permittedVisibility(ctx, c)
	if permitted == unlisted || l.selects(&credential.Summary{Handle: c.Handle, Pin: c.Pin}) {
		return permitted
	}
	if permitted == described && !l.labels.hides(ctx, c) {
		return described
	}
	return unlisted
}

// selects reports whether a credential passes the request's filters.
func (l secretList) selects(c *credential.Summary) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), l.search) }
	switch namespace := l.request.GetNamespace(); {
	case namespace != "" && namespace != c.Handle.Namespace.String():
		return false
	case c.Pin.Name != credential.Static && !l.request.GetAllProfiles():
		return false
	case l.request.GetExpiring() && !c.IsExpiring(l.clock()):
		return false
	case l.search == "":
		return true
	}
	return has(c.Handle.String()) || has(c.Owner) || has(c.Description)
}

func (l secretList) permittedVisibility(ctx context.Context, c *credential.Summary) visibility {
	rights := l.rightsIn(ctx, listedKind{c.Handle.Namespace, c.Pin.Name != credential.Static})
	switch list := rights.list; {
	case list.Denied() && len(list.Policies) > 0: // a forbid
		return unlisted
	case list.AllowsWith(rights.signIn):
		return described
	case !list.Denied():
		l.response.NeedsFurtherSteps = true
		return unlisted
	case !rights.mayUse(c.Handle.Name):
		return unlisted
	}
	path := l.pathContext(ctx, l.rules, c)
	switch read := l.decide(ctx, policy.CredentialRead, c, path); {
	case read.AllowsWith(rights.signIn):
		return described
	case !read.Denied():
		l.response.NeedsFurtherSteps = true
	case !l.request.GetDeleted() && !l.decide(ctx, policy.CredentialReveal, c, path).Denied():
		return onlyName
	}
	return unlisted
}

// listedKind stands for a namespace's secrets, or for its keys of exchanges.
type listedKind struct {
	namespace identity.Name
	isKey     bool
}

// listRights is what the policies say about all credentials of a [listedKind].
type listRights struct {
	list   policy.Decision // of credential.read on the namespace
	signIn policy.SignIn
	mayUse func(name identity.Name) bool // see [policy.Set.MayPermitIn]; nil unless list is denied
}

func (l secretList) rightsIn(ctx context.Context, kind listedKind) listRights {
	rights, isKnown := l.rights[kind]
	if !isKnown {
		caller := rpc.CallerOf(ctx)
		asked := caller.PolicyRequest(policy.CredentialRead, policy.Resource{Type: policy.Namespace, Namespace: kind.namespace}, nil)
		asked.IsAboutKey = kind.isKey
		rights = listRights{list: l.rules.Decide(asked), signIn: asked.SignIn}
		if rights.list.Denied() {
			rights.mayUse = l.rules.MayPermitIn(asked, policy.CredentialRead, policy.CredentialReveal)
		}
		l.rights[kind] = rights
	}
	return rights
}

// pathContext returns a credential's path in Vault, if policies can decide by it.
func (s credentialService) pathContext(ctx context.Context, rules *policy.Set, c *credential.Summary) (path map[string]any) {
	if rules.ReadsVaultPath() && c.MayHaveVaultPath {
		path, _ = VaultPathContext(ctx, s.credentials, c.Handle.Resource(), 0) // a damaged value must not hide the other secrets
	}
	return path
}
