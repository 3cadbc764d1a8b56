// Package recovery implements the recovery key, which opens a cluster's keyring and backups without any HSM.
//
// Nobody stores the [Key]. [Split] divides it into shares for several holders, and [Combine] computes it from enough of them.
// The cluster stores only keys that are derived from it:
//
//	recovery key ─┬─► key pair     the keyring and the transport key are encrypted to its [PublicKey]
//	              └─► backup key   encrypts and signs backups
//
// In a drill, the holders answer a node's [Challenge]. This proves that their shares work, and does not reveal the key to the node.
// docs/develop/formats.md describes all formats.
package recovery
