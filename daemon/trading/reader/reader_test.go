package reader_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/internal/testkit/memnet"
)

var errDown = errors.New("the exchange is down")

// exchange is an account with a long position in BTCUSDT. It is also the clock, and the store of the modes.
type exchange struct {
	reader.Source
	readers       *reader.Readers
	now           time.Time
	revision      uint64
	modes, stored []string
	err           error
	meanwhile     func() // runs during a read of positions
	reads, lists  int
}

func open() (*exchange, *reader.Reader) {
	e := &exchange{now: time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), modes: []string{"one-way"}, meanwhile: func() {}}
	e.readers = reader.New(reader.Config{
		Open:          func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) { return e, nil, nil },
		Revision:      func(context.Context, credential.Handle) (uint64, error) { return e.revision, nil },
		SawOpenOrders: func(credential.Handle, []trade.ListedOrder) { e.lists++ },
		Modes:         e, ExitContext: context.WithCancel, Clock: func() time.Time { return e.now }, Logger: slog.New(slog.DiscardHandler),
	})
	return e, e.readers.Of(credential.Handle{})
}

func (e *exchange) KnownModes(context.Context, credential.Handle) []string          { return e.stored }
func (e *exchange) StoreModes(_ context.Context, _ credential.Handle, all []string) { e.stored = all }

func (e *exchange) read() error {
	e.reads++
	return e.err
}

func (e *exchange) Modes(context.Context) ([]string, error) { return e.modes, e.read() }

func (e *exchange) OpenOrders(context.Context, account.Filter) ([]trade.ListedOrder, error) {
	return nil, e.read()
}

func (e *exchange) Positions(_ context.Context, f account.Filter) (all []trade.Position, err error) {
	e.meanwhile()
	if f.Selects("BTCUSDT", trade.Futures) {
		all = []trade.Position{{Symbol: "BTCUSDT", Side: "buy", Kind: trade.Futures, Qty: money.Int(1)}}
	}
	return all, e.read()
}

func holds(r *reader.Reader) bool {
	return r.Holds("BTCUSDT", "buy", false, func() bool { return false })
}

func TestAnOpenedAccountAlwaysAsks(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, r := open()
		opened, _ := r.Open(t.Context())
		for _, e.err = range []error{nil, nil, errDown, nil} {
			if _, err := opened.OpenOrders(t.Context(), account.Filter{}); !errors.Is(err, e.err) {
				t.Errorf("got %v, want %v", err, e.err)
			}
		}
		if e.reads != 4 || e.lists != 3 {
			t.Errorf("the exchange got %d reads and the watcher %d lists, want 4 and 3", e.reads, e.lists)
		}
	})
}

func TestShareServesOnlyFreshAnswers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, r := open()
		for _, step := range []struct {
			name         string
			wait, maxAge time.Duration
			answer, want error
			reads        int
		}{
			{"the first call", 0, time.Minute, nil, nil, 1},
			{"a new answer at the same instant", 0, 0, nil, nil, 2},
			{"a young answer", 59 * time.Second, time.Minute, errDown, nil, 2},
			{"an old answer", time.Second, time.Minute, errDown, errDown, 3},
			{"during the pause", reader.Pause - 1, 0, nil, errDown, 3},
			{"after the pause", 1, 0, nil, nil, 4},
			{"after the clock was set back", -time.Hour, time.Minute, nil, nil, 5},
		} {
			e.now, e.err = e.now.Add(step.wait), step.answer
			if err := r.Share(t.Context(), "orders", e.now.Add(-step.maxAge), e.read); !errors.Is(err, step.want) || e.reads != step.reads {
				t.Fatalf("%s: got %v after %d reads, want %v after %d", step.name, err, e.reads, step.want, step.reads)
			}
		}
	})
}

func TestASharedReadOutlastsItsCallerButNotItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for longest, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: time.Minute} {
			began := time.Now()
			caller, leave := context.WithTimeout(t.Context(), time.Minute)
			ctx, cancel := reader.Lasting(caller, longest)
			leave()
			<-ctx.Done()
			cancel()
			if time.Since(began) != want {
				t.Errorf("the read has ended after %s, want %s", time.Since(began), want)
			}
		}
	})
}

func TestAnExitPassesAFullQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, r := open()
		var callers sync.WaitGroup
		var reads, busy atomic.Int32
		answer, since := make(chan struct{}), e.now.Add(-time.Second)
		for range 100 {
			callers.Go(func() {
				err := r.Share(t.Context(), "orders", since, func() error { reads.Add(1); <-answer; return errDown })
				if errors.Is(err, reader.ErrBusy) {
					busy.Add(1)
				}
			})
		}
		synctest.Wait()
		if err := r.Share(market.ForExit(t.Context()), "orders", since, e.read); err != nil || e.reads != 1 {
			t.Errorf("the exit got %v after %d reads", err, e.reads)
		}
		close(answer)
		callers.Wait()
		if reads.Load() != 1 || busy.Load() != 100-64 {
			t.Errorf("%d callers have waited for %d reads, want 64 and 1", 100-busy.Load(), reads.Load())
		}
		if err := r.Share(market.ForExit(t.Context()), "orders", e.now, e.read); err != nil {
			t.Errorf("the exit has inherited the failure of an entry's read: %v", err)
		}
	})
}

func TestEveryReadingKeepsThePositions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		_, r := open()
		opened, _ := r.Open(t.Context())
		for _, f := range []account.Filter{{}, {Symbols: []string{"ETHUSDT"}}, {Symbols: []string{"BTCUSDT"}, Kinds: []trade.MarketKind{trade.Margin}}} {
			if _, err := opened.Positions(t.Context(), f); err != nil || !holds(r) {
				t.Errorf("the position is unknown after a reading of %v: %v", f, err)
			}
		}
	})
}

func TestANewKeyDropsTheAnswers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, r := open()
		stop := trade.OrderFacts{Symbol: "BTCUSDT", Effect: trade.Reduces, ClientID: "stop"}
		r.NoteSent(&stop, "7", nil)
		if !r.HasMode(t.Context(), "one-way") || !r.RefreshPositions(t.Context(), "BTCUSDT", false) || !holds(r) {
			t.Fatal("the reader has not learned the mode and the position")
		}
		e.revision, e.modes = 1, nil
		if r.HadMode(t.Context(), "one-way") || holds(r) {
			t.Error("the answers to the earlier key still count")
		}
		e.meanwhile = func() {
			e.revision++
			r.HadMode(t.Context(), "one-way")
		}
		if !r.RefreshPositions(t.Context(), "BTCUSDT", false) || holds(r) {
			t.Error("a read that began with the earlier key counts")
		}
		if r.ExitID("BTCUSDT", "stop") != "7" {
			t.Error("the bot can no longer move its stop after a rotation")
		}
		e.readers.Forget(credential.Handle{})
		if e.readers.Of(credential.Handle{}).ExitID("BTCUSDT", "stop") != "" {
			t.Error("the stop of a deleted credential is still known")
		}
	})
}

func TestModesOutlastFailures(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, r := open()
		want := func(when string, has bool, reads int) {
			t.Helper()
			if got := r.HasMode(t.Context(), "one-way"); got != has || e.reads != reads {
				t.Fatalf("%s: got %t after %d reads, want %t after %d", when, got, e.reads, has, reads)
			}
		}
		e.err, e.stored = errDown, e.modes
		want("with another node's modes", true, 1)
		e.now = e.now.Add(59 * time.Second)
		want("soon after the failure", true, 1)
		e.now, e.err = e.now.Add(time.Second), nil
		want("a minute later", true, 2)
		e.modes = []string{"hedge"}
		r.ForgetModes()
		want("after a change", false, 3)
		if len(e.stored) != 1 || e.stored[0] != "hedge" {
			t.Errorf("the other nodes have the modes %v", e.stored)
		}
	})
}
