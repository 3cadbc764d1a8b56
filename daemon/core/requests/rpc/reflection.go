package rpc

import (
	"connectrpc.com/connect/v2"
	"connectrpc.com/grpcreflect/v2"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
)

// gRPC server reflection lets grpcurl and similar tools read the API's schema
// (https://github.com/grpc/grpc/blob/master/doc/server-reflection.md). There are two versions, and many tools still use the
// older one.
const (
	reflectionV1      = "/" + grpcreflect.ReflectV1ServiceName + "/ServerReflectionInfo"
	reflectionV1Alpha = "/" + grpcreflect.ReflectV1AlphaServiceName + "/ServerReflectionInfo"
)

// registerReflection adds both versions of reflection, which describe the named services.
func (s *Server) registerReflection(names []string) {
	// Reflection gets the lowest rate limit. No policy restricts it, and it costs far more than other reads.
	row := access.Operation{Callers: access.Registered, Open: true, Limit: ratelimit.Unauthenticated, Resolve: ClusterTarget}
	s.addRow(reflectionV1, row)
	s.addRow(reflectionV1Alpha, row)
	rpcs := connect.NewServer(s.intercept)
	grpcreflect.Register(rpcs, grpcreflect.WithNamer(grpcreflect.NamerFunc(func() []string { return names })))
	HandlersOf(rpcs, MaxMessage).AddTo(s.mux)
}
