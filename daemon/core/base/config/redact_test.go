package config_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/config"
)

// TestRedactedHidesTextsThatCouldBeSecret also uses texts that YAML could write as a number, as a block or in base64.
func TestRedactedHidesTextsThatCouldBeSecret(t *testing.T) {
	for _, secret := range []string{"password=hunter2", "918273", "true", "two\nlines", "\xff\xfe"} {
		text, err := config.Config{
			Node: "node-1", API: config.API{Listen: []string{"10.0.0.1:8443"}}, Brokers: config.Brokers{Proxy: secret},
			HSM: config.HSM{PIN: secret, InitArgs: secret, Sessions: 8, Timeout: time.Second},
		}.Redacted()
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), secret) || strings.Count(string(text), "REDACTED") != 3 {
			t.Errorf("want %q replaced three times:\n%s", secret, text)
		}
		for _, public := range []string{"node: node-1", "10.0.0.1:8443", "sessions: 8", "timeout: 1s"} {
			if !strings.Contains(string(text), public) {
				t.Errorf("%q is missing:\n%s", public, text)
			}
		}
	}
}
