// Package socket authenticates callers on the node's Unix socket. The listener accepts connections of root and of the daemon's own
// user only, so every request that arrives there comes from one of them.
package socket

import (
	"context"
	"net/http"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/requests/access"
)

const method = "socket"

// Evidence shows that a request arrived on the node's Unix socket.
type Evidence struct{}

// NewEvidence marks a request as having arrived on the Unix socket, which is enough to authenticate it.
func NewEvidence(*http.Request) access.Evidence { return Evidence{} }

// Method implements access.Evidence.
func (Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (Evidence) Verified() bool { return true }

// NewAuthenticator returns the authenticator that accepts every caller on the socket.
func NewAuthenticator() access.Authenticator {
	return access.NewAuthenticator(method, access.Local, func(context.Context, access.Evidence) (access.Caller, error) {
		return access.Caller{Principal: registry.LocalSocketPrincipal(), Method: method}, nil
	})
}
