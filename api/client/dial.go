package client

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"

	"warder/internal/http1"
	"warder/internal/sockets"
	"warder/internal/usertext"
)

func readCAFile(path string) (*x509.CertPool, error) {
	text, err := usertext.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificates: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("CA file %s contains no certificate in PEM format", path)
	}
	return pool, nil
}

func (c Config) dialer(settings net.Dialer) sockets.Dialer {
	settings.Timeout = c.DialTimeout
	if c.Dial != nil {
		settings.Control = nil // it needs a socket
	}
	return sockets.Network{DialFunc: c.Dial}.Dialer(settings)
}

// dialNode opens a TLS connection to a node, and offers it the application protocols. It reads [Config].CAFile for each connection.
func dialNode(ctx context.Context, dialer sockets.Dialer, config Config, address string, protocols ...string) (_ net.Conn, err error) {
	if config.CAFile != "" {
		if config.CA, err = readCAFile(config.CAFile); err != nil {
			return nil, fmt.Errorf("%w: %w", errUntrustedServer, err)
		}
	}
	settings := tlsConfig(config)
	settings.NextProtos = protocols
	return http1.DialTLS(ctx, dialer, "", address, settings)
}
