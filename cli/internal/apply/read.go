package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

// cluster reads and writes objects.
type cluster struct {
	*session.Client
	deviceCAs warderv1connect.DeviceCAServiceClient
	plans     warderv1connect.PlanServiceClient

	user      ref                // the zero value if the caller is unknown
	signIn    *sessioncert.Info  // nil for an ordinary certificate
	isPlanner bool               // user is then the deployer, and not the caller
	audience  string             // the default for issuers
	exported  map[ref]uint64     // see [readExportedLists]
	bots      map[string]botList // by namespace; see [cluster.botsIn]
}

func newCluster(c *session.Client) *cluster {
	cl := &cluster{
		Client: c, audience: "https://" + c.Settings.TrustDomain, bots: map[string]botList{},
		deviceCAs: client.Service(c.Client, warderv1connect.NewDeviceCAServiceClient), plans: client.Service(c.Client, warderv1connect.NewPlanServiceClient),
	}
	certificate, err := c.OwnCertificate(c.Settings)
	if err != nil {
		return cl // a token is enough to read
	}
	if p, err := input.ParsePrincipal(certfile.Principal(certificate), ""); err == nil {
		cl.audience = "https://" + certificate.URIs[0].Host
		if c.Config.Token == nil { // a token can be somebody else's
			cl.user, cl.signIn = identityRef(p), sessioncert.Read(certificate)
		}
	}
	return cl
}

// isOwnSignIn reports whether the user has signed in with an issuer or a link.
func (c *cluster) isOwnSignIn(r ref) bool {
	return c.signIn != nil && c.signIn.Issuer == r.fullName() && (r.kind == issuer || r.kind == link && identityRef(r.principal()) == c.user)
}

// add adds a record of the cluster to all. It refuses a record that a file cannot describe.
func (c *cluster) add(all objects, r ref, o *object) error {
	_ = normalize(o.settings, c.audience) // a node has accepted these settings
	owner := r                            // of the file
	if who, ok := r.workloadOfLink(); ok {
		owner = who
	}
	if parsed, ok := parsePath(owner.path()); !ok || parsed != owner {
		return failure.New("run warder diagnose", "the node has returned the invalid name %.200q", r)
	}
	if len(o.settings.ProtoReflect().GetUnknown()) > 0 {
		return failure.New("use the release of warder that the nodes run", "%s has settings that this program does not know", r)
	}
	all[r] = o
	return nil
}

func (c *cluster) addIdentity(all objects, i *warderv1.Identity) error {
	settings := &warderv1.Identity{Groups: i.GetGroups(), State: i.GetState()}
	return c.add(all, identityRef(i.GetPrincipal()), &object{settings: settings, version: i.GetEpoch(), wasPruned: i.GetPruned()})
}

func (c *cluster) addLimit(all objects, l *warderv1.TradingLimit) error {
	return c.add(all, ref{limit, l.GetNamespace(), l.GetName(), output.Principal(l.GetIdentity())}, &object{settings: l, version: l.GetRevision()})
}

// list adds a namespace's objects of some kinds to all. Links come with their issuers.
func (c *cluster) list(ctx context.Context, all objects, namespace string, some ...kind) error {
	for _, k := range some {
		if err := c.listKind(ctx, all, namespace, k); err != nil {
			return fmt.Errorf("read the %s of %s: %w", k.folder(), namespace, err)
		}
	}
	return nil
}

// listForFolder is [cluster.list]. A folder without signers or sources needs no permit to list them.
// omissions says which of these the caller may not read.
func (c *cluster) listForFolder(
	ctx context.Context, all objects, namespace string, files objects, some []kind,
) (omissions []string, err error) {
	err = each(some, nil, func(k kind) error {
		err := c.list(ctx, all, namespace, k)
		if errors.Is(err, client.ErrProductOff) && !files.hasKind(namespace, k) {
			return nil
		} else if errors.Is(err, client.ErrProductOff) {
			return failure.Refusal("to leave it off, delete "+namespace+"/"+k.folder()+"/ from the folder", "%s", failure.Summary(err))
		}
		if k == databaseRole {
			return failure.WithHint(err, client.ErrPermissionDenied,
				"a job needs database-role.read; or delete "+namespace+"/"+k.folder()+"/, and export with --database-roles=false")
		}
		action := map[kind]string{signer: "signer.read", source: "credential.read"}[k]
		if action == "" || files.hasKind(namespace, k) {
			return err
		}
		switch client.Reason(err) {
		case warderv1.Reason_REASON_PERMISSION_DENIED, warderv1.Reason_REASON_TOKEN_SCOPE:
			omissions = append(omissions, fmt.Sprintf("the %s of %s are left out, because you lack the action %s", k.folder(), namespace, action))
			return nil
		default:
			return err
		}
	})
	return omissions, err
}

func (c *cluster) listKind(ctx context.Context, all objects, namespace string, k kind) error {
	switch k {
	case link:
		return nil
	case databaseRole:
		return c.listRoles(ctx, all, namespace)
	case signer:
		reply, err := c.Signers.ListSigners(ctx, &warderv1.ListSignersRequest{Namespace: namespace})
		return each(reply.GetSigners(), err, func(s *warderv1.Signer) error {
			return c.add(all, ref{k, namespace, s.GetName(), ""}, &object{settings: s.GetSettings()})
		})
	case source:
		reply, err := pages.FetchAll(ctx, c.Sources.ListSources, &warderv1.ListSourcesRequest{Namespace: namespace})
		return each(reply.GetSources(), err, func(s *warderv1.Source) error {
			return c.add(all, ref{k, namespace, s.GetName(), ""}, &object{settings: s.GetSettings(), needsAttention: s.GetRemedy() != ""})
		})
	case limit:
		reply, err := c.Risk.ListLimits(ctx, &warderv1.ListLimitsRequest{Namespace: namespace})
		return each(reply.GetLimits(), err, func(l *warderv1.TradingLimit) error { return c.addLimit(all, l) })
	case policy:
		reply, err := pages.FetchAll(ctx, c.Policies.ListPolicies, &warderv1.ListPoliciesRequest{Namespace: namespace})
		return each(reply.GetPolicies(), err, func(p *warderv1.Policy) error { return c.fetch(ctx, all, ref{k, namespace, p.GetName(), ""}) })
	case issuer:
		reply, err := c.Issuers.ListIssuers(ctx, &warderv1.ListIssuersRequest{Namespace: namespace})
		return each(reply.GetIssuers(), err, func(i *warderv1.Issuer) error { return c.fetch(ctx, all, ref{k, namespace, i.GetName(), ""}) })
	case profile:
		reply, err := c.deviceCAs.ListDeviceCAs(ctx, &warderv1.ListDeviceCAsRequest{Namespace: namespace})
		return each(reply.GetProfiles(), err, func(p *warderv1.DeviceProfile) error {
			return c.add(all, ref{k, namespace, p.GetName(), ""}, &object{settings: p})
		})
	}
	only, _ := input.ParseEnum[warderv1.PrincipalKind]("kind", string(k)) // the remaining kinds are those of identities
	reply, err := pages.FetchAll(ctx, c.Identities.ListIdentities, &warderv1.ListIdentitiesRequest{Namespace: namespace, Kind: only})
	return each(reply.GetIdentities(), err, func(i *warderv1.Identity) error { return c.addIdentity(all, i) })
}

func each[Item any](items []Item, err error, use func(Item) error) error {
	for i := 0; i < len(items) && err == nil; i++ {
		err = use(items[i])
	}
	return err
}

// get returns one object, or nil if the cluster does not have it.
func (c *cluster) get(ctx context.Context, r ref) (*object, error) {
	found := objects{}
	if err := c.fetch(ctx, found, r); err != nil {
		return nil, fmt.Errorf("read %s: %w", r, err)
	}
	return found[r], nil
}

// fetch adds an object to all if it exists. It may add others that come in the same response.
func (c *cluster) fetch(ctx context.Context, all objects, r ref) error {
	switch r.kind {
	case profile, signer, databaseRole, source:
		return c.listKind(ctx, all, r.namespace, r.kind)
	case limit:
		reply, err := c.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: r.namespace, Name: r.name, Identity: r.principal()})
		if err != nil {
			return failure.IgnoreNotFound(err)
		}
		return c.addLimit(all, reply.GetLimit())
	case policy:
		reply, err := c.Policies.GetPolicy(ctx, &warderv1.GetPolicyRequest{Namespace: r.namespace, Name: r.name})
		if err != nil {
			return failure.IgnoreNotFound(err)
		}
		p := reply.GetPolicy()
		return c.add(all, r, &object{settings: &warderv1.Policy{Text: p.GetText()}, version: p.GetRevision(), grant: p.GetGrant()})
	case issuer, link:
		reply, err := c.Issuers.GetIssuer(ctx, &warderv1.GetIssuerRequest{Namespace: r.namespace, Name: r.name})
		if err != nil {
			return failure.IgnoreNotFound(err)
		}
		settings := &warderv1.IssuerSettings{}
		proto.Merge(settings, reply.GetIssuer().GetSettings())
		err = c.add(all, r.issuer(), &object{settings: settings, isHalfRemoved: reply.GetIssuer().GetRemoving()})
		return each(reply.GetLinks(), err, func(l *warderv1.AccountLink) error {
			return c.add(all, ref{link, r.namespace, r.name, output.Principal(l.GetPrincipal())}, &object{settings: l})
		})
	}
	reply, err := c.Identities.GetIdentity(ctx, &warderv1.GetIdentityRequest{Principal: r.principal()})
	if err != nil {
		return failure.IgnoreNotFound(err)
	}
	return c.addIdentity(all, reply.GetIdentity())
}

// readFor returns the objects of the cluster that a folder concerns. Without prune, it reads only the kinds that have files, so that the user
// needs no right to read the others. It never lists devices, because a fleet can be large.
func (c *cluster) readFor(ctx context.Context, files objects, prune bool) (objects, error) {
	stored := objects{}
	for _, namespace := range files.namespaces() {
		some := slices.DeleteFunc(kindsIn(files, namespace), func(k kind) bool { return k == device || !prune && !files.hasKind(namespace, k) })
		if _, err := c.listForFolder(ctx, stored, namespace, files, some); err != nil { // a plan never deletes what is omitted
			return nil, err
		}
		if slices.Contains(some, workload) && !slices.Contains(some, issuer) { // their files say which links they have
			err := c.list(ctx, stored, namespace, issuer)
			isHidden := connect.CodeOf(err) == connect.CodePermissionDenied
			if err != nil && (!isHidden || files.hasKind(namespace, link)) {
				return nil, err
			}
		}
	}
	single := slices.DeleteFunc(files.sorted(), func(r ref) bool { return r.kind != device })
	if prune { // such a policy may have had its namespace's last file
		single = append(single, slices.DeleteFunc(slices.Collect(maps.Keys(c.exported)), func(r ref) bool { return stored[r] != nil })...)
	}
	for _, r := range single {
		if err := c.fetch(ctx, stored, r); err != nil {
			return nil, fmt.Errorf("read %s: %w", r, err)
		}
	}
	return stored, nil
}
