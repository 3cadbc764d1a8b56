// Package workloads tests Warder with the programs of a team that comes from Vault: PostgreSQL, Vault and its clients, sops, and
// Kubernetes. "make e2e SUITE=workloads" installs them, and runs the tests.
package workloads
