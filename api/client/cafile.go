package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
)

func readCAFile(path string) (*x509.CertPool, error) {
	text, err := os.ReadFile(path) //nolint:gosec // the user's own file
	if err != nil {
		return nil, fmt.Errorf("read the CA certificates: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("CA file %s contains no certificate in PEM format", path)
	}
	return pool, nil
}

// useCAFile makes the transport read [Config].CAFile for each new connection. The transport cannot do the handshake itself, because
// the roots of a tls.Config must not change.
func useCAFile(t *http.Transport, config Config) {
	t.DialTLSContext = func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		current := config
		if current.CA, err = readCAFile(config.CAFile); err != nil {
			return nil, fmt.Errorf("%w: %w", errUntrustedServer, err)
		}
		settings := tlsConfig(current)
		settings.NextProtos = t.TLSClientConfig.NextProtos
		if settings.ServerName, _, err = net.SplitHostPort(address); err != nil {
			return nil, err
		}
		raw, err := t.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, t.TLSHandshakeTimeout)
		defer cancel()
		conn := tls.Client(raw, settings)
		if err := conn.HandshakeContext(ctx); err != nil {
			_ = raw.Close() // the handshake's error says more
			return nil, err
		}
		return conn, nil
	}
}
