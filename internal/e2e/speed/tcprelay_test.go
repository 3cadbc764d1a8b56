//go:build e2e

package speed_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// tcpRelayEnv is the environment variable that makes this program copy TCP connections. Its value is the address of the next server.
const tcpRelayEnv = "WARDER_E2E_TCP_RELAY"

func runTCPRelay(in io.Reader, out io.Writer) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Fprintln(out, listener.Addr())
	go func() {
		_, _ = io.Copy(io.Discard, in)
		_ = listener.Close()
	}()
	for {
		client, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
		server, err := net.Dial("tcp", os.Getenv(tcpRelayEnv))
		if err != nil {
			return err
		}
		for from, to := range map[net.Conn]net.Conn{client: server, server: client} {
			go func() {
				_, _ = io.Copy(to, from) // either side may disconnect
				_ = to.Close()
			}()
		}
	}
}
