package delivery

import (
	"context"

	"warder/cli/agent/delivery/rollout"
)

// Target is what gets the values: a process, a set of files, or a Kubernetes Secret.
type Target interface {
	// Secrets returns the secrets that the target uses, each with the fields that it uses. No fields means all.
	// Like Compare, it is called while Run runs, and must not wait for anything.
	Secrets() map[string][]string
	// Compare reports whether the program would notice a change from current to next. The error says what next lacks.
	Compare(current, next Values) (differs bool, err error)
	// Run carries out the orders until their channel is closed, ctx ends, or the target cannot go on.
	Run(ctx context.Context, link Link) error
}

// Order says which values the program must have. It is sent again in each round, so that the target can repair what has changed.
type Order struct {
	Values
	// Attempt changes when the program must be tested again. The target then gives it the values, and sends a result.
	Attempt uint64
	// HasNoWayBack means that a version on trial has replaced one that is revoked or destroyed.
	HasNoWayBack bool
	// Cleared names the secrets that are not why the program is down, because their versions work elsewhere.
	Cleared map[string]bool
	// End is nil, or the reason why the command cannot go on. All secrets are then withdrawn, and the target returns this error.
	End error
}

// Link connects a target to the runner. Its functions may be called from any goroutine.
type Link struct {
	// Orders has only the latest order.
	Orders <-chan Order
	// Send passes on a result: [rollout.Started], [rollout.Ready], [rollout.Failed], [rollout.WasDown] or [rollout.Exited].
	// A target that has failed keeps testing, and sends Ready when its program works.
	Send func(attempt uint64, result rollout.Event)
	// Doubt names all secrets of which the program may have other values than the order's. They block a rotation.
	// The status shows each reason, which may be empty, and must contain no secret.
	Doubt func(reasons map[string]string)
}
