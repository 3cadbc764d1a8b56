package daemon_test

import (
	"testing"

	"warder/api/client"
	"warder/internal/testkit/testnode"
)

// createBaselineConsumers stores a consumer that has left its files, and a forgotten read.
func createBaselineConsumers(t *testing.T, n *testnode.Node) recordedCall {
	const secret = `{"namespace":"default","name":"consumed"`
	n.PutSecret(t, "default", "consumed")
	store, err := client.NewSecretStore(t.Context(), n.Client, client.SecretStoreConfig{Names: []string{"default/consumed"}})
	testnode.FailOn(t, err)
	store.Detach()
	n.CallJSON(t, "CredentialService/RevealCredential", secret+"}")
	n.CallJSON(t, "ConsumerService/ForgetConsumers", secret+`,"consumer":"operator:system/admin"}`)
	return recordedCall{"ConsumerService/ListConsumers", secret + "}", map[string]any{"total": 1.0}}
}
