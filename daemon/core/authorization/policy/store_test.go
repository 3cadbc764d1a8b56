package policy_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func start(t *testing.T, db *kv.DB, log *slog.Logger) *policy.Store {
	t.Helper()
	s := policy.New(db, log)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run returned %v, want %v", err, context.Canceled)
		}
	})
	return s
}

// eventually waits until ok returns true.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("this did not happen within 10 s: %s", what)
		}
	}
}

func TestPutGetListAndDelete(t *testing.T) {
	db, _ := keystoretest.Open(t)
	here, there := start(t, db, nil), start(t, db, nil)
	ctx, trading := t.Context(), name(t, "trading")
	bot := sign(t, "trading/bot", "trading/binance", nil)
	if here.Decide(bot).Allow {
		t.Error("allowed before anything was stored")
	}
	put := doc(t, "trading/bots", `permit (principal, action == Action::"credential.sign", resource);`)
	stored, err := here.Put(ctx, put, nil)
	if err != nil || stored.Document != put || stored.Revision == 0 || stored.Updated.IsZero() {
		t.Fatalf("Put returned %+v, %v; want the stored policy", stored, err)
	}
	if !here.Decide(bot).Allow {
		t.Error("Put returned, but the policy is not used yet")
	}
	eventually(t, "the other node uses the policy", func() bool { return there.Decide(bot).Allow })

	if _, err := here.Put(ctx, doc(t, "trading/bots", `permit (principal, action, resource) when { resource.nam == "x" };`), nil); !errors.Is(err, policy.ErrInvalid) {
		t.Errorf("storing an invalid policy: got %v, want %v", err, policy.ErrInvalid)
	}
	got, err := here.Get(ctx, trading, put.ID)
	if err != nil || got != stored {
		t.Errorf("an invalid policy replaced the stored one: %+v, %v", got, err)
	}
	if _, err := here.Put(ctx, policy.Document{Text: put.Text}, nil); !errors.Is(err, policy.ErrInvalid) {
		t.Errorf("storing a policy without a name: got %v, want %v", err, policy.ErrInvalid)
	}
	list, err := here.List(ctx, trading)
	if err != nil || len(list) != 1 || list[0] != stored {
		t.Errorf("the namespace lists %+v, %v; want only the stored policy", list, err)
	}
	if list, err := here.List(ctx, name(t, "tradin")); err != nil || len(list) != 0 {
		t.Errorf("another namespace lists %+v, %v; want nothing", list, err)
	}
	if err := here.Delete(ctx, trading, put.ID, nil); err != nil {
		t.Fatal(err)
	}
	if here.Decide(bot).Allow {
		t.Error("Delete returned, but the policy is still used")
	}
	if err := here.Delete(ctx, trading, put.ID, nil); !errors.Is(err, policy.ErrNotFound) {
		t.Errorf("deleting the policy again: got %v, want %v", err, policy.ErrNotFound)
	}
	if _, err := here.Get(ctx, trading, put.ID); !errors.Is(err, policy.ErrNotFound) {
		t.Errorf("reading a deleted policy: got %v, want %v", err, policy.ErrNotFound)
	}
}

// TestReplacedPolicyIsNoLongerUsed checks that replacing a policy also invalidates cached decisions that were based on the old text.
func TestReplacedPolicyIsNoLongerUsed(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s, bot := policy.New(db, nil), sign(t, "trading/bot", "trading/binance", nil)
	reveal := policy.Request{Principal: bot.Principal, Action: policy.CredentialReveal, Resource: bot.Resource}
	for _, action := range []policy.Action{policy.CredentialSign, policy.CredentialReveal, policy.CredentialSign} {
		text := fmt.Sprintf(`permit (principal, action == Action::"%s", resource);`, action)
		if _, err := s.Put(t.Context(), doc(t, "trading/bots", text), nil); err != nil {
			t.Fatal(err)
		}
		for _, r := range []policy.Request{bot, reveal} {
			if d := s.Decide(r); d.Allow != (r.Action == action) {
				t.Errorf("the policy permits %s, but the decision on %s is %+v", action, r.Action, d)
			}
		}
	}
}

// TestInvalidStoredPolicyDenies checks that an invalid stored policy denies every request that its namespace's policies decide, and
// no other request, until the policy is deleted.
func TestInvalidStoredPolicyDenies(t *testing.T) {
	db, _ := keystoretest.Open(t)
	var log lockedBuffer
	s := start(t, db, slog.New(slog.NewTextHandler(&log, nil)))
	ctx := t.Context()
	if _, err := s.Put(ctx, doc(t, "system/all", `permit (principal, action, resource);`), nil); err != nil {
		t.Fatal(err)
	}
	bot, other := sign(t, "trading/bot", "trading/binance", nil), sign(t, "other/bot", "other/binance", nil)
	admin := policy.Request{Principal: principal(t, identity.Operator, "system/admin"), Action: policy.PolicyWrite, Resource: resource(t, policy.Policy, "trading/bad")}
	for _, bad := range []string{`{"text":"permit (principal"}`, `not JSON`, `{"text":"permit (principal, action, resource is Nothing);"}`} {
		for _, where := range []string{"trading", "system"} {
			write := func(tx *kv.Tx) error { tx.Put(kv.K("policy", where, "bad"), []byte(bad)); return nil }
			if err := db.Update(ctx, write); err != nil {
				t.Fatal(err)
			}
			eventually(t, "the bot is denied", func() bool { return !s.Decide(bot).Allow })
			if d := s.Decide(bot); len(d.Errors) != 1 || s.Current().Err() != nil {
				t.Errorf("%s in %s: got %+v, want one error; the whole set failed: %v", bad, where, d, s.Current().Err())
			}
			for _, r := range []policy.Request{other, admin} {
				if d := s.Decide(r); d.Allow != (where != "system") {
					t.Errorf("%s in %s: %s gets %+v; want it denied only if the invalid policy is in system", bad, where, r.Principal, d)
				}
			}
			eventually(t, "the invalid policy is logged", func() bool { return log.contains(where + "/bad") })
			if list, err := s.List(ctx, name(t, where)); err != nil || !slices.ContainsFunc(list, func(p policy.Stored) bool { return p.ID == name(t, "bad") }) {
				t.Errorf("%s: the invalid policy is not in the list, where an operator would look for it: %v, %v", bad, list, err)
			}
			if err := s.Delete(ctx, name(t, where), name(t, "bad"), nil); err != nil {
				t.Fatal(err)
			}
			if !s.Decide(bot).Allow {
				t.Errorf("%s in %s: the bot is still denied after the invalid policy was deleted", bad, where)
			}
		}
	}
}

// TestQuota stores policies concurrently on two nodes until the namespace's quota is used up. Exactly as many writes as fit must
// succeed. Afterwards, the namespace's policies must still work, other namespaces must accept policies, and a deletion must make
// room for a new one.
func TestQuota(t *testing.T) {
	const room = 3
	small := `permit (principal, action, resource);`
	for what, used := range map[string]int64{
		"documents": policy.MaxDocuments - room,
		"bytes":     policy.MaxBytes - room*policy.MaxTextBytes,
	} {
		text := small
		if what == "bytes" { // a long comment makes the policy large
			text += "//" + strings.Repeat("x", policy.MaxTextBytes-256)
		}
		db, _ := keystoretest.Open(t)
		ctx := t.Context()
		use := func(tx *kv.Tx) error {
			tx.Add(kv.K("policy-quota", "trading", what), used, kv.NoUpperLimit)
			return nil
		}
		if err := db.Update(ctx, use); err != nil {
			t.Fatal(err)
		}
		nodes := []*policy.Store{policy.New(db, nil), policy.New(db, nil)}
		var mu sync.Mutex
		var stored []identity.Name // guarded by mu
		var writing sync.WaitGroup
		for i := range 24 {
			writing.Go(func() {
				made, err := nodes[i%2].Put(ctx, doc(t, fmt.Sprintf("trading/p%d", i), text), nil)
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					stored = append(stored, made.ID)
				} else if !errors.Is(err, policy.ErrTooMany) {
					t.Errorf("%s: storing more than the quota: got %v, want %v", what, err, policy.ErrTooMany)
				}
			})
		}
		writing.Wait()
		if len(stored) != room {
			t.Fatalf("%s: %d policies were stored where there was room for %d", what, len(stored), room)
		}
		if bot := sign(t, "trading/bot", "trading/binance", nil); !nodes[0].Decide(bot).Allow {
			t.Errorf("%s: the policies of a full namespace do not work any more", what)
		}
		put := func(path string) error { _, err := nodes[0].Put(ctx, doc(t, path, text), nil); return err }
		if err := put("other/p"); err != nil {
			t.Errorf("%s: another namespace cannot store a policy: %v", what, err)
		}
		if err := put("trading/" + stored[0].String()); err != nil {
			t.Errorf("%s: an existing policy cannot be replaced: %v", what, err)
		}
		if err := nodes[0].Delete(ctx, name(t, "trading"), stored[0], nil); err != nil {
			t.Fatal(err)
		}
		if err := put("trading/next"); err != nil {
			t.Errorf("%s: deleting a policy made no room for a new one: %v", what, err)
		}
		if err := put("trading/another"); !errors.Is(err, policy.ErrTooMany) {
			t.Errorf("%s: storing more than the quota again: got %v, want %v", what, err, policy.ErrTooMany)
		}
	}
}

func TestSealedNodeDeniesEveryRequest(t *testing.T) {
	db, log := keystoretest.Open(t)
	holder := log.Keys()
	ring, err := holder.Keyring()
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, db, nil)
	bot := sign(t, "trading/bot", "trading/binance", nil)
	if _, err := s.Put(t.Context(), doc(t, "system/all", `permit (principal, action, resource);`), nil); err != nil {
		t.Fatal(err)
	}
	holder.Clear()
	db.WakeWatchers()
	eventually(t, "the sealed node denies the request", func() bool { return !s.Decide(bot).Allow })
	holder.Set(ring)
	db.WakeWatchers()
	eventually(t, "the unsealed node allows the request", func() bool { return s.Decide(bot).Allow })
}

// If the replicated log fails, Put and Delete must return its error. Decisions must use the policies that are stored, whether or not the
// change was made.
func TestFailuresOfTheReplicatedLog(t *testing.T) {
	db, log := keystoretest.Open(t)
	s := start(t, db, nil)
	bot := sign(t, "trading/bot", "trading/binance", nil)
	all := doc(t, "system/all", `permit (principal, action, resource);`)
	log.FailNext(keystoretest.NotDone)
	if _, err := s.Put(t.Context(), all, nil); !errors.Is(err, keystoretest.ErrNotDone) || s.Decide(bot).Allow {
		t.Errorf("Put, if the log fails before the change: got %v, want %v and no new policy", err, keystoretest.ErrNotDone)
	}
	log.FailNext(keystoretest.DoneButFailed)
	if _, err := s.Put(t.Context(), all, nil); !errors.Is(err, keystoretest.ErrUnknown) || !s.Decide(bot).Allow {
		t.Errorf("Put, if the log fails after the change: got %v, want %v and the new policy", err, keystoretest.ErrUnknown)
	}
	log.FailNext(keystoretest.DoneButFailed)
	if err := s.Delete(t.Context(), all.Namespace, all.ID, nil); !errors.Is(err, keystoretest.ErrUnknown) || s.Decide(bot).Allow {
		t.Errorf("Delete, if the log fails after the change: got %v, want %v and no policy", err, keystoretest.ErrUnknown)
	}
	if err := s.Delete(t.Context(), all.Namespace, all.ID, nil); !errors.Is(err, policy.ErrNotFound) {
		t.Errorf("deleting the policy again: got %v, want %v", err, policy.ErrNotFound)
	}
}

// A change that expects another revision must be refused.
func TestExpectedRevision(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s := start(t, db, nil)
	ctx := t.Context()
	all := doc(t, "system/all", `permit (principal, action, resource);`)
	none, wrong := uint64(0), uint64(99)
	first, err := s.Put(ctx, all, &none)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Put(ctx, all, &none); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("storing with revision 0 again: got %v, want %v", err, kv.ErrConflict)
	}
	second, err := s.Put(ctx, all, &first.Revision)
	if err != nil || second.Revision == first.Revision {
		t.Errorf("storing with the current revision: got %+v, %v; want a new revision", second, err)
	}
	if err := s.Delete(ctx, all.Namespace, all.ID, &wrong); !errors.Is(err, kv.ErrConflict) {
		t.Errorf("deleting another revision: got %v, want %v", err, kv.ErrConflict)
	}
	if err := s.Delete(ctx, all.Namespace, all.ID, &second.Revision); err != nil {
		t.Error(err)
	}
}

// A new cluster's first policy must permit everything to the operators of system in the group admins.
func TestStoreBootstrap(t *testing.T) {
	db, _ := keystoretest.Open(t)
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return policy.StoreBootstrapPolicy(tx, time.Now()) }); err != nil {
		t.Fatal(err)
	}
	s := policy.New(db, nil)
	if err := s.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	r := policy.Request{Principal: principal(t, identity.Operator, "system/root"), Groups: []identity.Name{name(t, policy.AdminGroup)},
		Action: policy.ClusterRemove, Resource: resource(t, policy.Cluster, "system")}
	if d := s.Decide(r); !d.Allow {
		t.Errorf("got %+v", d)
	}
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) contains(s string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Contains(l.b.Bytes(), []byte(s))
}
