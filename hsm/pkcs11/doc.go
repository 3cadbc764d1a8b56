// Package pkcs11 implements hsm.Token with a PKCS#11 module (OASIS PKCS #11 2.40).
//
// The HSM vendor's library runs in a child process, so that it cannot crash or block the daemon. The parent ([Open]) keeps the PIN,
// enforces time limits and replaces a child that fails. The child ([ServeChild]) manages sessions, finds keys, and converts return codes
// to the errors of package hsm. DESIGN.md explains the decisions.
package pkcs11
