package ca

import (
	"crypto/x509"
	"testing"
	"time"

	"warder/internal/devicecert"
	"warder/internal/testkit/ruletest"
)

func TestACertificateEndsWithItsChainAtTheLatest(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	chain := devicecert.Chain{{NotAfter: now.Add(48 * time.Hour)}, {NotAfter: now.Add(2 * time.Hour)}}
	lasts := func(lifetime time.Duration) time.Duration {
		var template x509.Certificate
		ruletest.Accepted(t, map[string]error{"a valid chain": setValidity(&template, chain, lifetime, now)})
		return template.NotAfter.Sub(now)
	}
	ruletest.Equal(t, "a short lifetime", lasts(time.Hour), time.Hour)
	ruletest.Equal(t, "a long one", lasts(24*time.Hour), 2*time.Hour)
	ruletest.RefusedAs(t, ErrNotValid, map[string]error{
		"the root has expired": setValidity(&x509.Certificate{}, chain, time.Hour, now.Add(2*time.Hour+1)),
	})
}
