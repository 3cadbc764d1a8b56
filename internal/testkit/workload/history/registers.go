package history

import (
	"github.com/anishathalye/porcupine"
)

// CheckLinearizable checks that the writes and the linearizable reads of each register are linearizable. No two writes of a register may have
// the same value, except "".
func CheckLinearizable(ops []Op) []error {
	keyed := byKey(ops, Write, Read)
	for key, ops := range keyed {
		keyed[key] = checkableRegisterOps(ops)
	}
	return checkEachKey(keyed, registerModel())
}

// checkableRegisterOps leaves out the operations that prove nothing: refused writes, failed reads, reads that may be stale (see [CheckStaleness]), and
// writes with an unknown outcome whose value was never read.
func checkableRegisterOps(ops []Op) []Op {
	seen := map[string]bool{"": true}
	for _, op := range ops {
		if op.Kind == Read && op.Linearizable && op.Outcome == Done {
			seen[op.Value] = true
		}
	}
	var kept []Op
	for _, op := range ops {
		switch {
		case op.Kind == Write && op.Outcome == Done,
			op.Kind == Write && op.Outcome == Unknown && seen[op.Value],
			op.Kind == Read && op.Linearizable && op.Outcome == Done:
			kept = append(kept, op)
		}
	}
	return kept
}

// registerModel returns the Porcupine model of a register: a single value that clients read and overwrite.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, _ any) (bool, any) {
			op := input.(Op)
			if op.Kind == Write {
				return true, op.Value
			}
			return op.Value == state.(string), state
		},
	}
}
