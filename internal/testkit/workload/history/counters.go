package history

import (
	"github.com/anishathalye/porcupine"
)

const (
	// UsedUp is the reason with which a node refuses a token that has no uses left.
	UsedUp = "TOKEN_USED_UP"
	// Unauthenticated is the reason with which a single-use token is refused if it is unknown, used or expired. Such a request uses
	// up nothing.
	Unauthenticated = "UNAUTHENTICATED"
)

// CheckUseLimits checks that no counter was used more often than its limit, and that no use was refused as UsedUp while uses were left. A
// use with an unknown outcome, or refused for another reason, may have counted.
func CheckUseLimits(ops []Op) []error {
	keyed := byKey(ops, Use)
	for key, ops := range keyed {
		var relevant []Op
		for _, op := range ops {
			if op.Outcome == Refused && op.Reason == Unauthenticated {
				continue
			}
			if op.Outcome == Refused && op.Reason != UsedUp {
				op.Outcome = Unknown
			}
			relevant = append(relevant, op)
		}
		keyed[key] = relevant
	}
	return checkEachKey(keyed, counterModel())
}

// counterModel returns the Porcupine model of a use counter. Its state is the number of uses so far.
func counterModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, _ any) (bool, any) {
			op, used := input.(Op), state.(int)
			switch op.Outcome {
			case Done:
				return used < op.Limit, used + 1
			case Refused:
				return used == op.Limit, used
			}
			return true, min(used+1, op.Limit)
		},
	}
}
