package issuer

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errChanged = problem.Public(problem.Overloaded, "the issuer or its people have changed while the node checked the proof")

// change is a replacement of an issuer's settings. It is stored until the sessions that it excludes have ended, because they may be too
// many for one transaction.
type change struct {
	Before Issuer `json:"before"`
	After  Issuer `json:"after"`
}

func (c change) key() kv.Key { return kv.K(changePrefix, c.After.Registration) }

// keeps reports whether the new settings admit every proof with this subject that the old ones have admitted. A session has no other claim
// of its proof. The empty subject stands for all.
func (c change) keeps(subject string) bool {
	before, after := c.Before, c.After
	if before.Preset != after.Preset || before.URL != after.URL || before.Audience != after.Audience || before.Identity != after.Identity {
		return false
	}
	if before.ClientRoleID() != after.ClientRoleID() || !after.People.keepsSessionsOf(before.People) {
		return false
	}
	known := map[string]string{"sub": subject}
	if account, ok := strings.CutPrefix(subject, "system:serviceaccount:"); ok && after.Preset == Kubernetes {
		known["/kubernetes.io/namespace"], known["/kubernetes.io/serviceaccount/name"], _ = strings.Cut(account, ":")
	}
	return !slices.ContainsFunc(after.Conditions, func(wanted Condition) bool {
		return !wanted.accepts(known[wanted.Claim]) && !slices.ContainsFunc(before.Conditions, wanted.followsFrom)
	})
}

// followsFrom reports whether c accepts all that other accepts. Only a pattern with the same or a shorter prefix accepts a pattern's text.
func (c Condition) followsFrom(other Condition) bool {
	return c.Claim == other.Claim && !slices.ContainsFunc(other.Values, func(value string) bool { return !c.accepts(value) })
}

// ConditionsLostIn returns the issuer's conditions that a proof need not meet under other settings.
func (i *Issuer) ConditionsLostIn(next Issuer) []Condition {
	return slices.DeleteFunc(slices.Clone(i.Conditions), func(c Condition) bool { return slices.ContainsFunc(next.Conditions, c.followsFrom) })
}

// LosesAllKeysIn reports whether other settings list their keys, and the issuer lists none of them. A provider's rotation keeps one.
func (i *Issuer) LosesAllKeysIn(next Issuer) bool {
	if next.Keys == "" {
		return false
	}
	before, _ := parseKeys([]byte(i.Keys), i.Preset.keyUse()) // fetched keys are unknown here
	after, err := parseKeys([]byte(next.Keys), next.Preset.keyUse())
	if err != nil { // the request reports that
		return false
	}
	return !slices.ContainsFunc(before, func(old jose.JSONWebKey) bool {
		return slices.ContainsFunc(after, func(key jose.JSONWebKey) bool { return reflect.DeepEqual(publicKeyOf(key), publicKeyOf(old)) })
	})
}

func publicKeyOf(key jose.JSONWebKey) any {
	if len(key.Certificates) > 0 {
		return key.Certificates[0].PublicKey
	}
	return key.Key
}

// MayEndSessions reports whether [Store.Replace] could end a session of a stored issuer with this subject.
// The empty subject stands for all.
func (s *Store) MayEndSessions(stored, next Issuer, subject string) bool {
	next.setDefaults(s.cfg.Audience)
	return !change{stored, next}.keeps(subject)
}

// Replace is like [Store.Add], but replaces all settings of an issuer that exists. It then ends the sessions that they may not admit.
func (s *Store) Replace(ctx context.Context, next Issuer) (*Issuer, error) {
	stored, err := s.put(ctx, next, func(tx *kv.Tx, stored *Issuer, next Issuer) error {
		c := change{*stored, next}
		isSameProvider := stored.URL == next.URL && stored.Audience == next.Audience && stored.AccountClaim == next.AccountClaim
		switch {
		case stored.Removing:
			return fmt.Errorf("%w: %s is half removed; remove it again", ErrExists, next.ID)
		case (stored.Preset == OIDC || next.Preset == OIDC) && !isSameProvider:
			return fmt.Errorf("%w: %s; links depend on the URL, client ID and account claim, so remove it to change those", ErrExists, next.ID)
		case stored.isShared() && !next.isShared():
			return fmt.Errorf("%w: %s is shared by links, so remove it before you give it one identity", ErrExists, next.ID)
		case !stored.isShared() && next.isShared():
			return fmt.Errorf("%w: %s is for %s; give --identity, or remove it before you share it", ErrExists, next.ID, stored.Identity)
		case !next.HasLinks():
			if err := checkEnabled(tx, next.Identity); err != nil {
				return err
			}
		}
		if err := s.followProviderOnly(tx, c); err != nil {
			return err
		}
		*stored = next
		if c.keeps("") {
			stored.Registration = c.Before.Registration
			return nil
		}
		return kvjson.Put(tx, c.key(), c)
	})
	if err != nil {
		return nil, err
	}
	return stored, kv.WrapPostCommitReadError(s.FinishChangesOf(ctx, next.ID))
}

func (s *Store) finish(ctx context.Context, c change) error {
	if err := s.cfg.Sessions.EndUnless(ctx, c.After.ID.String(), c.keeps); err != nil {
		return fmt.Errorf("end the sessions that the issuer no longer admits: %w", err)
	}
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { tx.Delete(c.key()); return nil })
}

// FinishChanges ends the sessions that an interrupted [Store.Replace] has left.
func (s *Store) FinishChanges(ctx context.Context) error { return s.FinishChangesOf(ctx, ID{}) }

// FinishChangesOf is [Store.FinishChanges] for one issuer. The zero ID stands for all.
func (s *Store) FinishChangesOf(ctx context.Context, id ID) error {
	changes, err := kvread.List[change](ctx, s.cfg.DB, kv.K(changePrefix))
	for _, c := range changes {
		if id == c.After.ID || id == (ID{}) {
			err = errors.Join(err, s.finish(ctx, c))
		}
	}
	return err
}
