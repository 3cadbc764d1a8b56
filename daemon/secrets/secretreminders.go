package secrets

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// expiring returns the secrets whose expiry date is near or past. They are no faults: Warder still serves them, and they may be unused.
func (s secretService) expiring(ctx context.Context) ([]attention.Condition, error) {
	return s.expiringAfter(ctx, time.Time{})
}

// newlyExpiring leaves out old cases. Receivers learn of a limited number at a time, so forgotten secrets would block all further messages.
func (s secretService) newlyExpiring(ctx context.Context) ([]attention.Condition, error) {
	return s.expiringAfter(ctx, s.clock().Add(-24*time.Hour))
}

func (s secretService) expiringAfter(ctx context.Context, earliest time.Time) ([]attention.Condition, error) {
	now := s.clock()
	found, err := s.credentials.Expiring(ctx, now)
	found = slices.DeleteFunc(found, func(c *credential.Summary) bool { return c.Expires.Before(earliest) })
	return rpc.ConvertAll(found, func(c *credential.Summary) attention.Condition {
		expires, name, verb := c.Expires, c.Handle.String(), "expires"
		if !expires.After(now) {
			verb = "has expired"
		}
		if c.Owner != "" {
			name += fmt.Sprintf(" (owner %q)", c.Owner)
		}
		return attention.Condition{
			Problem:  fmt.Sprintf("the secret %s %s at %s", name, verb, expires.UTC().Format(time.RFC3339)),
			Remedy:   fmt.Sprintf("store a new value with warder secret rotate %s, or correct the date with warder secret annotate", c.Handle),
			IsUrgent: true, IsShownTo: func(ctx context.Context) bool { return rpc.Permits(ctx, policy.CredentialRead, c.Handle.Resource()) },
			Kind: attention.KeyEnding, Subject: fmt.Sprintln(c.Handle, expires.Unix()), Namespace: c.Handle.Namespace,
			Title: fmt.Sprintf("the secret %s needs a replacement", c.Handle), IsListed: true,
		}
	}), err
}

// datingJob looks once for the certificates that earlier releases have stored.
func (s secretService) datingJob() feature.Job {
	var isDone atomic.Bool
	isDue := func() bool { return !isDone.Load() && s.node.Leads() }
	return feature.Job{Every: time.Minute, When: isDue, Slow: true, Run: func(ctx context.Context) error {
		err := s.credentials.DateOldCertificates(ctx)
		isDone.Store(err == nil)
		return err
	}}
}

// missingWindow suggests a recovery window to an upgraded cluster, until an operator has decided.
func (s secretService) missingWindow(ctx context.Context) ([]attention.Condition, error) {
	return kvread.View(ctx, s.node.DB, func(tx *kv.Tx) ([]attention.Condition, error) {
		if _, isSet, err := credential.RecoveryWindow(tx); err != nil || isSet {
			return nil, err
		}
		return []attention.Condition{{
			Problem: "the cluster has no recovery window, so a deleted secret is destroyed at once", IsShownTo: rpc.SeesAll,
			Remedy: "run warder secret recovery-window 30d, or choose 0s to keep it that way",
		}}, nil
	})
}
