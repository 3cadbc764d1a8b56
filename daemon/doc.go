// Package daemon runs a node of Warder. Start reading at node.go, which shows the states of a node's life, and at products.go, which
// wires what a node can do.
//
//	main.go, dev.go, program.go, environment.go      the command "warder server", and what a node has in every state
//	nocluster.go, createcluster.go, joining.go,      from a new node to a member
//	restoring.go, nodekeys.go, localhsm.go
//	member.go, parts.go                              a member opens, runs and stops its features
//	storage.go, identityfile.go, peers.go,           a member stays a member
//	certificates.go, rotationaudit.go, lostquorum.go
//	status.go, health.go, diagnosis.go, metrics.go,  a member describes itself
//	describe.go
//	checkbrokers.go, offlinebackups.go               for commands that need no cluster
package daemon
