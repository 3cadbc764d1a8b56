package listener

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/base/config"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/connlimit"
	"warder/internal/http1"
	"warder/internal/sockets"
)

// Limits bound the connections, memory and time that callers can use. Zero fields get the defaults. An address is one IPv4 address or an
// IPv6 /64. For a stream, RequestTimeout limits the sending of its body, and each write.
type Limits = config.Limits

// Config says where to listen and which handlers serve the requests.
type Config struct {
	Addresses []string // host:port of the TLS listeners
	Handler   http.Handler

	// Certificate returns the server's certificate. It is called for each handshake, so a renewed certificate is used at once.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	MinVersion  uint16 // default tls.VersionTLS12, which is also the lowest that is allowed

	Socket        string // path of the Unix socket; empty for none
	SocketHandler http.Handler

	MetricsAddress string // host:port of the metrics listener; empty for none
	MetricsHandler http.Handler

	// Live and Ready decide what /healthz and /readyz answer: status 200 for nil, and 503 with the error's text otherwise. Anybody
	// can read that text. Both are optional.
	Live, Ready func() error
	// HSMWorks is what /readyz/hsm demands besides Ready. It is optional.
	HSMWorks func() bool

	// Stream reports whether a request is a stream. Streams have no deadline after their body was read, and end when the server
	// stops. It is optional.
	Stream func(*http.Request) bool
	// ConnContext can add values to the context of each TLS connection, as in http.Server. It is optional.
	ConnContext func(context.Context, net.Conn) context.Context
	// Untrusted reports whether a client's certificate is from an authority that is not trusted. The server then closes the connection after
	// the response, so that the client can present a renewed certificate. It is optional.
	Untrusted func(*x509.Certificate) bool

	Network sockets.Network // optional; tests replace it
	Limits  Limits
	Clock   func() time.Time // default time.Now; decides whether a client's certificate has expired
	Logger  *slog.Logger     // optional
}

func (c Config) withDefaults() (Config, error) {
	if len(c.Addresses) > 0 && (c.Handler == nil || c.Certificate == nil) {
		return c, errors.New("a TLS listener needs a handler and a certificate")
	}
	if c.Socket != "" && c.SocketHandler == nil || c.MetricsAddress != "" && c.MetricsHandler == nil {
		return c, errors.New("a listener has no handler")
	}
	c.MinVersion = cmp.Or(c.MinVersion, tls.VersionTLS12)
	if c.MinVersion < tls.VersionTLS12 {
		return c, errors.New("TLS versions below 1.2 are not supported (RFC 8996)")
	}
	if c.Stream == nil {
		c.Stream = func(*http.Request) bool { return false }
	}
	if c.ConnContext == nil {
		c.ConnContext = func(ctx context.Context, _ net.Conn) context.Context { return ctx }
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Limits.SetDefaults()
	return c, nil
}

// Server is a set of open listeners with their HTTP servers.
type Server struct {
	cfg       Config
	listeners []listener
	stopping  context.Context //nolint:containedctx // ends when Run begins to stop, and then ends the streams
	stop      context.CancelFunc
}

// listener is one open listener.
type listener struct {
	net.Listener
	name    string // "api", "socket" or "metrics"
	server  *http.Server
	drainer *drainer // only for "api"
}

// Open opens the listeners. From now on the kernel queues connections; Run serves them.
func Open(cfg Config) (*Server, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg}
	s.stopping, s.stop = context.WithCancel(context.Background())
	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Server) open() error {
	connections, memory := s.newConnectionPool(), s.newMemoryPool()
	for _, address := range s.cfg.Addresses {
		inner, err := ListenTCP(s.cfg.Network, address)
		if err != nil {
			return fmt.Errorf("listen for API requests on %s: %w", address, err)
		}
		server := s.newHTTPServer(s.cfg.Handler, memory)
		server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
			ctx = connlimit.WithSlot(ctx, conn.(*tls.Conn).NetConn().(*countedConn).slot)
			return s.cfg.ConnContext(context.WithValue(http1.ConnContext(ctx, conn), connStartContextKey{}, s.cfg.Clock()), conn)
		}
		server.TLSConfig = &tls.Config{
			MinVersion: s.cfg.MinVersion, GetCertificate: s.cfg.Certificate, NextProtos: []string{"h2", "http/1.1"},
			ClientAuth:                  tls.RequestClientCert, // the certificate is verified for each request, also on resumed sessions
			DynamicRecordSizingDisabled: true,                  // strongSwan's EST client fails if a response arrives in two records
		}
		s.add("api", &limitedListener{inner, connections, s.cfg.Logger}, server)
	}
	if s.cfg.Socket != "" {
		inner, err := listenSocket(s.cfg.Network, s.cfg.Socket, s.cfg.Logger)
		if err != nil {
			return err
		}
		s.add("socket", inner, s.newHTTPServer(s.cfg.SocketHandler, s.newMemoryPool()))
	}
	if s.cfg.MetricsAddress != "" {
		inner, err := ListenTCP(s.cfg.Network, s.cfg.MetricsAddress)
		if err != nil {
			return fmt.Errorf("listen for metrics requests on %s: %w", s.cfg.MetricsAddress, err)
		}
		limited := &limitedListener{inner, s.newConnectionPool(), s.cfg.Logger}
		s.add("metrics", limited, s.newHTTPServer(s.cfg.MetricsHandler, s.newMemoryPool()))
	}
	if len(s.listeners) == 0 {
		return errors.New("no address to listen on is configured")
	}
	return nil
}

func (s *Server) add(name string, inner net.Listener, server *http.Server) {
	l := listener{Listener: inner, name: name, server: server}
	if server.TLSConfig != nil {
		l.drainer = &drainer{}
		server.ConnState, server.TLSConfig.GetConfigForClient = l.drainer.track, l.drainer.readHello
	}
	s.listeners = append(s.listeners, l)
}

func (s *Server) newConnectionPool() *connlimit.Limiter {
	return connlimit.New(s.cfg.Limits.Connections, s.cfg.Limits.ConnectionsPerAddress)
}

func (s *Server) newMemoryPool() *ratelimit.Pool {
	return ratelimit.NewPool("memory for requests", s.cfg.Limits.Memory, s.cfg.Limits.MemoryPerAddress)
}

// The buffers of one HTTP/2 connection, in bytes. meteredRequestBody does not count them.
const (
	maxUnread = 64 << 10 // received and not read by a handler yet
	maxFrame  = 16 << 10 // the smallest limit that the protocol allows (RFC 9113, section 4.2)
)

func (s *Server) newHTTPServer(handler http.Handler, memory *ratelimit.Pool) *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	return &http.Server{
		Handler:                      s.limitRequests(handler, memory),
		ReadHeaderTimeout:            s.cfg.Limits.HeaderTimeout,
		IdleTimeout:                  s.cfg.Limits.IdleTimeout,
		MaxHeaderBytes:               s.cfg.Limits.HeaderBytes,
		DisableGeneralOptionsHandler: true,
		Protocols:                    &protocols,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams:          s.cfg.Limits.Streams,
			MaxReadFrameSize:              maxFrame,
			MaxReceiveBufferPerConnection: maxUnread,
			MaxReceiveBufferPerStream:     maxUnread,
			SendPingTimeout:               s.cfg.Limits.IdleTimeout / 2,
			WriteByteTimeout:              s.cfg.Limits.RequestTimeout,
		},
		ErrorLog: slog.NewLogLogger(s.cfg.Logger.Handler(), slog.LevelDebug),
	}
}

// Addresses returns the addresses of the TLS listeners, in the order of the configuration. For port 0 they have the port that the
// system chose.
func (s *Server) Addresses() []net.Addr {
	var addresses []net.Addr
	for _, l := range s.listeners {
		if l.name == "api" {
			addresses = append(addresses, l.Addr())
		}
	}
	return addresses
}

// Run serves requests until ctx ends or a listener fails. When ctx ends, /readyz answers 503, streams end, and other current requests
// have the shutdown timeout to complete. Run then returns nil.
func (s *Server) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, l := range s.listeners {
		group.Go(func() error {
			serve := l.server.Serve
			if l.server.TLSConfig != nil {
				serve = func(inner net.Listener) error { return l.server.ServeTLS(inner, "", "") }
			}
			if err := serve(l.Listener); s.stopping.Err() == nil {
				return fmt.Errorf("serve %s requests on %s: %w", l.name, l.Addr(), err)
			}
			return nil
		})
		group.Go(func() error {
			<-ctx.Done()
			s.shutdown(ctx, l)
			return nil
		})
	}
	return group.Wait()
}

// shutdown stops the server of one listener.
func (s *Server) shutdown(ctx context.Context, l listener) {
	s.stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.Limits.ShutdownTimeout)
	defer cancel()
	var warnings sync.WaitGroup
	defer warnings.Wait()
	if l.drainer != nil {
		_ = l.Close() // so that the warned clients turn to another node
		l.drainer.drain(&warnings, s.cfg.Limits.ShutdownTimeout/2)
	}
	if err := l.server.Shutdown(ctx); err != nil && !errors.Is(err, net.ErrClosed) {
		s.cfg.Logger.Warn("some requests did not complete before the shutdown timeout", "listener", l.name, "error", err)
		if err := l.server.Close(); err != nil {
			s.cfg.Logger.Warn("cannot close all connections", "error", err)
		}
	}
}

// Close closes the listeners of a server on which Run was not called.
func (s *Server) Close() error {
	s.stop()
	var errs []error
	for _, l := range s.listeners {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) && !errors.Is(err, os.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
