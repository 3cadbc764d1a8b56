package watch_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/ratelimit"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	trading = identity.MustName("trading")
	bot     = identity.Principal{Kind: identity.Workload, Namespace: trading, Name: identity.MustName("bot")}
	other   = identity.Principal{Kind: identity.Workload, Namespace: trading, Name: identity.MustName("other")}
	admin   = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("admin")}
)

type fixture struct {
	*watch.Store
	t   *testing.T
	db  *kv.DB
	now time.Time
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFixture(t *testing.T) *fixture {
	db, _ := keystoretest.Open(t)
	f := &fixture{t: t, db: db, now: time.Unix(1_800_000_000, 0)}
	f.Store = watch.New(db, f.clock)
	t.Cleanup(f.Close)
	return f
}

func (f *fixture) clock() time.Time { return f.now }

// raise waits a little, and checks whether a finding makes a new alert.
func (f *fixture) raise(kind detect.Kind, about identity.Principal, wantNew bool) {
	f.t.Helper()
	f.now = f.now.Add(2 * time.Minute)
	raised, err := f.Raise(f.t.Context(), detect.Finding{
		Kind: kind, Identity: about.String(), Credential: "trading/key", Summary: "a\x1b[2J\nb", Time: f.now, Evidence: []detect.Evidence{{Time: f.now}},
	})
	if isNew := raised != nil; err != nil || isNew != wantNew {
		f.t.Fatalf("%s about %s: new is %v, %v", kind, about, isNew, err)
	}
}

func TestAnAlertFiresOnceUntilItIsAcknowledged(t *testing.T) {
	f := newFixture(t)
	finding := detect.Finding{Kind: detect.OrderRate, Identity: bot.String(), Time: f.now}
	var nodes sync.WaitGroup
	for range 5 {
		nodes.Go(func() {
			if _, err := f.Raise(t.Context(), finding); err != nil {
				t.Error(err)
			}
		})
	}
	nodes.Wait()
	for range 12 {
		f.raise(detect.OrderRate, bot, false)
	}
	open := f.Open()
	if len(open) != 1 || open[0].Count != 13 || len(open[0].Evidence) != 8 {
		t.Fatalf("the open alerts are %+v", open)
	}
	_, err := f.Acknowledge(t.Context(), trading, open[0].ID, admin, "")
	must(t, err)
	if raised, err := f.Raise(t.Context(), finding); raised != nil || err != nil || len(f.Open()) != 0 {
		t.Errorf("a late report has raised the alert again: %v", err)
	}
	f.raise(detect.OrderRate, bot, true)
	if got := f.Open()[0].Summary; got != "a?[2J?b" {
		t.Errorf("the summary is %q", got)
	}
	if _, err := f.Get(t.Context(), admin.Namespace, open[0].ID); !errors.Is(err, watch.ErrNotFound) {
		t.Errorf("another namespace gets %v", err)
	}
}

func TestThrottleTouchesOneIdentityAndEnds(t *testing.T) {
	f := newFixture(t)
	must(t, f.SetRule(t.Context(), trading, watch.Rule{Kind: detect.Decoy, Response: watch.Throttle}))
	must(t, f.SetRule(t.Context(), trading, watch.Rule{Kind: detect.Decoy, Identity: other, Response: watch.Record}))
	for _, p := range []identity.Principal{admin, other, bot} {
		if f.raise(detect.Decoy, p, true); f.IsThrottled(p) != (p == bot) {
			t.Errorf("%s is throttled: %v", p, f.IsThrottled(p))
		}
	}
	must(t, f.Admit(bot))
	if wait, _ := ratelimit.RetryAfter(f.Admit(bot)); wait != watch.ThrottlePause {
		t.Errorf("the second request must wait %s", wait)
	}
	f.now = f.now.Add(watch.ThrottlePause)
	must(t, f.Admit(bot))
	if f.now = f.now.Add(watch.ThrottleTime); f.IsThrottled(bot) {
		t.Error("the throttle has not ended")
	}
}

func TestAMuteOnlyRecordsAndEnds(t *testing.T) {
	f := newFixture(t)
	must(t, f.SetRule(t.Context(), trading, watch.Rule{Kind: detect.Errors, Response: watch.Halt}))
	_, err := f.Mute(t.Context(), trading, watch.Selector{Kind: detect.Errors, Identity: bot}, time.Hour, admin)
	must(t, err)
	f.raise(detect.Errors, bot, true)
	f.raise(detect.Errors, bot, false)
	f.raise(detect.Errors, other, true)
	if open := f.Open(); len(open) != 1 || open[0].Identity != other || !open[0].AwaitsResponse() {
		t.Errorf("the open alerts are %+v", open)
	}
	f.now = f.now.Add(time.Hour)
	if f.raise(detect.Errors, bot, true); len(f.Open()) != 2 {
		t.Errorf("the open alerts are %+v", f.Open())
	}
}

func TestSettingsThatWouldDoNothingAreRefused(t *testing.T) {
	f := newFixture(t)
	for _, rule := range []watch.Rule{
		{Kind: "order-rat", Response: watch.Halt},
		{Kind: detect.Decoy, Identity: admin, Response: watch.Suspend},
		{Kind: detect.BadPrice, Response: watch.Halt},
		{Kind: detect.ForeignOrder, Response: watch.Suspend},
		{Kind: detect.ForeignOrder, Identity: bot, Response: watch.Halt},
		{Kind: detect.Silence},
	} {
		if err := f.SetRule(t.Context(), trading, rule); !errors.Is(err, watch.ErrInvalid) {
			t.Errorf("%+v: %v", rule, err)
		}
	}
}

func TestRetentionIsBounded(t *testing.T) {
	f := newFixture(t)
	must(t, f.db.Update(t.Context(), func(tx *kv.Tx) (err error) {
		for i := range watch.MaxAlerts {
			a := watch.Alert{Namespace: trading, ID: fmt.Sprint(i), LastSeen: f.now.Add(time.Duration(i)), Muted: i == 500}
			err = errors.Join(err, kvjson.Put(tx, kv.K("alert", "trading", a.ID), a))
		}
		return err
	}))
	if f.raise(detect.Silence, bot, true); len(f.Open()) != watch.MaxAlerts {
		t.Errorf("%d alerts are open; the muted one should have made room", len(f.Open()))
	}
	f.now = f.now.Add(watch.Retention)
	must(t, f.DeleteOld(t.Context(), f.now))
	if all, err := f.List(t.Context(), trading); len(all) != 1 || err != nil {
		t.Errorf("%d alerts are left, %v", len(all), err)
	}
}

func TestTheLeaderAddsUpAllNodesAndTheNextOneKeepsItsBaselines(t *testing.T) {
	f, leader := newFixture(t), 0
	var collectors []*detect.Collector
	var analysts []*watch.Analyst
	for i := range 3 {
		collectors = append(collectors, detect.NewCollector(fmt.Sprint("n", i)))
		analysts = append(analysts, watch.NewAnalyst(watch.AnalystConfig{
			DB: f.db, Node: fmt.Sprint("n", i), Collector: collectors[i], Leads: func() bool { return leader == i }, Clock: f.clock,
			HoldsPosition: func(string, string) bool { return false },
		}))
	}
	sendToEach := func(orders int) (findings []detect.Finding) {
		for _, c := range collectors {
			c.Add(&detect.Request{Time: f.now, Identity: bot.String(), Credential: "trading/key", Orders: make([]detect.Order, orders)})
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for i := 1; i < len(analysts); i++ { // a follower keeps what it cannot store
			if _, err := analysts[(leader+i)%len(analysts)].Step(ended); err == nil {
				t.Fatal("a report was stored after its deadline")
			}
		}
		for i := range 2 * len(analysts) {
			found, err := analysts[i%len(analysts)].Step(t.Context())
			must(t, err)
			findings = append(findings, found...)
		}
		f.now = f.now.Add(24 * time.Hour)
		return findings
	}
	for range 4 {
		if findings := sendToEach(4); len(findings) > 0 {
			t.Fatalf("usual days have the findings %+v", findings)
		}
	}
	leader = 2
	if findings := sendToEach(13); len(findings) != 1 || !strings.Contains(findings[0].Summary, "sent 39 orders within a minute; usual are at most 12.") {
		t.Errorf("the findings are %+v", findings)
	}
}

func TestTheNextLeaderJudgesOrdersFromBeforeItsStart(t *testing.T) {
	for ending, want := range map[string]string{
		"stop":    "soon foreign-order, later foreign-order",
		"crash":   "soon blind, later foreign-order",
		"restore": "soon blind, later blind",
	} {
		f, collector := newFixture(t), detect.NewCollector("n")
		newLeader := func() *watch.Analyst {
			return watch.NewAnalyst(watch.AnalystConfig{
				DB: f.db, Node: "n", Collector: collector, Leads: func() bool { return true }, Clock: f.clock, HoldsPosition: func(string, string) bool { return false },
			})
		}
		leader := newLeader()
		step := func() []detect.Finding {
			findings, err := leader.Step(t.Context())
			must(t, err)
			f.now = f.now.Add(time.Minute)
			return findings
		}
		step()
		sent := f.now
		collector.Add(&detect.Request{Time: sent, Identity: bot.String(), Credential: "trading/key", Orders: []detect.Order{{ID: "own"}}})
		if step(); ending == "stop" {
			_, err := leader.Stop(t.Context())
			must(t, err)
		}
		if f.now = f.now.Add(5 * time.Hour); ending == "restore" {
			must(t, f.db.Update(t.Context(), func(tx *kv.Tx) error { return watch.NoteRestore(tx, f.now) }))
		}
		leader = newLeader()
		step()
		var got []string
		for i, id := range []string{"own", "soon", "later"} {
			created := sent.Add([]time.Duration{0, 10 * time.Second, time.Hour}[i])
			collector.AddReviewed("trading/key", []detect.ListedOrder{{ID: id, Created: created}}, f.now)
			for _, finding := range step() {
				got = append(got, id+" "+string(finding.Kind))
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("after a %s: got %q, want %s", ending, got, want)
		}
	}
}

func TestAlertTakesTheLatestRefusal(t *testing.T) {
	f := newFixture(t)
	for _, second := range []int{0, 10, 5} { // the last one comes late from another node
		_, err := f.Raise(t.Context(), detect.Finding{
			Kind: detect.RefusedExit, Identity: bot.String(), Credential: "trading/key", Summary: fmt.Sprint(second), Time: f.now.Add(time.Duration(second) * time.Second),
		})
		must(t, err)
	}
	if open := f.Open(); len(open) != 1 || open[0].Summary != "10" {
		t.Errorf("the open alerts are %+v", open)
	}
}
