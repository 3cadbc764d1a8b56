//go:build e2e

package e2e_test

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// hsmCluster is a cluster with SoftHSM tokens and a device key with custody "hsm".
type hsmCluster struct {
	*testcluster.Cluster
	hsm       *testcluster.SoftHSM
	publicKey *ecdsa.PublicKey
}

func newHSMCluster(t *testing.T) *hsmCluster {
	t.Helper()
	c := &hsmCluster{hsm: testcluster.NewSoftHSM(t)}
	if !testing.Short() { // only the long form lets the module hang, and it has the machine for itself
		c.hsm.Timeout = 3 * time.Second
	}
	c.Cluster = testcluster.New(t, testcluster.Options{Config: func(t testing.TB, n *testcluster.Node) string {
		return c.hsm.Config(t, n) + "  check_interval: 5s\n"
	}})
	created, err := c.Client.Keys.CreateKey(t.Context(), &warderv1.CreateKeyRequest{
		Namespace: "plant", Name: "meter", Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256, Custody: warderv1.KeyCustody_KEY_CUSTODY_HSM,
		Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, Shared: true, Owner: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, Namespace: "plant", Name: "meter"},
	})
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParsePKIXPublicKey(created.GetKey().GetVersions()[0].GetPublicKey())
	if err != nil {
		t.Fatal(err)
	}
	c.publicKey = parsed.(*ecdsa.PublicKey)
	for _, n := range c.Nodes {
		c.waitUntilSigns(t, n)
	}
	return c
}

// sign requests a signature from a node, and verifies it. The node must use its HSM.
func (c *hsmCluster) sign(t *testing.T, node *client.Client) error {
	digest := sha256.Sum256([]byte("a measurement"))
	response, err := node.Keys.SignWithKey(t.Context(), &warderv1.SignWithKeyRequest{
		Namespace: "plant", Name: "meter", Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256, Input: &warderv1.SignWithKeyRequest_Digest{Digest: digest[:]},
	})
	if err == nil && !ecdsa.VerifyASN1(c.publicKey, digest[:], response.GetSignature()) {
		t.Error("the node signed with another key")
	}
	return err
}

// slowCallLimit outlasts a start or a key's generation that hangs in the module. These end after 18 times hsm.timeout.
const slowCallLimit = 2 * time.Minute

func (c *hsmCluster) waitUntilSigns(t *testing.T, n *testcluster.Node) {
	t.Helper()
	node := c.Dial(t, n)
	testcluster.Eventually(t, "node "+n.ID+" signs with its HSM", slowCallLimit, func() error { return c.sign(t, node) })
}

// problems returns the problems that a node reports, or "" if it has none.
func problems(t *testing.T, node *client.Client) (string, error) {
	status, err := node.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	return strings.Join(status.GetProblems(), "; "), err
}

// nodeKeyFingerprint identifies the key in a node's HSM with which the node proves its identity.
func nodeKeyFingerprint(t *testing.T, node *client.Client) string {
	t.Helper()
	status, err := node.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return status.GetHsm().GetNodeKeyFingerprint()
}

// hsmFault is a fault of one node's HSM.
type hsmFault struct {
	name     string
	inject   func(t *testing.T, c *hsmCluster, n *testcluster.Node)
	repair   func(t *testing.T, c *hsmCluster, n *testcluster.Node)
	duration time.Duration
	// brief faults may be over before the node notices them.
	brief bool
}

// hsmFaults returns all faults. The short form of the test injects the first two.
func hsmFaults() []hsmFault {
	repairModule := func(t *testing.T, c *hsmCluster, n *testcluster.Node) { c.hsm.InjectFaults(t, n) }
	allFunctions := func(fault string) func(*testing.T, *hsmCluster, *testcluster.Node) {
		return func(t *testing.T, c *hsmCluster, n *testcluster.Node) {
			var faults []string
			for _, function := range []string{"C_Initialize", "C_OpenSession", "C_FindObjectsInit", "C_Decrypt", "C_DecryptInit", "C_SignInit", "C_Sign", "C_UnwrapKey"} {
				faults = append(faults, function+" "+fault)
			}
			c.hsm.InjectFaults(t, n, faults...)
		}
	}
	return []hsmFault{
		{"the module's process is killed", func(t *testing.T, c *hsmCluster, n *testcluster.Node) { c.hsm.KillModuleProcess(t, n) }, repairModule, 0, true},
		{"the token is removed", renameTokens("", ".removed"), renameTokens(".removed", ""), 12 * time.Second, false},
		{"the module hangs", allFunctions("hang 0"), repairModule, time.Minute, false},
		{"the token returns CKR_DEVICE_ERROR", allFunctions("rv 0x30"), repairModule, 8 * time.Second, false},
		{"the token closes all sessions again and again", func(t *testing.T, c *hsmCluster, n *testcluster.Node) {
			c.hsm.InjectFaults(t, n, "C_DecryptInit drop 0", "C_SignInit drop 0")
		}, repairModule, 5 * time.Second, true},
		{"the token's keys are deleted", renameKeys("", ".deleted"), renameKeys(".deleted", ""), 12 * time.Second, false},
	}
}

// renameTokens removes a node's token by renaming its folder, or restores it.
func renameTokens(oldSuffix, newSuffix string) func(*testing.T, *hsmCluster, *testcluster.Node) {
	return func(t *testing.T, c *hsmCluster, n *testcluster.Node) {
		if err := os.Rename(c.hsm.TokenDir(n)+oldSuffix, c.hsm.TokenDir(n)+newSuffix); err != nil {
			t.Fatal(err)
		}
	}
}

// renameKeys deletes the keys of a node's token by renaming their files, or restores them. The token itself stays.
func renameKeys(oldSuffix, newSuffix string) func(*testing.T, *hsmCluster, *testcluster.Node) {
	return func(t *testing.T, c *hsmCluster, n *testcluster.Node) {
		files, err := filepath.Glob(filepath.Join(c.hsm.TokenDir(n), "*", "*.object"+oldSuffix))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if strings.HasPrefix(filepath.Base(file), "token.object") {
				continue
			}
			if err := os.Rename(file, strings.TrimSuffix(file, oldSuffix)+newSuffix); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestHSMFaults injects faults into one node's HSM under load. The other nodes must keep signing with theirs, and the node must name
// the problem and recover without a restart.
func TestHSMFaults(t *testing.T) {
	t.Parallel()
	cluster := newHSMCluster(t)
	load := workload.Start(t, cluster.Cluster)
	faults := hsmFaults()
	for i, fault := range faults[:shortOrLong(2, len(faults))] {
		t.Run(fault.name, func(t *testing.T) {
			victim := cluster.Nodes[i%len(cluster.Nodes)]
			if i%2 == 0 {
				victim = cluster.Leader(t)
			}
			testHSMFault(t, cluster, load, victim, fault)
		})
	}
	t.Run("the token refuses the PIN", func(t *testing.T) { testWrongPIN(t, cluster, load, cluster.Nodes[2]) })
	t.Run("the token is full", func(t *testing.T) { testFullToken(t, cluster, load, cluster.Nodes[1]) })
	load.Finish(t)
}

func testHSMFault(t *testing.T, cluster *hsmCluster, load *workload.Workload, victim *testcluster.Node, fault hsmFault) {
	t.Helper()
	node := cluster.Dial(t, victim)
	before := nodeKeyFingerprint(t, node)
	fault.inject(t, cluster, victim)
	if !fault.brief {
		waitForHSMProblem(t, cluster, victim, node)
	}
	for _, n := range cluster.Others(victim) {
		cluster.waitUntilSigns(t, n)
	}
	load.WaitForWrites(t, 20)
	testcluster.Sleep(t, fault.duration)
	if err := victim.Exited(); err != nil {
		t.Fatalf("the node stopped because of its HSM: %v", err)
	}
	fault.repair(t, cluster, victim)
	cluster.WaitReady(t, victim)
	cluster.waitUntilSigns(t, victim)
	if after := nodeKeyFingerprint(t, node); after != before {
		t.Errorf("the node has another node key than before: %s, then %s", before, after)
	}
}

// waitForHSMProblem waits until a node reports a problem that names its module and token, and checks how it refuses to sign.
func waitForHSMProblem(t *testing.T, cluster *hsmCluster, n *testcluster.Node, node *client.Client) {
	t.Helper()
	testcluster.Eventually(t, "node "+n.ID+" reports the problem with its HSM", slowCallLimit, func() error {
		reported, err := problems(t, node)
		if err == nil && (!strings.Contains(reported, cluster.hsm.Module()) || !strings.Contains(reported, cluster.hsm.Label(n))) {
			err = fmt.Errorf("the node reports %q", reported)
		}
		return err
	})
	if err := cluster.sign(t, node); client.Reason(err) != warderv1.Reason_REASON_HSM_UNAVAILABLE {
		t.Errorf("signing without an HSM: %v; want HSM_UNAVAILABLE", err)
	}
}

// testWrongPIN restarts a node with a PIN that its token refuses. The node must try it only once, because tokens lock themselves after
// a few attempts. It stays sealed and says so. The operator then unseals it with the correct PIN.
func testWrongPIN(t *testing.T, cluster *hsmCluster, load *workload.Workload, victim *testcluster.Node) {
	t.Helper()
	victim.Stop()
	cluster.hsm.SetPIN(t, victim, testcluster.WrongPIN)
	before := cluster.hsm.CallCount(t, victim, "C_Login")
	victim.Start(t)
	status := ""
	testcluster.Eventually(t, "the node reports the refused PIN", time.Minute, func() error {
		out, err := cluster.TryRun("operator", "status", "--socket", victim.Socket())
		if status = out; err == nil || !strings.Contains(out, "PIN") {
			return fmt.Errorf("the status of the sealed node does not name the PIN: %w: %s", err, out)
		}
		return nil
	})
	load.WaitForWrites(t, 50)
	testcluster.Sleep(t, 12*time.Second) // longer than two health checks of the HSM
	if count := cluster.hsm.CallCount(t, victim, "C_Login") - before; count != 1 {
		t.Errorf("the node tried a refused PIN %d times; want 1", count)
	}
	if !strings.Contains(status, cluster.hsm.Label(victim)) || !strings.Contains(status, "unseal") {
		t.Errorf("the status does not name the token and the next step: %s", status)
	}
	if out, err := cluster.TryRun("status", "--endpoint", victim.Endpoint()); err == nil || !strings.Contains(out, "the node is sealed: hsm PIN refused") {
		t.Errorf("the status over the network does not name the refused PIN: %v: %s", err, out)
	}
	cluster.hsm.SetPIN(t, victim, "")
	cluster.Run(t, "operator", "unseal", "--socket", victim.Socket())
	cluster.WaitReady(t, victim)
	cluster.waitUntilSigns(t, victim)
}

// testFullToken rotates the root keys while one token has no space for a new key. The rotation must wait, and finish once there is space.
func testFullToken(t *testing.T, cluster *hsmCluster, load *workload.Workload, victim *testcluster.Node) {
	t.Helper()
	cluster.hsm.InjectFaults(t, victim, "C_GenerateKeyPair rv 0x31") // CKR_DEVICE_MEMORY
	logBefore := len(victim.FullLog(t))
	testcluster.Eventually(t, "the node logs that its token is full", time.Minute, func() error {
		_, err := startRootRotation(t, cluster.Cluster) // it fails while another rotation is in progress, which may be one of the workload's
		if log := victim.FullLog(t)[logBefore:]; !strings.Contains(log, "full") && !strings.Contains(log, "room") {
			return fmt.Errorf("the log does not say so; the latest rotation: %w", err)
		}
		return nil
	})
	waiting, err := cluster.Client.Cluster.GetRotation(t.Context(), &warderv1.GetRotationRequest{})
	if err != nil {
		t.Fatal(err)
	}
	load.WaitForWrites(t, 50)
	cluster.waitUntilSigns(t, victim)
	cluster.hsm.InjectFaults(t, victim)
	testcluster.Eventually(t, "the rotation finishes", time.Minute, func() error {
		return checkRotationDone(t, cluster.Cluster, waiting.GetRotation().GetId())
	})
}
