// Package testcluster starts clusters of real warder processes for the end-to-end tests, and injects faults into them.
//
// Each node has its own folder, ports and HSM token. It runs on loopback, or in its own network namespace (see [Network]). Tests
// can pause, kill and restart nodes, and damage their disks, networks, clocks and HSMs.
package testcluster
