package core

import (
	"testing"

	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/rpc"
	"warder/daemon/core/rpc/rpctest"
)

func newServer(t testing.TB) *rpctest.Server {
	t.Helper()
	p := accesstest.New(t, rpc.ReasonText)
	return rpctest.New(t, p, NewTokenService(p.Tokens, p.Registry))
}
