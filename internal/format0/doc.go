// Package format0 reads the stored formats of commit 3136432, which came before release 0.1.0, and converts them to format 1.
//
// Its functions work on bytes and change nothing on disk; package migrate applies them. Whatever this package does not
// mention is the same in both formats: the keyring, the state's rows, snapshots, the files of the Raft log and of the audit log,
// tokens, signing keys, and the objects in an HSM.
package format0
