// Package token issues, verifies and revokes Warder's tokens. They are short-lived JWTs (RFC 7519) signed with EdDSA (RFC 8037).
// A token is bound to its holder's certificate (RFC 8705) or DPoP key (RFC 9449).
// It lists the permitted actions as authorization details (RFC 9396).
//
// Issuing a token writes nothing to the store: every unsealed node has the cluster's signing keys. Two kinds of replicated
// records end a token before it expires: a revocation of its ID, and a new epoch of its identity.
package token
