package client

import (
	"context"
	"encoding/base64"
)

// This file has what an endpoint needs to make the calls of other workloads. See warder.v1.EndpointService.

// InSession returns a context for calls in a session that began through the client's own identity. certificate is the session's, in DER.
func InSession(ctx context.Context, certificate []byte) context.Context {
	return withHeader(ctx, sessionHeader, base64.StdEncoding.EncodeToString(certificate))
}

// WithToken returns a context for calls with this token, instead of the one from [Config].Token.
func WithToken(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, requestToken{text: token})
}

// WithInlineToken returns a context for calls of RevealCredential in which the node also decides about a token for that read alone.
func WithInlineToken(ctx context.Context) context.Context {
	return withHeader(ctx, inlineTokenHeader, "true")
}
