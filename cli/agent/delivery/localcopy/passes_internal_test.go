package localcopy

import (
	"io"
	"testing"

	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/internal/testkit/ruletest"
)

func TestWhichValuesGoIntoTheCopy(t *testing.T) {
	values := rollout.Values{"shop/db": {Fields: map[string]string{}, Tag: []byte{1}}}
	// isKept reports whether the values count as good after the program has gone through some phases with them.
	isKept := func(hasProbe bool, change func(*delivery.State), phases ...rollout.Phase) bool {
		p := passes{hasProbe: hasProbe}
		for _, phase := range phases {
			p.observe(*ruletest.With(delivery.State{Phase: phase, Versions: values}, change))
		}
		return p.good != nil
	}
	ruletest.True(t, map[string]bool{
		"it has passed":                      isKept(true, nil, rollout.Passed),
		"it runs steadily":                   isKept(true, nil, rollout.Steady),
		"a job has finished":                 isKept(false, nil, rollout.Starting, rollout.Finished),
		"it fails after it has run steadily": isKept(true, nil, rollout.Passed, rollout.Steady, rollout.Down),
	})
	ruletest.False(t, map[string]bool{
		"it is starting":                        isKept(true, nil, rollout.Starting),
		"it has exited before its probe passed": isKept(true, nil, rollout.Starting, rollout.Finished),
		"it has exited while it switched":       isKept(false, nil, rollout.Switching, rollout.Finished),
		"it fails just after it has passed":     isKept(true, nil, rollout.Passed, rollout.Passed, rollout.Failing),
		"it is down just after it has passed":   isKept(true, nil, rollout.Passed, rollout.Down),
		"it crashes just after it has passed":   isKept(true, nil, rollout.Passed, rollout.Crashed),
		"the agent doubts what it has":          isKept(true, func(s *delivery.State) { s.HasDoubts = true }, rollout.Passed),
		"a value is withdrawn": isKept(true, func(s *delivery.State) {
			s.Withdrawn = map[string]error{"shop/db": io.EOF}
		}, rollout.Passed),
		"a database user": isKept(true, func(s *delivery.State) {
			s.Versions = rollout.Values{"a": {Fields: map[string]string{}}}
		}, rollout.Passed),
		"a file of an earlier run": isKept(true, func(s *delivery.State) {
			s.Versions = rollout.Values{"a": {Tag: []byte{1}}}
		}, rollout.Passed),
	})
}
