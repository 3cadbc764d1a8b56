// Package workload sends requests of every kind to a test cluster while faults happen, records every response, and checks the
// recorded history afterwards.
//
// Each kind of client has its own file: registers, deletes, counters, enrolments, revocation, signers, devices and rotations. A
// client sends its requests to one node and never retries. Package history contains the recorded operations and the checks that
// need nothing else. The checks in audit.go and states.go query the nodes.
package workload
