package backup_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	"warder/cluster"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const day = 24 * time.Hour

// raftLog applies changes to one store, and keeps them for incremental backups. It has no members, so backups contain no audit logs.
type raftLog struct {
	backup.Cluster // Query and RetainAfter are not called
	store          *kv.Store

	mu        sync.Mutex
	changes   []cluster.Change
	compacted uint64 // Changes cannot return the entries up to this index
}

func (l *raftLog) Propose(_ context.Context, batch []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change := cluster.Change{Index: uint64(len(l.changes) + 1), Time: time.Now(), Batches: [][]byte{slices.Clone(batch)}}
	l.changes = append(l.changes, change)
	results, err := l.store.Apply(change.Index, change.Batches)
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

func (l *raftLog) Changes(after, upTo uint64, yield func(cluster.Change) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if after < l.compacted {
		return cluster.ErrCompacted
	}
	for _, change := range l.changes[after:upTo] {
		if err := yield(change); err != nil {
			return err
		}
	}
	return nil
}

func (*raftLog) Barrier(context.Context) error                     { return nil }
func (*raftLog) Voters(context.Context) ([]string, error)          { return []string{"one"}, nil }
func (*raftLog) IsLeader() bool                                    { return true }
func (*raftLog) Members(context.Context) ([]cluster.Member, error) { return nil, nil }

// followerLog is the backup service's view of the log. If catchUp is set, the next barrier or proposal calls it first.
type followerLog struct {
	*raftLog
	catchUp func() error
}

func (l *followerLog) Barrier(context.Context) error {
	if l.catchUp == nil {
		return nil
	}
	catchUp := l.catchUp
	l.catchUp = nil
	return catchUp()
}

func (l *followerLog) Propose(ctx context.Context, batch []byte) ([]byte, error) {
	if err := l.Barrier(ctx); err != nil {
		return nil, err
	}
	return l.raftLog.Propose(ctx, batch)
}

// fillableStore refuses all writes while isFull is set. Deleting a backup's data clears isFull.
type fillableStore struct {
	storage.Store
	isFull atomic.Bool
	// locked are the IDs of backups whose files can be created, but neither replaced nor deleted.
	locked []string
}

func (s *fillableStore) Put(ctx context.Context, name string, data []byte) error {
	if s.isFull.Load() {
		return syscall.ENOSPC
	}
	if _, err := s.Get(ctx, name); err == nil && s.isLocked(name) {
		return fs.ErrPermission
	}
	return s.Store.Put(ctx, name, data)
}

// isLocked also holds for the copy of a manifest among the expired ones, because it is younger than any lock.
func (s *fillableStore) isLocked(name string) bool {
	return s.locked != nil && strings.HasPrefix(name, "expired/") || slices.ContainsFunc(s.locked, func(id string) bool { return strings.Contains(name, id) })
}

func (s *fillableStore) Delete(ctx context.Context, name string) error {
	if s.isLocked(name) {
		return fs.ErrPermission
	}
	if strings.HasPrefix(name, "data/") {
		s.isFull.Store(false)
	}
	return s.Store.Delete(ctx, name)
}

// node is the backup service of an unsealed node with recovery shares. The test sets its clock.
type node struct {
	*backup.Service
	t           *testing.T
	now         time.Time
	db          *kv.DB // bypasses log.catchUp
	log         *followerLog
	destination *fillableStore
	backups     []*archive.Manifest // that backUp has made
}

func newNode(t *testing.T) *node {
	dir, holder := keystoretest.TempDir(t), &keyring.Holder{}
	n := &node{t: t, now: time.Now(), destination: &fillableStore{Store: storage.Folder{Path: keystoretest.TempDir(t)}}}
	store, err := kv.OpenStore(kv.StoreConfig{Dir: filepath.Join(dir, "state")})
	n.check(err)
	t.Cleanup(func() { n.check(store.Close()) })
	n.log = &followerLog{raftLog: &raftLog{store: store}}
	n.db = kv.New(store, n.log.raftLog, holder)
	self := seal.NodeIdentity{ClusterID: "0123456789abcdef0123456789abcdef", Node: "one"}
	n.Service = backup.New(backup.Config{
		Dir: dir, Destination: n.destination, NodeIdentity: self, DB: kv.New(store, n.log, holder), Holder: holder, Keeper: n.startKeeper(self, holder),
		Cluster: n.log, Requests: func() uint64 { return 0 }, Clock: func() time.Time { return n.now }, Logger: slog.New(slog.DiscardHandler),
		SteadyClock: func() time.Time { return n.now }, RunsSchedule: func() bool { return true },
	})
	return n
}

// startKeeper creates the cluster's keys, and sets up recovery.
func (n *node) startKeeper(self seal.NodeIdentity, holder *keyring.Holder) *seal.Keeper {
	ctx, token := n.t.Context(), hsmtest.NewFake(n.t)
	ring, err := keyring.New(rand.Reader)
	n.check(err)
	holder.Set(ring)
	commitment := ring.Commitment()
	self.Commitment = commitment[:]
	nodeKey, err := token.NodeKey(ctx)
	n.check(err)
	n.check(self.SignKeyringBinding(ctx, nodeKey))
	member := seal.Member{Node: self.Node}
	member.NodeKey, err = x509.MarshalPKIXPublicKey(nodeKey.Public())
	n.check(err)
	member.Root, err = seal.NewRootKey(ctx, token, 0)
	n.check(err)
	n.check(n.db.Update(ctx, func(tx *kv.Tx) error { return seal.InitCluster(tx, ring, self.ClusterID, member, nil) }))

	keeper := seal.NewKeeper(seal.Config{
		NodeIdentity: self, Store: n.db.Store(), DB: n.db, Holder: holder, Cluster: n.log, AuditRotation: func(context.Context) error { return nil },
		OpenToken: func(context.Context) (hsm.Token, error) { return token, nil },
	})
	var running sync.WaitGroup
	running.Go(func() { _ = keeper.Run(ctx) }) // it ends with the test
	n.t.Cleanup(running.Wait)
	for deadline := time.Now().Add(time.Minute); keeper.Epoch() == 0 && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	key := recovery.NewKey()
	_, err = keeper.SetUpRecovery(ctx, seal.RecoverySetup{PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 1, Holders: []string{"ann"}})
	n.check(err)
	return keeper
}

func (n *node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// change stores a new record.
func (n *node) change() error {
	return n.db.Update(n.t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("test", rand.Text()), []byte("value"))
		return nil
	})
}

// backUp makes a backup for each letter, one an hour: F asks for a full one, and i does not. It returns the last one.
func (n *node) backUp(kinds string) (m *archive.Manifest) {
	n.t.Helper()
	for _, kind := range kinds {
		n.now = n.now.Add(time.Hour)
		n.check(n.change())
		created, err := n.Create(n.t.Context(), kind == 'F', nil)
		n.check(err)
		m, err = archive.Load(n.t.Context(), n.destination, created.GetBackup().GetId())
		n.check(err)
		n.backups = append(n.backups, m)
	}
	return m
}

// wantStored checks which backups the destination lists. want has their positions in n.backups, as digits.
func (n *node) wantStored(want string) {
	n.t.Helper()
	ids, err := archive.IDs(n.t.Context(), n.destination)
	n.check(err)
	got := ""
	for i, m := range n.backups {
		if slices.Contains(ids, m.ID) {
			got += strconv.Itoa(i)
		}
	}
	if got != want {
		n.t.Errorf("the destination has the backups %s; want %s", got, want)
	}
}

// lose deletes the first file of a part from the destination.
func (n *node) lose(part archive.Part) {
	n.check(n.destination.Delete(n.t.Context(), archive.FileNames(part)[0]))
}
