package daemon_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// createBaselineAlerts stores an alert, a response, a decoy and a receiver. It returns calls that read them.
// No bot is in their namespace, so no further alert can appear there.
func createBaselineAlerts(t *testing.T, n *testnode.Node) (calls []recordedCall) {
	const namespace, hook = `"namespace":"watched"`, `"namespace":"watched","name":"hook"`
	const url = "aHR0cHM6Ly8xMjcuMC4wLjEv" // https://127.0.0.1/, which gets no message
	n.CallJSON(t, "CredentialService/PutCredential", `{`+hook+`,"profile":"static","fields":[{"name":"url","value":"`+url+`"}]}`)
	n.CallJSON(t, "NotificationService/PutReceiver", `{`+hook+`,"type":"slack","credential":"hook","events":["loss-limit"]}`)
	n.CallJSON(t, "AlertService/SetAlertResponse", `{`+namespace+`,"kind":"decoy","response":"ALERT_RESPONSE_RECORD"}`)
	n.CallJSON(t, "AlertService/SetDecoy", `{`+hook+`,"decoy":true}`)
	n.CallJSON(t, "CredentialService/RevealCredential", `{`+hook+`}`)
	testnode.Eventually(t, "the decoy has raised an alert", func() error {
		if alerts, _ := n.CallJSON(t, "AlertService/ListAlerts", `{`+namespace+`}`)["alerts"].([]any); len(alerts) == 0 {
			return errors.New("there is no alert")
		}
		return nil
	})
	for _, method := range []string{"AlertService/ListAlerts", "AlertService/GetAlertSettings", "NotificationService/ListReceivers"} {
		calls = append(calls, readBack(t, n, method, `{`+namespace+`}`, "kinds")) // a later release can have more kinds
	}
	return calls
}

// createBaselineReceivers stores the newer types of receivers. One is paused, and one will pass a halt's message to one of two mailboxes.
func createBaselineReceivers(t *testing.T, n *testnode.Node) []recordedCall {
	receivers := stubreceiver.New(t)
	receivers.SetMail(stubreceiver.Mail{Refusals: map[string]string{"b@example.com": "450 later"}})
	receivers.Refuse("discord", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	for _, r := range []struct{ namespace, kind, events string }{
		{"chats", "discord", `"loss-limit"`}, {"chats", "ntfy", `"loss-limit"`}, {"chats", "telegram", `"loss-limit","command"`},
		{"trading", "email", `"halt"`}, {"trading", "heartbeat", ``},
	} {
		fields, request := receivers.Fields(r.kind), &warderv1.PutCredentialRequest{Namespace: r.namespace, Name: r.kind, Profile: "static"}
		if r.kind == "telegram" {
			fields["command_users"] = "7"
		}
		for name, value := range fields {
			request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
		}
		_, err := n.Client.Credentials.PutCredential(t.Context(), request)
		testnode.FailOn(t, err)
		n.CallJSON(t, "NotificationService/PutReceiver", fmt.Sprintf(`{"namespace":%q,"name":%q,"type":%[2]q,"credential":%[2]q,"events":[%s]}`, r.namespace, r.kind, r.events))
	}
	n.CheckReason(t, "test a receiver", n.Operator, "/warder.v1.NotificationService/TestReceiver", `{"namespace":"chats","name":"discord"}`, "ILLEGAL_STATE")
	return []recordedCall{
		readBack(t, n, "NotificationService/ListReceivers", `{"namespace":"chats"}`, "failure"),
		{"NotificationService/ListReceivers", `{"namespace":"trading"}`, map[string]any{"receivers": []any{
			map[string]any{"type": "email", "waiting": 1}, map[string]any{"type": "heartbeat"},
		}}},
	}
}
