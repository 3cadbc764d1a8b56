package risk

import (
	"slices"
	"testing"
)

func TestFormsOfARequest(t *testing.T) {
	exitForms := []form{asAmendedExit, asExit}
	for name, c := range map[string]struct {
		situation
		tried form
		want  []form // the forms that follow, unless the situation changes
	}{
		"an entry":                  {situation{}, noForm, []form{asEntry, asAmendedExit, asExit}},
		"an entry without room":     {situation{refusal: noRoom}, asEntry, exitForms},
		"no rate limit for entries": {situation{coveringPosition, barred, false}, noForm, exitForms},
		"a possible exit":           {situation{position: coveringPosition}, noForm, []form{asKnownEntry, asAmendedExit, asExit}},
		"an exit under a halt":      {situation{coveringPosition, barred, false}, asKnownEntry, exitForms},
		"an exit above a limit":     {situation{coveringPosition, overLimit, false}, asKnownEntry, []form{asReversal, asAmendedExit, asExit}},
		"an exit without room": {
			situation{coveringPosition, noRoom, true}, asKnownEntry, []form{asEntry, asReversal, asAmendedExit, asExit, asLateEntry},
		},
		"an exit is never postponed": {situation{coveringPosition, uncertain, false}, asReversal, exitForms},
		"nor a larger order":         {situation{smallerPosition, uncertain, false}, asReversal, exitForms},
		"a reversal":                 {situation{reversedPosition, noRoom, false}, asKnownEntry, []form{asReversal, asAmendedExit, asExit}},
		"a reversal without room":    {situation{reversedPosition, noRoom, false}, asReversal, exitForms},
		"a reversal that may fit":    {situation{reversedPosition, uncertain, false}, asReversal, []form{asPostponed, asAmendedExit, asExit}},
		"a reversal that cannot fit": {situation{reversedPosition, hopeless, false}, asReversal, exitForms},
		"a reversal under a halt":    {situation{reversedPosition, barred, false}, asKnownEntry, exitForms},
		"an entry after an exit":     {situation{exitedPosition, noRoom, false}, asKnownEntry, []form{asNewPosition, asAmendedExit, asExit}},
		"one that may fit": {
			situation{exitedPosition, uncertain, false}, asNewPosition, []form{asPostponed, asAmendedExit, asExit},
		},
		"one under a halt":       {situation{exitedPosition, barred, false}, asKnownEntry, exitForms},
		"nothing to close":       {situation{closedPosition, noRoom, false}, asKnownEntry, []form{asReversal, asAmendedExit, asExit}},
		"nothing to close, late": {situation{closedPosition, uncertain, false}, asEntry, []form{asReversal, asAmendedExit, asExit}},
	} {
		var got []form
		for f := c.formAfter(c.tried); f != noForm; f = c.formAfter(f) {
			got = append(got, f)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got the forms %v, want %v", name, got, c.want)
		}
	}
}
