package daemon_test

import (
	"bytes"
	"net/http"
	"testing"

	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
)

func TestOnlyTheLocalSocketSetsUpRecovery(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	key := recovery.NewKey()
	request := &warderv1.SetUpRecoveryRequest{PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 1, Holders: []string{canaryName}}
	if _, err := n.client.Recovery.SetUpRecovery(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_UNAUTHENTICATED {
		t.Errorf("an administrator over the network: got %v; want UNAUTHENTICATED", err)
	}
	if _, err := n.socketClient(t).Recovery.SetUpRecovery(t.Context(), request); err != nil {
		t.Fatal(err)
	}

	// A status names the holders only to callers who may read the cluster's members.
	const getStatus = "/warder.v1.SystemService/GetStatus"
	if got := n.post(t, n.operator, getStatus, `{}`); !bytes.Contains(got.body, []byte(canaryName)) {
		t.Errorf("an administrator's status lacks the holder: %s", got.body)
	}
	n.mustPost(t, n.operator, "/warder.v1.PolicyService/PutPolicy",
		`{"namespace":"system","name":"status","text":"permit (principal is Workload, action == Action::\"system.status\", resource);"}`)
	if got := n.post(t, n.workload(t, "system", "monitor"), getStatus, `{}`); got.status != http.StatusOK || bytes.Contains(got.body, []byte(canaryName)) {
		t.Errorf("a workload's status: got %d %s; want a status without the holder", got.status, got.body)
	}
}
