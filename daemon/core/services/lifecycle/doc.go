// Package lifecycle serves the life of a node and its cluster: creating, joining, restoring, the status and diagnosis, rotations of the
// cluster's keys, upgrades, and turning products off.
package lifecycle
