// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestEachReadOfABatchIsDecidedAndRecorded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.ConnectAsOperator()
		stored := map[string]map[string]string{}
		for i := range 70 {
			name, value := fmt.Sprintf("s%02d", i), fmt.Sprint("value-", i)
			if i >= 30 { // together they exceed one response
				value += strings.Repeat("x", 60<<10)
			}
			stored[name] = map[string]string{"key": value}
			_, err := f.Node.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
				Namespace: "many", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "key", Value: []byte(value)}},
			})
			f.Check(err)
		}
		f.Warder("identity create operator:many/bob --out $DIR/bob")
		f.Warder("policy grant operator:many/bob reader")
		const export = "secret export --namespace many --type json --context $DIR/bob/context.yaml"
		var exported map[string]map[string]string
		f.Check(json.Unmarshal([]byte(f.Warder(export)), &exported))
		if !reflect.DeepEqual(exported, stored) {
			t.Errorf("the export has %d secrets, and differs from what is stored", len(exported))
		}
		f.Warder("audit search --identity operator:many/bob", "RevealCredentials", `credential.reveal +credential:many/s17`)

		f.Pipe(`forbid (principal, action == Action::"credential.reveal", resource == Credential::"many/s17");`, "policy put many/no -")
		f.Fails(export, "many/s17", "PERMISSION_DENIED", "!value-")
		request := &warderv1.RevealCredentialsRequest{Namespace: "shop", Names: []string{"app"}}
		if _, err := testnode.Dial(t, f.configOf("web")).Credentials.RevealCredentials(t.Context(), request); err == nil {
			t.Error("a workload has read without a token")
		}

		isRead := func() bool {
			response, err := f.Node.Client.Credentials.RevealCredentials(t.Context(), request)
			f.Check(err)
			return len(response.GetCredentials()[0].GetFields()) > 0
		}
		if !isRead() {
			t.Error("the administrator has not got the secret")
		}
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		f.Pipe(`@approvals("1") forbid (principal == Operator::"system/admin", action, resource) when { context.reveals || context.loosens };`,
			"policy put system/review -")
		if isRead() {
			t.Error("a batch has read without an approval")
		}
	})
}
