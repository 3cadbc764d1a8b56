package fleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/enrolment"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// ErrHasEnrolled is the refusal of [Store.Delete].
var ErrHasEnrolled = problem.Public(problem.IllegalState, "a device that has enrolled stays in the inventory",
	problem.Hint("revoke it with: warder device revoke NAME"))

var errMayHaveEnrolled = problem.Public(problem.IllegalState, "a restore may have forgotten that the device has enrolled",
	problem.Hint("first run: warder device revoke NAME"))

// deletion is what remains of a deleted entry. Without it, the device's enrolment tokens would be valid for a new device of its name.
type deletion struct {
	Generation uint64 `json:"generation"`
}

func deletionKey(p identity.Principal) kv.Key {
	return kv.K("device-deleted", p.Namespace.String(), p.Name.String())
}

func generationAfterDeletion(tx *kv.Tx, p identity.Principal) (uint64, error) {
	var deleted deletion
	_, err := kvjson.Find(tx, deletionKey(p), &deleted)
	return deleted.Generation, err
}

// Delete removes a device that has never enrolled, and ends its enrolment tokens. Its name and ID become free. But if a manufacturer's
// certificate could not enrol the device, the ID stays barred from that, so that a deletion undoes no revocation or suspension.
// A new device of that name can get a token, so a suspended device needs mayResume.
func (s *Store) Delete(ctx context.Context, p identity.Principal, mayResume bool) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		r, err := readExisting(tx, p)
		if err != nil {
			return err
		} else if r.registered {
			return fmt.Errorf("%s: %w", p, ErrHasEnrolled)
		} else if r.isSuspended() && !mayResume {
			return ErrChanged
		}
		if err := checkNoForgottenEnrolment(tx, r); err != nil {
			return err
		}
		if r.ID != "" && !r.NeedsToken && !r.Suspended {
			tx.Delete(idKey(p.Namespace, r.ID))
		}
		tx.Delete(entryKey(p))
		return kvjson.Put(tx, deletionKey(p), deletion{r.Generation + 1})
	})
}

// StandingIn returns values that change when a device is enrolled, suspended or revoked, and not when it renews.
func StandingIn(tx *kv.Tx, namespace, name identity.Name) ([]any, error) {
	r, err := read(tx, Principal(namespace, name))
	return []any{r.Suspended, r.Revoked, r.Generation, r.known.Epoch}, err
}

// Unrevoked names the devices of all namespaces that are not revoked, in no particular order.
func Unrevoked(tx *kv.Tx) (names []string, _ error) {
	entries, err1 := kvjson.List[Entry](tx, kv.K(entryPrefix))
	identities, err2 := registry.ListKindTx(tx, identity.Device)
	isRevoked := map[identity.Principal]bool{}
	for _, e := range entries {
		isRevoked[e.Principal] = e.Revoked
	}
	for _, known := range identities {
		isRevoked[known.Principal] = isRevoked[known.Principal] && len(known.Keys) == 0
	}
	for p := range isRevoked {
		if !isRevoked[p] {
			names = append(names, p.Namespace.String()+"/"+p.Name.String())
		}
	}
	return names, errors.Join(err1, err2)
}

// Invited names the device of each token that can still enrol it.
func Invited(tx *kv.Tx, now time.Time) (names []string, _ error) {
	tokens, err := enrolment.List(tx)
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		r, err := read(tx, t.Device)
		if err != nil {
			return nil, err
		}
		if now.Before(t.Expires) && t.Generation == r.Generation && t.Round == r.TokenRound && registry.CheckCreatorTx(tx, t.Creator) == nil {
			names = append(names, t.Device.Namespace.String()+"/"+t.Device.Name.String())
		}
	}
	return names, nil
}

// checkNoForgottenEnrolment refuses to delete a device whose signing tokens a restore may have forgotten, unless they are revoked.
func checkNoForgottenEnrolment(tx *kv.Tx, r record) error {
	mayHaveTokens, err := delegation.MayHaveTokens(tx, r.Principal, r.known.Created)
	if err != nil || r.Revoked || !mayHaveTokens {
		return err
	}
	return fmt.Errorf("%s: %w", r.Principal, errMayHaveEnrolled)
}
