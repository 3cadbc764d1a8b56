// Package vaultendpoint is "warder agent vault": Vault's API on the network, for callers that each log in as a workload of their own.
//
//	Vault's client ── token ──► endpoint ── its own certificate, and that of the caller's session ──► node
//
// A login starts a session at the cluster, which only this endpoint's identity can use. The token is that session's certificate, sealed
// under a key that the cluster gives to each replica. So the endpoint stores nothing, and a node decides about each request.
// Package vault has the routes.
package vaultendpoint

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"log"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	"warder/cli/agent/host"
	"warder/cli/agent/vault"
	"warder/cli/internal/failure"
)

// Limits of the clients' connections.
const (
	headerTimeout   = 5 * time.Second
	readTimeout     = 10 * time.Second
	writeTimeout    = 30 * time.Second
	idleTimeout     = 5 * time.Minute // longer than clients keep an idle connection, so that none sends a write on a closing one
	maxHeader       = 32 << 10        // bytes
	shutdownTimeout = 20 * time.Second
)

// Config says what an endpoint serves, and where.
type Config struct {
	Host *host.Host
	// Cluster has the endpoint's own identity, which must be a workload.
	Cluster *host.Cluster
	// Address is the host and port for clients. Without a Certificate, it must be a loopback address.
	Address string
	// Certificate and Key are PEM files, which the endpoint reads again when they change.
	Certificate, Key string
	// RenewCertificate, if set, keeps those files valid until its context ends.
	RenewCertificate func(context.Context) error
	// Balancers are the networks whose connections begin with a header of the PROXY protocol.
	Balancers []netip.Prefix
	// MetricsAddress, if set, gets a listener without TLS for /metrics, /healthz and /readyz.
	MetricsAddress string
	// Drain is how long the endpoint goes on serving after it is told to stop, while its health checks already fail.
	Drain time.Duration
	// Logins has the auth mounts, by their paths below auth/.
	Logins  map[string]AuthMount
	Engines vault.Engines
}

// endpoint is a running endpoint.
type endpoint struct {
	Config
	auth        *authenticator
	routes      *vault.Server
	certificate *certificateFiles // nil without TLS
	metrics     *metrics
	isStopping  atomic.Bool
}

// Run serves clients until ctx ends. It then lets their requests finish.
func Run(ctx context.Context, config Config) error {
	config.Host.HandleSignals()
	e, err := newEndpoint(config)
	if err != nil {
		return err
	}
	defer e.auth.cluster.Close()
	if err := e.auth.refreshKey(ctx); err != nil && !failure.IsTemporary(err) {
		return failure.WithHint(err, client.ErrPermissionDenied,
			"run it as a workload: warder identity create workload:NAMESPACE/NAME --out DIR")
	}
	clients, monitoring, err := e.listen()
	if err != nil {
		return err
	}
	config.Host.Noticef("Vault's API listens on %s; clients log in at auth/%s; it serves %s",
		clients.Addr(), strings.Join(slices.Sorted(maps.Keys(config.Logins)), ", auth/"), strings.Join(e.routes.Paths(), ", "))
	config.Host.NotifyReady()

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return config.Cluster.Identity.StayAuthenticated(ctx) })
	group.Go(func() error { e.auth.keepKey(ctx); return nil })
	group.Go(func() error { return e.serve(ctx, clients, e) })
	if monitoring != nil {
		config.Host.Noticef("metrics and health checks are on %s", monitoring.Addr())
		group.Go(func() error { return e.serve(ctx, monitoring, e.monitoringHandler()) })
	}
	if e.certificate != nil {
		group.Go(func() error { e.certificate.follow(ctx, config.Host.Noticef); return nil })
	}
	if config.RenewCertificate != nil {
		group.Go(func() error { return config.RenewCertificate(ctx) })
	}
	return group.Wait()
}

func newEndpoint(config Config) (e *endpoint, err error) {
	e = &endpoint{Config: config}
	if config.Certificate != "" {
		if e.certificate, err = readCertificateFiles(config.Certificate, config.Key); err != nil {
			return nil, err
		}
	}
	e.metrics = newMetrics(e)
	if e.auth, err = newAuthenticator(config, e.metrics); err != nil {
		return nil, err
	}
	e.routes = vault.NewServerWith(e.auth)
	e.auth.handleTokens(e.routes)
	return e, vault.Direct{Client: e.auth.cluster.Client}.MountAll(e.routes, config.Engines)
}

// listen returns a nil listener for monitoring if that has no address.
func (e *endpoint) listen() (clients, monitoring net.Listener, err error) {
	if e.certificate == nil && !isLoopback(e.Address) {
		return nil, nil, failure.New("add --tls-cert and --tls-key, or --tls-context",
			"without TLS, the endpoint listens only on a loopback address, because tokens and secrets would cross the network in the clear")
	}
	inner, err := e.Host.Network.Listen("tcp", e.Address)
	if err != nil {
		return nil, nil, failure.New("give --listen a free address, such as :8200", "listen: %w", err)
	}
	clients = newClientListener(inner, e.Balancers)
	if e.certificate != nil {
		clients = tls.NewListener(clients, &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: e.certificate.get})
	}
	if e.MetricsAddress == "" {
		return clients, nil, nil
	}
	if monitoring, err = e.Host.Network.Listen("tcp", e.MetricsAddress); err != nil {
		return nil, nil, errors.Join(failure.New("give --metrics-listen a free address", "listen: %w", err), clients.Close())
	}
	return clients, newClientListener(monitoring, nil), nil
}

func isLoopback(address string) bool {
	name, _, _ := net.SplitHostPort(address) // empty after an error
	return name == "localhost" || net.ParseIP(name).IsLoopback()
}

// serve speaks only HTTP/1.1, so that the limit on a client's connections also bounds its waiting requests.
func (e *endpoint) serve(ctx context.Context, listener net.Listener, handler http.Handler) error {
	server := &http.Server{
		Handler: handler, ConnContext: withClientConn, MaxHeaderBytes: maxHeader,
		ReadHeaderTimeout: headerTimeout, ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout,
		ErrorLog: log.New(serverLog(e.Host.Noticef), "", 0),
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	e.isStopping.Store(true)
	time.Sleep(e.Drain)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if server.Shutdown(ctx) != nil {
		_ = server.Close() // the listener is closed already
	}
	if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// serverLog leaves out failed handshakes, because strangers and the checks of balancers cause them.
type serverLog func(format string, args ...any)

func (l serverLog) Write(line []byte) (int, error) {
	if !bytes.Contains(line, []byte("TLS handshake error")) {
		l("%s", bytes.TrimSpace(line))
	}
	return len(line), nil
}

// ServeHTTP implements http.Handler.
func (e *endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if e.isStopping.Load() {
		w.Header().Set("Connection", "close") // the next request reaches another replica
	}
	began, response := time.Now(), &statusRecorder{ResponseWriter: w}
	defer func() { e.metrics.observe(r, response.status, time.Since(began)) }()
	if r.URL.Path == "/v1/sys/health" {
		if err := e.checkReady(); err != nil {
			vault.WriteError(response, vault.Errorf(http.StatusServiceUnavailable, "%s", err))
			return
		}
	}
	e.routes.ServeHTTP(response, r)
}

// checkReady returns why a balancer should prefer another replica. Anybody can read the error.
func (e *endpoint) checkReady() error {
	switch {
	case e.isStopping.Load():
		return errors.New("the endpoint is stopping")
	case !e.auth.isConnected.Load():
		return errors.New("the endpoint cannot use the cluster; see its log")
	case e.certificate != nil && time.Now().After(e.certificate.notAfter()):
		return errors.New("the endpoint's TLS certificate has expired")
	}
	return nil
}
