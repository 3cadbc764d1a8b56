package seal_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

const clusterID = "0123456789abcdef0123456789abcdef"

// testCluster is a cluster without Raft: all members share one store.
type testCluster struct {
	store *kv.Store
	log   *sharedLog

	mu     sync.Mutex // guards the fields below
	leader string
	voters []string // in the order in which they joined
}

// sharedLog is a kv.Log that applies each proposal to the shared store at once.
type sharedLog struct {
	mu    sync.Mutex
	store *kv.Store
	index uint64
}

func (l *sharedLog) Propose(_ context.Context, entry []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index++
	results, err := l.store.Apply(l.index, [][]byte{entry})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

func (l *sharedLog) Barrier(context.Context) error { return nil }

// testLog is one member's access to the shared log. It can fail or delay the member's proposals. The member still sees all changes.
type testLog struct {
	*sharedLog
	failing  atomic.Bool
	failures atomic.Int32
	delay    chan struct{} // if not nil, proposals wait until it is closed
}

var errLogFails = errors.New("the test lets this proposal fail")

func (l *testLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if l.failing.Load() {
		l.failures.Add(1)
		return nil, errLogFails
	}
	if l.delay != nil {
		<-l.delay
	}
	return l.sharedLog.Propose(ctx, entry)
}

// testMember is a node of a testCluster, with an HSM and a keeper of its own.
type testMember struct {
	cluster  *testCluster
	name     string
	hsm      *hsmtest.Fake
	log      *testLog
	identity seal.NodeIdentity
	holder   *keyring.Holder
	db       *kv.DB
	keeper   *seal.Keeper
	logins   atomic.Int32 // how often the keeper has logged in to the HSM
	audited  atomic.Int32 // how often the keeper has called AuditRotation
	loginErr atomic.Pointer[error]
	stopRun  context.CancelFunc
	ended    chan error

	encryptionLimit int64 // 0 for the default
	sharesToken     bool  // its HSM is an [hsm.SharedToken]

	// Tests set these fields before they start the member. All may be nil.
	beforeRootKey func(hsm.Fingerprint) error // called before a root key is looked up; an error fails the lookup
	decryptions   *gate                       // delays decryptions with a root key
	keyExports    *gate                       // delays exports of the custody key
	loginDelay    chan struct{}               // logins wait until it is closed
	closing       *gate                       // delays the closing of the HSM
	clock         func() time.Time
}

// IsLeader implements [seal.Cluster].
func (m *testMember) IsLeader() bool {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	return m.cluster.leader == m.name
}

// Voters implements [seal.Cluster].
func (m *testMember) Voters(context.Context) ([]string, error) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	return slices.Clone(m.cluster.voters), nil
}

// newEmptyCluster creates a cluster whose store has no records.
func newEmptyCluster(t *testing.T) *testCluster {
	t.Helper()
	store, err := kv.OpenStore(kv.StoreConfig{Dir: filepath.Join(t.TempDir(), "state")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() }) // the test is over: nothing depends on it
	return &testCluster{store: store, log: &sharedLog{store: store}, leader: "n1", voters: []string{"n1"}}
}

// newTestCluster creates a cluster with one member, n1, which is the leader and has opened the keyring.
func newTestCluster(t *testing.T) (*testCluster, *testMember) {
	t.Helper()
	cluster := newEmptyCluster(t)
	first := cluster.newNode(t, "n1")
	ring, err := keyring.New(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	commitment := ring.Commitment()
	first.identity.Commitment = commitment[:]
	first.signKeyringBinding(t)
	first.holder.Set(ring)
	custody, err := seal.NewCustodyKEK(t.Context(), first.hsm)
	if err != nil {
		t.Fatal(err)
	}
	request := first.joinRequest(t, "")
	member := seal.Member{Node: "n1", NodeKey: request.NodeKey, TransportKey: request.TransportKey, Root: request.Root}
	err = first.db.Update(t.Context(), func(tx *kv.Tx) error { return seal.InitCluster(tx, ring, clusterID, member, custody) })
	if err != nil {
		t.Fatal(err)
	}
	first.start(t)
	first.waitUnsealed(t)
	return cluster, first
}

// newNode creates a node that is not a member yet.
func (c *testCluster) newNode(t *testing.T, name string) *testMember {
	t.Helper()
	m := &testMember{cluster: c, name: name, hsm: hsmtest.NewFake(t), log: &testLog{sharedLog: c.log}, holder: &keyring.Holder{}}
	m.identity = seal.NodeIdentity{ClusterID: clusterID, Node: name, AuditSeed: make([]byte, ed25519.SeedSize)}
	m.db = kv.New(c.store, m.log, m.holder)
	return m
}

func (m *testMember) nodeKey(t *testing.T) hsm.Signer {
	t.Helper()
	key, err := m.hsm.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (m *testMember) signKeyringBinding(t *testing.T) {
	t.Helper()
	if err := m.identity.SignKeyringBinding(t.Context(), m.nodeKey(t)); err != nil {
		t.Fatal(err)
	}
}

// testToken is the HSM as the keeper sees it. It stays open when the keeper closes it, so that the member can start again.
type testToken struct {
	hsm.Token
	member *testMember
}

func (t testToken) Close() error {
	t.member.closing.wait()
	return nil
}

func (t testToken) ExportKEK(ctx context.Context, id hsm.KEKID, to *rsa.PublicKey) ([]byte, error) {
	exported, err := t.Token.ExportKEK(ctx, id, to)
	t.member.keyExports.wait()
	return exported, err
}

func (t testToken) RootKey(ctx context.Context, fp hsm.Fingerprint) (hsm.RootKey, error) {
	if t.member.beforeRootKey != nil {
		if err := t.member.beforeRootKey(fp); err != nil {
			return nil, err
		}
	}
	key, err := t.Token.RootKey(ctx, fp)
	return testRootKey{key, t.member.decryptions}, err
}

type testRootKey struct {
	hsm.RootKey
	decryptions *gate
}

func (k testRootKey) Decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	k.decryptions.wait()
	return k.RootKey.Decrypt(ctx, ciphertext)
}

// gate delays operations until open is closed. Operations that start after passing was set are not delayed.
type gate struct {
	reached, open chan struct{}
	once          sync.Once
	passing       atomic.Bool
}

func newGate() *gate { return &gate{reached: make(chan struct{}), open: make(chan struct{})} }

// wait closes reached and waits for open. A nil gate does not delay.
func (g *gate) wait() {
	if g == nil || g.passing.Load() {
		return
	}
	g.once.Do(func() { close(g.reached) })
	<-g.open
}

// newKeeper gives the member a new keeper, which does not run.
func (m *testMember) newKeeper() {
	m.keeper = seal.NewKeeper(seal.Config{
		NodeIdentity: m.identity, Store: m.cluster.store, DB: m.db, Holder: m.holder, Cluster: m, EncryptionLimit: m.encryptionLimit,
		AuditRotation: func(context.Context) error { m.audited.Add(1); return nil },
		Clock:         m.clock,
		OpenToken: func(context.Context) (hsm.Token, error) {
			m.logins.Add(1)
			if m.loginDelay != nil {
				<-m.loginDelay
			}
			if err := m.loginErr.Load(); err != nil {
				return nil, *err
			}
			if m.sharesToken {
				return sharedToken{testToken{m.hsm, m}}, nil
			}
			return testToken{m.hsm, m}, nil
		},
	})
}

// start runs a new keeper until stop is called or the test ends.
func (m *testMember) start(t *testing.T) {
	t.Helper()
	m.newKeeper()
	ctx, stop := context.WithCancel(context.Background())
	m.stopRun, m.ended = stop, make(chan error, 1)
	keeper, ended := m.keeper, m.ended
	go func() { ended <- keeper.Run(ctx) }()
	t.Cleanup(m.stop)
}

func (m *testMember) stop() {
	m.stopRun()
	err := <-m.ended
	m.ended <- err
}

// joinRequest returns a signed request to join with the given join token.
func (m *testMember) joinRequest(t *testing.T, token string) seal.JoinRequest {
	t.Helper()
	nodeKey, err := x509.MarshalPKIXPublicKey(m.nodeKey(t).Public())
	if err != nil {
		t.Fatal(err)
	}
	transport, err := m.hsm.TransportKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	transportKey, err := x509.MarshalPKIXPublicKey(transport)
	if err != nil {
		t.Fatal(err)
	}
	root, err := seal.NewRootKey(t.Context(), m.hsm, 0)
	if err != nil {
		t.Fatal(err)
	}
	request := seal.JoinRequest{
		Token: token, Node: m.name, Address: "127.0.0.1:1", Endpoint: "https://127.0.0.1:2", CSR: []byte("csr"), Root: root,
		NodeKey: nodeKey, TransportKey: transportKey, AuditKey: make([]byte, ed25519.PublicKeySize),
	}
	m.sign(t, &request)
	return request
}

func (m *testMember) sign(t *testing.T, request *seal.JoinRequest) {
	t.Helper()
	signature, err := m.nodeKey(t).Sign(t.Context(), request.SigningDigest())
	if err != nil {
		t.Fatal(err)
	}
	request.Signature = signature
}

// join adds a running member. through is the member that admits it.
func (c *testCluster) join(t *testing.T, through *testMember, name string) *testMember {
	t.Helper()
	m := c.newNode(t, name)
	m.joinThrough(t, through)
	c.mu.Lock()
	c.voters = append(c.voters, name)
	c.mu.Unlock()
	m.start(t)
	m.waitUnsealed(t)
	return m
}

// joinRequestThrough returns a signed request to join with a new join token of another member. It also returns the token's expiry
// time.
func (m *testMember) joinRequestThrough(t *testing.T, through *testMember, ttl time.Duration) (request seal.JoinRequest, expires time.Time) {
	t.Helper()
	request = m.joinRequest(t, "")
	token, expires, err := through.keeper.CreateJoinToken(t.Context(), identity.Creator{}, m.name, request.Fingerprint(), ttl, false)
	if err != nil {
		t.Fatal(err)
	}
	request.Token = token
	m.sign(t, &request)
	return request, expires
}

// joinThrough makes the node a member. It does not start it and gives it no vote.
func (m *testMember) joinThrough(t *testing.T, through *testMember) {
	t.Helper()
	request, _ := m.joinRequestThrough(t, through, time.Minute)
	if _, err := through.keeper.Admit(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	m.identity.Commitment = through.identity.Commitment
	m.signKeyringBinding(t)
}

func (m *testMember) waitUnsealed(t *testing.T) {
	t.Helper()
	eventually(t, m.name+" opens the keyring", func() error {
		if m.keeper.Epoch() == 0 {
			return errors.New("it is sealed")
		}
		return nil
	})
}

// setLeader changes the leader. An empty name means that there is none.
func (c *testCluster) setLeader(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = name
}

func (c *testCluster) removeVoter(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.voters = slices.DeleteFunc(c.voters, func(voter string) bool { return voter == name })
}

// eventually calls check until it returns nil. After two minutes, the test fails with the last error.
func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	deadline := time.After(2 * time.Minute)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		select {
		case <-deadline:
			t.Fatalf("%s: %v", what, err)
		case <-tick.C:
		}
	}
}

func (m *testMember) writeRecord(t *testing.T, name, value string) {
	t.Helper()
	if err := m.db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("test", name), []byte(value)); return nil }); err != nil {
		t.Fatal(err)
	}
}

func (m *testMember) checkRecord(t *testing.T, name, value string) {
	t.Helper()
	err := m.db.View(t.Context(), func(tx *kv.Tx) error {
		got, _, err := tx.Get(kv.K("test", name))
		if err == nil && string(got) != value {
			err = fmt.Errorf("got %q", got)
		}
		return err
	})
	if err != nil {
		t.Errorf("%s reads the record %s: got %v; want %q", m.name, name, err, value)
	}
}

// waitRotationDone waits until the running rotation is done.
func (m *testMember) waitRotationDone(t *testing.T) {
	t.Helper()
	eventually(t, "the rotation ends", func() error {
		status, err := m.keeper.RotationStatus(t.Context())
		if err == nil && status.Running() {
			err = fmt.Errorf("the rotation is in phase %s and waits for %v", status.Phase, status.Waiting)
		}
		return err
	})
}
