package awsconfig_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"warder/internal/awsconfig"
)

func TestTheTokenOfAContainerFollowsNoRedirect(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
	defer other.Close()
	container := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer container.Close()
	for _, name := range []string{"ACCESS_KEY_ID", "ACCESS_KEY", "PROFILE", "WEB_IDENTITY_TOKEN_FILE", "CONTAINER_CREDENTIALS_RELATIVE_URI"} {
		t.Setenv("AWS_"+name, "")
	}
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", container.URL)
	if _, err := awsconfig.Load(t.Context(), awsconfig.Options{IgnoresProfiles: true}); err == nil || !strings.Contains(err.Error(), "307") {
		t.Errorf("got %v", err)
	}
}
