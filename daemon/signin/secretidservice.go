package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"time"
	"unicode/utf8"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/signin/authn/endpointlogin"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/session"
	"warder/keystore/kv"
)

const (
	defaultSecretIDTTL = 90 * 24 * time.Hour
	// secretIDWarning is how long before its end a secret ID is named, if it was used within secretIDInUse.
	secretIDWarning = 14 * 24 * time.Hour
	secretIDInUse   = 35 * 24 * time.Hour
)

type secretIDService struct {
	db      *kv.DB
	issuers *issuer.Store
	clock   func() time.Time
}

// endpointParts serves the endpoints for Vault's clients, and the secret IDs with which such clients sign in.
func endpointParts(n *feature.Node, sessions *session.Store, issuers *issuer.Store) feature.Parts {
	s := secretIDService{n.DB, issuers, n.Clock}
	rows := rpc.Rows{
		"AddSecretID": {
			Action: policy.IdentityIssueCertificate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.roleTarget,
			Judge: judgeSecretID, JudgedFields: 5, ControlsIdentity: true, Asks: access.Asks{access.Shows: {policy.IssuerRead}},
		},
		"ListSecretIDs": {
			Action: policy.IssuerRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Issuer),
		},
		"RevokeSecretID": {
			Action: policy.IdentityRevoke, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: s.revocationTarget,
			Judge: access.Interrupts("ends the secret ID and its sessions"), JudgedFields: 3,
			Asks: access.Asks{access.Shows: {policy.IssuerRead}},
		},
	}
	return feature.Parts{
		Name: "endpoints",
		Services: []*rpc.Service{
			newEndpointService(sessions, issuers, n.Derive, n.Clock),
			rpc.NewService[warderv1connect.SecretIDServiceHandler](warderv1connect.RegisterSecretIDServiceHandler, s, rows).
				ForWorkloads("ListSecretIDs"),
		},
		Authenticators: []access.Authenticator{endpointlogin.New(issuers)},
		Attention:      attention.Sources{{For: attention.Status | attention.Messages, Most: 10, Find: s.expiring}},
		Review:         review.Source{Exposure: s.exposure},
		Jobs: []feature.Job{
			n.CleanUp(time.Hour, issuers.DeleteOldSecretIDs), {Every: time.Minute, When: n.Leads, Run: issuers.FinishRevocations},
		},
	}
}

// roleTarget resolves a request to the workload of the issuer that it names. The object is the issuer.
func (s secretIDService) roleTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	named, err := rpc.NamedResource(policy.Issuer, message)
	if err != nil {
		return access.Target{}, err
	}
	id := issuer.ID{Namespace: named.Namespace, Name: named.Name}
	target := access.Target{Resource: policy.Resource{Type: policy.Identity, Namespace: id.Namespace, Name: id.Name}}
	if err := s.db.Barrier(ctx); err != nil { // the issuer may have been added a moment ago
		return target, err
	}
	role, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*issuer.Issuer, error) { return issuer.AppRoleTx(tx, id) })
	if err != nil {
		target.MayKnowError = func(caller access.Caller) bool { return rpc.PipelineOf(ctx).Permits(caller, policy.IssuerRead, named) }
		return target, err
	}
	target.Resource.Name, target.Object = role.Identity.Name, role
	target.Context = map[string]any{"kind": role.Identity.Kind.String()}
	target.Control = &access.IdentityControl{Identity: role.Identity, AddsSignIn: true}
	return target, nil
}

func (s secretIDService) revocationTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := s.roleTarget(ctx, caller, message)
	target.Control = nil
	return target, err
}

func judgeSecretID(_ context.Context, tx *kv.Tx, change *access.Change) error {
	role := change.Target.Object.(*issuer.Issuer)
	known, err := registry.GetTx(tx, role.Identity)
	change.Replaces(role.Registration, known.Epoch)
	change.Add(effect.Loosens("adds a secret ID, whose holder has all rights of %s", role.Identity).AsTyped().GiveAccess())
	return err
}

func (s secretIDService) AddSecretID(ctx context.Context, request *warderv1.AddSecretIDRequest) (*warderv1.AddSecretIDResponse, error) {
	role := rpc.AuthorizedObject[*issuer.Issuer](ctx)
	response := &warderv1.AddSecretIDResponse{RoleId: role.ClientRoleID()}
	ttl := cmp.Or(request.GetTtl().AsDuration(), defaultSecretIDTTL)
	if request.GetNeverExpires() {
		ttl = 0
	}
	switch own := request.GetSecret(); {
	case own == "":
		response.Secret = "wsi." + rand.Text() + rand.Text()
	case utf8.RuneCountInString(own) < issuer.MinSecretID:
		return nil, fmt.Errorf("%w: a secret ID needs %d characters, as a UUID has", issuer.ErrInvalid, issuer.MinSecretID)
	case request.GetTtl() == nil && !request.GetNeverExpires():
		return nil, fmt.Errorf("%w: say when this secret ID expires, or that it never does", issuer.ErrInvalid)
	}
	secret := cmp.Or(request.GetSecret(), response.GetSecret())
	added, err := s.issuers.AddSecretID(ctx, role, secret, ttl, rpc.CallerOf(ctx).Principal)
	response.SecretId = fromSecretID(added)
	return response, err
}

func (s secretIDService) ListSecretIDs(ctx context.Context, _ *warderv1.ListSecretIDsRequest) (*warderv1.ListSecretIDsResponse, error) {
	all, err := s.issuers.SecretIDs(ctx, authorizedIssuer(ctx))
	return &warderv1.ListSecretIDsResponse{SecretIds: rpc.ConvertAll(all, fromSecretID)}, err
}

func (s secretIDService) RevokeSecretID(
	ctx context.Context, request *warderv1.RevokeSecretIDRequest,
) (*warderv1.RevokeSecretIDResponse, error) {
	role := rpc.AuthorizedObject[*issuer.Issuer](ctx)
	return &warderv1.RevokeSecretIDResponse{}, s.issuers.RevokeSecretID(ctx, role.ID, request.GetAccessor())
}

func fromSecretID(s issuer.SecretID) *warderv1.SecretID {
	return &warderv1.SecretID{
		Accessor: s.Accessor, CreatedAt: rpc.Timestamp(s.Created), CreatedBy: rpc.FromPrincipal(s.CreatedBy),
		ExpiresAt: rpc.Timestamp(s.Expires), UsedAt: rpc.Timestamp(s.Used), Revoking: s.Revoking,
	}
}

// expiring names the secret IDs that programs use, from 14 days before their end until a day after it.
func (s secretIDService) expiring(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.issuers.AllSecretIDs(ctx)
	now := s.clock()
	for _, one := range all {
		isDue := one.HasExpired(now.Add(secretIDWarning)) && !one.HasExpired(now.Add(-24*time.Hour))
		if !isDue || now.Sub(one.Used) > secretIDInUse {
			continue
		}
		verb := "expires"
		if one.HasExpired(now) {
			verb = "has expired"
		}
		const remedy = "give its programs a new one from warder issuer secret-id add %s, then run warder issuer secret-id revoke %[1]s %s"
		c := attention.New(fmt.Sprintf(remedy, one.Issuer, one.Accessor),
			"the secret ID %s of %s is in use, and %s at %s", one.Accessor, one.Identity, verb, one.Expires.Format(time.RFC3339))
		c.IsUrgent, c.Kind, c.Namespace = true, attention.KeyEnding, one.Issuer.Namespace
		c.Subject, c.Title = fmt.Sprintln(one.Accessor, one.Expires.Unix()), fmt.Sprintf("%s needs a new secret ID", one.Identity)
		c.IsShownTo = func(ctx context.Context) bool { return rpc.Permits(ctx, policy.IssuerRead, one.Issuer.Resource()) }
		found = append(found, c)
	}
	return found, err
}

// exposure lists the secret IDs that an identity holds as their workload, or knows because it has added them.
func (s secretIDService) exposure(ctx context.Context, trail review.Trail) (known []review.Exposure, _ error) {
	all, err := s.issuers.AllSecretIDs(ctx)
	for _, one := range all {
		isKnown := one.Identity == trail.Identity || one.CreatedBy == trail.Identity
		if isKnown && !one.HasExpired(s.clock()) {
			known = append(known, review.Exposure{
				Kind: "secret ID", Resource: one.Issuer.Resource(), Part: one.Accessor, Issued: one.Created, Expires: one.Expires,
				Next: fmt.Sprintf("warder issuer secret-id revoke %s %s", one.Issuer, one.Accessor),
			})
		}
	}
	return known, err
}
