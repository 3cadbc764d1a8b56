package keycheck

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const checkPrefix = "key-check"

// expiryNotice is how long before its end a key is due.
const expiryNotice = 14 * 24 * time.Hour

// KeyCheck is what an exchange has said about one version of a credential.
type KeyCheck struct {
	Credential credential.Handle `json:"credential"`
	Version    uint32            `json:"version"`
	Created    time.Time         `json:"created"` // of the version; a later credential of the same name has another time

	Accepted    time.Time `json:"accepted,omitzero"` // the last success, from which the next two fields are
	Environment string    `json:"environment,omitempty"`
	Rights      KeyRights `json:"rights,omitzero"`

	Failure         Failure `json:"failure,omitzero"`          // of the last check
	RefusedRotation Failure `json:"refused_rotation,omitzero"` // of the last key that should replace this version
}

// KeyRights is what an exchange says that a key may do. What it does not say is empty.
type KeyRights struct {
	MayWithdraw bool      `json:"may_withdraw,omitempty"`
	IsKnown     bool      `json:"withdrawal_known,omitempty"`
	Permissions string    `json:"permissions,omitempty"`
	Addresses   string    `json:"addresses,omitempty"`
	Expires     time.Time `json:"expires,omitzero"`
}

func checkKey(h credential.Handle) kv.Key {
	return kv.K(checkPrefix, h.Namespace.String(), h.Name.String())
}

// isAbout reports whether the result is about the credential's active version.
func (k KeyCheck) isAbout(stored credential.Credential) bool {
	active := stored.Active()
	return k.Version == active.Number && k.Created.Equal(active.Created)
}

func (k KeyCheck) needsCheck(now time.Time) bool {
	if !k.Failure.Time.IsZero() {
		return now.Sub(k.Failure.Time).Abs() >= retryInterval
	}
	return now.Sub(k.Accepted).Abs() >= checkInterval
}

// IsDue reports whether the key ends soon, or has ended.
func (k KeyCheck) IsDue(now time.Time) bool {
	return !k.Rights.Expires.IsZero() && k.Rights.Expires.Sub(now) < expiryNotice
}

func sentences(concerns []attention.Condition) []string {
	return slicesx.Map(concerns, attention.Condition.Warning)
}

// Concerns returns what is wrong with the key. If it is due, that comes first.
func (k KeyCheck) Concerns(now time.Time) (all []attention.Condition) {
	replace := fmt.Sprintf("create a new key at the exchange, and store it with warder credential rotate %s", k.Credential)
	if ends := k.Rights.Expires.UTC().Format(time.RFC3339); k.IsDue(now) && k.Rights.Expires.After(now) {
		all = append(all, attention.Condition{Problem: fmt.Sprintf("the key in %s expires at %s", k.Credential, ends), Remedy: replace, IsUrgent: true})
	} else if k.IsDue(now) {
		all = append(all, attention.Condition{Problem: fmt.Sprintf("the key in %s has expired at %s", k.Credential, ends), Remedy: replace, IsUrgent: true, IsFault: true})
	}
	if k.Rights.MayWithdraw {
		all = append(all, attention.Condition{
			Problem: fmt.Sprintf("the key in %s may withdraw", k.Credential),
			Remedy:  fmt.Sprintf("remove that permission at the exchange, and run warder rotation check %s", k.Credential),
		})
	}
	if k.Failure.IsUnclear {
		all = append(all, attention.Condition{
			Problem: fmt.Sprintf("the exchange has given no clear answer about the key in %s (%s)", k.Credential, k.Failure.Message),
			Remedy:  fmt.Sprintf("examine the node's connection to the exchange, and run warder rotation check %s", k.Credential),
		})
	} else if !k.Failure.Time.IsZero() {
		all = append(all, attention.Condition{
			Problem: fmt.Sprintf("the key in %s has failed its check (%s)", k.Credential, k.Failure.Message),
			Remedy:  fmt.Sprintf("examine the key and the node's connection to the exchange, and run warder rotation check %s", k.Credential),
		})
	}
	return all
}

// readCheck returns the result for a credential's active version. It is empty if there is none.
func readCheck(tx *kv.Tx, stored credential.Credential) (known KeyCheck, err error) {
	if _, err = kvjson.Find(tx, checkKey(stored.Handle), &known); err != nil || !known.isAbout(stored) {
		known = KeyCheck{Credential: stored.Handle, Version: stored.Active().Number, Created: stored.Active().Created}
	}
	return known, err
}

func (c *Checker) find(ctx context.Context, stored credential.Credential) (KeyCheck, error) {
	return kvread.View(ctx, c.DB, func(tx *kv.Tx) (KeyCheck, error) { return readCheck(tx, stored) })
}

// record changes the result for the version that is active in stored. It returns [credential.ErrBusy] if another one is active by now.
func (c *Checker) record(ctx context.Context, stored credential.Credential, change func(*KeyCheck)) (known KeyCheck, err error) {
	err = c.DB.Update(ctx, func(tx *kv.Tx) error {
		current, err := credential.Read(tx, stored.Handle)
		if err == nil {
			known, err = readCheck(tx, stored)
		}
		if err != nil {
			return err
		}
		if !known.isAbout(current) {
			return fmt.Errorf("%w: %s; try again", credential.ErrBusy, stored.Handle)
		}
		change(&known)
		return kvjson.Put(tx, checkKey(stored.Handle), known)
	})
	return known, err
}

// isCurrent reports whether a result is about a version that is still active.
func (k KeyCheck) isCurrent(tx *kv.Tx) (bool, error) {
	stored, err := credential.Read(tx, k.Credential)
	if errors.Is(err, credential.ErrNotFound) {
		return false, nil
	}
	return err == nil && k.isAbout(stored), err
}

// Results returns the result for the active version of each credential that has a check. It is empty before the first one.
func (c *Checker) Results(ctx context.Context) ([]KeyCheck, error) {
	all, err := c.Exchanges.Checkable(ctx)
	if err != nil {
		return nil, err
	}
	return kvread.View(ctx, c.DB, func(tx *kv.Tx) (results []KeyCheck, _ error) {
		for _, h := range all {
			stored, err := credential.Read(tx, h)
			if errors.Is(err, credential.ErrNotFound) || err == nil && stored.ActiveVersion() == 0 {
				continue
			} else if err != nil {
				return nil, err
			}
			known, err := readCheck(tx, stored)
			if err != nil {
				return nil, err
			}
			results = append(results, known)
		}
		return results, nil
	})
}

func (c *Checker) deleteOutdated(ctx context.Context) error {
	return deleteUnless(ctx, c.DB, checkPrefix, func(k KeyCheck) kv.Key { return checkKey(k.Credential) }, KeyCheck.isCurrent)
}
