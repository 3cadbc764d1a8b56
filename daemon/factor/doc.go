// Package factor stores the security keys (WebAuthn) and authenticator apps (TOTP) of operators, and verifies proofs of them.
//
// A caller never sends a name. It sends a random value: a security key's credential ID, an app's generated password, or an
// invitation. The hash of that value leads to the operator's record. So a stranger cannot test whether a name exists, and cannot
// reach anybody's count of wrong codes.
//
//	factor-index / hash  ──►  factor / namespace / name: the factors and the open invitation of one operator
//
// Every factor needs an invitation. Root on a node creates it, or an operator who confirms it with a factor. A certificate alone
// never leads to a new factor.
//
// A record is valid only in one epoch of its identity. Revoking or disabling the identity therefore ends all its factors.
package factor
