package http1

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"warder/internal/sockets"
)

// DialTLS connects to a host:port, and completes the TLS handshake. proxy is the host:port of an HTTP proxy, or empty for a direct
// connection. The dialer's Timeout must be set. It applies once to the TCP connection, and once more to the handshake.
func DialTLS(ctx context.Context, dialer sockets.Dialer, proxy, address string, config *tls.Config) (_ net.Conn, err error) {
	config = config.Clone()
	if config.ServerName, _, err = net.SplitHostPort(address); err != nil {
		return nil, err
	}
	socket, err := dialer.DialContext(ctx, "tcp", cmp.Or(proxy, address))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialer.Settings.Timeout)
	defer cancel()
	if proxy != "" {
		err = openTunnel(ctx, newConnection(socket), address)
	}
	secure := tls.Client(socket, config)
	if err == nil {
		err = secure.HandshakeContext(ctx)
	}
	if err != nil {
		_ = socket.Close() // the first error says more
		return nil, err
	}
	return secure, nil
}

// openTunnel asks an HTTP proxy to connect to a host:port (RFC 9110, section 9.3.6).
func openTunnel(ctx context.Context, proxy *connection, address string) error {
	defer context.AfterFunc(ctx, proxy.close)()
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{"User-Agent": {"warder"}}}
	response, err := proxy.roundTrip(request) //nolint:bodyclose // the tunnel takes the body's place
	if err != nil {
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		return fmt.Errorf("connect to %s through the proxy %s: %w", address, proxy.socket.RemoteAddr(), err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the proxy %s refused to connect to %s with status %d; check the proxy's rules", proxy.socket.RemoteAddr(), address, response.StatusCode)
	}
	return nil
}
