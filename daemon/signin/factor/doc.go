// Package factor stores the security keys (WebAuthn) and authenticator apps (TOTP) of operators, and verifies proofs of them.
//
// A caller never sends an operator's name.
// The caller sends a random value: a security key's credential ID, an app's generated password, or an invitation.
// The hash of that value leads to the operator's record.
// So a stranger cannot test whether a name exists, and cannot lock an operator's app by sending wrong codes.
//
//	factor-index / hash  ──►  factor / namespace / name: the factors and the open invitation of one operator
//
// Every factor needs an invitation. Root on a node can create invitations.
// An operator can too, but must confirm each one with an existing factor. So a stolen certificate is not enough to add a factor.
//
// A record is valid only in one epoch of its identity. Revoking or disabling the identity starts a new epoch, and so ends all its factors.
package factor
