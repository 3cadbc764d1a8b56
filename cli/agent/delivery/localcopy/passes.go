package localcopy

import (
	"maps"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
)

// passes follows a program, and knows its last good values.
type passes struct {
	hasProbe bool
	phase    rollout.Phase

	good         rollout.Values // nil if there are none; nobody changes the map
	whyNone      string
	canStillFail bool // good has new versions, and the minute after their pass is not over
}

// observe reports whether the program's phase or its last good values have changed.
func (p *passes) observe(state delivery.State) (hasChanged bool) {
	before := *p
	p.phase = state.Phase
	switch refusal := findRefusal(state.Withdrawn); {
	case refusal != nil:
		p.good, p.whyNone = nil, delivery.Describe(refusal)
	case p.canStillFail && isFailure(state.Phase):
		p.good, p.whyNone = nil, "the program has failed with its values"
	case len(state.Withdrawn) > 0, state.HasDoubts: // the program may lack some of the values
	case p.hasPassed(before.phase) && canBeSaved(state.Versions):
		p.canStillFail = p.canStillFail || !sameVersions(p.good, state.Versions)
		p.good = state.Versions
	}
	p.canStillFail = p.canStillFail && state.Phase == rollout.Passed
	return p.phase != before.phase || !sameVersions(p.good, before.good)
}

func (p *passes) hasPassed(before rollout.Phase) bool {
	if p.phase == rollout.Finished { // a job has done its work
		return before == rollout.Starting && !p.hasProbe
	}
	return p.phase == rollout.Passed || p.phase == rollout.Steady
}

func isFailure(phase rollout.Phase) bool {
	return phase == rollout.Failing || phase == rollout.Down || phase == rollout.Crashed
}

func findRefusal(withdrawn map[string]error) error {
	for _, err := range withdrawn {
		if client.IsRefusal(err) {
			return err
		}
	}
	return nil
}

// canBeSaved is false for a database user, which has no tag, and for files from an earlier run, which have no fields.
func canBeSaved(values rollout.Values) bool {
	for _, value := range values {
		if value.Tag == nil || value.Fields == nil {
			return false
		}
	}
	return len(values) > 0
}

func sameVersions(a, b rollout.Values) bool { return maps.EqualFunc(a, b, rollout.Same) }
