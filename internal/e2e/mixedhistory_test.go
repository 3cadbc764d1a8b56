//go:build e2e

package e2e_test

import (
	"fmt"
	"strconv"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

// TestHistoryInAMixedCluster lets nodes of both releases write, delete, restore and destroy one secret in turn.
func TestHistoryInAMixedCluster(t *testing.T) {
	old, next := buildLastRelease(t), thisRelease()
	t.Setenv(testcluster.BinaryEnv, old.path)
	c := testcluster.New(t, testcluster.Options{RoundTrip: "150ms"})
	_, err := c.Client.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{
		Namespace: "shop", Name: "read", Text: `permit (principal is Operator, action == Action::"credential.reveal", resource);`,
	})
	testnode.FailOn(t, err)
	old.run(t, c, 0, "secret", "put", "shop/app", "--generate", "key")
	version := 1
	write := func(n *testcluster.Node, count int) {
		t.Helper()
		at := c.Dial(t, n)
		for range count {
			version++
			_, err := at.Credentials.RotateCredential(client.Linearizable(t.Context()), &warderv1.RotateCredentialRequest{
				Namespace: "shop", Name: "app", KeepOtherFields: true,
				Fields: []*warderv1.SecretField{{Name: "counter", Value: []byte(strconv.Itoa(version))}},
			})
			testnode.FailOn(t, err)
		}
	}
	restore := func(n *testcluster.Node, number uint32) {
		t.Helper()
		at, ctx := c.Dial(t, n), client.Linearizable(t.Context())
		secrets := client.Service(at, warderv1connect.NewSecretServiceClient)
		_, err := secrets.RestoreSecret(ctx, &warderv1.RestoreSecretRequest{Namespace: "shop", Name: "app", Version: number})
		testnode.FailOn(t, err)
		version++
		if got, err := at.ReadCredential(ctx, "shop/app"); got.Fields["counter"] != fmt.Sprint(number) || int(got.Version) != version {
			t.Fatalf("after node %s has restored version %d as %d: %+v, %v", n.ID, number, version, got, err)
		}
	}
	remove := func(n *testcluster.Node) {
		t.Helper()
		request := &warderv1.DeleteCredentialRequest{Namespace: "shop", Name: "app"}
		_, err := c.Dial(t, n).Credentials.DeleteCredential(client.Linearizable(t.Context()), request)
		testnode.FailOn(t, err)
	}
	upgraded, stays := c.Nodes[0], c.Nodes[1]
	write(stays, 150)
	upgraded.Stop()
	upgraded.Program = next.path
	upgraded.Start(t)
	c.WaitReady(t, upgraded)

	for _, nodes := range [][2]*testcluster.Node{{upgraded, stays}, {stays, upgraded}} {
		write(nodes[0], 60)
		write(nodes[1], 5)
		restore(nodes[0], 7)
		restore(nodes[1], 8)
		last := uint32(version - 3)
		remove(nodes[0])
		restore(nodes[1], last)
	}
	old.run(t, c, 0, "secret", "delete", "shop/app", "--destroy", "--yes")
}
