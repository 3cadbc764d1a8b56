package oidc_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/cli/oidc"
)

// TestForgedCallbacksAreRefused covers the failures. The end-to-end tests sign in at a real provider.
func TestForgedCallbacksAreRefused(t *testing.T) {
	const provider = "https://127.0.0.1:1"
	flow := oidc.Flow{Provider: &warderv1.LoginProvider{Url: provider, AuthorizationEndpoint: provider, TokenEndpoint: provider}}
	for response, want := range map[string]string{"error=denied%1b": `"denied\x1b"`, "code=1&iss=https://other": "another provider"} {
		_, err := flow.WithBrowser(t.Context(), 0, func(address string) {
			request, _ := url.Parse(address)
			for _, query := range []string{"error=forged", "error=forged&state=guess", response + "&state=" + request.Query().Get("state")} {
				page, err := http.Get(request.Query().Get("redirect_uri") + "?" + query)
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
}
