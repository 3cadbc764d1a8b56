package kmsnames_test

import (
	"testing"

	"warder/internal/kmsnames"
	"warder/internal/testkit/ruletest"
)

func TestDecryptedKeysNeverTravelInTheClear(t *testing.T) {
	ruletest.True(t, map[string]bool{
		"the default": kmsnames.IsEndpoint(""),
		"TLS":         kmsnames.IsEndpoint("https://kms.example/"),
		"loopback":    kmsnames.IsEndpoint("http://127.0.0.1:8080"),
	})
	ruletest.False(t, map[string]bool{
		"another address": kmsnames.IsEndpoint("http://192.0.2.1"),
		"a name":          kmsnames.IsEndpoint("http://localhost"),
		"another scheme":  kmsnames.IsEndpoint("ftp://127.0.0.1"),
		"a path":          kmsnames.IsEndpoint("https://kms.example/a"),
	})
}
