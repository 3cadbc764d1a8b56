package engine

import (
	"crypto/tls"
	"net/netip"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestOnlyPrivateNetworksMayGoWithoutTLS(t *testing.T) {
	n := Network{Private: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
	ruletest.Accepted(t, map[string]error{
		"private, without TLS": n.checkAddress("10.0.0.1:5432", NoTLS),
		"public, with TLS": n.checkAddress(
			"93.184.216.34:5432", VerifyFull,
		),
	})
	ruletest.Refused(t, map[string]error{
		"public, without TLS": n.checkAddress("93.184.216.34:5432", NoTLS),
		"not listed":          n.checkAddress("192.168.0.1:5432", VerifyFull),
	})
}

func TestWhichTLSSettingsVerifyTheServer(t *testing.T) {
	config := func(mode TLS, ca string) (*tls.Config, error) { return Server{TLS: mode, CA: ca}.TLSConfig("db") }
	ruletest.Equal(t, "verify-full skips the check", ruletest.Must(config(VerifyFull, "")).InsecureSkipVerify, false)
	ruletest.Equal(t, "require skips the check", ruletest.Must(config(Unverified, "")).InsecureSkipVerify, true)
	ruletest.Refused(t, map[string]error{
		"a CA without TLS":                ruletest.Err(config(NoTLS, "ca")),
		"a CA that is no PEM":             ruletest.Err(config(VerifyFull, "ca")),
		"verify-ca with the system's CAs": ruletest.Err(config(VerifyCA, "")),
	})
}
