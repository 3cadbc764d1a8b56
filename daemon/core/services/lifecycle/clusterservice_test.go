package lifecycle

import "testing"

// TestInvalidAddressesAreRefused checks addresses that must not get into a node's certificate.
func TestInvalidAddressesAreRefused(t *testing.T) {
	for _, bad := range [][2]string{
		{"", "https://a:1"}, {"a", "https://a:1"}, {"a:0", "https://a:1"}, {"a:99999", "https://a:1"}, {"*.a:1", "https://a:1"},
		{"a:1", "http://a:1"}, {"a:1", "https://a:1/path"}, {"a:1", "https://user@a:1"}, {"a:1", "https://a:1?q"}, {"a:1", "https://"},
		{"A:1", "https://a:1"}, {"-a:1", "https://a:1"}, {"a b:1", "https://a:1"},
	} {
		if hosts, err := CertificateHosts(bad[0], bad[1]); err == nil {
			t.Errorf("%q and %q are accepted as %v", bad[0], bad[1], hosts)
		}
	}
	hosts, err := CertificateHosts("10.0.0.1:8444", "https://warder.example.org:8443")
	if err != nil || len(hosts) != 2 {
		t.Errorf("valid addresses are refused: got the hosts %v, %v", hosts, err)
	}
}
