package registry_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func principal(kind identity.Kind, namespace, name string) identity.Principal {
	return identity.Principal{Kind: kind, Namespace: identity.MustName(namespace), Name: identity.MustName(name)}
}

func open(t testing.TB) (*registry.Registry, *kv.DB, *keystoretest.FaultyLog) {
	t.Helper()
	db, log := keystoretest.Open(t)
	return registry.New(db, func() time.Time { return noon }, nil), db, log
}

// testKey returns a bound key with a certificate that is valid for 30 days.
func testKey(number byte) registry.Key {
	return registry.Key{Hash: registry.KeyHash{number}, Issued: noon, Ends: noon.AddDate(0, 0, 30)}
}

func names(texts ...string) (all []identity.Name) {
	for _, text := range texts {
		all = append(all, identity.MustName(text))
	}
	return all
}

func TestIdentityLifecycle(t *testing.T) {
	r, _, _ := open(t)
	ctx, bot := t.Context(), principal(identity.Workload, "default", "bot")
	first, second := testKey(1), testKey(2)
	expect := func(name string, got registry.Identity, err error, epoch uint64, state registry.State, keys ...registry.Key) {
		t.Helper()
		seen, ok := r.Lookup(bot)
		if err != nil || !ok || seen.Revision != got.Revision {
			t.Fatalf("%s: got error %v, and Lookup returned %+v, %v; want revision %d", name, err, seen, ok, got.Revision)
		}
		if got.Epoch != epoch || got.State != state || !slices.Equal(got.Keys, keys) || !got.Created.Equal(noon) {
			t.Errorf("%s: got %+v; want epoch %d, %s, keys %v", name, got, epoch, state, keys)
		}
	}
	got, err := r.Create(ctx, bot, names("b", "a", "b"), first)
	expect("created", got, err, 1, registry.Enabled, first)
	if !slices.Equal(got.Groups, names("a", "b")) {
		t.Errorf("groups: got %v; want them sorted, without duplicates", got.Groups)
	}
	if _, err := r.Create(ctx, bot, nil); !errors.Is(err, registry.ErrExists) {
		t.Errorf("creating the identity again: got %v, want %v", err, registry.ErrExists)
	}
	for range 2 {
		got, err = r.BindKey(ctx, bot, 1, second)
	}
	expect("bound", got, err, 1, registry.Enabled, first, second)
	for range 2 {
		got, err = r.SetState(ctx, bot, registry.Disabled)
	}
	expect("disabled twice", got, err, 3, registry.Disabled, first, second)
	got, err = r.SetState(ctx, bot, registry.Enabled)
	expect("enabled again", got, err, 3, registry.Enabled, first, second)
	got, err = r.Revoke(ctx, bot)
	expect("revoked", got, err, 4, registry.Enabled)
	got, err = r.SetGroups(ctx, bot, nil)
	expect("without groups", got, err, 4, registry.Enabled)
	if got.Groups != nil {
		t.Errorf("groups: got %v, want none", got.Groups)
	}
	if _, err := r.SetState(ctx, bot, "suspended"); !errors.Is(err, registry.ErrState) {
		t.Errorf("setting an unknown state: got %v, want %v", err, registry.ErrState)
	}
	many := make([]identity.Name, registry.MaxGroups+1)
	for i := range many {
		many[i] = identity.MustName(fmt.Sprint("g", i))
	}
	if _, err := r.SetGroups(ctx, bot, many); !errors.Is(err, registry.ErrTooMany) {
		t.Errorf("setting 65 groups: got %v, want %v", err, registry.ErrTooMany)
	}
}

// TestSameNameInAnotherNamespaceIsAnotherIdentity checks that no method of the registry confuses identities that have the same name in
// different namespaces.
func TestSameNameInAnotherNamespaceIsAnotherIdentity(t *testing.T) {
	r, _, _ := open(t)
	ctx, bot := t.Context(), principal(identity.Workload, "here", "bot")
	if _, err := r.Create(ctx, bot, nil, testKey(1)); err != nil {
		t.Fatal(err)
	}
	before, _ := r.Lookup(bot)
	for _, other := range []identity.Principal{
		principal(identity.Workload, "there", "bot"), principal(identity.Device, "here", "bot"), principal(identity.Workload, "here", "bot-1"), {},
	} {
		if found, ok := r.Lookup(other); ok || found.Principal != (identity.Principal{}) {
			t.Errorf("Lookup(%v) returned %+v, want nothing", other, found)
		}
		if other == (identity.Principal{}) {
			continue
		}
		_, bind := r.BindKey(ctx, other, 1, testKey(2))
		_, groups := r.SetGroups(ctx, other, names("admins"))
		_, state := r.SetState(ctx, other, registry.Disabled)
		_, revoke := r.Revoke(ctx, other)
		_, get := r.Get(other)
		for method, err := range map[string]error{"Bind": bind, "SetGroups": groups, "SetState": state, "Revoke": revoke, "Get": get} {
			if !errors.Is(err, registry.ErrNotFound) {
				t.Errorf("%s of %v: got %v, want %v", method, other, err, registry.ErrNotFound)
			}
		}
	}
	if after, _ := r.Lookup(bot); after.Revision != before.Revision {
		t.Error("a change of another identity changed this one")
	}
	if found := r.List(identity.MustName("there"), 0); len(found) != 0 {
		t.Errorf("the other namespace lists %v, want nothing", found)
	}
}

func TestList(t *testing.T) {
	r, _, _ := open(t)
	for _, p := range []identity.Principal{
		principal(identity.Workload, "a", "z"), principal(identity.Workload, "a", "b"), principal(identity.Device, "a", "c"), principal(identity.Workload, "b", "a"),
	} {
		if _, err := r.Create(t.Context(), p, nil); err != nil {
			t.Fatal(err)
		}
	}
	list := func(kind identity.Kind) (texts []string) {
		for _, found := range r.List(identity.MustName("a"), kind) {
			texts = append(texts, found.Principal.String())
		}
		return texts
	}
	if got, want := list(0), []string{"device:a/c", "workload:a/b", "workload:a/z"}; !slices.Equal(got, want) {
		t.Errorf("all identities of namespace a: got %v, want %v", got, want)
	}
	if got, want := list(identity.Workload), []string{"workload:a/b", "workload:a/z"}; !slices.Equal(got, want) {
		t.Errorf("workloads of namespace a: got %v, want %v", got, want)
	}
}

// TestOtherIdentitiesWorkBesideADamagedOne stores a damaged identity, and one of a kind that only a later version supports. The
// administrator must still be found.
func TestOtherIdentitiesWorkBesideADamagedOne(t *testing.T) {
	r, db, _ := open(t)
	admin := principal(identity.Operator, "system", "admin")
	if _, err := r.Create(t.Context(), admin, nil); err != nil {
		t.Fatal(err)
	}
	err := db.Update(t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("identity", "system", "operator", "damaged"), []byte("x"))
		tx.Put(kv.K("identity", "system", "robot", "later"), []byte(`{"principal":"robot:system/later","state":"active"}`))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Reload(t.Context()); err != nil || r.Problem() != nil {
		t.Errorf("a damaged identity makes Reload fail: %v; problem: %v", err, r.Problem())
	}
	if _, known := r.Lookup(admin); !known {
		t.Error("the administrator is not found any more")
	}
	if _, known := r.Lookup(principal(identity.Operator, "system", "damaged")); known {
		t.Error("the damaged identity is found")
	}
}

// TestConcurrentChanges checks that no change is lost, and that Lookup shows each change when it returns.
func TestConcurrentChanges(t *testing.T) {
	r, _, _ := open(t)
	bot := principal(identity.Workload, "default", "bot")
	if _, err := r.Create(t.Context(), bot, nil); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	for i := range 8 {
		running.Go(func() {
			added := testKey(byte(i + 1))
			if _, err := r.BindKey(t.Context(), bot, 1, added); err != nil {
				t.Error(err)
				return
			}
			if found, _ := r.Lookup(bot); !found.HasKey(added.Hash) {
				t.Error("Lookup does not show a key after Bind has returned")
			}
		})
	}
	running.Wait()
	if found, _ := r.Lookup(bot); len(found.Keys) != 8 {
		t.Errorf("got %d keys, want 8", len(found.Keys))
	}
}

// TestOtherNodesSeeChanges uses two registries, like two nodes. While a node is sealed, its registry must be empty.
func TestOtherNodesSeeChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, db, log := open(t)
		other := registry.New(db, func() time.Time { return noon }, nil)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { _ = other.Run(ctx) })
		bot := principal(identity.Workload, "default", "bot")
		if _, err := r.Create(ctx, bot, nil); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if _, ok := other.Lookup(bot); !ok {
			t.Error("the other node does not find a new identity")
		}
		if _, err := r.SetState(ctx, bot, registry.Disabled); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if found, _ := other.Lookup(bot); found.State != registry.Disabled {
			t.Errorf("the other node returns the state %s, want %s", found.State, registry.Disabled)
		}
		ring, err := log.Keys().Keyring()
		if err != nil {
			t.Fatal(err)
		}
		log.Keys().Clear()
		db.WakeWatchers()
		synctest.Wait()
		if _, ok := other.Lookup(bot); ok || !errors.Is(other.Problem(), keyring.ErrSealed) {
			t.Errorf("on a sealed node, identity found: %v, problem: %v; want false, %v", ok, other.Problem(), keyring.ErrSealed)
		}
		log.Keys().Set(ring)
		db.WakeWatchers()
		synctest.Wait()
		if _, ok := other.Lookup(bot); !ok || other.Problem() != nil {
			t.Errorf("on an unsealed node, identity found: %v, problem: %v; want true and no problem", ok, other.Problem())
		}
	})
}

func BenchmarkLookup(b *testing.B) {
	r, _, _ := open(b)
	bot := principal(identity.Workload, "default", "bot")
	if _, err := r.Create(b.Context(), bot, nil); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, ok := r.Lookup(bot); !ok {
			b.Fatal("not found")
		}
	}
}

// TestRecordWithAnotherPrincipalIsIgnored stores a record whose content names another principal than its key.
func TestRecordWithAnotherPrincipalIsIgnored(t *testing.T) {
	r, db, _ := open(t)
	admin := principal(identity.Operator, "system", "admin")
	err := db.Update(t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("identity", "system", "operator", "other"), []byte(`{"principal":"`+admin.String()+`","state":"active"}`))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, known := r.Lookup(admin); known {
		t.Error("the record of another principal registers an administrator")
	}
	err = db.View(t.Context(), func(tx *kv.Tx) error {
		found, err := registry.ListTx(tx, admin.Namespace, admin.Kind)
		if len(found) != 0 {
			t.Errorf("ListTx returned %v, want nothing", found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestGuardCanRefuseEveryChange uses a guard that refuses all changes that could take rights away.
func TestGuardCanRefuseEveryChange(t *testing.T) {
	db, _ := keystoretest.Open(t)
	refused := errors.New("refused")
	r := registry.New(db, func() time.Time { return noon }, func(_ *kv.Tx, _ identity.Principal, change func() error) error {
		return errors.Join(change(), refused)
	})
	ctx, admin := t.Context(), principal(identity.Operator, "system", "admin")
	before, err := r.Create(ctx, admin, names("admins"), testKey(1))
	if err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func() (registry.Identity, error){
		"groups":  func() (registry.Identity, error) { return r.SetGroups(ctx, admin, nil) },
		"disable": func() (registry.Identity, error) { return r.SetState(ctx, admin, registry.Disabled) },
		"revoke":  func() (registry.Identity, error) { return r.Revoke(ctx, admin) },
	} {
		if _, err := change(); !errors.Is(err, refused) {
			t.Errorf("%s: got %v, want %v", name, err, refused)
		}
		if now, _ := r.Lookup(admin); now.Revision != before.Revision {
			t.Errorf("%s: the identity was changed", name)
		}
	}
}

// TestConcurrentRevocationsAreVisible revokes many identities at the same time. The changes share loads of the view. No change
// may use a load that started before the change.
func TestConcurrentRevocationsAreVisible(t *testing.T) {
	r, db, _ := open(t)
	err := db.Update(t.Context(), func(tx *kv.Tx) error {
		for i := range 2000 { // so that a load takes as long as a change
			tx.Put(kv.K("identity", "default", "operator", fmt.Sprint(i)), nil)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	var changing sync.WaitGroup
	for i := range 8 {
		bot := principal(identity.Workload, "default", fmt.Sprintf("bot-%d", i))
		if _, err := r.Create(t.Context(), bot, nil); err != nil {
			t.Fatal(err)
		}
		changing.Go(func() {
			for epoch := uint64(2); epoch < seedtest.Size[uint64](6, 20); epoch++ {
				if now, err := r.Revoke(t.Context(), bot); err != nil || now.Epoch != epoch {
					t.Errorf("%s: got epoch %d, %v; want %d", bot, now.Epoch, err, epoch)
					return
				}
			}
		})
	}
	changing.Wait()
}
