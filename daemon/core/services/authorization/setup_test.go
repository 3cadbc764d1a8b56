package authorization

import (
	"context"
	"testing"

	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/rpc/rpctest"
)

func newServer(t testing.TB) *rpctest.Server {
	t.Helper()
	p := accesstest.New(t, rpc.ReasonText)
	return rpctest.New(t, p, NewTokenService(p.Tokens, p.Registry, func(context.Context, ...string) []string { return nil }))
}
