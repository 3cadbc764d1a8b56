package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/internal/usertext"
)

// Config configures a [Client]. Endpoints is required, and CA or CAFile for https endpoints. All other fields are optional.
type Config struct {
	// Endpoints are the URLs of the nodes, at most 64: https://host:port, or unix:///path for a node's local socket. The
	// client starts with the first endpoint. https://host:port#NODE reaches only that node, see [NodeEndpoint].
	Endpoints []string
	// CA contains the cluster's CA certificate. The system's CA certificates are not used.
	CA *x509.CertPool
	// CAFile is the path of a PEM file that is used instead of CA. The client reads it for each new connection, so that a program that
	// runs for long follows rotations of the authority. "warder identity renew" updates the file.
	CAFile string
	// TrustDomain is the cluster's SPIFFE trust domain. If it is set, the client checks that the server's certificate belongs to
	// a node of this domain, instead of checking the host name. Nodes can then be reached under any address.
	TrustDomain string
	// Certificate returns the caller's certificate. It is called for each new connection. Nil means no certificate.
	Certificate func(context.Context) (*tls.Certificate, error)
	// SignInAgain, if set, is called when a node says that the certificate's session has ended. If it succeeds, the client repeats the unary
	// call on a new connection. Otherwise, the call returns its error.
	SignInAgain func(context.Context) error
	// Token returns the token for a call. Nil means no token. See [TokenSource].
	// Nodes refuse tokens for leases and for renewing a certificate: use a client without Token for those.
	Token func(context.Context) (string, error)
	// Timeout limits calls whose context has no deadline. The default is 10 s.
	Timeout time.Duration
	// AttemptTimeout limits each attempt of an idempotent call, so that the client can try another node if one hangs. The
	// default is 3 s. A call for which the node reads an account at an exchange gets up to 30 s more, but leaves half of its
	// remaining time while a node has not been tried.
	AttemptTimeout time.Duration
	// DialTimeout limits the time to connect. The default is 2 s.
	DialTimeout time.Duration
	// Dial, if set, opens the connections instead of [net.Dialer.DialContext]. The network is "tcp" or "unix". The client adds TLS.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// ReadConnections is how many reads of secrets may run at once on connections of their own, which costs a node less. Further reads
	// share one connection with all other calls. The default is 1.
	ReadConnections int
	// MaxResponse is the largest accepted response in bytes. The default is 8 MiB.
	MaxResponse int
	// ProveSecondFactor, if set, is called when a node demands a second factor. If it succeeds, the client repeats the call.
	// [RefusalOf] says what the call would change, and whether the factor must be for that change.
	ProveSecondFactor func(context.Context) error
	// BeforeCall, if set, is called before each unary call, outside its Timeout. If it returns an error, the call is not made. It may use
	// the client.
	BeforeCall func(ctx context.Context, c *Client, request proto.Message) error
	// Simulate, if set, answers each unary call in place of a node. method is the path of the RPC.
	Simulate func(ctx context.Context, method string, request, response proto.Message) error
	// OnLoosening, if set, is called after a change with each of its effects that widens access, raises a risk or weakens monitoring.
	OnLoosening func(effect string)
	// OnSideEffect is like OnLoosening, but only for the effects that go beyond what the request asks for.
	OnSideEffect func(effect string)
	// Retry configures how often and how fast failed calls are repeated.
	Retry Retry
	// WaitForApproval, if set, makes a call wait if it needs approval by others. The client then repeats the call. Meanwhile it
	// passes the request's state to the function. The call's context limits the wait, but Timeout does not.
	WaitForApproval func(*warderv1.Approval)
}

// Retry configures how failed calls are repeated.
type Retry struct {
	// Attempts limits the attempts of one call, including the first. 0 means no limit except the deadline.
	Attempts int
	// Base is the first delay, after every endpoint was tried once. The delay doubles with every round. The default is 25 ms.
	Base time.Duration
	// Max is the longest delay. The default is 400 ms.
	Max time.Duration
}

// StaticCertificate returns a [Config].Certificate function that always returns the given certificate.
func StaticCertificate(certificate tls.Certificate) func(context.Context) (*tls.Certificate, error) {
	return func(context.Context) (*tls.Certificate, error) { return &certificate, nil }
}

// CertificateFiles returns a [Config].Certificate function that reads a certificate and its key from two PEM files. It reads
// them for each new connection, so that a renewed certificate is used without a restart.
// If both paths are the same, it reads the file only once, so that a replacement cannot mix two pairs.
func CertificateFiles(certificate, key string) func(context.Context) (*tls.Certificate, error) {
	return func(context.Context) (*tls.Certificate, error) {
		certificatePEM, err := usertext.ReadFile(certificate)
		keyPEM := certificatePEM
		if err == nil && key != certificate {
			keyPEM, err = usertext.ReadFile(key)
		}
		if err != nil {
			return nil, err
		}
		pair, err := tls.X509KeyPair(certificatePEM, keyPEM)
		return &pair, err
	}
}

func (c Config) withDefaults() Config {
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	c.AttemptTimeout = cmp.Or(c.AttemptTimeout, 3*time.Second)
	c.DialTimeout = cmp.Or(c.DialTimeout, 2*time.Second)
	c.ReadConnections = cmp.Or(c.ReadConnections, 1)
	c.MaxResponse = cmp.Or(c.MaxResponse, 8<<20)
	c.Retry.Base = cmp.Or(c.Retry.Base, 25*time.Millisecond)
	c.Retry.Max = cmp.Or(c.Retry.Max, 400*time.Millisecond)
	return c
}

// endpoints parses and checks the endpoints.
func (c Config) endpoints() ([]*endpoint, error) {
	if len(c.Endpoints) == 0 || len(c.Endpoints) > 64 {
		return nil, fmt.Errorf("%d endpoints given; a client needs 1 to 64", len(c.Endpoints))
	}
	var all []*endpoint
	for _, text := range c.Endpoints {
		e := parseEndpoint(text)
		if e == nil {
			return nil, fmt.Errorf("endpoint %q does not have the form https://host:port or unix:///path", text)
		}
		if e.socket == "" && c.CA == nil && c.CAFile == "" {
			return nil, fmt.Errorf("endpoint %q needs the cluster's CA certificate", text)
		}
		all = append(all, e)
	}
	return all, nil
}

// endpoint is a parsed element of [Config].Endpoints. It does not change.
type endpoint struct {
	text   string
	base   *url.URL
	node   string // the only node that may answer; empty for any
	socket string // path of the unix socket; empty for an https endpoint
	// balancers are further addresses at which the node may answer. Only a leader that a follower has named has them.
	balancers []string
}

// isForAnyNode reports whether the caller has left open which node answers.
func (e *endpoint) isForAnyNode() bool { return e.socket == "" && e.node == "" }

// address returns the host:port of an https endpoint.
func (e *endpoint) address() string {
	return net.JoinHostPort(e.base.Hostname(), cmp.Or(e.base.Port(), "443"))
}

// nodeLetters are the characters of a node's name.
const nodeLetters = "abcdefghijklmnopqrstuvwxyz0123456789-"

// parseEndpoint returns nil if the text is not a valid endpoint.
func parseEndpoint(text string) *endpoint {
	parsed, err := url.Parse(text)
	if err != nil {
		return nil
	}
	onlyHost := parsed.Host != "" && parsed.User == nil && (parsed.Path == "" || parsed.Path == "/") && parsed.RawQuery == "" && strings.Trim(parsed.Fragment, nodeLetters) == ""
	switch {
	case strings.HasPrefix(text, "unix:///") && parsed.Host == "" && len(parsed.Path) > 1:
		return &endpoint{text: text, socket: parsed.Path, base: &url.URL{Scheme: "http", Host: "warder.local"}}
	case strings.HasPrefix(text, "https://") && onlyHost:
		return &endpoint{text: text, node: parsed.Fragment, base: &url.URL{Scheme: "https", Host: parsed.Host}}
	}
	return nil
}
