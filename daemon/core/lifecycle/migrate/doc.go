// Package migrate converts the data of a cluster that is older than release 0.1.0. Package internal/format0 knows the old formats.
//
// A node migrates by itself when it starts, in two stages:
//
//  1. [Files] copies the node's files to the folder [KeptFolder], and converts node.json. It needs no HSM and no other node.
//  2. [Records.Run] converts the encrypted records, and then deletes the copy. Until then the node answers no caller.
//
// The Raft log is never rewritten: every node converts an old batch when it applies it. Records change only through that log. So
// nodes whose logs differ in length need no special care, and all nodes get the same ciphertexts.
//
// The old program would skip new batches as malformed, but it cannot connect to this one. To Raft this is a network partition, which
// loses no acknowledged change. Afterwards, package upgrade migrates the cluster like any other that is too old.
package migrate
