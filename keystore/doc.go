// Package keystore stores named secrets and keys. Each has versions, and each version has a state.
//
// A [Ref] names an entry. An entry has a public part, its [Entry], and secret material for each version, a [Secret]. A version
// is first active, then retired, then destroyed. At most one version is active.
//
// Each version's material is encrypted with its own key, which is stored in its own record. Destroying a version deletes that
// key and the material in one batch (crypto-shredding). The version's public part stays. DESIGN.md describes what this
// guarantees and what it does not; docs/develop/formats.md, "Secrets", shows the records.
//
// Every function except [UpdateEntry] runs inside a transaction of keystore/kv. The caller passes the current time. A transaction
// function may run several times, so the caller must wipe a Secret after Update has returned, not inside the function.
package keystore
