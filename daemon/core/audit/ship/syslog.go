package ship

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"

	"golang.org/x/sys/unix"

	warderv1 "warder/api/warder/v1"
)

// Syslog sends messages of RFC 5424 over TCP or TLS, each after its length (RFC 6587, section 3.4.1; RFC 5425).
//
// Syslog has no acknowledgements. So each batch has a connection of its own, and counts as delivered when the server has read it to its end
// and closed the connection.
type Syslog struct {
	Address string      // host:port
	TLS     *tls.Config // nil for plain TCP
}

// The priorities of allowed and refused requests: the facility "log audit" with the severities "informational" and "notice" (RFC 5424, section 6.2.1).
const allowedPriority, refusedPriority = 13*8 + 6, 13*8 + 5

// Send implements [Receiver].
func (s Syslog) Send(ctx context.Context, records []Record) error {
	dialed, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return err
	}
	socket := dialed.(*net.TCPConn)
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	var conn interface {
		io.ReadWriter
		CloseWrite() error
	} = socket
	if s.TLS != nil {
		conn = tls.Client(socket, s.TLS)
	}
	var batch []byte
	for _, record := range records {
		r, priority := record.GetRecord(), refusedPriority
		if r.GetDecision() == warderv1.Decision_DECISION_ALLOW {
			priority = allowedPriority
		}
		message := fmt.Sprintf("<%d>1 %s %s warder - audit - %s", priority, r.GetTime().AsTime().Format("2006-01-02T15:04:05.000000Z"), r.GetNodeId(), record.JSON)
		batch = fmt.Appendf(batch, "%d %s", len(message), message)
	}
	if _, err = conn.Write(batch); err == nil {
		err = conn.CloseWrite()
	}
	if err == nil {
		_, err = io.Copy(io.Discard, conn)
	}
	if err == nil {
		err = checkAllAcknowledged(socket)
	}
	if err != nil {
		return fmt.Errorf("%s has not confirmed the records by closing the connection after them: %w", s.Address, errors.Join(ctx.Err(), err))
	}
	return nil
}

// checkAllAcknowledged returns an error if the peer closed the connection before all data had reached it.
func checkAllAcknowledged(socket *net.TCPConn) error {
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var waiting int
	if closed := raw.Control(func(fd uintptr) { waiting, err = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }); closed != nil {
		return closed
	}
	if err == nil && waiting > 0 {
		return errors.New("it was closed too early")
	}
	return err
}
