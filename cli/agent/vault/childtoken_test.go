package vault_test

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cli/agent/vault"
)

func TestAChildTokenEndsAndNeverShowsItsParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Each call meets a new server, as after a restart. It returns the token that the answer hands out.
		call := func(token, path, body string, wantStatus int) string {
			t.Helper()
			request, response := httptest.NewRequest("POST", "/v1/auth/"+path, strings.NewReader(body)), httptest.NewRecorder()
			request.Host = "127.0.0.1:8200"
			request.Header.Set("X-Vault-Token", token)
			vault.NewServer("the-token").ServeHTTP(response, request)
			if response.Code != wantStatus || strings.Contains(response.Body.String(), "the-token") {
				t.Fatalf("%s %s: got %d %s, want %d", path, body, response.Code, response.Body, wantStatus)
			}
			var answer struct {
				Auth struct {
					Token string `json:"client_token"`
				}
			}
			json.Unmarshal(response.Body.Bytes(), &answer)
			return answer.Auth.Token
		}
		child := call("the-token", "token/create", `{"ttl":"2d","explicit_max_ttl":"1200s","display_name":"terraform","num_uses":0,"renewable":false}`, 200)
		grandchild, short := call(child, "token/create", "", 200), call(child, "token/create", `{"ttl":60}`, 200)
		call(child, "token/revoke-self", "", 405)
		call(child, "token/renew-self", "", 400)
		call("", "approle/login", `{"secret_id":"`+child+`"}`, 403)
		call(child[:len(child)-1], "token/lookup-self", "", 403)
		call(strings.Replace(child, ".946686000.", ".946689000.", 1), "token/lookup-self", "", 403) // a later end
		for _, restriction := range []string{`{"policies":["default"]}`, `{"num_uses":1}`} {
			call("the-token", "token/create", restriction, 405)
		}
		for _, refused := range []string{`{"ttl":"soon"}`, `{"period":"1h"}`, `{"id":"mine"}`, `{"no_parent":true}`} {
			call("the-token", "token/create", refused, 400)
		}

		time.Sleep(1199 * time.Second)
		call(short, "token/lookup-self", "", 403)
		call(child, "token/lookup-self", "", 200)
		call(grandchild, "token/lookup-self", "", 200)
		time.Sleep(time.Second)
		call(child, "token/lookup-self", "", 403)
		call(grandchild, "token/lookup-self", "", 403)
	})
}
