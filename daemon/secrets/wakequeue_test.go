package secrets_test

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// turnsAtOnce is how many programs a node wakes before any of them has answered.
func turnsAtOnce() int { return min(64*runtime.GOMAXPROCS(0), 256) }

// startFrozenPrograms starts programs that wait for a change of shop/app, and then do nothing. It returns how many have been woken.
func (f programFixture) startFrozenPrograms(count int) *atomic.Int64 {
	c := testnode.Dial(f.T, f.configOf("web"))
	store, err := client.NewSecretStore(f.T.Context(), c, holding("shop/app"))
	f.Check(err)
	secret, err := store.GetTagged("shop/app")
	f.Check(err)
	store.Close()
	var woken atomic.Int64
	var waiting sync.WaitGroup
	f.T.Cleanup(waiting.Wait)
	for range count {
		waiting.Go(func() {
			response, _ := c.Consumers.WaitForSecrets(f.T.Context(), &warderv1.WaitForSecretsRequest{
				Secrets: []*warderv1.HeldSecret{{Name: "shop/app", Tag: secret.Tag}}, Timeout: durationpb.New(20 * time.Second),
			})
			woken.Add(int64(len(response.GetReadAgain())))
		})
		time.Sleep(time.Millisecond)
	}
	return &woken
}

func TestFrozenProgramsDelayARotationBrieflyAndNoRevocation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("identity create workload:shop/other --out $DIR/other")
		woken := f.startFrozenPrograms(3 * turnsAtOnce())
		running, revoked := f.startGo("web", holding("shop/app")), f.startGo("other", holding("shop/app"))
		f.set("update shop/app", "DB_USER", "bob")
		time.Sleep(100 * time.Millisecond)
		if got := woken.Load(); got == 0 || got > int64(turnsAtOnce()) {
			t.Errorf("the node has woken %d programs at once, want at most %d", got, turnsAtOnce())
		}
		f.Warder("identity disable workload:shop/other --yes")
		time.Sleep(100 * time.Millisecond)
		if _, err := revoked.Get("shop/app"); err == nil {
			t.Error("the revocation waits behind the rotation")
		}
		time.Sleep(5 * time.Second)
		running.expectSoon(t, "shop/app", "bob")
		if got := woken.Load(); got != int64(3*turnsAtOnce()) {
			t.Errorf("the node has woken %d of %d programs", got, 3*turnsAtOnce())
		}
	})
}

//suite:slow
func TestCrowdGetsAChangeFirstAndReportsItAfterwards(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		c := testnode.Dial(t, f.configOf("web"))
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		stores := make([]*client.SecretStore, 2*turnsAtOnce())
		for i := range stores {
			store, err := client.NewSecretStore(t.Context(), c, holding("shop/app"))
			f.Check(err)
			stores[i] = store
			running.Go(func() { store.Run(t.Context(), nil) })
			time.Sleep(time.Millisecond)
		}
		time.Sleep(time.Second)
		f.set("update shop/app", "DB_USER", "bob")
		time.Sleep(200 * time.Millisecond)
		for i, store := range stores {
			if got, err := store.Get("shop/app"); got.Fields["DB_USER"] != "bob" {
				t.Fatalf("program %d has %v: %v", i, got, err)
			}
		}
		time.Sleep(2 * time.Second)
		f.Warder("rotation wait shop/app --timeout 1s")
	})
}

func TestRevokedProgramIsRefusedOnceForAllItsSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.set("put shop/db --profile static", "DB_USER", "dora")
		p := f.startGo("web", client.SecretStoreConfig{Names: []string{"shop/app", "shop/db"}, Spread: -1}) // no poll comes meanwhile
		tokens := func() int { return testnode.MetricValue(t, f.Node.Metrics(t), refusedTokens) }
		f.Warder("identity disable workload:shop/web --yes")
		p.expectSoon(t, "shop/app", "")
		p.expectSoon(t, "shop/db", "")
		if got := tokens(); got != 1 {
			t.Errorf("%d requests for a token were refused, want 1", got)
		}
	})
}

const refusedTokens = `warder_requests_total{method="/warder.v1.TokenService/IssueToken",reason="identity_disabled"}`
