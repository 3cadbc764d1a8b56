// Package keycheck tries an exchange's key with a harmless request: before a rotation, when the key is stored, and once a day.
package keycheck

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

const (
	checkInterval = 24 * time.Hour
	retryInterval = time.Hour // after a failed check
)

// Errors of a [Checker].
var (
	ErrKeyRefused = problem.Public(problem.IllegalState, "the new key has failed its check, so the old one stays active",
		problem.Hint("correct the key, its permissions or its list of addresses at the exchange; to store it anyway, add --no-check"))
	errKeyUnproven = problem.Public(problem.IllegalState,
		"the exchange has given no clear answer about the new key, so the old one stays active",
		problem.Hint("try again later; if the old key has leaked, add --no-check"))
	ErrNoCheck = problem.Public(problem.InvalidArgument, "Warder knows no harmless request for this credential")
)

// Exchanges sends the node's own requests to exchanges.
type Exchanges interface {
	ExchangeOf(context.Context, credential.Handle) (Exchange, error)
	// Checkable returns the credentials whose profile has a harmless request, sorted by name.
	Checkable(context.Context) ([]credential.Handle, error)
}

// Exchange is where the requests with one revision of a credential go.
type Exchange struct {
	Revision              uint64
	Title                 string
	HasHosts, NeedsPerson bool
	// Try sends the harmless request with key, or with the active version if key is nil. usual names the environment of the key that it
	// replaces, if that is known. The exchange's refusal is in the result, not the error.
	Try func(ctx context.Context, key credential.Values, usual string) (KeyCheck, error)
}

// Checker tries the keys of credentials at their exchanges, and stores the results. It is safe for concurrent use.
type Checker struct {
	DB          *kv.DB
	Credentials *credential.Store
	Exchanges   Exchanges
	IsLeader    func() bool
	Clock       func() time.Time
}

// Check tries a credential's active version, and stores the result. After a failure, the result keeps what the exchange has said before.
func (c *Checker) Check(ctx context.Context, h credential.Handle) (KeyCheck, error) {
	stored, err := c.Credentials.Get(ctx, h)
	if err != nil {
		return KeyCheck{}, err
	}
	exchange, err := c.Exchanges.ExchangeOf(ctx, h)
	if err != nil {
		return KeyCheck{}, err
	}
	result, err := exchange.Try(ctx, nil, "")
	if err != nil {
		return KeyCheck{}, err
	}
	return c.record(ctx, stored, func(known *KeyCheck) {
		if known.Failure = result.Failure; result.Failure.Time.IsZero() {
			known.Accepted, known.Environment, known.Rights = result.Accepted, result.Environment, result.Rights
		}
	})
}

// CheckNew tries a credential that was just stored, and returns what its owner should know. A failure is only a warning.
func (c *Checker) CheckNew(ctx context.Context, h credential.Handle) (warnings []string) {
	result, err := c.Check(ctx, h)
	if errors.Is(err, ErrNoCheck) {
		return nil
	} else if err != nil {
		return []string{"this node has not checked the key; the leader does that within ten minutes: see warder rotation status"}
	}
	return sentences(result.Concerns(c.Clock()))
}

// Rotation is the result of [Checker.Rotate].
type Rotation struct {
	Credential credential.Credential
	IsUnproven bool // the new version is an exchange's key, for which no check exists
	Warnings   []string
}

// Rotate stores a new version of a credential, if the exchange accepts its key. After a rejection, the error is [ErrKeyRefused].
// If no check exists for the key, Rotate warns, or fails with NeedsProof.
func (c *Checker) Rotate(ctx context.Context, h credential.Handle, change credential.Change) (r Rotation, err error) {
	before, err := c.Credentials.Get(ctx, h)
	if err != nil {
		return r, err
	}
	if before.Profile == credential.Static && change.NeedsProof {
		return r, fmt.Errorf("%w: its profile is %s", ErrNoCheck, before.Profile)
	}
	exchange, err := c.Exchanges.ExchangeOf(ctx, h)
	if err != nil {
		return r, err
	}
	if !exchange.HasHosts && !change.NeedsProof {
		r.Credential, err = c.Credentials.AddVersion(ctx, h, change, c.Clock())
		return r, err
	}
	old, _ := c.find(ctx, before) // without it, the old key's environment is unknown
	var result KeyCheck
	r.Credential, err = c.Credentials.AddProvedVersion(ctx, h, exchange.Revision, change, c.Clock, func(key credential.Values) (err error) {
		result, err = exchange.Try(ctx, key, old.Environment)
		switch r.IsUnproven = result.Accepted.IsZero(); {
		case !r.IsUnproven, err != nil && (change.NeedsProof || !errors.Is(err, ErrNoCheck)):
			return err
		case err != nil && exchange.NeedsPerson:
			r.Warnings = []string{"the new key was not tried, because a person must first log in with it: warder credential login " + h.String()}
		case err != nil:
			r.Warnings = []string{"the new key was not tried, because Warder knows no harmless request for " + exchange.Title}
		default:
			_, _ = c.record(ctx, before, func(known *KeyCheck) { known.RefusedRotation = result.Failure }) // the caller learns of it anyway
			if result.Failure.IsUnclear {
				return fmt.Errorf("%w: %s", errKeyUnproven, result.Failure.Message)
			}
			return fmt.Errorf("%w: %s", ErrKeyRefused, result.Failure.Message)
		}
		return nil
	})
	if err != nil || result.Accepted.IsZero() {
		return r, err
	}
	if old.Environment != "" && old.Environment != result.Environment {
		r.Warnings = append(r.Warnings,
			fmt.Sprintf("the new key works in the environment %s, but the old one worked in %s", result.Environment, old.Environment))
	}
	// The rotation is done. Without this record, the leader only checks the key again.
	_, _ = c.record(ctx, r.Credential, func(known *KeyCheck) {
		known.Accepted, known.Environment, known.Rights = result.Accepted, result.Environment, result.Rights
	})
	r.Warnings = append(r.Warnings, sentences(result.Concerns(c.Clock()))...)
	return r, nil
}

// CheckDue tries the keys that have no recent result, one after another, and deletes the results of deleted credentials.
func (c *Checker) CheckDue(ctx context.Context) error {
	all, err := c.Exchanges.Checkable(ctx)
	for _, h := range all {
		if !c.IsLeader() || ctx.Err() != nil {
			break
		}
		failed := c.checkIfDue(ctx, h)
		if err == nil && !errors.Is(failed, ErrNoCheck) && !errors.Is(failed, credential.ErrNotFound) {
			err = failed
		}
	}
	return errors.Join(err, c.deleteOutdated(ctx))
}

func (c *Checker) checkIfDue(ctx context.Context, h credential.Handle) error {
	stored, err := c.Credentials.Get(ctx, h)
	if err != nil || stored.ActiveVersion() == 0 {
		return err
	}
	known, err := c.find(ctx, stored)
	if err == nil && known.needsCheck(c.Clock()) {
		_, err = c.Check(ctx, h)
	}
	return err
}
