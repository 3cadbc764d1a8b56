package botproxy

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"warder/internal/sockets"
	"warder/internal/unixpeer"
)

// ChecksUsers says whether the agent can find out which user has opened a connection.
const ChecksUsers = true

// peerUID returns the ID of the user that opened the other end of a local connection.
func peerUID(conn net.Conn) (uid uint32, err error) {
	switch conn.(type) {
	case *net.UnixConn, sockets.Conn:
		return unixpeer.UID(conn)
	}
	peer, err1 := netip.ParseAddrPort(conn.RemoteAddr().String())
	own, err2 := netip.ParseAddrPort(conn.LocalAddr().String())
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	if original, found := originalDestination(conn); found {
		own = original
	}
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		file, err := os.Open(table)
		if err != nil {
			continue // the table is missing if IPv4 or IPv6 is disabled
		}
		uid, found := findSocketUID(bufio.NewScanner(file), peer, own)
		_ = file.Close()
		if found {
			return uid, nil
		}
	}
	return 0, fmt.Errorf("/proc/net/tcp does not contain the connection from %s", peer)
}

// originalDestination returns the IPv4 address that the client has dialled. It differs from the agent's address if the firewall has
// redirected the connection. found is false if the firewall does not track the connection.
func originalDestination(conn net.Conn) (address netip.AddrPort, found bool) {
	socket, ok := conn.(*net.TCPConn)
	if !ok {
		return address, false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return address, false
	}
	_ = raw.Control(func(fd uintptr) { // after an error, found stays false
		// Package unix has no call for a sockaddr_in: family (2 bytes), port (2), address (4). An IPv6Mreq is large enough to hold one.
		if option, err := unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST); err == nil {
			b := option.Multiaddr
			address, found = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), binary.BigEndian.Uint16(b[2:4])), true
		}
	})
	return address, found
}

// findSocketUID finds the user of the socket with the given local and remote address in /proc/net/tcp or tcp6 (proc_net_tcp in the kernel's
// documentation). The fields of a row are its number, the local address, the remote address, the state, two fields about the queues and
// timers, the retransmissions, and the user.
func findSocketUID(rows *bufio.Scanner, local, remote netip.AddrPort) (uid uint32, found bool) {
	for rows.Scan() {
		fields := strings.Fields(rows.Text())
		// A firewall redirect can rewrite the client's port to a port on which a server listens. Do not mistake that server's user for the client.
		if len(fields) >= 8 && fields[3] == listening && parseProcNetAddress(fields[1]).Port() == local.Port() {
			return 0, false
		}
		if len(fields) < 8 || fields[3] != established || parseProcNetAddress(fields[1]) != unmapIPv4(local) || parseProcNetAddress(fields[2]) != unmapIPv4(remote) {
			continue
		}
		id, err := strconv.ParseUint(fields[7], 10, 32)
		return uint32(id), err == nil
	}
	return 0, false
}

// established is the state of an open connection. findSocketUID accepts no other state, because the kernel reports UID 0 for closed sockets.
// Without this check, any user could pose as root by closing the socket early.
const established = "01"

// listening is the state of a server's socket. The kernel lists these sockets first.
const listening = "0A"

func unmapIPv4(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}

// parseProcNetAddress parses ADDRESS:PORT in hexadecimal digits. The address consists of 32-bit numbers in the machine's byte order. It returns
// the zero value if the text is invalid.
func parseProcNetAddress(text string) netip.AddrPort {
	address, port, _ := strings.Cut(text, ":")
	raw, err1 := hex.DecodeString(address)
	number, err2 := strconv.ParseUint(port, 16, 16)
	if err1 != nil || err2 != nil || len(raw)%4 != 0 {
		return netip.AddrPort{}
	}
	for i := 0; i < len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}
	ip, ok := netip.AddrFromSlice(raw)
	if !ok {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(number)) //nolint:gosec // parsed with 16 bits
}
