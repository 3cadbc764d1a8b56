// Package signingkey keeps the keys with which callers, device CAs and delegated tokens sign.
//
// A signing key has one algorithm, one custody level and one purpose, which never change. It has versions, of which the newest signs.
// A firmware key also signs with its earlier versions, because a boot loader cannot learn a new one.
// There are two custody levels:
//
//   - "hsm": the private key exists only inside the members' HSMs. It is generated there, stored encrypted with a key that never leaves
//     the HSMs, and decrypted by an HSM for each signature.
//   - "sealed": the private key is stored encrypted with a data key, and used in this process.
//
// Keys that encrypt share the names, versions and schedules of signing keys, so this package stores them too (encryption.go). They never
// sign. Package encryption uses them.
package signingkey
