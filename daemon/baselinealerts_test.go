package daemon_test

import (
	"errors"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// createBaselineBotState lets an agent report. The node stores that at the latest when it stops.
func (n *testNode) createBaselineBotState(t *testing.T) {
	_, err := client.Service(n.dial(t, n.workload(t, "trading", "reporter")), warderv1connect.NewAlertServiceClient).ReportAgent(t.Context(), &warderv1.ReportAgentRequest{})
	failOn(t, err)
}

// createBaselineAlerts stores an alert, a response, a decoy and a receiver. It returns calls that read them.
func (n *testNode) createBaselineAlerts(t *testing.T) (calls []recordedCall) {
	const namespace, hook = `"namespace":"default"`, `"namespace":"default","name":"hook"`
	const url = "aHR0cHM6Ly8xMjcuMC4wLjEv" // https://127.0.0.1/, which gets no message
	n.callJSON(t, "CredentialService/PutCredential", `{`+hook+`,"profile":"static","fields":[{"name":"url","value":"`+url+`"}]}`)
	n.callJSON(t, "NotificationService/PutReceiver", `{`+hook+`,"type":"slack","credential":"hook","events":["loss-limit"]}`)
	n.callJSON(t, "AlertService/SetAlertResponse", `{`+namespace+`,"kind":"decoy","response":"ALERT_RESPONSE_RECORD"}`)
	n.callJSON(t, "AlertService/SetDecoy", `{`+hook+`,"decoy":true}`)
	n.callJSON(t, "CredentialService/RevealCredential", `{`+hook+`}`)
	eventually(t, "the decoy has raised an alert", func() error {
		if alerts, _ := n.callJSON(t, "AlertService/ListAlerts", `{`+namespace+`}`)["alerts"].([]any); len(alerts) == 0 {
			return errors.New("there is no alert")
		}
		return nil
	})
	n.createBaselineBotState(t)
	for _, method := range []string{"AlertService/ListAlerts", "AlertService/GetAlertSettings", "NotificationService/ListReceivers"} {
		answer := n.callJSON(t, method, `{`+namespace+`}`)
		delete(answer, "kinds") // a later release can have more
		calls = append(calls, recordedCall{method, `{` + namespace + `}`, answer})
	}
	return append(calls, recordedCall{Method: "BotStatusService/ListBotStatuses", Request: `{"namespace":"trading"}`})
}
