package daemon_test

import (
	"slices"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/grpcreflect/v2"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// askReflection opens a reflection stream for a caller.
func askReflection(t *testing.T, n *testnode.Node, who testnode.Caller) *grpcreflect.ClientStream {
	t.Helper()
	transport := connecthttp.NewTransport(overHTTP2(t, who).HTTP, "https://"+n.Config.API.Advertise, connecthttp.WithGRPC())
	stream := grpcreflect.NewClient(connect.NewClient(transport)).NewStream(t.Context())
	t.Cleanup(func() { _ = stream.Close() }) // a refused stream is already closed, and returns an error
	return stream
}

// TestReflectionRequiresAuthentication reads the schema as a workload without any rights, which must succeed, and as unknown
// callers, which must fail. Each request on a stream must have a separate audit record. After the workload is disabled, it must
// get no further answer on an open stream.
func TestReflectionRequiresAuthentication(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		bot := askReflection(t, n, n.Workload(t, "default", "bot"))
		before := n.AuditRecords(t)
		services, err := bot.ListServices()
		if err != nil || !slices.Contains(services, protoreflect.FullName("warder.v1.CredentialService")) {
			t.Fatalf("the services: %v, %v", services, err)
		}
		files, err := bot.FileContainingSymbol("warder.v1.CredentialService")
		if err != nil || len(files) == 0 {
			t.Errorf("the service's file: %v, %v", files, err)
		}
		if records := n.AuditRecords(t) - before; records != 2 {
			t.Errorf("two requests on a stream left %d records", records)
		}

		strangers := map[string]testnode.Caller{"no certificate": n.Caller(t, nil), "a forged one": n.Caller(t, forgedCertificate(t, spiffe("/ns/system/operator/admin")))}
		for name, stranger := range strangers {
			before := n.CountedRefusals(t)
			services, err := askReflection(t, n, stranger).ListServices()
			if err == nil || connect.CodeOf(err) != connect.CodeUnauthenticated {
				t.Errorf("%s: %v, %v; want it unauthenticated", name, services, err)
			}
			if n.CountedRefusals(t) == before {
				t.Errorf("%s: the refusal is not counted", name)
			}
		}

		_, err = n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{
			Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "bot"},
		})
		if err != nil {
			t.Fatal(err)
		}
		if services, err := bot.ListServices(); err == nil {
			t.Errorf("a disabled caller still gets answers: %v", services)
		}
	})
}
