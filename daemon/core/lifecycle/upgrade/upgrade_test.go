package upgrade_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/format"
	"warder/internal/version"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const feature = "new-format"

func oldBuild() version.Build { return version.Build{Release: "0.1.0"} }

// newBuild has a feature that it does not require.
func newBuild() version.Build {
	return version.Build{Release: "99.0.0", Features: []version.Feature{{Name: feature, Release: "99.0.0"}}}
}

func describe(build version.Build, ready bool) []byte {
	return upgrade.Description{Version: build.Release, Features: build.FeatureNames(), Ready: ready}.Encode()
}

// fixture is a cluster of two members. The first one is a ready voter with the new build. Tests change the second one.
type fixture struct {
	*testing.T
	db     *kv.DB
	log    *keystoretest.FaultyLog
	build  version.Build // of the first member
	voter  bool
	answer []byte // nil if the second member is down
}

func (f *fixture) Members(context.Context) ([]cluster.Member, error) {
	return []cluster.Member{{ID: "first", Voter: true}, {ID: "second", Voter: f.voter}}, nil
}

func (f *fixture) Descriptions(context.Context) map[string][]byte {
	return map[string][]byte{"first": describe(f.build, true), "second": f.answer}
}

func withFixture(t *testing.T, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		test(&fixture{T: t, db: db, log: log, build: newBuild(), voter: true, answer: describe(newBuild(), true)})
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) manager(build version.Build) *upgrade.Manager {
	return upgrade.New(upgrade.Config{
		DB: f.db, Cluster: f, Build: build, HasKeyring: func() bool { return true }, Logger: slog.New(slog.DiscardHandler),
	})
}

// run runs a node with this build for five seconds of virtual time.
func (f *fixture) run(build version.Build) error {
	ctx, cancel := context.WithTimeout(f.Context(), 5*time.Second)
	defer cancel()
	return f.manager(build).Run(ctx)
}

// want checks whether nodes may write the new format, and whether this program, which lacks the feature, can read the state.
func (f *fixture) want(enabled, readable bool) {
	f.Helper()
	f.must(f.db.View(f.Context(), func(tx *kv.Tx) error {
		on, err := upgrade.Enabled(tx, feature)
		if refused := upgrade.CheckReadable(tx); on != enabled || (refused == nil) != readable {
			f.Errorf("enabled: %t, refused: %v; want enabled %t and readable %t", on, refused, enabled, readable)
		}
		refusal := upgrade.Require(tx, feature, "--flag")
		isExplained := errors.Is(refusal, upgrade.ErrFeatureOff) && strings.Contains(refusal.Error(), "--flag needs the feature new-format")
		if enabled && refusal != nil || !enabled && !isExplained {
			f.Errorf("Require returned %v, and the feature is enabled: %t", refusal, enabled)
		}
		return err
	}))
}

func TestWhenAFeatureSwitchesOn(t *testing.T) {
	for name, c := range map[string]struct {
		voter  bool
		answer []byte
		on     bool
	}{
		"new voter":              {true, describe(newBuild(), true), true},
		"old voter":              {true, describe(oldBuild(), true), false},
		"sealed voter":           {true, describe(newBuild(), false), false},
		"voter that is down":     {true, nil, false},
		"malformed answer":       {true, []byte(`{"ready":true,"features":["new-format"],"version":1}`), false},
		"unknown field":          {true, []byte(`{"ready":true,"features":["new-format"],"later":1}`), true},
		"old non-voter":          {false, describe(oldBuild(), true), false},
		"sealed non-voter":       {false, describe(newBuild(), false), true},
		"non-voter that is down": {false, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				f.voter, f.answer = c.voter, c.answer
				f.must(f.run(newBuild()))
				f.want(c.on, !c.on)
			})
		})
	}
}

func TestHoldWinsAgainstConcurrentSwitchOn(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.log.BeforeNextProposal(func() { f.must(f.manager(oldBuild()).SetHold(f.Context(), "0.1.0")) })
		f.must(f.run(newBuild()))
		f.want(false, true)
		m := f.manager(newBuild())
		if got := m.Warnings(); len(got) != 1 || !strings.Contains(got[0].Remedy, "upgrade finish") {
			f.Errorf("got the warnings %v; want one about the hold", got)
		}
		f.must(m.SetHold(f.Context(), ""))
		f.must(f.run(newBuild()))
		f.want(true, false)
	})
}

func TestFeatureThatIsOnRefusesTheHold(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.must(f.run(newBuild()))
		if err := f.manager(newBuild()).SetHold(f.Context(), "0.1.0"); !errors.Is(err, upgrade.ErrIrreversible) {
			f.Errorf("got %v, want ErrIrreversible", err)
		}
		f.want(true, false)
	})
}

// The node was downgraded just after it had described itself, so the feature switches on although the node lacks it.
func TestTooOldNodeNeitherReadsNorWrites(t *testing.T) {
	withFixture(t, func(f *fixture) {
		old := f.manager(oldBuild())
		guarded := kv.New(f.db.Store(), upgrade.GuardLog(f.log, f.db.Store(), f.log.Keys(), oldBuild()), f.log.Keys())
		write := func() error {
			return guarded.Update(f.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("record"), nil); return nil })
		}
		f.must(errors.Join(old.CheckCompatible(), write()))
		f.must(f.run(newBuild()))
		for what, err := range map[string]error{"read": old.CheckCompatible(), "write": write(), "run": f.run(oldBuild())} {
			if !errors.Is(err, upgrade.ErrTooOld) || !strings.Contains(err.Error(), "install Warder 99.0.0") {
				f.Errorf("%s: got %v, want ErrTooOld with the release to install", what, err)
			}
		}
	})
}

func TestWhatTheMigrationWaitsFor(t *testing.T) {
	current := version.Current()
	required := current.Required()
	last, older := version.Build{Release: "0.9.0", Features: required}, version.Build{Release: "0.8.0", Features: required[:len(required)-1]}
	for name, c := range map[string]struct {
		answer      []byte
		hold, fault string
	}{
		"this release":           {answer: describe(current, true)},
		"the last release":       {answer: describe(last, true)},
		"a hold that allows it":  {answer: describe(current, true), hold: "0.9.0"},
		"an older node":          {answer: describe(older, true), fault: "node second runs release 0.8.0: stop all nodes"},
		"an older node, held":    {answer: describe(older, true), hold: "0.8.0", fault: "node second runs release 0.8.0"},
		"no answer":              {fault: "node second is stopped"},
		"a node that is unready": {answer: describe(current, false), fault: "node second is not ready"},
		"an older hold":          {answer: describe(last, true), hold: "0.8.0", fault: "held at 0.8.0: run warder upgrade finish"},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				f.build, f.answer = current, c.answer
				m := f.manager(current)
				f.must(m.SetHold(f.Context(), c.hold))
				ctx, cancel := context.WithTimeout(f.Context(), 5*time.Second)
				defer cancel()
				f.must(m.Run(ctx))
				var fault string
				for _, condition := range m.MigrationFaults() {
					fault += condition.Warning()
				}
				if m.IsMigrated() != (c.fault == "") || !strings.Contains(fault, c.fault) {
					f.Errorf("migrated: %t, with the fault %q; want %q", m.IsMigrated(), fault, c.fault)
				}
				if state, _ := m.State(f.Context()); c.fault != "" && len(state.Features) > 0 {
					f.Errorf("the features %v are on without the others", state.Features)
				}
			})
		})
	}
}

func TestMigrationNeedsABarrier(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.build, f.answer = version.Current(), describe(version.Current(), true)
		f.log.FailBarriers(100)
		f.must(f.run(f.build))
		if f.manager(f.build).IsMigrated() {
			f.Error("a node that may not know all voters has migrated the cluster")
		}
	})
}

func FuzzState(f *testing.F) {
	const later = `{"features":7,"format":2}`
	f.Add(later)
	f.Add(`{"format":1,"features":[{"name":"a","release":"0.2.0"}],"hold":"0.1.0"}`)
	db, _ := keystoretest.Open(f)
	f.Fuzz(func(t *testing.T, record string) {
		err := db.View(t.Context(), func(tx *kv.Tx) error {
			tx.Put(kv.K("upgrade", "state"), []byte(record))
			return upgrade.CheckReadable(tx)
		})
		if record == later && !errors.Is(err, format.ErrUnknown) {
			t.Errorf("got %v, want an unknown format", err)
		}
	})
}
