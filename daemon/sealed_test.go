package daemon_test

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/listener"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

func spiffe(path string) *url.URL {
	return &url.URL{Scheme: "spiffe", Host: testnode.TrustDomain, Path: path}
}

// loseKeys moves the software token of a stopped node away, so that the node creates a new, empty one.
func loseKeys(t *testing.T, n *testnode.Node) {
	t.Helper()
	token := filepath.Join(n.Config.DataDir, "software-token")
	if err := os.Rename(token, token+".away"); err != nil {
		t.Fatal(err)
	}
}

func wantText(err error, text string) error {
	if !strings.Contains(err.Error(), text) {
		return fmt.Errorf("%w; want %q in it", err, text)
	}
	return nil
}

// TestSealedNodeTellsOnlyOperatorsWhy starts a node whose HSM has lost its keys, so that it stays sealed and cannot read the registered
// identities. It must tell an operator of this cluster that it is sealed, and not that the operator is unknown. Callers without
// a certificate of this cluster must not learn the cause.
func TestSealedNodeTellsOnlyOperatorsWhy(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		if err := run.End(); err != nil {
			t.Fatal(err)
		}
		loseKeys(t, n)
		again := n.Launch(t)
		const why = "the keyring is not sealed to this key"
		testnode.Eventually(t, "the operator hears that the node is sealed, and why", func() error {
			_, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
			if err == nil {
				t.Fatal("a sealed node answered the request as if it could read its policies")
			}
			return wantText(err, "the node is sealed: "+why)
		})
		const status = "/warder.v1.SystemService/GetStatus"
		for name, stranger := range map[string]testnode.Caller{"no certificate": n.Caller(t, nil), "a forged one": n.Caller(t, forgedCertificate(t, spiffe("/ns/system/operator/admin")))} {
			if got := n.Post(t, stranger, status, "{}"); got.Reason != "SEALED" || strings.Contains(string(got.Body), why) {
				t.Errorf("%s: %s; want SEALED, without the cause", name, got.Body)
			}
		}
		local, err := n.SocketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if problems := strings.Join(local.GetProblems(), "\n"); err != nil || !local.GetSealed() || !strings.Contains(problems, "the node is sealed: ") {
			t.Errorf("on the socket: %v, %v", problems, err)
		}
		if err := again.End(); err != nil {
			t.Error(err)
		}
	})
}

// sealing is a connection to the replicated log that seals the node after a request's change was committed, before the request is
// answered.
type sealing struct {
	kv.Log
	seal atomic.Pointer[func()] // called once; nil afterwards
}

func (s *sealing) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	result, err := s.Log.Propose(ctx, entry)
	if listener.RequestID(ctx) == "" { // the node's own change
		return result, err
	}
	if seal := s.seal.Swap(nil); seal != nil {
		(*seal)()
	}
	return result, err
}

// TestCompletedChangeIsNotReportedAsSealed seals the node after each RPC's change was committed, but before its answer. The answer
// must not be SEALED: that means that nothing was changed, so a client would repeat the change on another node.
func TestCompletedChangeIsNotReportedAsSealed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		log := &sealing{}
		n := testnode.New(t, "one")
		n.Config.Audit.AnchorInterval = 10 * time.Minute
		n.WrapLog = func(inner kv.Log) kv.Log { log.Log = inner; return log }
		run := n.Launch(t)
		n.InitCluster(t)
		time.Sleep(time.Minute) // a job of the new node writes once, which would pass for the change of an RPC
		local, changes := n.SocketClient(t), 0
		seal := func() {
			if _, err := local.System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
				t.Error(err)
			}
		}
		bodies := testnode.SampleRequests(t, "default")
		for _, procedure := range testnode.Procedures(t, bodies) {
			if strings.HasPrefix(procedure, "SystemService/") || strings.HasPrefix(procedure, "ClusterService/Rotate") {
				continue
			}
			log.seal.Store(&seal)
			got := n.Post(t, n.Operator, "/warder.v1."+procedure, bodies[procedure])
			if log.seal.Swap(nil) != nil {
				continue // the RPC changed nothing
			}
			changes++
			if got.Reason != "" && got.Reason != "OUTCOME_UNKNOWN" {
				t.Errorf("%s has made its change, but answers %s", procedure, got.Body)
			}
			unseal(t, n)
		}
		t.Logf("%d methods changed something", changes)
		if changes < 15 {
			t.Errorf("only %d methods changed something", changes)
		}
		if err := run.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestSealedNodeRefusesRequests seals a node and unseals it again. Only the sealed node may refuse requests.
func TestSealedNodeRefusesRequests(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := startNodeWithBot(t)
		local := n.SocketClient(t)
		if _, err := local.System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
			t.Fatal(err)
		}
		n.CheckReason(t, "a sealed node", n.Operator, testnode.RevealRPC, testnode.CredentialOne, "SEALED")
		status, err := local.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if err != nil || !status.GetSealed() || len(status.GetProblems()) == 0 {
			t.Errorf("the status of a sealed node: %v, %v", status, err)
		}
		if _, err := local.System.Unseal(t.Context(), &warderv1.UnsealRequest{}); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Client.Credentials.RevealCredential(t.Context(), &warderv1.RevealCredentialRequest{Namespace: "default", Name: "one"}); err != nil {
			t.Errorf("after unsealing: %v", err)
		}
		for range 20 {
			if _, err := local.System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
				t.Fatal(err)
			}
			if _, err := local.System.Unseal(t.Context(), &warderv1.UnsealRequest{}); err != nil {
				t.Fatal(err)
			}
			n.CheckReason(t, "directly after unsealing", n.Operator, testnode.RevealRPC, testnode.CredentialOne, "")
		}
		_, err = local.System.InitCluster(t.Context(), &warderv1.InitClusterRequest{
			ClusterName: "again", TrustDomain: testnode.TrustDomain, OperatorNamespace: "system", OperatorName: "again", OperatorCsr: make([]byte, 64),
		})
		if client.Reason(err) != warderv1.Reason_REASON_ALREADY_INITIALISED {
			t.Errorf("a second init: %v", err)
		}
	})
}
