package daemon_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

// createBaselineSecrets stores a shared secret with all metadata, and keeps a deleted version of it.
func createBaselineSecrets(t *testing.T, n *testnode.Node) []recordedCall {
	const secret = `{"namespace":"vendor","name":"api"`
	n.CallJSON(t, "CredentialService/PutCredential", secret+`,"profile":"static","fields":[{"name":"key","value":"a2V5"}],
		"metadata":{"description":"cards","owner":"payments","expiresAt":"2099-01-01T00:00:00Z"}}`)
	n.CallJSON(t, "CredentialService/DeleteCredential", secret+"}")
	n.CallJSON(t, "SecretService/RestoreSecret", secret+"}")
	n.CallJSON(t, "CredentialService/DeleteCredential", secret+"}")
	n.Permit(t, "system", "sharing", `// may be missing: Workload::"shop/web"
@share("read")
permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource == Credential::"vendor/api");
permit (principal == Operator::"vendor/ann", action == Action::"credential.restore", resource);`)
	return []recordedCall{
		readBack(t, n, "SecretService/GetRecoveryWindow", "{}"), readBack(t, n, "SecretService/GetSecretHistory", secret+"}"),
		readBack(t, n, "SecretService/ListSecretReaders", secret+`,"only":"workload:shop/web"}`),
		{"SecretService/RestoreSecret", secret + "}", map[string]any{"credential": map[string]any{"owner": "payments"}}},
		{"CredentialService/RevealCredential", secret + "}", map[string]any{"fields": []any{map[string]any{"value": "a2V5"}}}},
	}
}

// createBaselineGuess stores a field whose writer may not read the others, and a permit that covers only a plain secret.
func createBaselineGuess(t *testing.T, n *testnode.Node) recordedCall {
	const secret = `{"namespace":"vendor","name":"mail"`
	n.PutSecret(t, "vendor", "mail")
	n.Permit(t, "system", "mail", `forbid (principal is Operator, action == Action::"credential.reveal",
	resource == Credential::"vendor/mail");`)
	n.Permit(t, "vendor", "mail", `
@only("secret") permit (principal is Workload, action == Action::"credential.reveal", resource == Credential::"vendor/mail");
@only("secret") permit (principal is Workload, action == Action::"token.issue", resource);`)
	n.Permit(t, "vendor", "timed", `@only("secret") @until("9999-01-01T00:00:00Z")
permit (principal in Group::"vendor/viewers", action == Action::"credential.read", resource in Namespace::"vendor");`)
	n.CallJSON(t, "CredentialService/RotateCredential", secret+`,"keepOtherFields":true,"fields":[{"name":"guess","value":"a2V5"}]}`)
	return readBack(t, n, "SecretService/GetSecretHistory", secret+"}")
}

func TestAnUpgradedClusterIsOfferedARecoveryWindow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		testnode.RunTar(t, "--no-same-owner", "-xzf", baselineArchive("0.5.0"), "-C", n.Config.DataDir)
		launchWithBaseline(t, n, n.Config.DataDir)
		n.AwaitReady(t)
		isOffered := func() bool {
			return strings.Contains(fmt.Sprint(n.CallJSON(t, "DiagnosisService/Diagnose", "{}")), "warder secret recovery-window 30d")
		}
		testnode.Eventually(t, "the diagnosis offers a window", func() error {
			return map[bool]error{false: errors.New("it does not")}[isOffered()]
		})
		deleted := n.CallJSON(t, "CredentialService/DeleteCredential", `{"namespace":"default","name":"large"}`)
		if deleted["restorableUntil"] != nil {
			t.Errorf("a deletion must stay final: %v", deleted)
		}
		n.CallJSON(t, "SecretService/SetRecoveryWindow", `{"window":"0s"}`)
		if isOffered() {
			t.Error("the diagnosis ignores the operator's choice")
		}
	})
}
