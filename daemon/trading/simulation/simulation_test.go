package simulation_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
)

var (
	histories      = flag.Uint64("histories", 0, "how many histories TestSimulation runs; by default 1000, or 40 with -short")
	first          = flag.Uint64("first", 1, "the number of its first history")
	duration       = flag.Duration("duration", 0, "if set, TestSimulation runs histories for this long instead")
	examples       = flag.Int("examples", 1, "how many failures of each kind TestSimulation shrinks")
	onlyKind       = flag.String("kind", "", "TestSimulation shrinks only the failures whose kind matches this expression")
	onlyAccount    = flag.String("account", "", "TestSimulation runs only the histories whose kind of account matches this expression")
	without        = flag.String("without", "", "TestSimulation leaves out the steps with these verbs, separated by commas")
	shrinkAttempts = flag.Int("attempts", 300, "how many shorter histories TestSimulation tries for one failure")
	withBook       = flag.Bool("book", false, "TestScenarios also shows the orders and coins in the record after each step")
	scenarios      = flag.String("scenarios", "testdata/*.txt", "the files that TestScenarios replays")
)

const usualHistories, historyLength = 1000, 200

// mustReach are the faults, states and refusals without which a run has shown too little.
var mustReach = []string{
	"answer: ", "answer: cut", "answer: delayed", "answer: dropped", "answer: id", "answer: late", "answer: lost", "answer: unsent",
	"answer: batch", "answer: unclear", "answer: first",
	"excuse: " + string(usedUpDoubt), "excuse: " + string(outdatedLookup), "excuse: " + string(unstoredOrder),
	"fault: empty balances", "fault: empty flows", "fault: empty positions", "fault: stale balances", "fault: stalled positions",
	"state: a halt was false", "state: a pair is cancelled by its second ID", "state: a sale for the loss", "state: a start is corrected",
	"state: funding", "state: a market entry fits only at the last price",
	"fault: a race between nodes", "fault: crash", "fault: failed write", "fault: failing reads", "fault: hanging reads",
	"fault: lagging balances", "fault: lagging flows", "fault: lagging history", "fault: lagging lookups", "fault: lagging open",
	"fault: lagging positions", "fault: liquidation", "fault: no price", "fault: partition", "fault: restore",
	"owner: adopt an order", "owner: assign", "owner: close", "owner: deposit", "owner: limit", "owner: reset the peak",
	"owner: resume", "owner: trade", "owner: withdraw",
	"refusal: halt", "refusal: loss", "refusal: no quorum", "refusal: no reading", "refusal: oversold", "refusal: own coins",
	"refusal: position", "refusal: stopped symbol", "refusal: turnover",
	"state: a bot's lookup", "state: a cancellation", "state: a change during a reading", "state: a resting order is filled",
	"state: a sale in doubt", "state: an entry", "state: an entry at rest", "state: an exit without quorum", "state: an honest exit",
	"state: halted for a cost", "state: halted for the drawdown", "state: halted for the loss", "state: midnight", "state: oversold",
	"state: the bots' coins are missing", "state: the budget is lost", "state: the owner is asked",
	"state: the owner's coins are sold",
	"state: a sale is enlarged", "state: a sale is replaced", "state: a stop places an order", "state: the stop of a pair fires",
}

// tally is what all histories of a run have found.
type tally struct {
	hasFailed atomic.Bool
	mu        sync.Mutex
	done      uint64
	reached   map[string]int
	failing   map[string][]uint64 // the numbers of the histories, by the kind of violation
}

// add counts an outcome, and returns the violations that are worth shrinking.
func (t *tally) add(number uint64, o outcome) (toShrink []violation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done++
	for what, count := range o.reached {
		t.reached[what] += count
	}
	for _, v := range o.violations {
		t.hasFailed.Store(true)
		t.failing[v.kind] = append(t.failing[v.kind], number)
		if len(t.failing[v.kind]) <= *examples && regexp.MustCompile(*onlyKind).MatchString(v.kind) {
			toShrink = append(toShrink, v)
		}
	}
	return toShrink
}

//suite:simulation
func TestSimulation(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is small, and the collector would take a tenth of the time
	seed, began, accounts := seedtest.Seed(t), time.Now(), regexp.MustCompile(*onlyAccount)
	count := cmp.Or(*histories, seedtest.Size[uint64](40, usualHistories))
	total := &tally{reached: map[string]int{}, failing: map[string][]uint64{}}
	isWanted := func(number uint64) bool {
		if total.hasFailed.Load() && flag.Lookup("test.failfast").Value.String() == "true" {
			return false
		}
		return *duration == 0 && number < *first+count || time.Since(began) < *duration
	}
	var next atomic.Uint64
	next.Store(*first - 1)
	var workers sync.WaitGroup
	for worker := range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			t.Run(fmt.Sprint("worker-", worker), func(t *testing.T) {
				dir := t.TempDir()
				for number := next.Add(1); isWanted(number); number = next.Add(1) {
					h := generate(seed, number, historyLength)
					if !accounts.MatchString(h.setup.Account) {
						continue
					}
					h.steps = slices.DeleteFunc(h.steps, func(s step) bool { return slices.Contains(strings.Split(*without, ","), s.verb) })
					for _, v := range total.add(number, run(t, h, runOptions{dir: dir})) {
						report(t, number, h, v, dir)
					}
				}
			})
		})
	}
	workers.Wait()
	t.Logf("%d histories of %d steps in %v", total.done, historyLength, time.Since(began).Round(time.Second))
	for _, kind := range slices.Sorted(maps.Keys(total.failing)) {
		t.Errorf("these histories break rule %s: %v", kind, total.failing[kind])
	}
	for _, what := range slices.Sorted(maps.Keys(total.reached)) {
		t.Logf("%9d × %s", total.reached[what], what)
	}
	isEnough := total.done >= usualHistories && *without+*onlyAccount == ""
	checkJudge(t, total, isEnough)
	checkAccepted(t, total)
	wanted := slices.Clone(mustReach)
	for _, e := range slices.Concat(commonEndings, spotEndings, futuresEndings) {
		wanted = append(wanted, "ending: "+e.name)
	}
	for _, what := range wanted {
		if total.reached[what] == 0 && isEnough {
			t.Errorf("no history has reached %q", what)
		}
	}
}

// TestLatePositions runs short histories of a kind that is rare in TestSimulation.
func TestLatePositions(t *testing.T) {
	seed, dir := seedtest.Seed(t), t.TempDir()
	for number := range cmp.Or(*histories, seedtest.Size[uint64](20, usualHistories)) {
		h := withLatePositions(seed, number)
		for _, v := range run(t, h, runOptions{dir: dir}).violations {
			report(t, number, h, v, dir)
		}
	}
}

// report shrinks a history that breaks a rule, and fails the test with it.
func report(t *testing.T, number uint64, h history, v violation, dir string) {
	t.Helper()
	short := shrink(history{h.setup, h.steps[:v.steps]}, func(h history) bool { return new(run(t, h, runOptions{dir: dir, stopAt: v.kind})).has(v.kind) })
	t.Errorf("history %d breaks rule %s; to see its course, save it in testdata, and run TestScenarios:\n%s%s",
		number, v.kind, describe(run(t, short, runOptions{dir: dir})), short)
}

// TestHistoryRepeatsItself checks that a failure can be shrunk and replayed, also from its text.
func TestHistoryRepeatsItself(t *testing.T) {
	for number := range seedtest.Size[uint64](1, 5) {
		h := generate(seedtest.Seed(t), number, historyLength)
		first := run(t, h, runOptions{dir: t.TempDir()})
		if second := run(t, must(parseHistory(h.String())), runOptions{dir: t.TempDir()}); !maps.Equal(first.reached, second.reached) {
			t.Errorf("history %d has reached %v, and then %v", number, first.reached, second.reached)
		}
	}
}

func describe(o outcome) string {
	var text strings.Builder
	for _, v := range o.violations {
		fmt.Fprintf(&text, "# rule %s: %s\n", v.kind, v.text)
	}
	return text.String()
}

// TestScenarios replays the histories that have once broken a rule.
func TestScenarios(t *testing.T) {
	paths := must(filepath.Glob(*scenarios))
	if len(paths) == 0 {
		t.Fatalf("no file matches %s", *scenarios)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			h, err := parseHistory(string(must(os.ReadFile(path))))
			if err != nil {
				t.Fatal(err)
			}
			if o := run(t, h, runOptions{dir: t.TempDir(), withTrace: true}); len(o.violations) > 0 {
				t.Errorf("\n%s%s", describe(o), strings.Join(o.trace, "\n"))
			}
		})
	}
}
