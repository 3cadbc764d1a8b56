package history

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// revokedReasons returns the error reasons that show that a permission was revoked. Any other refusal proves nothing.
func revokedReasons() []string {
	return []string{"TOKEN_REVOKED", "CERTIFICATE_WRONG_KEY", "PERMISSION_DENIED"}
}

// CheckRevocations checks that no permission was used after its revocation was acknowledged. The acknowledging node must refuse new requests at once.
// Other nodes must refuse linearizable requests at once, and all requests once the staleness duration has passed.
// After one linearizable request is refused as revoked, no later one may succeed.
func CheckRevocations(ops []Op, staleness time.Duration) []error {
	var violations []error
	keyed := byKey(ops, Revoke, UsePermission)
	for _, key := range slices.Sorted(maps.Keys(keyed)) {
		for _, revoke := range byKey(keyed[key], Revoke)[key] {
			for _, use := range byKey(keyed[key], UsePermission)[key] {
				if revoke.Outcome == Done && use.Outcome == Done && use.Call >= revocationEffectiveAt(revoke, use, staleness) {
					violations = append(violations, fmt.Errorf("%s: succeeded after the %s", use, revoke))
				}
			}
		}
		keyed[key] = dropInconclusiveOps(keyed[key])
	}
	return append(violations, checkEachKey(keyed, permissionModel())...)
}

// revocationEffectiveAt returns the time from which a request must be refused because of a revocation.
func revocationEffectiveAt(revoke, use Op, staleness time.Duration) time.Duration {
	if use.Linearizable || use.Node == revoke.Node {
		return revoke.Return
	}
	return revoke.Return + staleness
}

// dropInconclusiveOps leaves out the operations that do not show whether the permission was revoked.
func dropInconclusiveOps(ops []Op) []Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op Op) bool {
		if op.Kind == Revoke {
			return op.Outcome == Refused
		}
		return !op.Linearizable || op.Outcome == Unknown || op.Outcome == Refused && !slices.Contains(revokedReasons(), op.Reason)
	})
}

// permissionModel returns the Porcupine model of a permission. Its state says whether the permission is still granted.
func permissionModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return true },
		Step: func(state, input, _ any) (bool, any) {
			op, granted := input.(Op), state.(bool)
			if op.Kind == Revoke {
				return true, false
			}
			return granted == (op.Outcome == Done), granted
		},
	}
}
