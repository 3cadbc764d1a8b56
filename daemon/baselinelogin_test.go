package daemon_test

import (
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// createBaselineLogin stores the tokens of a login at a broker.
func createBaselineLogin(t *testing.T, n *testnode.Node) recordedCall {
	request := &warderv1.PutCredentialRequest{Namespace: "logins", Name: "ig", Profile: "ig"}
	for name, value := range map[string]string{"api_key": testnode.RealKey.ID, "username": testnode.RealKey.Passphrase, "password": testnode.RealKey.Secret, "account_id": stubexchange.AccountID("ig")} {
		request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
	}
	_, err := n.Client.Credentials.PutCredential(t.Context(), request)
	testnode.FailOn(t, err)
	logins := n.CallJSON(t, "BrokerLoginService/BeginBrokerLogin", `{"namespace":"logins","name":"ig"}`)["logins"]
	return recordedCall{"BrokerLoginService/ListBrokerLogins", `{"namespace":"logins"}`, map[string]any{"logins": logins}}
}
