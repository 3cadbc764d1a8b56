package daemon_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestOnlyTheLocalSocketSetsUpRecovery(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.SocketClient(t)
		reader, closedPipe := io.Pipe()
		reader.Close()
		var stderr strings.Builder
		args := strings.Fields("recovery setup --threshold 1 --holder a --exclude-hsm-keys --out - --socket " + n.Config.DataDir + "/warder.sock")
		code := cli.Run(t.Context(), cli.Env{Args: args, Network: memnet.Of(t), Stdout: closedPipe, Stderr: &stderr, Getenv: func(string) string { return "" }})
		if code == 0 || !strings.Contains(stderr.String(), "was not changed") || n.CallJSON(t, "RecoveryService/GetRecovery", `{}`)["recovery"] != nil {
			t.Fatalf("shares that nobody reads: exit code %d: %s", code, &stderr)
		}

		key := recovery.NewKey()
		request := &warderv1.SetUpRecoveryRequest{PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 1, Holders: []string{testnode.CanaryName}}
		if _, err := n.Client.Recovery.SetUpRecovery(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_UNAUTHENTICATED {
			t.Errorf("an administrator over the network: got %v; want UNAUTHENTICATED", err)
		}
		if _, err := n.SocketClient(t).Recovery.SetUpRecovery(t.Context(), request); err != nil {
			t.Fatal(err)
		}

		// A status names the holders only to callers who may read the cluster's members.
		const getStatus = "/warder.v1.SystemService/GetStatus"
		if got := n.Post(t, n.Operator, getStatus, `{}`); !bytes.Contains(got.Body, []byte(testnode.CanaryName)) {
			t.Errorf("an administrator's status lacks the holder: %s", got.Body)
		}
		n.MustPost(t, n.Operator, "/warder.v1.PolicyService/PutPolicy",
			`{"namespace":"system","name":"status","text":"permit (principal is Workload, action == Action::\"system.status\", resource);"}`)
		if got := n.Post(t, n.Workload(t, "system", "monitor"), getStatus, `{}`); got.Status != http.StatusOK || bytes.Contains(got.Body, []byte(testnode.CanaryName)) {
			t.Errorf("a workload's status: got %d %s; want a status without the holder", got.Status, got.Body)
		}
	})
}
