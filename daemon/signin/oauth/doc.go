// Package oauth serves the OAuth 2.0 endpoints: tokens (RFC 6749, RFC 8693), introspection (RFC 7662), revocation (RFC 7009) and
// metadata (RFC 8414).
//
// Like package rpc, it is an entry point: it passes each request to [access.Pipeline.Authorize] once, and acts only on the grant. Only the
// metadata is public. The tokens are those of package token. Each is bound to a client certificate (RFC 8705) or a DPoP key (RFC 9449).
package oauth
