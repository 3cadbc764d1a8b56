// Package diagnose finds out what is wrong with a node.
//
// Each check is a function that gets facts about the node and returns findings. A finding that is not OK always has a remedy.
// No check needs a leader, and none changes the cluster.
//
// The package also collects the data for "warder debug bundle": see [DebugData].
package diagnose
