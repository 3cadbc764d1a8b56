package channel

import (
	"net/netip"
	"testing"
)

// TestNoSettingAllowsMetadataAddresses calls only the check, so that a failure opens no connection.
func TestNoSettingAllowsMetadataAddresses(t *testing.T) {
	s := Sender{PrivateNetworks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}}
	for address, want := range map[string]bool{
		"100.64.0.1:80": true, "[fd00::1]:80": true, "169.254.169.254:80": false, "100.100.100.200:80": false, "[fd00:ec2::254]:80": false,
	} {
		if got := s.isListed(address); got != want {
			t.Errorf("%s: allowed is %t, want %t", address, got, want)
		}
	}
}
