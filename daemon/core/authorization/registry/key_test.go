package registry_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
)

// openWithClock returns a registry and its clock, which the test can change.
func openWithClock(t *testing.T) (r *registry.Registry, now *time.Time) {
	t.Helper()
	db, _ := keystoretest.Open(t)
	at := noon
	return registry.New(db, func() time.Time { return at }, nil), &at
}

// TestRenewalsNeverExceedTheKeyLimit renews a certificate more often than an identity can have keys, each time with a new key.
// Expired keys must be removed, so that no renewal fails.
func TestRenewalsNeverExceedTheKeyLimit(t *testing.T) {
	r, now := openWithClock(t)
	bot := principal(identity.Workload, "default", "bot")
	if _, err := r.Create(t.Context(), bot, nil); err != nil {
		t.Fatal(err)
	}
	for i := range 2 * registry.MaxKeys {
		next := registry.Key{Hash: registry.KeyHash{byte(i)}, Issued: *now, Ends: now.Add(time.Hour)}
		found, err := r.BindKey(t.Context(), bot, 1, next)
		if err != nil || !found.HasKey(next.Hash) || len(found.Keys) > 2 {
			t.Fatalf("renewal %d failed, or left too many keys (%d): %v", i, len(found.Keys), err)
		}
		*now = now.Add(40 * time.Minute)
	}
}

// TestRenewingInALoopRarelyWrites checks that renewing in a loop writes at most once a minute. Otherwise each write could
// conflict with a revocation and delay it.
func TestRenewingInALoopRarelyWrites(t *testing.T) {
	r, now := openWithClock(t)
	bot, key := principal(identity.Workload, "default", "bot"), testKey(1)
	first, err := r.Create(t.Context(), bot, nil, key)
	if err != nil {
		t.Fatal(err)
	}
	for range 59 {
		*now, key.Ends = now.Add(time.Second), key.Ends.Add(time.Second)
		if found, err := r.BindKey(t.Context(), bot, 1, key); err != nil || found.Revision != first.Revision {
			t.Fatalf("after %s: %v, revision %d; want %d", now.Sub(noon), err, found.Revision, first.Revision)
		}
	}
	key.Ends = key.Ends.Add(time.Second)
	found, err := r.BindKey(t.Context(), bot, 1, key)
	if newest, ok := found.NewestKey(); err != nil || !ok || !newest.Ends.Equal(key.Ends) {
		t.Errorf("after a minute: %v, the certificate ends at %s; want %s", err, newest.Ends, key.Ends)
	}
}

func TestExpiringSoon(t *testing.T) {
	r, _ := openWithClock(t)
	const day = 24 * time.Hour
	create := func(name string, keys ...registry.Key) {
		if _, err := r.Create(t.Context(), principal(identity.Workload, "default", name), nil, keys...); err != nil {
			t.Fatal(err)
		}
	}
	validFor := func(lifetime time.Duration) registry.Key { return registry.Key{Issued: noon, Ends: noon.Add(lifetime)} }
	create("an-hour", validFor(time.Hour))
	create("a-month", validFor(30*day))
	create("a-year", validFor(365*day))
	create("renewed", validFor(30*day), registry.Key{Hash: registry.KeyHash{1}, Issued: noon.Add(20 * day), Ends: noon.Add(50 * day)})
	create("without")
	create("disabled", validFor(30*day))
	if _, err := r.SetState(t.Context(), principal(identity.Workload, "default", "disabled"), registry.Disabled); err != nil {
		t.Fatal(err)
	}
	for after, want := range map[time.Duration][]string{
		0:                              nil,
		40 * time.Minute:               nil, // a third of the lifetime is left, and clients renew automatically
		46 * time.Minute:               {"an-hour"},
		74 * time.Minute:               {"an-hour"},
		2 * time.Hour:                  nil,
		20 * day:                       nil,
		23 * day:                       {"a-month"},
		31 * day:                       {"a-month"},
		350 * day:                      nil,
		351*day + time.Minute:          {"a-year"},
		365*day + 14*day - time.Minute: {"a-year"},
		365*day + 14*day + time.Minute: nil,
		50*day - 7*day:                 {"renewed"},
	} {
		var got []string
		for _, one := range r.ExpiringSoon(noon.Add(after)) {
			got = append(got, one.Principal.Name.String())
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %s: got %v, want %v", after, got, want)
		}
	}
}

func TestRecover(t *testing.T) {
	r, now := openWithClock(t)
	ctx, admins := t.Context(), names("admins")
	fresh, auditor, gone := principal(identity.Operator, "system", "fresh"), principal(identity.Operator, "system", "auditor"), principal(identity.Operator, "system", "gone")
	got, err := r.RecoverOperator(ctx, fresh, admins, testKey(1), "n1")
	if err != nil || !got.HasKey(testKey(1).Hash) || !slices.Equal(got.Groups, admins) || got.State != registry.Enabled {
		t.Errorf("recovering an unregistered operator: got %v, %+v; want it enabled, with the given key and groups", err, got)
	}
	if _, err := r.Create(ctx, auditor, names("auditors"), testKey(2)); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Revoke(ctx, auditor); err != nil {
		t.Fatal(err)
	}
	*now = now.Add(time.Hour)
	got, err = r.RecoverOperator(ctx, auditor, admins, testKey(3), "n2")
	if err != nil || !got.HasKey(testKey(3).Hash) || got.HasKey(testKey(2).Hash) || !slices.Equal(got.Groups, names("auditors")) {
		t.Errorf("recovering a revoked operator: got %v, %+v; want its own groups and only the new key", err, got)
	}
	if _, err := r.Create(ctx, gone, nil, testKey(4)); err != nil {
		t.Fatal(err)
	}
	if _, err := r.SetState(ctx, gone, registry.Disabled); err != nil {
		t.Fatal(err)
	}
	if _, err := r.RecoverOperator(ctx, gone, admins, testKey(5), "n1"); !errors.Is(err, registry.ErrDisabled) {
		t.Errorf("recovering a disabled operator: got %v, want %v", err, registry.ErrDisabled)
	}
	// A recovery is shown for 30 days, also if the identity is revoked afterwards.
	if _, err := r.Revoke(ctx, fresh); err != nil {
		t.Fatal(err)
	}
	shown := func(after time.Duration) (texts []string) {
		for _, one := range r.RecentlyRecovered(noon.Add(after)) {
			texts = append(texts, one.Principal.Name.String()+" by "+one.Recovered.Node)
		}
		return texts
	}
	for after, want := range map[time.Duration][]string{
		time.Hour:                   {"auditor by n2", "fresh by n1"},
		30*24*time.Hour + 1:         {"auditor by n2"},
		30*24*time.Hour + time.Hour: nil,
	} {
		if got := shown(after); !slices.Equal(got, want) {
			t.Errorf("after %s: got %v, want %v", after, got, want)
		}
	}
}

// After a long stop, the steady clock is days behind.
func TestExpiredKeysCountAgainstNoLimit(t *testing.T) {
	r, now := openWithClock(t)
	r.SteadyClock = func() time.Time { return noon }
	bot := principal(identity.Workload, "default", "bot")
	if _, err := r.Create(t.Context(), bot, nil); err != nil {
		t.Fatal(err)
	}
	bind := func(number int) (registry.Identity, error) {
		return r.BindKey(t.Context(), bot, 1, registry.Key{Hash: registry.KeyHash{byte(number)}, Issued: *now, Ends: now.Add(time.Hour)})
	}
	for i := range registry.MaxKeys {
		if _, err := bind(i); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := bind(registry.MaxKeys); !errors.Is(err, registry.ErrTooMany) {
		t.Errorf("beside valid keys: got %v, want %v", err, registry.ErrTooMany)
	}
	*now = now.Add(2 * time.Hour)
	if found, err := bind(registry.MaxKeys); err != nil || len(found.Keys) != registry.MaxKeys {
		t.Errorf("beside expired keys: %v; %d keys are left, want only one removed", err, len(found.Keys))
	}
}
