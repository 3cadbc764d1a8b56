package awsconfig_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"warder/internal/awsconfig"
)

func clearVariables(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
}

// The SDK's timeout is part of its real transport, so the test needs real time.
func TestABusyMetadataServiceGivesTheRole(t *testing.T) {
	machine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		answer := "role"
		if strings.HasSuffix(r.URL.Path, "/role") {
			time.Sleep(600 * time.Millisecond)
			answer = `{"Code": "Success", "AccessKeyId": "ROLE", "SecretAccessKey": "s", "Expiration": "2100-01-01T00:00:00Z"}`
		}
		_, _ = io.WriteString(w, answer)
	}))
	defer machine.Close()
	clearVariables(t)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", machine.URL)
	found, err := awsconfig.Load(t.Context(), awsconfig.Options{IgnoresProfiles: true})
	if err != nil || found.Current.AccessKeyID != "ROLE" {
		t.Errorf("got %q, %v", found.Current.AccessKeyID, err)
	}
}

func TestTheTokenOfAContainerFollowsNoRedirect(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") }))
	defer other.Close()
	container := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer container.Close()
	clearVariables(t)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", container.URL)
	if _, err := awsconfig.Load(t.Context(), awsconfig.Options{IgnoresProfiles: true}); err == nil || !strings.Contains(err.Error(), "307") {
		t.Errorf("got %v", err)
	}
}
