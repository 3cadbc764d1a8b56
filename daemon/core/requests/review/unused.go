package review

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// usage collects what the requests have used. Its maps have only the objects of the namespace.
type usage struct {
	*Node
	all        []*warderv1.ReviewedObject
	secrets    map[policy.Resource]*warderv1.ReviewedObject
	identities map[identity.Principal]*warderv1.ReviewedObject
	permits    map[string]*warderv1.ReviewedObject
	doubts     map[string]doubt
	managers   map[identity.Principal]policy.Question // who has managed an identity, and may write only some policies
}

// doubt is a check that may need some permits, unless one of those that surely match it stays.
type doubt struct {
	policy.Estimate
	because string
}

// Objects returns the namespace's secrets, enabled identities and permits, and whether the recorded requests have used them.
func (n *Node) Objects(ctx context.Context) ([]*warderv1.ReviewedObject, error) {
	u := usage{
		Node: n, secrets: map[policy.Resource]*warderv1.ReviewedObject{}, identities: map[identity.Principal]*warderv1.ReviewedObject{},
		permits: map[string]*warderv1.ReviewedObject{}, doubts: map[string]doubt{}, managers: map[identity.Principal]policy.Question{},
	}
	secrets, err := n.listSecrets(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range secrets {
		if r := s.Resource; u.secrets[r] == nil {
			u.secrets[r] = u.newObject(access.ResourceTypeName(r.Type), r.Namespace.String()+"/"+r.Name.String(), s.Created)
		}
		keep(u.secrets[s.Resource], s.KeepBecause)
	}
	for known := range n.Identities.All() {
		if who := known.Principal; who.Namespace == n.Namespace && known.State == registry.Enabled && who.Kind != identity.Node {
			u.identities[who] = u.newObject(who.Kind.String(), who.Namespace.String()+"/"+who.Name.String(), known.Created)
			keep(u.identities[who], n.reasonToKeepIdentity(who))
		}
	}
	permits := n.Policies.PermitsOf(n.Namespace)
	for _, p := range permits {
		u.permits[p.ID] = u.newObject("permit", p.ID, p.Stored)
	}
	s := scan{Node: n, isRead: policy.ReadAttributes(n.Policies), needsFacts: u.needsFacts, add: u.add}
	if err := s.run(ctx); err != nil {
		return nil, err
	}
	if err := s.addRecordedHoldings(ctx); err != nil {
		return nil, err
	}
	for _, d := range u.doubts {
		if !slices.ContainsFunc(d.SurePermits, func(id string) bool { return u.permits[id].GetUsed() }) {
			for _, id := range d.Permits {
				keep(u.permits[id], d.because)
			}
		}
	}
	for _, p := range permits {
		u.permits[p.ID].KeepBecause = cmp.Or(u.reasonToKeepPermit(p), u.permits[p.ID].GetKeepBecause())
	}
	return u.all, nil
}

func (n *Node) listSecrets(ctx context.Context) (all []Secret, _ error) {
	for _, source := range n.Sources {
		if source.List == nil {
			continue
		}
		some, err := source.List(ctx, n.Namespace)
		if err != nil {
			return nil, fmt.Errorf("list the secrets: %w", err)
		}
		all = append(all, some...)
	}
	return all, nil
}

func (u *usage) newObject(kind, name string, created time.Time) *warderv1.ReviewedObject {
	object := &warderv1.ReviewedObject{Kind: kind, Name: name, CreatedAt: later(nil, created)}
	u.all = append(u.all, object)
	return object
}

// keep notes a reason to keep an object, which may be nil. Of several reasons it chooses the same one in any order.
func keep(object *warderv1.ReviewedObject, because string) {
	if object != nil {
		object.KeepBecause = max(object.GetKeepBecause(), because)
	}
}

// needsFacts reports whether the request's facts decide about a permit that still seems unused.
func (u *usage) needsFacts(r *request) bool {
	return slices.ContainsFunc(r.checks(), func(c check) bool {
		e := u.Policies.Estimate(c.Question)
		isOpen := func(id string) bool { return u.permits[id] != nil && !u.permits[id].GetUsed() }
		return (!e.IsSure || len(e.Permits) > len(e.SurePermits)) && slices.ContainsFunc(e.Permits, isOpen)
	})
}

func (u *usage) add(r *request) {
	because := fmt.Sprintf("%s may need it for %s", u.nameOf(r.Principal), r.method)
	if r.row == earlierRead {
		because = fmt.Sprintf("%s read %s on %s, and may still run", u.nameOf(r.Principal), access.ResourceText(r.Resource), r.last.Format(time.DateOnly))
	}
	use := func(object *warderv1.ReviewedObject) {
		if r.row == earlierRead {
			keep(object, because)
		} else if object != nil {
			object.Used = true
		}
	}
	use(u.identities[r.Principal])
	for _, c := range r.checks() {
		e := u.Policies.Estimate(c.Question)
		if r.reason == "" && c.Action.IsUse() && (c.role == access.Needs || c.role == access.NeedsScope) {
			use(u.secrets[c.Resource])
		}
		switch {
		case e.Denies() && c.role == access.Needs && r.reason != "":
			return // it was refused, and still is
		case e.Denies():
			continue
		case c.role == access.Needs:
			for _, id := range e.SurePermits {
				use(u.permits[id])
			}
		case c.role == access.Controls && !e.IsSure:
			u.managers[r.Principal] = c.Question
		}
		key := fmt.Sprint(e.Permits, e.SurePermits)
		u.doubts[key] = doubt{e, max(u.doubts[key].because, because)}
	}
	// The caller may have left a group since. An id with a position counts only if the policy has stayed the same.
	for _, id := range r.statements {
		if r.reason == "" && (!strings.Contains(id, "#") || r.last.After(u.permits[id].GetCreatedAt().AsTime().Add(reloadTime))) {
			keep(u.permits[id], u.nameOf(r.Principal)+" used it before a group or policy changed")
		}
	}
}

// reloadTime is how long after a policy's change a node may still decide with the earlier text.
const reloadTime = time.Second

func (n *Node) reasonToKeepIdentity(who identity.Principal) string {
	if who.Kind == identity.Device {
		return "a device can use its certificate without calling a node"
	}
	for spec := range policy.Actions() {
		isRare := spec.Name.Spec().ForEmergencies && spec.Name != policy.TokenRevoke // most programs may revoke their own tokens
		if isRare && !n.Policies.Estimate(n.newRequest(who, "", spec.Name, policy.Resource{}).Question).Denies() {
			return fmt.Sprintf("it has %s, a right for emergencies", spec.Name)
		}
	}
	return ""
}

func (u *usage) reasonToKeepPermit(p policy.Permit) string {
	for _, action := range slices.Backward(p.Actions) {
		if action.Spec().ForEmergencies {
			return fmt.Sprintf("it permits %s, a right for emergencies", action)
		}
	}
	if slices.Contains(p.Actions, policy.DeviceRenew) {
		return "it decides which devices may renew their certificates"
	}
	for _, asked := range u.managers { // assigning a group that no policy names needs the right to write any policy
		asked.Resource = p.Policy
		if p.NamesGroup && !u.Policies.Estimate(asked).Denies() {
			return "without a policy that names its group, only administrators could assign that group"
		}
	}
	return ""
}
