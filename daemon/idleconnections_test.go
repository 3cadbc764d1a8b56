package daemon_test

import (
	"fmt"
	"net/http"
	"net/http/httptrace"
	"testing"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestAnonymousConnectionsGiveWay(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Limits.Connections, n.Config.Limits.ConnectionsPerAddress = 16, 8
		n.StartCluster(t)
		const list = "/warder.v1.ClusterService/ListMembers"
		n.MustPost(t, n.Operator, list, `{}`)
		for round := range 2 {
			name := fmt.Sprint("bot", round)
			n.Workload(t, "default", name)
			for i := range 16 {
				idle := n.Caller(t, nil)
				idle.HTTP.Transport.(*http.Transport).DialContext = memnet.From(t, fmt.Sprintf("127.1.%d.%d", round, i+1)).Dial
				request := n.Request(t.Context(), idle, "/healthz", nil)
				request.Method = http.MethodGet
				idle.Ask(t, request)
			}
			body := fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":%q}}`, name)
			n.MustPost(t, n.Caller(t, n.Operator.Certificate), "/warder.v1.IdentityService/RevokeIdentity", body)
		}
		trace := &httptrace.ClientTrace{TLSHandshakeStart: func() { t.Error("the node has closed an authenticated connection") }}
		n.Operator.Ask(t, n.Request(httptrace.WithClientTrace(t.Context(), trace), n.Operator, list, []byte(`{}`)))
	})
}

func TestRootRevokesOnTheSocket(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, verb := range []string{"revoke", "disable"} {
			who, renew := "workload:default/"+verb, "identity renew --context $DIR/"+verb+"/context.yaml"
			f.Warder("identity create " + who + " --out $DIR/" + verb)
			f.Warder(renew)
			f.Warder("identity " + verb + " " + who + " --yes --socket $SOCKET")
			f.Fails(renew)
			f.Fails("identity "+verb+" operator:system/admin --yes --socket $SOCKET", "LAST_ADMINISTRATOR")
		}
	})
}
