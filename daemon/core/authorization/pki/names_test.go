package pki_test

import (
	"crypto/rsa"
	"fmt"
	"math/big"
	"strings"
	"testing"

	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/ruletest"
)

func TestWhatIsAHostName(t *testing.T) {
	label := strings.Repeat("a", 63)
	longest := strings.Repeat(label+".", 3) + label[:61]
	ruletest.True(t, map[string]bool{
		"a label of 63":   pki.IsHostName(label),
		"253 in all":      pki.IsHostName(longest),
		"a hyphen inside": pki.IsHostName("0-9.az"),
	})
	ruletest.False(t, map[string]bool{
		"a label of 64":         pki.IsHostName(label + "a"),
		"254 in all":            pki.IsHostName(longest + "a"),
		"a hyphen at the start": pki.IsHostName("-a.example"),
		"a hyphen at the end":   pki.IsHostName("a-.example"),
		"a mistyped address":    pki.IsHostName("10.0.0.256"),
	})
}

func TestWhichRSAKeysGetACertificate(t *testing.T) {
	check := func(bits uint, exponent int) error {
		return pki.CheckKey(&rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1), E: exponent})
	}
	ruletest.Accepted(t, map[string]error{"2048 bits": check(2048, 65537), "4096 bits": check(4096, 65537)})
	ruletest.RefusedAs(t, pki.ErrRequest, map[string]error{
		"2047 bits":        check(2047, 65537),
		"4097 bits":        check(4097, 65537),
		"a small exponent": check(2048, 65535),
		"an even exponent": check(2048, 65538),
	})
}

func TestANodesCertificateNamesAtMost16Hosts(t *testing.T) {
	var addresses []string
	for i := range 17 {
		addresses = append(addresses, fmt.Sprintf("node-%d.example:8443", i))
	}
	ruletest.Equal(t, "hosts", len(pki.NodeHosts(addresses)), 16)
}
