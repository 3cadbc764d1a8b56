package daemon_test

import (
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/custody/seal"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// agingCluster is a cluster of three nodes whose wall clock the test advances. Package synctest cannot run it: the nodes use real
// sockets, and Raft would send a billion heartbeats.
type agingCluster struct {
	nodes   []*testnode.Node
	runs    []*testnode.Running // nil for a node that is switched off
	age     atomic.Int64
	network sockets.Network
}

func startAgingCluster(t *testing.T) *agingCluster {
	t.Helper()
	c := &agingCluster{network: memnet.Of(t), runs: make([]*testnode.Running, 3)}
	for i, name := range []string{"one", "two", "three"} {
		n := testnode.NewMember(t, name)
		n.Clock = c.now
		c.nodes = append(c.nodes, n)
		c.start(t, i)
		if i == 0 {
			n.InitCluster(t)
		} else if err := n.Join(t, c.nodes[0]); err != nil {
			t.Fatal(err)
		}
	}
	c.nodes[0].AwaitVoters(t, 3)
	for _, n := range c.nodes {
		testnode.Eventually(t, "the nodes pin each other's keys", func() error {
			saved, err := seal.LoadNodeIdentity(n.Config.DataDir)
			if err == nil && len(saved.PeerKeys) != 2 {
				err = fmt.Errorf("node %s has pinned %v", n.Config.Node, saved.PeerKeys)
			}
			return err
		})
	}
	return c
}

func (c *agingCluster) now() time.Time { return time.Now().Add(time.Duration(c.age.Load())) }

func (c *agingCluster) start(t *testing.T, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		c.runs[i] = c.nodes[i].Launch(t)
	}
}

func (c *agingCluster) stop(t *testing.T, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		c.runs[i].Stop()
	}
	for _, i := range nodes {
		if err := c.runs[i].End(); err != nil {
			t.Fatal(err)
		}
		c.runs[i] = nil
	}
}

// runUntil advances the clock in steps of 25 days. After each step, the operator renews its certificate, and every running node must work.
func (c *agingCluster) runUntil(t *testing.T, age time.Duration, operator *renewingOperator) {
	t.Helper()
	for time.Duration(c.age.Load()) < age {
		c.age.Add(int64(25 * testnode.Day))
		operator.renew(t)
		c.awaitHealthy(t, operator)
	}
}

// awaitHealthy waits until every running node answers the operator, and no certificate of a node or of the authority expires soon.
func (c *agingCluster) awaitHealthy(t *testing.T, operator *renewingOperator) {
	t.Helper()
	for i, n := range c.nodes {
		if c.runs[i] == nil {
			continue
		}
		testnode.Eventually(t, fmt.Sprintf("node %s works on day %d", n.Config.Node, c.age.Load()/int64(testnode.Day)), func() error {
			members := warderv1connect.NewClusterServiceClient(operator.rpcsAt(n))
			if _, err := members.ListMembers(t.Context(), &warderv1.ListMembersRequest{}); err != nil {
				return err
			}
			page := n.Metrics(t)
			for name, lifetime := range map[string]time.Duration{"node_certificate": pki.NodeTTL, "authority": pki.RootTTL} {
				expiry := time.Unix(int64(testnode.MetricValue(t, page, "warder_"+name+"_expiry_timestamp_seconds")), 0)
				if left := expiry.Sub(c.now()); left < lifetime/3 {
					return fmt.Errorf("%s expires in %s", name, left)
				}
			}
			return nil
		})
	}
}

// renewingOperator verifies the nodes at the cluster's time, with only the CA certificates that came with its own certificate.
type renewingOperator struct {
	cluster     *agingCluster
	key         *ecdsa.PrivateKey
	csr         []byte
	certificate *tls.Certificate
	roots       *x509.CertPool
}

// newOperator gets an operator's certificate over the local socket of the first node.
func (c *agingCluster) newOperator(t *testing.T, name string) *renewingOperator {
	t.Helper()
	o, local := &renewingOperator{cluster: c}, c.nodes[0].SocketClient(t)
	o.key, o.csr = testnode.NewCSR(t)
	testnode.Eventually(t, "an operator gets a certificate", func() error {
		issued, err := local.System.IssueOperatorCertificate(t.Context(), &warderv1.IssueOperatorCertificateRequest{Name: name, Csr: o.csr})
		if err == nil {
			o.use(t, issued.GetCertificate())
		}
		return err
	})
	return o
}

func (o *renewingOperator) use(t *testing.T, issued *warderv1.Certificate) {
	o.certificate, o.roots = testnode.CertificateOf(t, issued.GetChainPem(), o.key), x509.NewCertPool()
	o.roots.AppendCertsFromPEM([]byte(issued.GetCaCertificatePem()))
}

func (o *renewingOperator) tlsConfig() *tls.Config {
	return &tls.Config{
		RootCAs: o.roots, Certificates: []tls.Certificate{*o.certificate}, Time: o.cluster.now,
		CurvePreferences: []tls.CurveID{tls.CurveP256}, // cheaper handshakes
	}
}

// at returns a client that opens a new connection for each request, and the node's URL.
func (o *renewingOperator) at(n *testnode.Node) (*http.Client, string) {
	transport := &http.Transport{DialContext: o.cluster.network.Dial, TLSClientConfig: o.tlsConfig(), DisableKeepAlives: true}
	return &http.Client{Transport: transport, Timeout: testnode.Timeout}, "https://" + n.Config.API.Advertise
}

func (o *renewingOperator) rpcsAt(n *testnode.Node) *connect.Client {
	return connect.NewClient(connecthttp.NewTransport(o.at(n)))
}

func (o *renewingOperator) clusterService() warderv1connect.ClusterServiceClient {
	return warderv1connect.NewClusterServiceClient(o.rpcsAt(o.cluster.nodes[0]))
}

func (o *renewingOperator) renew(t *testing.T) {
	t.Helper()
	identities := warderv1connect.NewIdentityServiceClient(o.rpcsAt(o.cluster.nodes[0]))
	testnode.Eventually(t, "the operator renews its certificate", func() error {
		renewed, err := identities.RenewCertificate(t.Context(), &warderv1.RenewCertificateRequest{Csr: o.csr})
		if err == nil {
			o.use(t, renewed.GetCertificate())
		}
		return err
	})
}

// awaitPhase waits until the rotation of the authority is in the phase, and waits for exactly these nodes.
func (o *renewingOperator) awaitPhase(t *testing.T, phase warderv1.RotationPhase, nodes ...string) {
	t.Helper()
	testnode.Eventually(t, "the rotation reaches "+phase.String(), func() error {
		got, err := o.clusterService().GetRotation(t.Context(), &warderv1.GetRotationRequest{Kind: warderv1.RotationKind_ROTATION_KIND_AUTHORITY})
		if r := got.GetRotation(); err == nil && (r.GetPhase() != phase || !slices.Equal(r.GetWaitingFor(), nodes)) {
			err = fmt.Errorf("got %v", r)
		}
		return err
	})
}

// findsRotationRecord reports whether a node has recorded that it took this step of a rotation of the authority.
func (o *renewingOperator) findsRotationRecord(t *testing.T, method string) bool {
	t.Helper()
	return slices.ContainsFunc(o.cluster.nodes, func(n *testnode.Node) bool {
		var found *warderv1.SearchAuditResponse
		testnode.Eventually(t, "the node searches its audit log", func() (err error) {
			search := &warderv1.SearchAuditRequest{Action: "cluster.rotate-authority"}
			found, err = warderv1connect.NewAuditServiceClient(o.rpcsAt(n)).SearchAudit(t.Context(), search)
			return err
		})
		return slices.ContainsFunc(found.GetEntries(), func(entry *warderv1.TailAuditResponse) bool {
			return entry.GetRecord().GetMethod() == method && entry.GetRecord().GetPrincipal().GetName() == n.Config.Node
		})
	})
}

// tokenKeys returns the public keys that verify tokens.
func (o *renewingOperator) tokenKeys(t *testing.T) (keys []string) {
	t.Helper()
	web, url := o.at(o.cluster.nodes[0])
	response, err := web.Get(url + "/.well-known/jwks.json")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	for _, rest := range strings.Split(string(text), `"x":"`)[1:] {
		key, _, _ := strings.Cut(rest, `"`)
		keys = append(keys, key)
	}
	return keys
}

// TestClusterRunsForYears leaves a cluster alone, except that an operator renews its own certificate and nodes are switched off and on.
//
//suite:norace
//suite:slow
func TestClusterRunsForYears(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c := startAgingCluster(t)
		operator := c.newOperator(t, "alice")
		firstTokenKey := operator.tokenKeys(t)[0]

		t.Log("three years, in which one node is off until its certificate has expired")
		c.runUntil(t, testnode.Year, operator)
		c.stop(t, 2)
		c.runUntil(t, 2*testnode.Year+60*testnode.Day, operator)
		c.start(t, 2)
		c.awaitHealthy(t, operator)
		c.runUntil(t, 3*testnode.Year, operator)
		testnode.Eventually(t, "old token keys are replaced and deleted", func() error {
			c.age.Add(int64(10 * time.Minute))
			if keys := operator.tokenKeys(t); len(keys) != 1 || keys[0] == firstTokenKey {
				return fmt.Errorf("the keys are %v", keys)
			}
			return nil
		})

		t.Log("all nodes are off until their certificates have expired")
		c.stop(t, 0, 1, 2)
		c.age.Store(int64(pki.RootTTL - pki.RotateBefore - 40*testnode.Day))
		c.start(t, 0, 1, 2)
		operator = c.newOperator(t, "alice")
		c.awaitHealthy(t, operator)

		t.Log("the cluster rotates its authority, and outlives the first one")
		c.runUntil(t, pki.RootTTL-pki.RotateBefore, operator)
		operator.awaitPhase(t, warderv1.RotationPhase_ROTATION_PHASE_RENEWING)
		c.stop(t, 0)
		c.start(t, 0)
		c.runUntil(t, 7*testnode.Year, operator)
		operator.awaitPhase(t, warderv1.RotationPhase_ROTATION_PHASE_DONE)
		for _, method := range []string{"automatic/RotateAuthority", "automatic/DropOldAuthority"} {
			if !operator.findsRotationRecord(t, method) {
				t.Errorf("no audit log has a node's record of %s", method)
			}
		}
		c.runUntil(t, pki.RootTTL+60*testnode.Day, operator)

		t.Log("all nodes are off until the second authority has expired")
		c.stop(t, 0, 1, 2)
		c.age.Store(int64(2 * pki.RootTTL))
		c.start(t, 0, 1, 2)
		operator = c.newOperator(t, "alice")
		c.awaitHealthy(t, operator)
		web, _ := operator.at(c.nodes[0])
		const grant = `{"grants":[{"actions":["credential.read"],"resource":{"type":"credential","namespace":"system","name":"none"}}],"ttl":"60s"}`
		bearer := c.nodes[0].WithToken(t, testnode.Caller{HTTP: web}, grant)
		c.nodes[0].CheckReason(t, "a token", bearer, "/warder.v1.CredentialService/GetCredential", `{"namespace":"system","name":"none"}`, "NOT_FOUND")
	})
}

// TestDroppedAuthorityIsRefused drops the old authority at once, while one node is off. That node must come back.
//
//suite:slow
func TestDroppedAuthorityIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c := startAgingCluster(t)
		n, operator, late := c.nodes[0], c.newOperator(t, "alice"), c.newOperator(t, "bob")
		c.stop(t, 2)
		if _, err := n.Client.Cluster.RotateAuthority(t.Context(), &warderv1.RotateAuthorityRequest{}); err != nil {
			t.Fatal(err)
		}
		operator.awaitPhase(t, warderv1.RotationPhase_ROTATION_PHASE_CONFIRMING, "three")
		c.age.Add(int64(2 * time.Hour))
		if warnings := fmt.Sprint(n.Status(t).GetWarnings()); !strings.Contains(warnings, "waits for the nodes three") {
			t.Errorf("the status does not name the absent node: %s", warnings)
		}

		settings := late.tlsConfig()
		settings.ClientSessionCache = tls.NewLRUClientSessionCache(1)
		web := &http.Client{Transport: &http.Transport{DialContext: memnet.Of(t).Dial, TLSClientConfig: settings}}
		defer web.CloseIdleConnections()
		check := func(what, reason string, resumed bool) {
			t.Helper()
			response, err := web.Do(n.Request(t.Context(), testnode.Caller{}, warderv1connect.SystemServiceGetStatusProcedure, []byte(`{}`)))
			if err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			defer response.Body.Close()
			if body, _ := io.ReadAll(response.Body); testnode.ReasonIn(body) != reason || response.TLS.DidResume != resumed {
				t.Errorf("%s: got %q, resumed %t; want %q, resumed %t", what, testnode.ReasonIn(body), response.TLS.DidResume, reason, resumed)
			}
		}
		check("a caller that knows only the old authority", "", false)

		_, err := n.Client.Cluster.DropOldAuthority(t.Context(), &warderv1.DropOldAuthorityRequest{})
		if client.Reason(err) != warderv1.Reason_REASON_ILLEGAL_STATE {
			t.Fatalf("an operator drops the authority of its own certificate: %v", err)
		}
		operator.renew(t)
		if _, err := operator.clusterService().DropOldAuthority(t.Context(), &warderv1.DropOldAuthorityRequest{}); err != nil {
			t.Fatal(err)
		}
		operator.awaitPhase(t, warderv1.RotationPhase_ROTATION_PHASE_DROPPING, "three")
		check("the open connection", "CERTIFICATE_EXPIRED", false)
		check("a resumed session, after the node has closed that connection", "CERTIFICATE_UNKNOWN", true)

		operator.renew(t) // it now trusts only the new authority
		c.start(t, 2)
		operator.awaitPhase(t, warderv1.RotationPhase_ROTATION_PHASE_DONE)
		c.awaitHealthy(t, operator)

		t.Log("a removed node loses its pin")
		testnode.Eventually(t, "a node is removed", func() error {
			_, err := operator.clusterService().RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "three"})
			return err
		})
		testnode.Eventually(t, "the pin is deleted", func() error {
			saved, err := seal.LoadNodeIdentity(n.Config.DataDir)
			if err == nil && saved.PeerKeys["three"] != "" {
				err = errors.New("node.json still has it")
			}
			return err
		})
	})
}

func TestSealedNodeWarnsOfExpiringCertificates(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var c agingCluster
		n := testnode.New(t, "one")
		n.Clock = c.now
		n.Launch(t)
		n.InitCluster(t)
		n.Seal(t)
		for want, age := range []time.Duration{0, 300 * testnode.Day, 9 * testnode.Year} {
			c.age.Store(int64(age))
			if warnings := n.Status(t).GetWarnings(); strings.Count(fmt.Sprint(warnings), "is valid only until") != want {
				t.Errorf("after %s: got %q; want %d warnings about certificates", age, warnings, want)
			}
		}
	})
}
