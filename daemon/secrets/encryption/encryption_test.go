package encryption_test

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/encryption"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

var (
	shop, cards = identity.MustName("shop"), identity.MustName("cards")
	active      = encryption.VersionRef{Namespace: shop, Name: cards}
)

// rotateAfter lets a node encrypt 10 times between two reports.
const rotateAfter = 160

// node is a service with its keys. All its encryptions use the key shop/cards.
type node struct {
	*encryption.Service
	t        *testing.T
	keys     *signingkey.Keys
	audits   int
	auditErr error
}

func newNode(t *testing.T, db *kv.DB) *node {
	n := &node{t: t, keys: signingkey.NewKeys(db, nil, time.Now)}
	n.Service = encryption.New(encryption.Config{DB: db, Keys: n.keys, RotateAfter: rotateAfter, AuditRotation: func(context.Context, identity.Name, identity.Name) error {
		n.audits++
		return n.auditErr
	}})
	return n
}

// newCluster returns the first node of a cluster that has the key.
func newCluster(t *testing.T, db *kv.DB, imported ...signingkey.ImportedVersion) *node {
	n := newNode(t, db)
	_, err := n.keys.CreateForEncryption(t.Context(), shop, cards, imported, false)
	want(t, err, nil)
	return n
}

func want(t *testing.T, got, wanted error) {
	t.Helper()
	if !errors.Is(got, wanted) {
		t.Fatalf("got the error %v, want %v", got, wanted)
	}
}

func (n *node) encrypt(times int, wantVersion uint32) (last encryption.Ciphertext) {
	n.t.Helper()
	for range times {
		next, err := n.Encrypt(n.t.Context(), active, []byte("4111"), []byte("row 7"))
		if err != nil || next.Version != wantVersion || next.String() == last.String() {
			n.t.Fatalf("got %s (%v), want a new ciphertext of version %d", next, err, wantVersion)
		}
		last = next
	}
	return last
}

func (n *node) decrypt(ciphertext encryption.Ciphertext, wanted error) {
	n.t.Helper()
	plaintext, err := n.Decrypt(n.t.Context(), shop, cards, ciphertext, []byte("row 7"))
	if want(n.t, err, wanted); (string(plaintext) == "4111") != (wanted == nil) {
		n.t.Fatalf("got the plaintext %q", plaintext)
	}
}

func (n *node) rotate() {
	n.t.Helper()
	_, err := n.keys.Rotate(n.t.Context(), shop, cards)
	want(n.t, err, nil)
}

func TestNodesRotateByTheirCommonCount(t *testing.T) {
	db, log := keystoretest.Open(t)
	one, two := newCluster(t, db), newNode(t, db)
	first := one.encrypt(1, 1)
	for round := range rotateAfter / 16 {
		before := log.Proposals()
		one.encrypt(8, 1)
		two.encrypt(8, 1)
		two.decrypt(first, nil)
		if log.Proposals() != before {
			t.Fatalf("round %d has written to the cluster", round)
		}
		want(t, errors.Join(one.Report(t.Context()), two.Report(t.Context())), nil)
	}
	before := log.Proposals()
	want(t, one.Report(t.Context()), nil)
	if log.Proposals() != before {
		t.Error("an idle node has written to the cluster")
	}
	one.encrypt(1, 2)
	one.decrypt(first, nil)
	_, err := one.Encrypt(t.Context(), encryption.VersionRef{Namespace: shop, Name: cards, Number: 1}, nil, nil)
	want(t, errors.Join(err, one.Report(t.Context())), nil)
	if one.encrypt(1, 2); one.audits+two.audits != 1 {
		t.Errorf("%d audit records, want one", one.audits+two.audits)
	}
}

func TestNodeStopsBeforeTheSafeNumber(t *testing.T) {
	db, log := keystoretest.Open(t)
	n := newCluster(t, db)
	first := n.encrypt(10, 1)
	log.FailNext(keystoretest.NotDone)
	want(t, n.Report(t.Context()), keystoretest.ErrNotDone)
	_, err := n.Encrypt(t.Context(), active, nil, nil)
	want(t, err, encryption.ErrUsedUp)

	n.auditErr = errors.New("the audit log fails")
	for count := 10; count < 2*rotateAfter; count += 10 {
		_ = n.Report(t.Context())
		n.encrypt(10, 1)
	}
	want(t, n.Report(t.Context()), n.auditErr)
	restarted := newNode(t, db)
	_, err = restarted.Encrypt(t.Context(), active, nil, nil)
	want(t, err, encryption.ErrUsedUp)
	restarted.decrypt(first, nil)
	want(t, restarted.Report(t.Context()), nil)
	restarted.encrypt(1, 2)
}

// laggingLog is the log of a leader. Its follower applies the changes only at a barrier.
type laggingLog struct {
	leader, follower kv.Log
	missed           [][]byte
}

func (l *laggingLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	l.missed = append(l.missed, bytes.Clone(entry))
	return l.leader.Propose(ctx, entry)
}

func (l *laggingLog) Barrier(ctx context.Context) error {
	err := l.follower.Barrier(ctx)
	for ; err == nil && len(l.missed) > 0; l.missed = l.missed[1:] {
		_, err = l.follower.Propose(ctx, l.missed[0])
	}
	return err
}

func TestFollowerBehindARotation(t *testing.T) {
	leaderDB, leaderLog := keystoretest.Open(t)
	followerDB, followerLog := keystoretest.OpenAt(t, keystoretest.TempDir(t), leaderLog.Keys())
	log := &laggingLog{leader: leaderLog, follower: followerLog}
	leader, follower := newCluster(t, kv.New(leaderDB.Store(), log, leaderLog.Keys())), newNode(t, kv.New(followerDB.Store(), log, leaderLog.Keys()))
	first := follower.encrypt(1, 1)

	leader.rotate()
	leader.decrypt(follower.encrypt(1, 1), nil)
	second := leader.encrypt(1, 2)
	followerLog.FailBarriers(1)
	follower.decrypt(second, keystoretest.ErrBarrier) // it does not claim that the version is missing
	follower.decrypt(second, nil)

	leader.rotate()
	third, err := follower.Rewrap(t.Context(), shop, cards, first, []byte("row 7"))
	if want(t, err, nil); third.Version != 3 {
		t.Errorf("rewrapped to version %d, want 3", third.Version)
	}
	leader.decrypt(third, nil)
	third.Version++
	follower.decrypt(third, encryption.ErrNoVersion)
}

func TestChangesApplyToCachedVersions(t *testing.T) {
	db, log := keystoretest.Open(t)
	n := newCluster(t, db)
	first := n.encrypt(1, 1)
	n.rotate()
	second := n.encrypt(1, 2)
	for lowest, wanted := range []error{nil, nil, encryption.ErrBelowMinimum} {
		_, err := n.keys.SetMinVersion(t.Context(), shop, cards, uint32(lowest))
		want(t, err, nil)
		n.decrypt(first, wanted)
		_, err = n.Encrypt(t.Context(), encryption.VersionRef{Namespace: shop, Name: cards, Number: 1}, nil, nil)
		want(t, err, wanted)
		n.decrypt(second, nil)
	}
	n.rotate()
	_, err := n.keys.SetMinVersion(t.Context(), shop, cards, 3)
	want(t, err, nil)
	_, err = n.keys.Destroy(t.Context(), shop, cards, 2)
	want(t, err, nil)
	n.decrypt(second, encryption.ErrDestroyed)
	third := n.encrypt(1, 3)
	log.Keys().Clear()
	if _, err := n.Decrypt(t.Context(), shop, cards, third, []byte("row 7")); err == nil {
		t.Error("a sealed node decrypts")
	}
}

// versions returns imported versions. Each key consists of one repeated byte: its number plus offset.
func versions(offset byte, numbers ...uint32) (all []signingkey.ImportedVersion) {
	for _, number := range numbers {
		all = append(all, signingkey.ImportedVersion{Number: number, Material: keystore.NewSecret(bytes.Repeat([]byte{byte(number) + offset}, 32))})
	}
	return all
}

func TestRepeatedImport(t *testing.T) {
	db, _ := keystoretest.Open(t)
	n := newCluster(t, db, versions(0, 3, 4)...)
	extend := func(imported []signingkey.ImportedVersion, wanted error, wantActive uint32) {
		t.Helper()
		_, err := n.keys.CreateForEncryption(t.Context(), shop, cards, imported, true)
		want(t, err, wanted)
		n.encrypt(1, wantActive)
	}
	extend(versions(0, 3, 4), nil, 4)
	extend(nil, keystore.ErrExists, 4)
	extend(versions(0, 4, 3), signingkey.ErrInput, 4)
	extend(versions(1, 3, 4, 5), signingkey.ErrOtherKey, 4)
	extend(versions(0, 5), signingkey.ErrOtherKey, 4)
	extend(versions(0, 3), signingkey.ErrOtherKey, 4)
	extend(versions(0, 2, 3, 4), signingkey.ErrOtherKey, 4)
	third, err := n.Encrypt(t.Context(), encryption.VersionRef{Namespace: shop, Name: cards, Number: 3}, nil, nil)
	want(t, err, nil)
	_, err = n.keys.SetMinVersion(t.Context(), shop, cards, 4)
	want(t, err, nil)
	_, err = n.keys.Destroy(t.Context(), shop, cards, 3)
	want(t, err, nil)
	extend(versions(0, 3, 4, 5), nil, 5)
	n.decrypt(third, encryption.ErrDestroyed)
	n.rotate()
	extend(versions(0, 4, 5, 6, 7), signingkey.ErrOtherKey, 6)
}

func TestLargestImport(t *testing.T) {
	numbers := make([]uint32, 1000)
	for i := range numbers {
		numbers[i] = uint32(i + 1)
	}
	db, _ := keystoretest.Open(t)
	newCluster(t, db, versions(0, numbers...)...).encrypt(1, 1000)
}

func FuzzParseCiphertext(f *testing.F) {
	for _, seed := range []string{"vault:v3:UMhsOjIINOj3ClUmYvgiK4ZgxLgXCGyALyoLUA==", "vault:v0:AAAA", "vault:v4294967296:", "vault:v1", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := encryption.ParseCiphertext(text)
		if err != nil {
			want(t, err, encryption.ErrMalformed)
			return
		}
		if again, err := encryption.ParseCiphertext(parsed.String()); err != nil || parsed.Version == 0 || again.String() != parsed.String() {
			t.Errorf("%q gives %s, and then %s (%v)", text, parsed, again, err)
		}
	})
}
