// Package keyring implements the cluster's keyring: its data keys, its blinding key and its lineage secret.
//
// An open [Keyring] exists only in memory and never changes; each change returns a new one. It can be sealed to a list of
// recipients, usually the members' HSMs ([Keyring.SealTo]). Each recipient can open the result ([Unseal]). Nobody else can read
// it, or change it without being noticed. docs/develop/formats.md, "Sealed keyring", describes the encoding.
//
// Data keys encrypt values and are rotated. The blinding key hides the names of records. Other keys are derived from the
// lineage secret. The last two never change.
//
// The package wipes temporary keys and encoded keyrings from memory as soon as they were used. It does not wipe the keys of an
// open keyring, because crypto/cipher has copies, and other goroutines may be using them. When a node seals itself, it only
// drops the keyring. To be certain that the keys are gone from memory, end the process.
package keyring
