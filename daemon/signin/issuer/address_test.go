package issuer

import (
	"net/netip"
	"testing"
)

// TestNoSettingAllowsMetadataAddresses calls only the check, so that a failure opens no connection.
func TestNoSettingAllowsMetadataAddresses(t *testing.T) {
	f := fetcher{privateNetworks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}}
	for address, isAllowed := range map[string]bool{
		"10.96.0.1:443": true, "100.64.0.1:443": true, "[fd00::1]:443": true,
		"169.254.169.254:443": false, "100.100.100.200:443": false, "[fd00:ec2::254]:443": false, "[::ffff:169.254.169.254]:443": false,
	} {
		if err := f.checkAddress("tcp", address, nil); (err == nil) != isAllowed {
			t.Errorf("%s: got %v, want allowed: %t", address, err, isAllowed)
		}
	}
}
