package lease_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/trading/lease"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// cluster is a lease service with the identities and keys that it needs. Its clock stands still.
type cluster struct {
	*lease.Service
	now        time.Time
	identities *registry.Registry
	tokens     *token.Service
	profiles   *catalog.Registry
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	db, log := keystoretest.Open(t)
	c := &cluster{now: time.Unix(1_800_000_000, 0)}
	clock := func() time.Time { return c.now }
	c.identities = registry.New(db, clock, nil)
	var err error
	if c.tokens, err = token.New(token.Config{DB: db, Identities: c.identities, Issuer: "https://test", Clock: clock}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Update(t.Context(), func(tx *kv.Tx) error { return token.CreateKeys(tx, c.now) }), c.tokens.Reload(t.Context())); err != nil {
		t.Fatal(err)
	}
	if c.profiles, err = catalog.Builtin(); err != nil {
		t.Fatal(err)
	}
	c.Service = lease.New(lease.Config{
		Derive: log.Keys().Derive, Revocations: c.tokens, Identities: c.identities, Clock: clock,
	})
	return c
}

func (c *cluster) workload(t testing.TB, name string) registry.Identity {
	t.Helper()
	created, err := c.identities.Create(t.Context(), identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName(name)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return created
}

// issue returns a new lease for an hour, as its holder presents it.
func (c *cluster) issue(t testing.TB, to registry.Identity, classes ...broker.Class) (*lease.Claims, lease.Presented) {
	t.Helper()
	profile, err := c.profiles.Get("binance")
	if err != nil {
		t.Fatal(err)
	}
	claims, fields, err := c.Issue(lease.Request{Subject: to, Namespace: identity.MustName("trading"), Name: identity.MustName("binance"), Classes: classes, TTL: time.Hour}, profile)
	if err != nil {
		t.Fatal(err)
	}
	return claims, lease.Presented{Text: string(fields["api_key"])}
}

func TestALeaseKeepsItsClaims(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	issued, presented := c.issue(t, bot, broker.ClassRead, broker.ClassTrade)
	verified, err := c.Verify(bot.Principal, presented)
	if err != nil {
		t.Fatal(err)
	}
	if verified.ID != issued.ID || verified.Name.String() != "binance" || !slices.Equal(verified.Classes, issued.Classes) {
		t.Errorf("verified %+v, issued %+v", verified, issued)
	}
	if !verified.Allows(broker.ClassTrade) || verified.Allows(broker.ClassWithdraw) {
		t.Errorf("the lease allows other classes than %v", issued.Classes)
	}
}

func TestAnInvalidLeaseIsRefused(t *testing.T) {
	c := newCluster(t)
	bot, thief := c.workload(t, "bot"), c.workload(t, "thief")
	_, presented := c.issue(t, bot)
	text := presented.Text
	flipped := []byte(text)
	flipped[len(flipped)-10] ^= 'A' ^ 'B' // another letter, or one that no lease has
	_, other := c.issue(t, bot)
	renewal, _, err := c.Renew(bot.Principal, other, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name      string
		by        identity.Principal
		presented lease.Presented
		want      error
	}{
		{"unchanged", bot.Principal, presented, nil},
		{"with a changed letter", bot.Principal, lease.Presented{Text: string(flipped)}, lease.ErrInvalid},
		{"in small letters", bot.Principal, lease.Presented{Text: strings.ToLower(text)}, lease.ErrInvalid},
		{"cut", bot.Principal, lease.Presented{Text: text[:60]}, lease.ErrInvalid},
		{"longer", bot.Principal, lease.Presented{Text: text + "A"}, lease.ErrInvalid},
		{"empty", bot.Principal, lease.Presented{}, lease.ErrInvalid},
		{"by another identity", thief.Principal, presented, lease.ErrForeign},
		{"with its own renewal, which is then cached", bot.Principal, lease.Presented{Text: other.Text, Renewal: renewal}, nil},
		{"with the renewal of another lease", bot.Principal, lease.Presented{Text: text, Renewal: renewal}, lease.ErrInvalid},
	} {
		if _, err := c.Verify(test.by, test.presented); !errors.Is(err, test.want) || err != nil && strings.Contains(err.Error(), text[20:40]) {
			t.Errorf("%s: got %v, want %v", test.name, err, test.want)
		}
	}
	if found := c.Misuses(); len(found) != 1 || found[0].By != thief.Principal || found[0].Owner != bot.Principal {
		t.Errorf("the service noted the misuses %+v", found)
	}
	if _, err := newCluster(t).Verify(bot.Principal, presented); !errors.Is(err, lease.ErrInvalid) {
		t.Errorf("another cluster: got %v, want %v", err, lease.ErrInvalid)
	}
}

func TestALeaseEnds(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	_, presented := c.issue(t, bot)
	c.now = c.now.Add(59 * time.Minute)
	renewal, _, err := c.Renew(bot.Principal, presented, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	c.now = c.now.Add(time.Minute)
	if _, err := c.Verify(bot.Principal, presented); !errors.Is(err, lease.ErrExpired) {
		t.Errorf("after an hour: %v", err)
	}
	presented.Renewal = renewal
	if _, err := c.Verify(bot.Principal, presented); err != nil {
		t.Errorf("after its renewal: %v", err)
	}
	c.now = c.now.Add(59 * time.Minute)
	if _, err := c.Verify(bot.Principal, presented); !errors.Is(err, lease.ErrExpired) {
		t.Errorf("an hour after its renewal: %v", err)
	}
	if _, _, err := c.Renew(bot.Principal, presented, time.Hour); !errors.Is(err, lease.ErrExpired) {
		t.Errorf("the renewal of an expired lease: %v", err)
	}
}

func TestARevokedLeaseIsRefused(t *testing.T) {
	for name, revoke := range map[string]func(*cluster, registry.Identity, *lease.Claims) error{
		"the lease": func(c *cluster, bot registry.Identity, claims *lease.Claims) error {
			return c.Revoke(t.Context(), bot.Principal, claims.ID.String())
		},
		"everything of the identity": func(c *cluster, bot registry.Identity, _ *lease.Claims) error {
			_, err := c.identities.Revoke(t.Context(), bot.Principal)
			return err
		},
		"the identity, by disabling it": func(c *cluster, bot registry.Identity, _ *lease.Claims) error {
			_, err := c.identities.SetState(t.Context(), bot.Principal, registry.Disabled)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			bot := c.workload(t, "bot")
			claims, presented := c.issue(t, bot)
			if err := revoke(c, bot, claims); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Verify(bot.Principal, presented); !errors.Is(err, lease.ErrRevoked) {
				t.Errorf("got %v, want %v", err, lease.ErrRevoked)
			}
			if _, _, err := c.Renew(bot.Principal, presented, time.Hour); !errors.Is(err, lease.ErrRevoked) {
				t.Errorf("a renewal: got %v, want %v", err, lease.ErrRevoked)
			}
		})
	}
}

// Every profile must give a key pair that its own scheme accepts, so that clients can sign with it.
func TestEveryProfileHasLeases(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	for _, name := range c.profiles.Names() {
		profile, err := c.profiles.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if len(profile.Hosts) == 0 {
			continue
		}
		_, fields, err := c.Issue(lease.Request{Subject: bot, Namespace: identity.MustName("trading"), Name: identity.MustName("x"), TTL: time.Hour}, profile)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if _, err := profile.DecodeLeaseFields(fields); err != nil {
			t.Errorf("%s refuses the fields of its own lease: %v", name, err)
		}
	}
}

func FuzzVerify(f *testing.F) {
	c := newCluster(f)
	bot := c.workload(f, "bot")
	_, valid := c.issue(f, bot)
	f.Add(valid.Text, "")
	f.Add("WARDERLEASE"+strings.Repeat("A", 60), "A")
	f.Fuzz(func(t *testing.T, text, renewal string) {
		_, err := c.Verify(bot.Principal, lease.Presented{Text: text, Renewal: renewal})
		if (err == nil) != (text == valid.Text && renewal == "") {
			t.Errorf("%q with renewal %q: %v", text, renewal, err)
		}
	})
}

// A credential can be replaced by one of another broker. Its leases then need key pairs in that broker's form.
func TestKeyPairsAreCachedByLeaseAndBroker(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	_, a := c.issue(t, bot)
	_, b := c.issue(t, bot)
	secrets := func(of lease.Presented, brokerName string) *secretfield.Fields {
		profile, _ := c.profiles.Get(brokerName)
		fields, err := c.Secrets(of.Text, profile)
		if err != nil {
			t.Fatal(err)
		}
		return fields
	}
	first := secrets(a, "binance")
	if secrets(a, "binance") != first || secrets(b, "binance") == first || secrets(a, "kraken") == first {
		t.Error("the cache must return a key pair only for the same lease and broker")
	}
	if c.ClearCache(); secrets(a, "binance") == first {
		t.Error("a sealed node has kept a key pair")
	}
}
