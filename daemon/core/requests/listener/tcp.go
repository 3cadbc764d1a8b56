package listener

import (
	"errors"
	"net"
	"syscall"
	"time"

	"warder/internal/sockets"
)

// ListenTCP waits up to a second for a port that is in use. A node closes its listeners and opens them again when it enters a cluster.
// A child process that is just starting, such as the HSM's, holds a copy of each until it runs its program.
func ListenTCP(network sockets.Network, address string) (net.Listener, error) {
	const attempts, pause = 50, 20 * time.Millisecond
	for attempt := 1; ; attempt++ {
		listener, err := network.Listen("tcp", address)
		if !errors.Is(err, syscall.EADDRINUSE) || attempt == attempts {
			return listener, err
		}
		time.Sleep(pause)
	}
}
