//go:build !unix

package http1

import "net"

// isReadable cannot inspect sockets on this system, so ok is always false.
func isReadable(net.Conn) (readable, ok bool) { return false, false }
