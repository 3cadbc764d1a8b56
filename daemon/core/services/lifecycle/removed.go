package lifecycle

import (
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/problem"
)

// Removed is the condition of a node that knows that it was removed.
var Removed = attention.Condition{
	Problem: "the node was removed from its cluster", IsFault: true,
	Remedy: "to add it again, stop it, keep a copy of its folder audit, empty its data directory, start it, and run warder operator join",
}

// ErrMember is returned when a node that already belongs to a cluster is asked to create, join or restore one.
var ErrMember = problem.Public(problem.AlreadyInitialised, "the node belongs to a cluster already")

var errRemoved = problem.Public(problem.AlreadyInitialised, Removed.Problem+", but still has its data", problem.Hint(Removed.Remedy))

// membership is the consensus layer, as far as it knows whether the node is still a member.
type membership interface{ WasRemoved() bool }

// refuseOtherCluster returns why a node with a cluster's data cannot create, join or restore one.
func refuseOtherCluster(node membership) error {
	if node.WasRemoved() {
		return errRemoved
	}
	return ErrMember
}
