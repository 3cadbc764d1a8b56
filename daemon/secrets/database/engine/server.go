package engine

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"warder/internal/lazy"
	"warder/internal/publicip"
	"warder/internal/sockets"
)

// TLS says how connections are protected. The values are those of libpq's sslmode.
type TLS string

// The kinds of protection.
const (
	VerifyFull TLS = "verify-full"
	VerifyCA   TLS = "verify-ca"
	NoTLS      TLS = "disable"
	// Unverified is only for the users of a role, for example at a pooler whose certificate has another CA.
	Unverified TLS = "require"
)

// Verifies reports whether a client checks the server's certificate.
func (t TLS) Verifies() bool { return t == VerifyFull || t == VerifyCA }

// Kind is the stored name of an [Engine].
type Kind string

// The kinds of server.
const (
	PostgreSQL Kind = ""
	MySQL      Kind = "mysql" // or MariaDB
)

// ConnectTimeout limits one login.
const ConnectTimeout = 3 * time.Second

// Server says how to reach a primary server and its standbys.
type Server struct {
	Engine   Kind     `json:"engine,omitempty"`
	Address  string   `json:"address"` // see [ParseAddress]
	Standbys []string `json:"standbys,omitempty"`
	DBName   string   `json:"dbname"`
	Admin    string   `json:"admin"`
	TLS      TLS      `json:"tls"`
	CA       string   `json:"ca,omitempty"` // in PEM; empty means the system's
	// SpareDBName, if set, is the database to connect to if DBName refuses the administrator. Its owner can make it do that.
	// If that refuses too, template1 is next.
	SpareDBName string `json:"-"`
}

var hostName = lazy.Regexp(`^[a-z0-9_]([a-z0-9_.-]*[a-z0-9.])?$`)

// ParseAddress parses HOST or HOST:PORT.
func ParseAddress(text, defaultPort string) (host string, port uint16, err error) {
	host, digits, err := net.SplitHostPort(text)
	if err != nil {
		host, digits = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), defaultPort
	}
	host = strings.ToLower(host)
	number, err := strconv.ParseUint(digits, 10, 16)
	if ip, notIP := netip.ParseAddr(host); err != nil || number == 0 || ip.Zone() != "" || notIP != nil && !hostName().MatchString(host) {
		return "", 0, errors.New("an address must be HOST or HOST:PORT, such as db.example.com:5432") // the text may be a URL with a password
	}
	return host, uint16(number), nil
}

// Network says how a node reaches servers.
type Network struct {
	Sockets sockets.Network
	Private []netip.Prefix // the addresses that it may connect to, besides all public ones
}

// Dialer returns a dialer that connects only to public addresses and to those in n.Private, and without TLS only to the latter.
func (n Network) Dialer(protection TLS) sockets.Dialer {
	check := func(_, address string, _ syscall.RawConn) error { return n.checkAddress(address, protection) }
	return n.Sockets.Dialer(net.Dialer{Control: check})
}

func (n Network) checkAddress(address string, protection TLS) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	if err := publicip.Check(to.Addr(), n.Private...); err != nil {
		return fmt.Errorf("%w; to allow it, add it to databases.private_networks, and restart each node", err)
	}
	if protection == NoTLS && !slices.ContainsFunc(n.Private, func(p netip.Prefix) bool { return p.Contains(to.Addr().Unmap()) }) {
		return errors.New("only addresses in the node's setting databases.private_networks may go without TLS")
	}
	return nil
}

// TLSConfig returns the settings for a connection to host, or nil for one without TLS.
func (s Server) TLSConfig(host string) (*tls.Config, error) {
	config := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if s.CA != "" {
		config.RootCAs = x509.NewCertPool()
	}
	switch {
	case s.TLS == NoTLS && s.CA != "":
		return nil, errors.New("a CA certificate has no use without TLS")
	case s.TLS == NoTLS:
		return nil, nil
	case s.TLS == Unverified:
		config.InsecureSkipVerify = true //nolint:gosec // the operator has chosen a TLS mode that verifies nothing
	case s.CA != "" && !config.RootCAs.AppendCertsFromPEM([]byte(s.CA)):
		return nil, errors.New("the CA certificate is not a certificate in PEM")
	case s.TLS == VerifyCA && s.CA == "": // anybody can get a certificate from the system's CAs
		return nil, errors.New("verify-ca needs the server's own CA certificate")
	case s.TLS == VerifyCA:
		config.InsecureSkipVerify = true //nolint:gosec // VerifyConnection checks all but the name
		config.VerifyConnection = func(state tls.ConnectionState) error {
			options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
			for _, certificate := range state.PeerCertificates[1:] {
				options.Intermediates.AddCert(certificate)
			}
			_, err := state.PeerCertificates[0].Verify(options)
			return err
		}
	}
	return config, nil
}

// IsTLSFailure reports whether a server has answered, but offers no TLS or a certificate that does not verify.
func IsTLSFailure(err error) bool {
	if _, isRejected := errors.AsType[*tls.CertificateVerificationError](err); isRejected {
		return true
	}
	_, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	if isUnknownCA || isInvalid { // with VerifyCA
		return true
	}
	return err != nil && lacksTLS().MatchString(err.Error())
}

// lacksTLS matches the errors of the two drivers. pgconn exports no value for its own.
var lacksTLS = lazy.Regexp(`server refused TLS connection|TLS requested but server does not support TLS`)

// ExplainTLS adds the remedy to the error about an unknown CA.
func ExplainTLS(err error) error {
	if _, isUnknown := errors.AsType[x509.UnknownAuthorityError](err); isUnknown {
		return fmt.Errorf("%w; give the server's CA certificate to warder database put", err)
	}
	return err
}
