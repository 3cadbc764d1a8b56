package review

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// Use stands for an identity's allowed requests of one kind.
type Use struct {
	Method    string // without its service
	Action    policy.Action
	Resource  policy.Resource
	IssuedFor string    // see [verify.NoteIssuedFor]
	Stored    time.Time // of the secret's version that they have read; zero if the records name none
	// HasNoCertificate means that the requests have created an identity, and issued nothing.
	HasNoCertificate bool

	Last    time.Time
	Expires time.Time // the latest end of a request's ttl
}

// Trail is what one node's log says about an identity.
type Trail struct {
	Identity identity.Principal
	Uses     []*Use
}

// Exposure is something that an identity knows or holds. Its Holder and Action may be empty.
type Exposure struct {
	Holding
	State       warderv1.ExposureState // zero if it still works
	IsRotatable bool                   // a rotation at its source ends it
}

// offlineKinds names what others accept without asking a node, by the action that issues it.
var offlineKinds = map[policy.Action]string{
	"token.federate": "federated token", "ssh.sign": "SSH certificate", "token.delegate": "delegated token",
}

// Exposure returns what an identity has read, stored or been issued, in no order. It leaves out what has expired.
func (n *Node) Exposure(ctx context.Context, who identity.Principal) (shown []*warderv1.Exposure, _ error) {
	known, exists := n.Identities.Lookup(who)
	if !exists {
		return nil, fmt.Errorf("%w: %s", registry.ErrNotFound, who)
	}
	trail, err := n.trailOf(ctx, who)
	if err != nil {
		return nil, err
	}
	all := n.issued(trail, known.State == registry.Enabled, n.Coverage.GetUntil().AsTime())
	err = n.eachStoredHolding(ctx, func(h Holding) {
		if h.Holder == who {
			all = append(all, Exposure{Holding: h})
		}
	})
	for _, source := range n.Sources {
		if source.Exposure != nil {
			some, sourceErr := source.Exposure(ctx, trail)
			all = append(all, some...)
			if err == nil {
				err = sourceErr
			}
		}
	}
	for _, e := range all {
		if !n.Sees(e.Resource.Namespace) {
			n.addGap("what the identity has from other namespaces, which needs audit.read")
			continue
		}
		shown = append(shown, &warderv1.Exposure{
			Kind: e.Kind, Name: e.Resource.Namespace.String() + "/" + e.Resource.Name.String(), Part: e.Part, Next: e.Next,
			State:  cmp.Or(e.State, warderv1.ExposureState_EXPOSURE_STATE_EXPOSED),
			LastAt: later(nil, e.Issued), ExpiresAt: later(nil, e.Expires), Rotatable: e.IsRotatable,
		})
	}
	return shown, err
}

func (n *Node) trailOf(ctx context.Context, who identity.Principal) (Trail, error) {
	name, uses := who.String(), map[Use]*Use{}
	options := audit.ScanOptions{Since: n.Since, Containing: name, Progress: n.Progress}
	err := n.scanRequests(ctx, options, func(record *audit.Record) error {
		if record.Principal != name || record.Decision != verify.Allow {
			return nil
		}
		text := func(note string) string { return inputOf(record, note).Text }
		r, stored := n.parse(record), time.Time{}
		if r == nil || text(verify.NoteVersion) == "0" { // that read has failed
			return nil
		}
		n.Coverage.Requests++
		if nanoseconds, err := strconv.ParseInt(text(verify.NoteStored), 10, 64); err == nil {
			stored = time.Unix(0, nanoseconds)
		} else if r.method == "RevealCredential" {
			n.addGap("reads before release 0.6.0 name no version, so each counts for all values that were stored before it")
		}
		issuedFor := verify.DecodeFreeText(verify.NoteIssuedFor, text)
		for _, c := range r.checks() {
			if c.role != access.Needs && c.role != access.NeedsScope {
				continue
			}
			key := Use{Method: r.method, Action: c.Action, Resource: c.Resource, IssuedFor: issuedFor, Stored: stored}
			key.HasNoCertificate = text(access.NoteNoCertificate) != ""
			u := cmp.Or(uses[key], &key)
			uses[key] = u
			u.Last, u.Expires = Latest(u.Last, record.Time), Latest(u.Expires, expiryOf(record))
		}
		return nil
	})
	return Trail{who, slices.Collect(maps.Values(uses))}, err
}

// issued returns the identity itself, and what only the audit log remembers. Disabling an identity ends its leases and its own tokens.
func (n *Node) issued(t Trail, isEnabled bool, now time.Time) (all []Exposure) {
	disable := "warder identity disable " + t.Identity.String()
	own := policy.Resource{Type: policy.Identity, Namespace: t.Identity.Namespace, Name: t.Identity.Name}
	if isEnabled {
		all = append(all, Exposure{Kind: "identity", Resource: own, Next: disable})
	}
	for _, u := range t.Uses {
		e := Exposure{Resource: u.Resource, Part: u.IssuedFor, Issued: u.Last}
		switch {
		case offlineKinds[u.Action] != "" && u.Expires.After(now):
			e.Kind, e.Expires, e.Next = offlineKinds[u.Action], u.Expires, "wait until it expires"
		case u.Method == "CreateLease" && isEnabled:
			e.Kind, e.Next = "lease", disable
		case u.Action == policy.IdentityCreate, u.Action == policy.IdentityIssueCertificate:
			e.Kind = "identity"
			e.State, e.Next = n.stateOfIssuedKey(u, now)
		case u.Action == policy.IssuerAdd:
			e.Kind, e.Next = "issuer", "check who can sign in through it: warder issuer show"
			e.State = warderv1.ExposureState_EXPOSURE_STATE_ISSUED
		default:
			continue
		}
		all = append(all, e)
	}
	return all
}

// stateOfIssuedKey says whether the key of a certificate that somebody has issued can still work, and how to end it. Whoever has that key
// can renew it to another, so each key of the identity counts until the identity is revoked.
func (n *Node) stateOfIssuedKey(u *Use, now time.Time) (_ warderv1.ExposureState, next string) {
	if u.HasNoCertificate {
		return warderv1.ExposureState_EXPOSURE_STATE_ISSUED, ""
	}
	for _, kind := range []identity.Kind{identity.Workload, identity.Operator, identity.Device} {
		who := identity.Principal{Kind: kind, Namespace: u.Resource.Namespace, Name: u.Resource.Name}
		known, _ := n.Identities.Lookup(who) // a missing identity has no key
		newest, hasKey := known.NewestKey()
		switch {
		case !hasKey, newest.Ends.Before(now):
		case known.State != registry.Enabled, !known.Revoked.Before(u.Last):
		case kind == identity.Workload:
			return warderv1.ExposureState_EXPOSURE_STATE_EXPOSED, "a copy of its key works: create another workload with its groups and " +
				"permits, move the replicas to it one by one, and run warder identity revoke " + who.String()
		default:
			return warderv1.ExposureState_EXPOSURE_STATE_EXPOSED,
				"a copy of its key works: run warder identity revoke " + who.String() + ", and issue it a new certificate"
		}
	}
	return warderv1.ExposureState_EXPOSURE_STATE_ISSUED, ""
}

// Latest returns the latest of some times.
func Latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
