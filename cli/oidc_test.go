package cli_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/oauth2"

	warderv1 "warder/api/warder/v1"
	"warder/cli/oidc"
	"warder/internal/testkit/memnet"
)

// TestForgedCallbacksAreRefused covers the failures. The end-to-end tests sign in at a real provider.
func TestForgedCallbacksAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const provider = "https://127.0.0.1:1"
		flow := oidc.Flow{Network: memnet.Of(t), Provider: &warderv1.LoginProvider{Url: provider, AuthorizationEndpoint: provider, TokenEndpoint: provider}}
		for response, want := range map[string]string{"error=denied%1b": `"denied\x1b"`, "code=1&iss=https://other": "another provider"} {
			_, err := flow.WithBrowser(t.Context(), 0, func(address string) {
				request, _ := url.Parse(address)
				for _, query := range []string{"error=forged", "error=forged&state=guess", response + "&state=" + request.Query().Get("state")} {
					page, err := memnet.Client(t).Get(request.Query().Get("redirect_uri") + "?" + query)
					if err != nil {
						t.Fatal(err)
					}
					page.Body.Close()
				}
			})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v; want %s", response, err, want)
			}
		}
		flow.Provider.AuthorizationEndpoint = "file:///etc/passwd"
		if _, err := flow.WithBrowser(t.Context(), 0, func(address string) { t.Fatalf("opened %s", address) }); err == nil {
			t.Error("an endpoint without HTTPS was accepted")
		}
	})
}

// The provider answers as Keycloak does for a client that requires PKCE.
func TestDeviceCodeWithPKCE(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var challenge atomic.Value
		provider := memnet.NewTLSServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			switch {
			case r.URL.Path == "/device" && r.FormValue("code_challenge_method") == "S256":
				challenge.Store(r.FormValue("code_challenge"))
				fmt.Fprint(w, `{"device_code":"d","user_code":"ABCD","verification_uri":"https://sso.example/device","expires_in":600,"interval":1}`)
			case r.URL.Path == "/token" && oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) == challenge.Load():
				fmt.Fprint(w, `{"access_token":"a","id_token":"the ID token"}`)
			default:
				w.WriteHeader(http.StatusBadRequest)
				fmt.Fprint(w, `{"error":"invalid_request","error_description":"Missing parameter: code_challenge_method"}`)
			}
		}))
		flow := oidc.Flow{Network: memnet.Of(t), Provider: &warderv1.LoginProvider{
			AuthorizationEndpoint: provider.URL, DeviceAuthorizationEndpoint: provider.URL + "/device", TokenEndpoint: provider.URL + "/token", ClientId: "warder",
			CaCertificatePem: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: provider.Certificate().Raw})),
		}}
		if token, err := flow.WithDeviceCode(t.Context(), func(_, _ string) {}); err != nil || token != "the ID token" {
			t.Errorf("got %q, %v", token, err)
		}
	})
}
