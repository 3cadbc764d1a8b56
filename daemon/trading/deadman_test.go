package trading_test

import (
	"net/http"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestNoSignatureForTheTimerOfADeadManSwitch(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		putCredential(t, n, "okx", "okx")
		n.CallJSON(t, "CredentialService/SetCredentialEnvironment", `{"namespace":"default","name":"okx","environment":"production"}`)
		n.Permit(t, "default", "signers", `permit (principal, action in [Action::"credential.sign", Action::"token.issue"], resource);`)
		who := newSigner(t, n, "bot", "okx", `"credential.sign"`)
		const disarm = `POST https://www.okx.com/api/v5/trade/cancel-all-after {"timeOut":"0"}`
		if got := signRequest(t, n, who, "okx", disarm); got.Status != http.StatusOK {
			t.Fatalf("without a switch: got %d %s", got.Status, got.Body)
		}
		n.CallJSON(t, "RiskService/SetLimit", `{"limit":{"namespace":"default","name":"okx","deadMan":"60s"}}`)
		if got := signRequest(t, n, who, "okx", disarm); got.Status == http.StatusOK || !strings.Contains(string(got.Body), "dead-man switch") {
			t.Errorf("with a switch: got %d %s", got.Status, got.Body)
		}
	})
}
