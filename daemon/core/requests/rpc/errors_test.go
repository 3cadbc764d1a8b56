package rpc

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/hsm"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// TestAnErrorAfterAChangeIsOfUnknownOutcome checks that every error after a committed change becomes OUTCOME_UNKNOWN. After
// SEALED or NO_LEADER, a caller would make the change a second time.
func TestAnErrorAfterAChangeIsOfUnknownOutcome(t *testing.T) {
	causes := []error{access.ErrSealed, ratelimit.ErrLimited, ratelimit.ErrOverloaded}
	for _, row := range libraryErrors {
		causes = append(causes, row.err)
	}
	for row := range reason.Rows() {
		causes = append(causes, problem.Public(row.Reason, "a declared error"))
	}
	for _, cause := range causes {
		if got := ReasonOf(fmt.Errorf("read it back: %w", kv.WrapPostCommitReadError(cause))); got != problem.OutcomeUnknown {
			t.Errorf("%v after a change is %v", cause, got)
		}
	}
}

// TestEveryErrorHasOneReason checks that each error is in the table once, with a reason that exists. A wrapped error must have the same
// reason, and an error without a kind must be INTERNAL.
func TestEveryErrorHasOneReason(t *testing.T) {
	seen := map[error]bool{}
	for _, row := range libraryErrors {
		if seen[row.err] {
			t.Errorf("%v has two rows", row.err)
		}
		seen[row.err] = true
		if !reason.Known(row.kind.Reason) {
			t.Errorf("%v has the reason %v, which does not exist", row.err, row.kind.Reason)
		}
		if got := ReasonOf(fmt.Errorf("wrapped: %w", row.err)); got != row.kind.Reason {
			t.Errorf("%v, wrapped: %v; want %v", row.err, got, row.kind.Reason)
		}
	}
	for _, fault := range []error{errors.New("an unexpected fault"), problem.Internal("a fault"), keyring.ErrDamaged, keyring.ErrUnknownKey} {
		if got := ReasonOf(fault); got != warderv1.Reason_REASON_INTERNAL {
			t.Errorf("%v: %v; want INTERNAL", fault, got)
		}
	}
}

func TestWhichOfTwoErrorsDecides(t *testing.T) {
	for _, test := range []struct {
		first, second error
		want          warderv1.Reason
	}{
		{access.ErrSealed, hsm.ErrPINLocked, problem.Sealed},
		{hsm.ErrPINLocked, access.ErrSealed, problem.Sealed},
		{access.ErrAudit, access.ErrDenied, problem.AuditUnavailable},
		{access.ErrStale, ratelimit.ErrOverloaded, problem.Overloaded},
		{access.ErrDenied, ratelimit.ErrLimited, problem.RateLimited},
		{risk.ErrLimit, wire.ErrMalformed, problem.InvalidArgument},
		{risk.ErrLimit, context.DeadlineExceeded, problem.LimitExceeded},
		{problem.Internal("no kind"), kv.ErrConflict, problem.Conflict},
		{kv.ErrNotFound, kv.ErrStopped, problem.ShuttingDown},
	} {
		if got := ReasonOf(errors.Join(test.first, test.second)); got != test.want {
			t.Errorf("%q and %q: %v; want %v", test.first, test.second, got, test.want)
		}
	}
}
