package botproxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// tlsHandshake is the first byte of a TLS connection (RFC 8446, section 5.1). No HTTP request begins with it.
const tlsHandshake = 22

// dispatchingListener passes every connection to dispatch, which must not block. Accept returns only errors, so that the HTTP server
// still retries after temporary ones.
type dispatchingListener struct {
	net.Listener
	dispatch func(net.Conn)
}

func (l dispatchingListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		l.dispatch(conn)
	}
}

// detectTLS waits for a connection's first byte, and then passes the connection to the HTTP server. A bot begins with TLS if a broker's
// name was redirected to the agent.
func (a *Agent) detectTLS(ctx context.Context, conn net.Conn) {
	ctx, cancel := context.WithTimeout(ctx, headerTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Now()) })
	first := make([]byte, 1)
	if _, err := io.ReadFull(conn, first); !stop() || err != nil {
		_ = conn.Close()
		return
	}
	client := &bufferedConn{Conn: conn, rest: io.MultiReader(bytes.NewReader(first), conn)}
	if first[0] == tlsHandshake {
		a.accepted.add(tls.Server(client, a.tls))
	} else {
		a.accepted.add(client)
	}
}

// requireBrokerSNI refuses a TLS handshake unless its server name (SNI) is a broker's host.
func (a *Agent) requireBrokerSNI(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if !a.isBrokerHost(strings.ToLower(hello.ServerName)) {
		return nil, fmt.Errorf("%q belongs to no exchange that Warder knows; do not redirect it to the agent", hello.ServerName)
	}
	return nil, nil // the configuration stays as it is
}

var errLoop = errors.New("the agent has connected to itself; make the exchange's host name resolve to the agent only for the bot, not for the whole machine")

// refuseSelfConnection ends a handshake of the agent with itself. An agent that trusts its own CA would otherwise forward a request endlessly.
func (a *Agent) refuseSelfConnection(state tls.ConnectionState) error {
	if a.isOwnCertificate(state.PeerCertificates[0]) {
		return errLoop
	}
	return nil
}

// isSelfConnection reports whether a request failed because the agent connected to itself, whether or not it trusts its own CA.
func (a *Agent) isSelfConnection(err error) bool {
	untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return errors.Is(err, errLoop) || (ok && a.isOwnCertificate(untrusted.UnverifiedCertificates[0]))
}

func (a *Agent) isOwnCertificate(certificate *x509.Certificate) bool {
	return bytes.Equal(certificate.RawSubjectPublicKeyInfo, a.issuer.publicKey)
}
