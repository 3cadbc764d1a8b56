package daemon_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

var fuzzedContentTypes = []string{
	"application/json", "application/json; charset=utf-8", "application/proto", "application/connect+json", "application/connect+proto",
	"application/grpc", "application/grpc-web+proto", "application/grpc+json",
}

// fuzzedNode gets bodies for every method, with every content type of Connect, gRPC and gRPC-Web. The caller is an operator, so that
// authorization does not refuse the requests before they are parsed. None may cause an internal error.
type fuzzedNode struct {
	*testnode.Node
	bodies  map[string]string
	methods []string
}

func startFuzzedNode(t testing.TB) fuzzedNode {
	bodies := testnode.SampleRequests(t, "default")
	for _, excluded := range []string{"SystemService/Seal", "ClusterService/StepDown", "ClusterService/RotateRoot", "ClusterService/RotateData"} {
		delete(bodies, excluded) // they have no fields, and make the node unavailable or slow
	}
	return fuzzedNode{testnode.Start(t), bodies, slices.Sorted(maps.Keys(bodies))}
}

func (n fuzzedNode) eachSeed(use func(method, contentType uint8, body []byte)) {
	for i, name := range n.methods {
		use(uint8(i), 0, []byte(n.bodies[name]))
		use(uint8(i), 1, []byte(n.bodies[name]))
		use(uint8(i), 2, []byte("\n\x07default\x12\x01x"))
	}
}

func (n fuzzedNode) check(t *testing.T, method, contentType uint8, body []byte) {
	name, kind := n.methods[int(method)%len(n.methods)], fuzzedContentTypes[int(contentType)%len(fuzzedContentTypes)]
	if strings.HasSuffix(name, "/TailAudit") && kind != "application/json" {
		return // this stream does not end
	}
	got := n.Send(t, n.Operator, "/warder.v1."+name, kind, body)
	if got.Status >= 500 && got.Status != 501 && got.Status != 503 && got.Status != 504 || got.Reason == "INTERNAL" {
		t.Errorf("%s as %s: %d %s", name, kind, got.Status, got.Body)
	}
}

func FuzzRequest(f *testing.F) {
	if testing.Short() {
		f.Skip("a fuzz target runs in real time; TestNoRequestCausesAnInternalError sends its seeds")
	}
	n := startFuzzedNode(f)
	n.eachSeed(func(method, contentType uint8, body []byte) { f.Add(method, contentType, body) })
	f.Fuzz(n.check)
}

func TestNoRequestCausesAnInternalError(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := startFuzzedNode(t)
		n.eachSeed(func(method, contentType uint8, body []byte) { n.check(t, method, contentType, body) })
	})
}
