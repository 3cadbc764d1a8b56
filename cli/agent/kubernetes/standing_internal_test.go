package kubernetes

import (
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhenAWorkloadIsNoWorseThanBefore(t *testing.T) {
	one := standing{Failing: 1}
	ruletest.True(t, map[string]bool{"as many pods fail": one.excuses(1, 1), "it was down": standing{IsDown: true}.excuses(0, 2)})
	ruletest.False(t, map[string]bool{"more pods fail": one.excuses(1, 2), "none works": one.excuses(0, 1)})
}

func TestHowAWorkloadStandsBeforeAChange(t *testing.T) {
	readyAfter := func(second int) *pod { return withCondition(scheduledPod(runningFrom(0, 0)), "Ready", "True", second) }
	of := func(pods ...*pod) standing { return standingOf(pods, podSecond(10_000)) }
	ruletest.Equal(t, "its fastest start", of(readyAfter(20), readyAfter(9)), standing{Start: 10})
	ruletest.Equal(t, "an hour at most", of(readyAfter(5000)), standing{Start: 3600})
	ruletest.Equal(t, "a second at least", of(withCondition(scheduledPod(runningFrom(9, 0)), "Ready", "True", 1)), standing{Start: 1})
	ruletest.Equal(t, "a pod that crashes", of(readyAfter(0), scheduledPod(exitedWith(1, 1))), standing{Start: 1, Failing: 1})
	ruletest.Equal(t, "a pod that has never run", of(readyAfter(0), scheduledPod(waitingFor(configError))), standing{Start: 1})
}

func TestAChangeIsBlamedForThreeMinutesAfterItHasPassed(t *testing.T) {
	passed := &rollout{Passed: podCreation}
	ruletest.True(t, map[string]bool{
		"before it has passed": (&rollout{}).isOpen(podCreation),
		"after 179 seconds":    passed.isOpen(podSecond(179)),
	})
	ruletest.False(t, map[string]bool{"after 180 seconds": passed.isOpen(podSecond(180))})
}

func TestWhatAllWorkloadsOfASecretShowTogether(t *testing.T) {
	one := []*pod{scheduledPod()}
	review := func(readers ...*reader) *Review { return &Review{readers: readers} }
	ruletest.True(t, map[string]bool{
		"down":     review(&reader{unready: one}, &reader{}).areAllDown(),
		"untested": review(&reader{working: one}, &reader{}).IsUntested(),
	})
	ruletest.False(t, map[string]bool{
		"down without pods":     review(&reader{}).areAllDown(),
		"untested without pods": review(&reader{}).IsUntested(),
	})
}
