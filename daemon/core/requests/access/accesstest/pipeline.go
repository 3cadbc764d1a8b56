// Package accesstest runs an access pipeline with real stores, for the tests of packages that receive requests.
package accesstest

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/socket"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// Pipeline is an access pipeline on a node whose state the test sets. The fields of [access.Config] can be replaced between requests.
type Pipeline struct {
	*access.Pipeline
	DB     *kv.DB
	Log    *keystoretest.FaultyLog
	Tokens *token.Service
	Node   *NodeState

	isDiskFull atomic.Bool
}

// NodeState is the simulated state of the node. The zero value is a healthy node.
type NodeState struct {
	Stale      time.Duration
	ClockError error
	SealError  error
	Waiting    func() // called while a request waits until the node is up to date
}

// Staleness implements access.Cluster.
func (n *NodeState) Staleness() time.Duration { return n.Stale }

// CheckClock implements access.Cluster.
func (n *NodeState) CheckClock() error { return n.ClockError }

// Sealed implements access.Seal.
func (n *NodeState) Sealed() bool { return n.SealError != nil }

// WhySealed implements access.Seal.
func (n *NodeState) WhySealed() error { return n.SealError }

// New returns a pipeline that trusts any [FakeEvidence] and accepts the local socket. Each function in methods builds additional authenticators.
func New(t testing.TB, reason func(error) string, methods ...func(*registry.Registry, *token.Service) []access.Authenticator) *Pipeline {
	t.Helper()
	db, log := keystoretest.Open(t)
	p := &Pipeline{DB: db, Log: log, Node: &NodeState{}}
	identities := registry.New(db, time.Now, nil)
	var err error
	if p.Tokens, err = token.New(token.Config{DB: db, Identities: identities, Issuer: "https://test", Clock: time.Now}); err != nil {
		t.Fatal(err)
	}
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return token.CreateKeys(tx, time.Now()) }); err != nil {
		t.Fatal(err)
	}
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	records, err := audit.Open(audit.Config{Dir: t.TempDir(), Node: "one", Key: key, Inputs: access.AuditAttributeKinds(), Statfs: p.statfs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = records.Close() }) // a test may have closed it
	authenticators := []access.Authenticator{FakeAuthenticator{}, socket.NewAuthenticator()}
	for _, more := range methods {
		authenticators = append(authenticators, more(identities, p.Tokens)...)
	}
	p.Pipeline = access.New(access.Config{
		Registry: identities, Policies: policy.New(db, nil), Tokens: p.Tokens, Audit: records, DB: db,
		Limiter: ratelimit.New(ratelimit.DefaultRates(), time.Now), Lanes: ratelimit.NewLanes(ratelimit.DefaultLanes()),
		Seal: p.Node, Cluster: p.Node, StalenessBound: 5 * time.Second, Reason: reason, Clock: time.Now, Logger: slog.New(slog.DiscardHandler),
		Barrier: func(ctx context.Context) error {
			if p.Node.Waiting != nil {
				p.Node.Waiting()
			}
			return db.Barrier(ctx)
		},
	})
	for _, method := range authenticators {
		if err := p.Register(method); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	return p
}

// PutPolicy stores a policy with the name "test" in a namespace.
func (p *Pipeline) PutPolicy(t testing.TB, namespace, text string) {
	t.Helper()
	document := policy.Document{Namespace: identity.MustName(namespace), ID: identity.MustName("test"), Text: text}
	if _, err := p.Policies.Put(t.Context(), document, nil); err != nil {
		t.Fatal(err)
	}
}

// FillDisk makes the audit log's disk seem almost full.
func (p *Pipeline) FillDisk(t testing.TB) {
	t.Helper()
	p.isDiskFull.Store(true)
	if _, low, err := p.Audit.FreeDiskSpace(); !low {
		t.Fatalf("the disk is not full: %v", err)
	}
}

func (p *Pipeline) statfs(_ string, stat *unix.Statfs_t) error {
	if stat.Bsize, stat.Blocks, stat.Bavail = 4096, 1<<30, 1<<29; p.isDiskFull.Load() {
		stat.Bavail = 1
	}
	return nil
}

// AuditRecords returns the audit log's records. The log writes refusals of unknown callers up to a minute later.
func (p *Pipeline) AuditRecords(t testing.TB) []audit.Record {
	t.Helper()
	if p.Audit.Size() == 0 {
		return nil
	}
	entries, err := p.Audit.Entries(0, int(p.Audit.Size()))
	if err != nil {
		t.Fatal(err)
	}
	records := make([]audit.Record, len(entries))
	for i, entry := range entries {
		if err := records[i].UnmarshalBinary(entry.Leaf); err != nil {
			t.Fatal(err)
		}
	}
	return records
}

// FakeEvidence is a caller's identity that the test pipeline accepts without proof.
type FakeEvidence struct{ access.Caller }

// CallerNamed returns a Claim that authenticates as the given principal.
func CallerNamed(kind identity.Kind, namespace, name string) *FakeEvidence {
	principal := identity.Principal{Kind: kind, Namespace: identity.MustName(namespace), Name: identity.MustName(name)}
	return &FakeEvidence{access.Caller{Principal: principal, State: registry.Enabled}}
}

// Method implements access.Evidence.
func (*FakeEvidence) Method() string { return "claim" }

// Verified implements access.Evidence.
func (*FakeEvidence) Verified() bool { return true }

// FakeAuthenticator is the authentication method that accepts any Claim without proof.
type FakeAuthenticator struct{}

// Method implements access.Authenticator.
func (FakeAuthenticator) Method() string { return "claim" }

// Proves implements access.Authenticator.
func (FakeAuthenticator) Proves() access.CallerKind { return access.Registered }

// Authenticate implements access.Authenticator.
func (FakeAuthenticator) Authenticate(_ context.Context, evidence access.Evidence) (access.Caller, error) {
	caller := evidence.(*FakeEvidence).Caller
	caller.Method = "claim"
	return caller, nil
}

// Scope is the scope of a token for one action, with any number of uses.
type Scope policy.Action

// ID implements access.Scope.
func (Scope) ID() string { return "test" }

// Covers implements access.Scope.
func (s Scope) Covers(action policy.Action, _ policy.Resource) bool {
	return action == policy.Action(s)
}

// CountUse implements access.Scope.
func (Scope) CountUse(context.Context) error { return nil }
