// Package publicip keeps connections out of private networks.
package publicip

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
)

// DialControl refuses to connect to an address that is not public. It is for the field Control of a net.Dialer, which calls it with the address
// that a name was resolved to.
func DialControl(network, address string, conn syscall.RawConn) error {
	return Allowing()(network, address, conn)
}

// Allowing returns a [DialControl] that also accepts the addresses in some private networks.
func Allowing(private ...netip.Prefix) func(_, address string, _ syscall.RawConn) error {
	return func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return Check(to.Addr(), private...)
	}
}

// ErrNotPublic is the error for an address that no list of private networks allows.
var ErrNotPublic = errors.New("is not a public address")

// Check refuses an address that is neither public nor in one of the private networks. It always refuses the addresses at which clouds
// hand out their machines' credentials.
func Check(ip netip.Addr, private ...netip.Prefix) error {
	ip = ip.Unmap().WithZone("")
	contains := func(prefix netip.Prefix) bool { return prefix.Contains(ip) }
	if ip.IsUnspecified() || ip.IsMulticast() || ip.IsLinkLocalUnicast() || slices.ContainsFunc(metadataPrefixes, contains) {
		return fmt.Errorf("%s %w, and no setting allows link-local, metadata or multicast addresses", ip, ErrNotPublic)
	}
	if slices.ContainsFunc(private, contains) {
		return nil
	}
	if !ip.IsGlobalUnicast() || ip.IsPrivate() || slices.ContainsFunc(specialUsePrefixes, contains) {
		return fmt.Errorf("%s %w", ip, ErrNotPublic)
	}
	return nil
}

// metadataPrefixes lead to a cloud's metadata although they are not link-local.
var metadataPrefixes = []netip.Prefix{
	netip.MustParsePrefix("100.100.100.200/32"),  // Alibaba Cloud
	netip.MustParsePrefix("fd00:ec2::254/128"),   // Amazon EC2
	netip.MustParsePrefix("64:ff9b::a9fe:0/112"), // 169.254.0.0/16 behind NAT64
}

// specialUsePrefixes are the address ranges that can lead into a private network although netip.Addr.IsPrivate does not report them.
var specialUsePrefixes = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),      // this machine (RFC 1122)
	netip.MustParsePrefix("100.64.0.0/10"),  // carriers' networks (RFC 6598); some clouds have their metadata there
	netip.MustParsePrefix("64:ff9b::/96"),   // contains an IPv4 address (RFC 6052)
	netip.MustParsePrefix("64:ff9b:1::/48"), // contains an IPv4 address, for use in private networks (RFC 8215)
	netip.MustParsePrefix("2002::/16"),      // contains an IPv4 address (RFC 3056)
	netip.MustParsePrefix("::/96"),          // contains an IPv4 address (RFC 4291, section 2.5.5.1)
}
