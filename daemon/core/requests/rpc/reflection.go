package rpc

import (
	"connectrpc.com/grpcreflect"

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

// reflectionServices returns both versions of reflection, which describe the named services.
func reflectionServices(names []string) []*Service {
	// Reflection gets the lowest rate limit. No policy restricts it, and it costs far more than other reads.
	rows := Rows{"ServerReflectionInfo": {Callers: access.Registered, Open: true, Limit: ratelimit.Unauthenticated, Resolve: ClusterTarget}}
	reflector := grpcreflect.NewStaticReflector(names...)
	return []*Service{NewService(grpcreflect.NewHandlerV1, reflector, rows), NewService(grpcreflect.NewHandlerV1Alpha, reflector, rows)}
}
