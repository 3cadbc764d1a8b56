// Package relay reaches a node through the stdin and stdout of a program such as ssh. [NewCmd] is the end on the node, and
// [Dialer] the end on the operator's machine. Each connection has a process of its own.
package relay

import (
	"context"
	"io"
	"net"
	"sync/atomic"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// greeting is the relay's first output. It means that the connection is open.
const greeting = "warder relay 1\n"

// NewCmd returns "warder operator relay".
func NewCmd(sess *session.Session) *cobra.Command {
	var api bool
	cmd := &cobra.Command{
		Use:   "relay",
		Short: "Connect stdin and stdout to the node on this machine",
		Long: `Connect stdin and stdout to the local socket of the node on this machine, or to its API. "warder setup --cluster" runs
this command through ssh or kubectl exec. It needs root or the daemon's user.`,
		Example: "  sudo warder operator relay --api",
		RunE: session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error {
			if input.IsTerminal(c.Stdin) || input.IsTerminal(c.Stdout) {
				return failure.New("run kubectl exec or ssh without -t", "a terminal would change the relayed bytes")
			}
			conn, err := dialOwnNode(c, api)
			if err != nil {
				return failure.New("start the node, and run this command as root or as the daemon's user", "%s", failure.Summary(err))
			}
			defer conn.Close()
			defer context.AfterFunc(c.Context(), func() { _ = conn.Close() })()
			return forward(&trackedConn{Conn: conn}, c.Stdin, c.Stdout, !api)
		}),
	}
	cmd.Flags().BoolVar(&api, "api", false, "connect to the first address of api.listen instead")
	return command.WithSocket(cmd)
}

func dialOwnNode(c *session.Client, api bool) (net.Conn, error) {
	if !api {
		return c.Env.Network.Dial(c.Context(), "unix", c.Cmd.Flag("socket").Value.String())
	}
	status, err := c.System.GetStatus(c.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		return nil, err
	}
	return c.Env.Network.Dial(c.Context(), "tcp", status.GetLocal().GetApiListen()) // without a host, Go dials this machine
}

// forward copies in both directions until one side ends. With finishRequest, it keeps the connection until the node begins its answer.
// A node stops if its caller goes away while it creates a cluster.
func forward(conn *trackedConn, stdin io.Reader, stdout io.Writer, finishRequest bool) error {
	if _, err := io.WriteString(stdout, greeting); err != nil {
		return err
	}
	go func() { // nothing can interrupt a read of stdin, so nobody waits for this
		_, _ = io.Copy(conn, stdin)
		conn.isAbandoned.Store(true)
		if !finishRequest || !conn.owesAnswer.Load() {
			_ = conn.Close()
		}
	}()
	_, _ = io.Copy(stdout, conn) // the protocol inside notices an early end
	return nil
}

// trackedConn is a connection to a node that knows which side has sent last.
type trackedConn struct {
	net.Conn
	owesAnswer, isAbandoned atomic.Bool
}

func (c *trackedConn) Write(p []byte) (int, error) {
	c.owesAnswer.Store(true)
	return c.Conn.Write(p)
}

func (c *trackedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.owesAnswer.Store(false)
	if c.isAbandoned.Load() {
		return n, io.EOF
	}
	return n, err
}
