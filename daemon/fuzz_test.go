package daemon_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

// FuzzRequest sends random bodies to every method, with every content type of Connect, gRPC and gRPC-Web. The caller is an operator,
// so that authorization does not refuse the requests before they are parsed. None may cause an internal error.
func FuzzRequest(f *testing.F) {
	n := testnode.Start(f)
	bodies := testnode.SampleRequests(f, "default")
	for _, excluded := range []string{"SystemService/Seal", "ClusterService/StepDown", "ClusterService/RotateRoot", "ClusterService/RotateData"} {
		delete(bodies, excluded) // they have no fields, and make the node unavailable or slow
	}
	methods := slices.Sorted(maps.Keys(bodies))
	contentTypes := []string{
		"application/json", "application/json; charset=utf-8", "application/proto", "application/connect+json", "application/connect+proto",
		"application/grpc", "application/grpc-web+proto", "application/grpc+json",
	}
	for i, name := range methods {
		f.Add(uint8(i), uint8(0), []byte(bodies[name]))
		f.Add(uint8(i), uint8(1), []byte(bodies[name]))
		f.Add(uint8(i), uint8(2), []byte("\n\x07default\x12\x01x"))
	}
	f.Fuzz(func(t *testing.T, method, contentType uint8, body []byte) {
		name, kind := methods[int(method)%len(methods)], contentTypes[int(contentType)%len(contentTypes)]
		if strings.HasSuffix(name, "/TailAudit") && kind != "application/json" {
			return // this stream does not end
		}
		got := n.Send(t, n.Operator, "/warder.v1."+name, kind, body)
		if got.Status >= 500 && got.Status != 501 && got.Status != 503 && got.Status != 504 || got.Reason == "INTERNAL" {
			t.Errorf("%s as %s: %d %s", name, kind, got.Status, got.Body)
		}
	})
}
