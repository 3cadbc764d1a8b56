// Package registry stores the identities of operators, workloads and devices: their groups, keys and state.
//
// A certificate alone gives no access. Its subject must be registered here, and its key must be bound to the identity or to a session.
// Every node keeps all identities in memory, so that authentication needs no disk access, and updates them when the replicated records
// change.
package registry
