//go:build e2e

package detect_test

import (
	"flag"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"warder/daemon/alerts/watch/detect"
)

// The thresholds were tuned on the seeds 1 to 5. docs/reference/tested.md reports on 101 to 110.
var (
	firstSeed = flag.Uint64("replay.first", 101, "the first seed of TestReplay")
	seedCount = flag.Uint64("replay.seeds", 10, "how many seeds TestReplay runs")
)

// replay runs the simulation, with a new leader every few days. It returns the alerts that no incident explains.
func replay(t *testing.T, s *simulation) (falseAlerts []detect.Finding) {
	holdsPosition := func(string, string) bool { return true }
	detector, stored, lastSeen := detect.New(nil, s.now, holdsPosition), map[string]*detect.Baseline{}, map[string]time.Time{}
	var feeds detect.Feeds
	for i := range s.quoted {
		feeds.Check(detect.Source{Credential: "sim/maker", Exchange: strconv.Itoa(i), Symbol: "BTC"}, s.now, func() (string, detect.Peek) {
			return "BTC", func() (float64, bool) { return s.quoted[i], true }
		})
	}
	for s.now.Before(monday.Add(replayDays * day)) {
		s.step()
		if s.happens(4 * day) {
			changed, _ := detector.Changes()
			for _, b := range throughJSON(t, changed) {
				stored[b.Identity] = b
			}
			detector = detect.New(slices.Collect(maps.Values(stored)), s.now, holdsPosition)
		}
		activities := slices.Concat(s.nodes[0].Take(), s.nodes[1].Take(), s.nodes[2].Take())
		for _, f := range append(detector.Step(s.now, activities), feeds.Step(s.now)...) {
			if s.explain(&f) {
				continue
			}
			if f.Time.Sub(lastSeen[f.Subject()]) > time.Hour { // as if an operator acknowledged each alert after an hour
				falseAlerts = append(falseAlerts, f)
			}
			lastSeen[f.Subject()] = f.Time
		}
	}
	return falseAlerts
}

// explain reports whether a finding is about an incident. The incident counts as found only if the kind is right.
func (s *simulation) explain(f *detect.Finding) (isExplained bool) {
	for _, i := range s.incidents {
		isAbout := i.by == nil && f.Kind == detect.BadPrice ||
			i.by != nil && (f.Identity == i.by.identity || f.Kind == i.kind && (f.Credential == i.by.credential || f.Kind == detect.SelfTrade))
		if isAbout && !f.Time.Before(i.start) && f.Time.Before(i.end.Add(10*time.Minute)) {
			isExplained, i.isFound = true, i.isFound || f.Kind == i.kind
		}
	}
	return isExplained
}

//suite:short-full
func TestReplay(t *testing.T) {
	planted, found, falseAlerts := map[detect.Kind]int{}, map[detect.Kind]int{}, map[string]int{}
	allPlanted, allFound, mostInOneRun := 0, 0, 0
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		s, inRun := newSimulation(seed), map[string]int{}
		for _, f := range replay(t, s) {
			falseAlerts[f.Identity]++
			inRun[f.Identity]++
			mostInOneRun = max(mostInOneRun, inRun[f.Identity])
			t.Logf("seed %d, false on day %d: %s", seed, f.Time.Sub(monday)/day, f.Summary)
		}
		for _, i := range s.incidents {
			planted[i.kind]++
			if allPlanted++; i.isFound {
				found[i.kind]++
				allFound++
			} else {
				t.Logf("seed %d, missed on day %d: %s of strength %.2f by %v", seed, i.start.Sub(monday)/day, i.kind, i.strength, i.by)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(planted)) {
		t.Logf("%-14s %d of %d", kind, found[kind], planted[kind])
	}
	t.Logf("found %d of %d incidents; most false alerts of one program in one run: %d", allFound, allPlanted, mostInOneRun)
	if allPlanted < 40 || allFound*10 < allPlanted*9 {
		t.Error("want at least 90 % of at least 40 incidents")
	}
	weeks := float64(*seedCount) * (replayDays*day - detect.LearningPeriod).Hours() / (7 * 24)
	for _, identity := range []string{maker, trend, grid, ci, ""} {
		rate := float64(falseAlerts[identity]) / weeks
		if t.Logf("%q: %.2f false alerts in a week", identity, rate); rate > 1 {
			t.Error("want at most one")
		}
	}
}
