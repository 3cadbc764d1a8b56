//go:build !linux

package botproxy

import (
	"errors"
	"net"
)

// ChecksUsers says whether the agent can find out which user has opened a connection.
const ChecksUsers = false

func peerUID(net.Conn) (uint32, error) { return 0, errors.ErrUnsupported }
