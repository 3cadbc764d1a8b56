package secrets

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// exposedSecrets finds the values that an identity knows. Whoever has read or stored a version counts as knowing all earlier ones too.
type exposedSecrets struct {
	node        *feature.Node
	credentials *credential.Store
	consumers   *consumer.Tracker
	exchanges   Exchanges
}

// knowledge is what an identity knows of one credential.
type knowledge struct {
	last           time.Time // of a read or write
	oldest, newest time.Time // it knows the versions that were active at these times
	isAgent        bool      // it has run a rotation's step, so it may also know the next value
	// hidesChanges means that the caller may not read the values. "Unchanged" would then confirm a guess that somebody has stored.
	hidesChanges bool
}

// maxWriteTime is how long after its audit record a request can store a version.
const maxWriteTime = time.Minute

func (s exposedSecrets) list(ctx context.Context, trail review.Trail) ([]review.Exposure, error) {
	known, err := s.knownTo(ctx, trail)
	if err != nil {
		return nil, err
	}
	entries, err := s.consumers.List(ctx, credential.Handle{})
	if err != nil {
		return nil, err
	}
	others := map[credential.Handle][]consumer.Entry{}
	for _, e := range entries {
		if e.Identity != trail.Identity {
			others[e.Secret] = append(others[e.Secret], e)
		}
	}
	return kvread.View(ctx, s.node.DB, func(tx *kv.Tx) (all []review.Exposure, _ error) {
		logins, err := database.Logins(tx, identity.Name{})
		if err != nil {
			return nil, err
		}
		for h, k := range known {
			all = append(all, k.leftBehind(tx, h, logins)...)
			copied, err := k.copiedLogins(tx, h, logins)
			if err != nil {
				return nil, err
			}
			all = append(all, copied...)
			history, err := credential.ReadHistory(tx, h, s.node.Clock())
			if err != nil {
				return nil, err
			}
			r, hasSource, err := rotation.Find(tx, h)
			if err != nil {
				return nil, err
			}
			first, err := history.FirstSeen(tx)
			if err != nil {
				return nil, err
			}
			fields := k.fields(history, first)
			if hasSource {
				fields = k.atSource(fields, &r, history.Credential, trail.Identity)
				fields = append(fields, k.formerLogin(tx, &r, history.Credential, logins)...)
				markUnknownForms(tx, h, fields)
			}
			verdict := rotation.Judge(rotation.Facts{Entries: others[h]})
			for i, e := range fields {
				isReplaced := e.State == warderv1.ExposureState_EXPOSURE_STATE_REPLACED
				isDeleted := e.State == warderv1.ExposureState_EXPOSURE_STATE_DELETED && !k.hidesChanges // else it would confirm a guess
				switch {
				case !isReplaced && !isDeleted:
				case isReplaced && !verdict.IsClear(): // a value that programs still need cannot have been revoked
					fields[i].State = warderv1.ExposureState_EXPOSURE_STATE_EXPOSED
					fields[i].Next = "programs may still use the old value; see warder rotation wait " + h.String()
				case history.MayRepeat(e.Part, k.oldest, k.newest):
					fields[i].State, fields[i].Next = warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN, compareOldValue
				}
			}
			all = append(all, fields...)
		}
		return all, nil
	})
}

// knownTo adds the cluster's records of authors and readers to the trail, because they outlast a node's log.
func (s exposedSecrets) knownTo(ctx context.Context, trail review.Trail) (map[credential.Handle]*knowledge, error) {
	known, versions := map[credential.Handle]*knowledge{}, map[credential.Handle][]credential.Version{}
	add := func(h credential.Handle, at, stored time.Time) {
		k := cmp.Or(known[h], &knowledge{oldest: stored})
		if stored.Before(k.oldest) {
			k.oldest = stored
		}
		k.last, k.newest = review.Latest(k.last, at), review.Latest(k.newest, stored)
		known[h] = k
	}
	stored, err := s.credentials.ListAll(ctx)
	for _, c := range stored {
		versions[c.Handle] = c.Versions
		for _, v := range c.Versions {
			if v.By == trail.Identity.String() && v.RestoredFrom == "" {
				add(c.Handle, v.Created, v.Created)
			}
		}
	}
	caller, callerHasRead := rpc.CallerOf(ctx).Principal, map[credential.Handle]bool{}
	readers, readersErr := s.consumers.Readers(ctx, func(who identity.Principal) bool { return who == trail.Identity || who == caller })
	for _, r := range readers {
		if r.Identity == trail.Identity && isUnlisted(versions[r.Credential], r.Version) {
			add(r.Credential, r.Time, r.Time)
		}
		for _, v := range versions[r.Credential] {
			if r.Identity == trail.Identity && v.Number == r.Version {
				add(r.Credential, r.Time, v.Created)
			}
			if r.Identity == caller && v.Number == r.Version && v.State == keystore.Active && !r.Time.Before(v.Created) {
				callerHasRead[r.Credential] = true
			}
		}
	}
	for _, u := range trail.Uses {
		h := credential.Handle{Namespace: u.Resource.Namespace, Name: u.Resource.Name}
		switch {
		case u.Method == "PutCredential", u.Method == "RotateCredential":
			add(h, u.Last, u.Last)
			next := slices.IndexFunc(versions[h], func(v credential.Version) bool { return !v.Created.Before(u.Last) })
			if next >= 0 && versions[h][next].Created.Sub(u.Last) < maxWriteTime { // not all versions name their author
				add(h, u.Last, versions[h][next].Created)
			}
		case u.Method == "ClaimRotationStep":
			add(h, u.Last, u.Last)
			known[h].isAgent = true
		case u.Action == policy.CredentialReveal && !h.Name.IsZero(), u.Action == policy.CredentialSign && s.exchanges.SignsWithSecret(ctx, h):
			add(h, u.Last, cmp.Or(u.Stored, u.Last))
		}
	}
	for h, k := range known {
		now, withSteps := mayReveal(ctx, s.credentials, h, 0)
		mayCompare := now || withSteps && callerHasRead[h]
		k.hidesChanges = !mayCompare
	}
	if err != nil {
		return nil, err
	}
	return known, readersErr
}

// fields returns the state of each field that the identity knows.
func (k knowledge) fields(history *credential.History, firstStored map[string]time.Time) (all []review.Exposure) {
	names := map[string]bool{}
	for name, first := range firstStored {
		if k.hidesChanges || !first.After(k.newest) {
			names[name] = true
		}
	}
	for _, v := range history.All() {
		for _, name := range v.Fields {
			if !v.Created.After(k.newest) {
				names[name] = true
			}
		}
	}
	delete(names, vaultorigin.Field)
	if len(names) == 0 { // nothing is kept of that secret
		names[""] = true
	}
	for name := range names {
		e := review.Exposure{Kind: "secret", Resource: history.Handle.Resource(), Part: name, Issued: k.last}
		switch first, exists := firstStored[name]; {
		case name == "" && history.Exists(): // the secret was created again, or has forgotten its oldest versions
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN, compareOldValue
		case !history.IsSecret(name):
			e.State = warderv1.ExposureState_EXPOSURE_STATE_NOT_SECRET
		case !exists:
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_DELETED, endOldValue
		case k.hidesChanges && history.Active().Created.After(k.newest):
			e.Next = "to see whether it has changed, you need credential.reveal; if that needs further steps, first read it"
		case first.After(k.newest):
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_REPLACED, endOldValue
		case history.Profile == credential.Static:
			e.Next = "warder secret update " + history.Handle.String() + " --field " + name + "=-"
		default:
			e.Next = "warder credential rotate " + history.Handle.String()
		}
		all = append(all, e)
	}
	return all
}

// atSource corrects the state of the fields that a source sets. A replaced value works there until it is revoked.
func (k knowledge) atSource(all []review.Exposure, r *rotation.Record, c credential.Credential, who identity.Principal) []review.Exposure {
	newest := numberAt(c.Versions, k.newest)
	isRecreated := slices.ContainsFunc(c.Versions, func(v credential.Version) bool {
		isRestoredLater := v.RestoredFrom != "" && v.Created.After(k.oldest)
		return v.IsFirst && (v.Created.After(k.newest) || isRestoredLater)
	})
	isRevoked := r.HasRevoked(newest) && !isRecreated
	wasLockedOut := slices.Contains(r.Urgency.ExposedTo, who) && r.Outcome == machine.Done
	if k.isAgent && !wasLockedOut {
		newest++
	}
	for i := range all {
		switch e := &all[i]; {
		case !slices.Contains(r.Fields, e.Part):
		case newest > r.Revoked:
			e.State, e.Next, e.IsRotatable = warderv1.ExposureState_EXPOSURE_STATE_EXPOSED, "add --rotate", true
		case isRevoked:
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_REVOKED, ""
		}
	}
	return all
}

// formerLogin returns the login from before a source, if the identity knows it. That of a copy may still be another secret's.
func (k knowledge) formerLogin(tx *kv.Tx, r *rotation.Record, c credential.Credential, logins []database.KnownLogin) []review.Exposure {
	wasRestored := r.First == 1 // the numbers have begun again
	isKnown := numberAt(c.Versions, k.oldest) < r.First || wasRestored || !r.Active.IsManaged
	if r.Former == "" || !isKnown {
		return nil
	}
	for _, l := range logins {
		if l.Name == r.Former && l.WasMadeForAnother(r.Secret.Namespace, r.Secret.Name) {
			return []review.Exposure{k.copiedLogin(tx, l)}
		}
	}
	const format = "end it as warder rotation status %s says; then check with warder rotation source %[1]s"
	return []review.Exposure{{
		Kind: "earlier login", Resource: r.Secret.Resource(), Part: r.Former, Issued: k.last, Next: fmt.Sprintf(format, r.Secret),
	}}
}

// markUnknownForms corrects the fields that a rotation would have to guess. None starts while a secret has such a field.
func markUnknownForms(tx *kv.Tx, h credential.Handle, all []review.Exposure) {
	r, _ := rotation.Load(tx, h) // a source with damaged values reports that itself
	unknown := r.UnknownForms()
	for i, e := range all {
		if len(unknown) == 0 || !e.IsRotatable {
			continue
		}
		all[i].IsRotatable, all[i].Next = false, "see warder rotation source "+h.String()
		if slices.Contains(unknown, e.Part) {
			all[i].State = warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN
			all[i].Next = "Warder cannot parse this field, so end its login yourself; " + all[i].Next
		}
	}
}

// leftBehind returns the logins that may still work, although a secret no longer has them.
func (k knowledge) leftBehind(tx *kv.Tx, h credential.Handle, logins []database.KnownLogin) (all []review.Exposure) {
	for _, l := range logins {
		if l.Database.Namespace != h.Namespace || !l.MayBeOf(h.Name) || !l.Ended.IsZero() || l.Enabled.After(k.last) {
			continue
		}
		held, _ := rotation.HeldLogins(tx, h.Namespace, h.Name) // in doubt, the login is listed
		switch _, isHeld := held[l.Name]; {
		case isHeld:
		case l.WasMadeForAnother(h.Namespace, h.Name):
			all = append(all, k.copiedLogin(tx, l))
		default:
			holding := review.Holding{Kind: "earlier login", Resource: h.Resource(), Part: l.Name, Issued: k.last, Next: l.Remedy(tx)}
			all = append(all, review.Exposure{Holding: holding})
		}
	}
	return all
}

// copiedLogins returns the working logins of other secrets that the identity may have read in this one.
func (k knowledge) copiedLogins(tx *kv.Tx, h credential.Handle, logins []database.KnownLogin) (all []review.Exposure, _ error) {
	copied, err := rotation.CopiedLogins(tx, h)
	for _, l := range logins {
		if l.Ended.IsZero() && l.Copies[h.String()].After(k.oldest) {
			copied = append(copied, l)
		}
	}
	for _, l := range copied {
		if l.Enabled.After(k.last) || len(l.Secrets) == 0 {
			continue
		}
		all = append(all, k.copiedLogin(tx, l))
	}
	return all, err
}

// copiedLogin lists a login under the secret for which Warder has made it, because only that secret's rotation ends it without harm.
func (k knowledge) copiedLogin(tx *kv.Tx, l database.KnownLogin) review.Exposure {
	original := credential.Handle{Namespace: l.Database.Namespace, Name: l.Secrets[0]}
	e := review.Exposure{
		Kind: "copied login", Resource: original.Resource(), Part: l.Name, Issued: k.last, Next: l.Remedy(tx),
	}
	_, hasSource, _ := rotation.Find(tx, original) // in doubt, a person must revoke the login
	held, _ := rotation.HeldLogins(tx, original.Namespace, original.Name)
	if _, isHeld := held[l.Name]; isHeld && hasSource {
		e.Next, e.IsRotatable = "add --rotate", true
	}
	return e
}

// isUnlisted reports whether a secret has had a version that many later ones have pushed out of its list.
func isUnlisted(versions []credential.Version, number uint32) bool {
	next := slices.IndexFunc(versions, func(v credential.Version) bool { return v.Number >= number })
	return next > 0 && versions[next].Number != number
}

// numberAt returns the number of the last version that was stored until a time, and at least 1.
func numberAt(versions []credential.Version, at time.Time) uint32 {
	for _, v := range slices.Backward(versions) {
		if !v.Created.After(at) {
			return v.Number
		}
	}
	return 1
}

const (
	endOldValue     = "check that the old value no longer works"
	compareOldValue = "the old value is destroyed, so Warder cannot see whether it was stored again; " + endOldValue
)

// exposure returns the administrators' passwords that an identity has stored.
func (s databaseService) exposure(ctx context.Context, trail review.Trail) (all []review.Exposure, _ error) {
	databases, err := s.store.Databases(ctx, identity.Name{})
	for _, u := range trail.Uses {
		if u.Method != "PutDatabase" {
			continue
		}
		e := review.Exposure{Kind: "database administrator", Resource: u.Resource, Issued: u.Last}
		id := database.ID{Namespace: u.Resource.Namespace, Name: u.Resource.Name}
		switch at := slices.IndexFunc(databases, func(d database.Database) bool { return d.ID == id }); {
		case at < 0:
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_DELETED, endOldValue
		case databases[at].Rotated.IsZero(): // storing a password resets it
			e.Next = "warder database rotate " + id.String()
		default:
			e.State, e.Next = warderv1.ExposureState_EXPOSURE_STATE_REPLACED, "end its open sessions at the server"
		}
		all = append(all, e)
	}
	return all, err
}
