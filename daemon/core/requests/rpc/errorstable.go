package rpc

import (
	"context"
	"errors"
	"syscall"

	"warder/api/archive"
	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/base/problem"
	"warder/hsm"
	"warder/keystore"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// kindOf returns what the caller is told about an error. It reports false for an error without a kind, which is INTERNAL.
func kindOf(err error) (problem.Kind, bool) {
	if errors.Is(err, kv.ErrReadBack) { // The change was made. After the reason of the cause, a caller would make it again.
		return private(problem.OutcomeUnknown), true
	}
	if kind, ok := problem.KindOf(err); ok {
		return kind, true
	}
	for _, row := range libraryErrors {
		if errors.Is(err, row.err) {
			return row.kind, true
		}
	}
	return private(warderv1.Reason_REASON_INTERNAL), false
}

func public(reason warderv1.Reason) problem.Kind  { return problem.Kind{Reason: reason, Public: true} }
func private(reason warderv1.Reason) problem.Kind { return problem.Kind{Reason: reason} }

// libraryErrors has the kinds of errors from packages outside daemon, which must not import package problem. The first match counts.
var libraryErrors = []struct {
	err  error
	kind problem.Kind
}{
	{archive.ErrDamaged, public(problem.BackupUnusable)},
	{archive.ErrFormat, public(problem.BackupUnusable)},
	{archive.ErrWrongKey, public(problem.BackupUnusable)},
	{archive.ErrNotFound, public(problem.NotFound)},

	{keystore.ErrNotFound, public(problem.NotFound)},
	{keystore.ErrExists, public(problem.AlreadyExists)},
	{keystore.ErrDestroyed, public(problem.KeyDestroyed)},
	{keystore.ErrNoVersion, public(problem.NotFound)},
	{keystore.ErrNoActiveVersion, public(problem.IllegalState)},
	{keystore.ErrTooLarge, public(problem.TooLarge)},
	{keystore.ErrTooMany, public(problem.LimitReached)},

	{keyring.ErrSealed, private(problem.Sealed)},
	// A node that was down during a rotation of the data key receives records under the new key shortly before it opens
	// the keyring that contains the key. If that does not happen, the status shows why. A data key that no keyring contains
	// is a fault of the server, and therefore has no row here.
	{keyring.ErrNewerKey, private(problem.Stale)},
	{cluster.ErrNoSuccessor, public(problem.IllegalState)}, // before ErrNoLeader, which the removal of a leader adds
	{cluster.ErrNoLeader, private(problem.NoLeader)},
	{cluster.ErrClock, private(problem.Stale)},
	{cluster.ErrOutcomeUnknown, private(problem.OutcomeUnknown)},
	{cluster.ErrOverloaded, private(problem.Overloaded)},
	{cluster.ErrClosed, private(problem.ShuttingDown)},
	{cluster.ErrNotMember, public(problem.NotFound)},
	{cluster.ErrLastVoter, public(problem.IllegalState)},
	{cluster.ErrHasQuorum, problem.Kind{Reason: problem.IllegalState, Public: true,
		Hint: "check the cluster with warder status, and remove a lost node with: warder operator remove NODE"}},
	{cluster.ErrMemberTooOld, problem.Kind{Reason: problem.IllegalState, Public: true,
		Hint: "start this node's earlier program again; or stop all nodes, install this release on each, and start them"}},
	{cluster.ErrMajority, public(problem.IllegalState)},
	{cluster.ErrTooLarge, private(problem.TooLarge)},
	{kv.ErrLimit, private(problem.LimitReached)},
	{kv.ErrReplayed, private(problem.OutcomeUnknown)},
	{kv.ErrStaleKey, private(problem.Overloaded)},
	{kv.ErrStopped, private(problem.ShuttingDown)},
	{kv.ErrClosed, private(problem.ShuttingDown)},
	{syscall.ENOSPC, private(problem.StorageFull)},
	{kv.ErrConflict, private(problem.Conflict)},
	{kv.ErrTooLarge, private(problem.TooLarge)},
	{kv.ErrNotFound, private(problem.NotFound)},

	{keyring.ErrNotRecipient, private(problem.HSMUnavailable)},
	{hsm.ErrUnavailable, private(problem.HSMUnavailable)},
	{hsm.ErrTimeout, private(problem.HSMUnavailable)},
	{hsm.ErrPINRefused, private(problem.HSMUnavailable)},
	{hsm.ErrPINLocked, private(problem.HSMUnavailable)},
	{hsm.ErrLockedOut, private(problem.HSMUnavailable)},
	{hsm.ErrPINSource, private(problem.HSMUnavailable)},
	{hsm.ErrBadInput, private(problem.InvalidArgument)},
	{hsm.ErrKeyNotFound, private(problem.HSMUnavailable)},
	{hsm.ErrModuleMissing, private(problem.HSMUnavailable)},
	{hsm.ErrTokenMissing, private(problem.HSMUnavailable)},
	{hsm.ErrTokenFull, private(problem.LimitReached)},
	{hsm.ErrMechanism, private(problem.CustodyUnsupported)},

	{context.DeadlineExceeded, private(problem.DeadlineExceeded)},
	{context.Canceled, private(problem.Canceled)},
}
