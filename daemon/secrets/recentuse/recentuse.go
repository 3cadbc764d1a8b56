// Package recentuse remembers the programs that use something without reporting it: the clients of an endpoint for Vault's API, and
// those that get tokens from a signer. Such a program counts as running for a day after its last request.
//
// A request waits for no write. Its node keeps the use in memory, and [Log.Store] tells the other nodes some seconds later.
package recentuse

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	prefix = "recent-use"
	// precision is how much older a record's time may be than the last request. It bounds the writes for a busy program.
	precision = 10 * time.Minute
	lifetime  = 24*time.Hour + precision
	// maxInMemory bounds the distinct uses that one node follows. It ignores further ones.
	maxInMemory     = 1 << 17
	recordsPerBatch = 100
)

// Use is a request that a program is likely to send again.
type Use struct {
	Identity  identity.Principal    `json:"identity"`
	SignIn    identity.SignInSource `json:"sign_in"`
	Type      policy.ResourceType   `json:"type"`
	Namespace identity.Name         `json:"namespace"`
	Name      identity.Name         `json:"name"`
	// VaultPath is set if the program has asked for a secret by its path.
	VaultPath string `json:"vault_path,omitempty"`
	// Endpoint is the workload that has made the request for the program, or zero.
	Endpoint       identity.Principal    `json:"endpoint,omitzero"`
	EndpointSignIn identity.SignInSource `json:"endpoint_sign_in,omitzero"`
	// Audience and TTL, in seconds, are those of a signer's token.
	Audience string `json:"audience,omitempty"`
	TTL      int64  `json:"ttl,omitempty"`
}

// Resource returns what the program has used.
func (u Use) Resource() policy.Resource {
	return policy.Resource{Type: u.Type, Namespace: u.Namespace, Name: u.Name}
}

// id is the same for all sessions of a program, whose lengths differ with each renewal.
func (u Use) id() Use {
	u.SignIn.MaxAge = 0
	return u
}

type record struct {
	Use
	Time time.Time `json:"time"`

	isStored bool
}

func (r record) key() kv.Key {
	in, via := r.SignIn, r.EndpointSignIn
	rest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q %q %q %q %q %d",
		r.Identity, in.Method, in.Issuer, in.Subject, r.VaultPath, r.Endpoint, via.Issuer, via.Subject, r.Audience, r.TTL))
	return kv.K(prefix, string(r.Type), r.Namespace.String(), r.Name.String(), hex.EncodeToString(rest[:16]))
}

func (r record) hasEnded(now time.Time) bool { return now.Sub(r.Time) >= lifetime }

// Log is one node's view of the uses. It is safe for concurrent use.
type Log struct {
	db    *kv.DB
	clock func() time.Time

	mu  sync.Mutex
	own map[Use]record // the uses at this node, by [Use.id]
}

// New returns a log. Each node must call [Log.Store] every few seconds, and the leader [Log.Sweep].
func New(db *kv.DB, clock func() time.Time) *Log {
	return &Log{db: db, clock: clock, own: map[Use]record{}}
}

// Note remembers a request that has succeeded.
func (l *Log) Note(use Use) {
	now := l.clock().UTC()
	l.mu.Lock()
	defer l.mu.Unlock()
	known, isKnown := l.own[use.id()]
	if isKnown && now.Sub(known.Time) < precision {
		return
	}
	if isKnown || len(l.own) < maxInMemory {
		l.own[use.id()] = record{Use: use, Time: now}
	}
}

// unstored returns the uses that only this node knows. It forgets those that [Log.Note] no longer needs.
func (l *Log) unstored() []record {
	now := l.clock()
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.own, func(_ Use, r record) bool {
		return r.hasEnded(now) || (r.isStored && now.Sub(r.Time) >= precision)
	})
	var all []record
	for _, r := range l.own {
		if !r.isStored {
			all = append(all, r)
		}
	}
	return all
}

// Store writes this node's new uses. They stay in memory while nodes of release 0.9.0 may run.
func (l *Log) Store(ctx context.Context) error {
	due := l.unstored()
	if len(due) == 0 {
		return nil
	}
	isOn, err := kvread.View(ctx, l.db, func(tx *kv.Tx) (bool, error) { return upgrade.Enabled(tx, version.Release0100) })
	if err != nil || !isOn {
		return err
	}
	err = kvwrite.Each(ctx, l.db, due, recordsPerBatch, func(tx *kv.Tx, r record) error { return kvjson.Put(tx, r.key(), r) })
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range due {
		if l.own[r.id()].Time.Equal(r.Time) {
			r.isStored = true
			l.own[r.id()] = r
		}
	}
	return nil
}

// Of returns the last day's uses of a resource, in no order. Without a name, it returns those of all resources of the type.
func (l *Log) Of(tx *kv.Tx, resource policy.Resource) ([]Use, error) {
	below, isOne := kv.K(prefix, string(resource.Type)), !resource.Name.IsZero()
	if isOne {
		below = kv.K(prefix, string(resource.Type), resource.Namespace.String(), resource.Name.String())
	}
	unstored := l.unstored()
	stored, err := kvjson.List[record](tx, below)
	distinct, now := map[Use]Use{}, l.clock()
	for _, r := range slices.Concat(stored, unstored) {
		isWanted := r.Type == resource.Type && (!isOne || r.Resource() == resource)
		if isWanted && !r.hasEnded(now) {
			distinct[r.id()] = r.Use
		}
	}
	return slices.Collect(maps.Values(distinct)), err
}

// Sweep deletes the uses that no longer count.
func (l *Log) Sweep(ctx context.Context, now time.Time) error {
	return kvwrite.DeleteIf(ctx, l.db, kv.K(prefix), func(r record) bool { return r.hasEnded(now) })
}
