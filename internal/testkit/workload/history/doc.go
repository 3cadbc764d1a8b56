// Package history records the requests of clients and their outcomes, and checks them. The checks are pure functions that return all
// violations in a history. Tests run them on histories written by hand.
//
// Porcupine checks that registers, counters and permissions are linearizable. For reads that may be stale, Stale checks instead that
// they are not older than the staleness bound.
package history
