package daemon_test

import (
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// createBaselineConsumers stores a consumer that has left its files, a forgotten read, and a rotation that waits for its agent.
func createBaselineConsumers(t *testing.T, n *testnode.Node) recordedCall {
	const secret = `{"namespace":"default","name":"consumed"`
	n.PutSecret(t, "default", "consumed")
	store, err := client.NewSecretStore(t.Context(), n.Client, client.SecretStoreConfig{Names: []string{"default/consumed"}})
	testnode.FailOn(t, err)
	held, err := store.GetTagged("default/consumed")
	testnode.FailOn(t, err)
	tried := []*warderv1.TriedSecret{{Name: "default/consumed", Tag: held.Tag, PreviousTag: held.Tag}}
	_, err = store.ReportTrial(t.Context(), &warderv1.ReportTrialRequest{Event: warderv1.TrialEvent_TRIAL_EVENT_BEGIN, Secrets: tried})
	testnode.FailOn(t, err)
	store.ConfirmCopies(&warderv1.HeldSecret{
		Name: "default/consumed", Tag: held.Tag, Copies: []string{"uid"}, Dependents: []*warderv1.Dependent{{Program: "Job shop/report"}},
	})
	store.Detach()
	n.CallJSON(t, "CredentialService/RevealCredential", secret+"}")
	n.CallJSON(t, "ConsumerService/ForgetConsumers", secret+`,"consumer":"operator:system/admin"}`)
	n.CallJSON(t, "SourceService/PutSource", secret+`,"settings":{"fields":["secret"],"every":"86400s"}}`)
	n.CallJSON(t, "SourceService/StartRotation", secret+"}")
	return recordedCall{"ConsumerService/ListConsumers", secret + "}", map[string]any{"total": 2.0}}
}
