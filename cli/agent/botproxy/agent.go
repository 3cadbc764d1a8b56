package botproxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/http1"
	"warder/internal/lazy"
	"warder/internal/sockets"
	"warder/internal/wait"
)

// Config configures an [Agent]. Every field is required unless its comment says otherwise.
type Config struct {
	// Client calls the cluster with the certificate that the leases were issued to.
	Client *client.Client
	// Identity is the SPIFFE ID in Client's certificate.
	Identity string
	// Dir is the directory for the agent's files. Agents with different identities cannot share it.
	Dir string
	// LeaseTTL is how long a lease stays valid after its last use.
	LeaseTTL time.Duration
	// KeptKey is the API key of a lease that the agent renews even if no bot uses it. It is optional.
	KeptKey string
	// ExchangeKeys are the API keys of the leases for requests that name none, by exchange. They are optional, and renewed like KeptKey.
	ExchangeKeys map[string]string
	// Credential is the one whose limits the agent shows before a bot has used a lease, as NAMESPACE/NAME. It is optional.
	Credential string
	// FIXHosts are the hosts for which the agent offers TLS to FIX engines. They are optional.
	FIXHosts []string
	// RefuseRealKeys makes the agent refuse signed requests without a lease. Otherwise it only reports them.
	RefuseRealKeys bool
	// AnyUser lets every user of this machine use the agent, and not only the user that runs it.
	AnyUser bool
	// RequireToken makes bots send the token in [Agent.TokenFile]. It must be set for an address that [NeedsToken].
	RequireToken bool
	// SystemCAs is the file with the system's CA certificates, which bots need for other hosts. Empty means the distribution's file.
	SystemCAs string
	// Proxy returns the proxy for a request that goes to the internet directly. It has the form of [http.ProxyFromEnvironment].
	Proxy func(*http.Request) (*url.URL, error)
	// Network is where the agent dials other hosts than nodes. It is optional.
	Network sockets.Network
	// Roots are the CA certificates for requests that go to a broker directly. Nil means the system's roots.
	Roots *x509.CertPool
	// Log writes a line to the log. The lines contain no secrets, signatures or queries.
	Log func(format string, args ...any)
}

// Limits of the bots' requests.
const (
	maxBody        = 8 << 20  // bytes; nodes accept bodies this large only for brokers that need it
	maxHeader      = 32 << 10 // bytes
	headerTimeout  = 10 * time.Second
	bodyTimeout    = 30 * time.Second
	idleTimeout    = 5 * time.Minute
	requestTimeout = 2 * time.Minute  // until the whole response has arrived; a node needs at most 30 s by default
	stopTimeout    = 40 * time.Second // longer than a node needs for a request
	checkInterval  = 5 * time.Second  // an order to a frozen node is lost; the checks also keep idle connections open
)

// Agent passes the requests of bots to brokers. Create one with [New], and call Serve once.
type Agent struct {
	config  Config
	started time.Time
	store   *store
	hosts   []string // of all brokers, sorted
	sockets []string // see warderv1.Broker.Websockets
	token   string   // empty if bots need none
	forms   unknownOutcomeResponses
	leases  *leaseRenewer
	issuer  *issuer
	tls     *tls.Config
	direct  *httputil.ReverseProxy // sends requests without a lease

	services  serviceHosts
	toService *httputil.ReverseProxy // sends the requests of a bot that has its own key for a service

	keyless     map[string]string // the leases for requests without an API key, by host and path
	keylessURLs keylessURLs
	signatures  signaturePlaces
	reporter    reporter

	accepted *handoffListener // passes all connections to the HTTP server, with or without TLS
	streams  sync.WaitGroup   // hijacked connections, which the HTTP server no longer tracks: tunnels and WebSockets

	mu    sync.Mutex
	nodes map[string]string // endpoint -> why it is not ready, or "" if it is; guarded by mu
}

// New opens the agent's directory and asks the cluster for the hosts of all brokers. If no node answers, it uses the saved host list.
func New(ctx context.Context, config Config) (*Agent, error) {
	s, err := openStore(config.Dir, config.Identity)
	if err != nil {
		return nil, err
	}
	a := &Agent{config: config, started: time.Now(), store: s, nodes: map[string]string{}, reporter: reporter{wake: make(chan struct{}, 1)}}
	if config.RequireToken {
		if a.token, err = s.readOrCreateToken(); err != nil {
			return nil, err
		}
	}
	reply, unreachable := config.Client.Leases.ListBrokers(ctx, &warderv1.ListBrokersRequest{})
	stored, err := s.update(func(content *persistedState) error {
		if unreachable == nil {
			reply.Brokers = append(reply.Brokers, reply.GetPinned()...)
			content.KeylessURLs = keylessURLsOf(reply.GetBrokers())
			content.Hosts, content.Sockets = brokerAddresses(reply.GetBrokers())
			content.Signatures, content.Services = signaturePlacesOf(reply.GetBrokers()), serviceHostsOf(reply.GetBrokers())
			content.UnknownForms = unknownOutcomeResponsesOf(reply.GetBrokers())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(stored.Hosts) == 0 {
		return nil, fmt.Errorf("get the exchanges' hosts from the cluster: %w", unreachable)
	}
	if unreachable != nil {
		config.Log("no node answers; the agent starts with its saved list of exchanges: %s", messageWithHint(unreachable))
	}
	a.hosts, a.sockets, a.forms = stored.Hosts, stored.Sockets, stored.UnknownForms
	a.keylessURLs, a.signatures, a.services = stored.KeylessURLs, stored.Signatures, stored.Services
	if a.issuer, err = s.newIssuer(slices.Concat(a.hosts, config.FIXHosts)); err != nil {
		return nil, fmt.Errorf("create a certificate for the HTTPS proxy: %w", err)
	}
	found, err := s.writeCABundle(config.SystemCAs)
	if err != nil {
		return nil, fmt.Errorf("cannot write the file with the CA certificates for bots: %w", err)
	}
	if !found {
		config.Log("this machine has no file with CA certificates; install the package ca-certificates or name a file in SSL_CERT_FILE, or bots with %s can open TLS connections to exchanges only", s.path(bundleFile))
	}
	a.tls = &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}, GetConfigForClient: a.requireBrokerSNI,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return a.issuer.certificate(hello.ServerName)
		},
	}
	a.leases = newLeaseRenewer(config.LeaseTTL, stored.Leases)
	a.leases.keep(findLease(config.KeptKey, nil, nil))
	if err := a.useExchangeLeases(stored.KeylessURLs); err != nil {
		return nil, err
	}
	a.leases.log, a.leases.renew = config.Log, a.renewLease
	a.leases.save = func(own []leaseRecord) error {
		_, err := s.update(func(content *persistedState) error {
			content.Leases = mergeLeaseRecords(content.Leases, own)
			return nil
		})
		return err
	}
	a.direct, a.toService = a.newDirectProxy(requestTimeout), a.newDirectProxy(0)
	return a, nil
}

func brokerAddresses(brokers []*warderv1.Broker) (hosts, sockets []string) {
	for _, broker := range brokers {
		for _, host := range broker.GetHosts() {
			hosts = append(hosts, strings.ToLower(host))
		}
		for _, address := range broker.GetWebsockets() {
			host, _, _ := strings.Cut(address, "/")
			hosts, sockets = append(hosts, host), append(sockets, address)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), sockets
}

func (a *Agent) isBrokerHost(host string) bool {
	_, found := slices.BinarySearch(a.hosts, host)
	return found
}

// tlsConfigForFIX returns the TLS configuration of a FIX listener for host. An engine that names another host of the agent gets that
// host's certificate.
func (a *Agent) tlsConfigForFIX(host string) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if name := strings.ToLower(hello.ServerName); a.isBrokerHost(name) || slices.Contains(a.config.FIXHosts, name) {
			return a.issuer.certificate(name)
		}
		return a.issuer.certificate(host)
	}}
}

func (a *Agent) renewLease(ctx context.Context, lease, renewal string, lifetime time.Duration) (*warderv1.RenewLeaseResponse, error) {
	return a.config.Client.Leases.RenewLease(ctx, &warderv1.RenewLeaseRequest{Lease: lease, Renewal: renewal, Ttl: durationpb.New(lifetime)})
}

// CAFile returns the path of the agent's CA certificate. Bots must trust it if the agent is their HTTPS proxy, or a broker's host name resolves to the agent.
func (a *Agent) CAFile() string { return a.store.path(authorityFile) }

// BundleFile returns the path of a file with the CA certificates of the agent and of the system, for programs that trust only one file.
func (a *Agent) BundleFile() string { return a.store.path(bundleFile) }

// Serve answers the requests of bots until ctx ends. It closes the listener.
func (a *Agent) Serve(ctx context.Context, listener net.Listener) error {
	proxy, err := a.config.Proxy(&http.Request{URL: &url.URL{Scheme: "https", Host: a.hosts[0]}})
	if err == nil && proxy != nil && proxy.Host == listener.Addr().String() {
		_ = listener.Close()
		return fmt.Errorf("HTTPS_PROXY names the agent itself (%s); set it only for the bot", proxy.Host)
	}
	if a.token == "" && NeedsToken(listener.Addr().String()) {
		_ = listener.Close()
		return fmt.Errorf("without a token, every user of this machine could use %s", listener.Addr())
	}
	a.accepted = newHandoffListener(listener.Addr())
	server := a.newHTTPServer()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var tasks sync.WaitGroup
	tasks.Go(func() { a.leases.run(ctx) })
	tasks.Go(func() { a.checkNodes(ctx) })
	tasks.Go(func() { a.keepReporting(ctx) })
	tasks.Go(func() { _ = server.Serve(a.accepted) }) // ends with the server
	tasks.Go(func() {
		<-ctx.Done()
		stopping, done := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer done()
		_ = server.Shutdown(stopping) // let requests in flight finish: they may be orders
		_ = server.Close()
	})
	err = server.Serve(dispatchingListener{
		Listener: newLimitedListener(listener, a.config.AnyUser || !ChecksUsers, a.config.Log),
		dispatch: func(conn net.Conn) { tasks.Go(func() { a.detectTLS(ctx, conn) }) },
	})
	cancel()
	tasks.Wait()
	a.streams.Wait()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

func (a *Agent) newHTTPServer() *http.Server {
	return &http.Server{
		Handler: a, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader, ErrorLog: a.httpLog(),
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return withProxiedHost(http1.ConnContext(ctx, conn), conn)
		},
	}
}

// httpLog returns a logger for net/http. Its messages are about connections, for example that a bot does not trust the agent's CA.
func (a *Agent) httpLog() *log.Logger {
	return log.New(logWriter(func(format string, args ...any) {
		line := fmt.Sprintf(format, args...)
		if rejectedHandshake().MatchString(line) {
			line += "; the bot seems to distrust the agent's CA, and must trust the current " + a.CAFile() +
				": name it in NODE_EXTRA_CA_CERTS for Node, replace any copy of it, and restart the bot"
		}
		a.config.Log("%s", line)
	}), "", 0)
}

// rejectedHandshake matches net/http's line about a client that rejects the server's certificate. OpenSSL does not encrypt its alert,
// which Go reports as a bad MAC. Node closes the connection without an alert.
var rejectedHandshake = lazy.Regexp(`TLS handshake error .*(bad certificate|unknown certificate|bad record MAC|EOF|connection reset)`)

type logWriter func(format string, args ...any)

func (w logWriter) Write(line []byte) (int, error) {
	w("%s", bytes.TrimSpace(line))
	return len(line), nil
}

// checkNodes polls the readiness of all nodes until ctx ends. This also keeps the connections to them open.
func (a *Agent) checkNodes(ctx context.Context) {
	for ctx.Err() == nil {
		var checks sync.WaitGroup
		for _, endpoint := range a.config.Client.Endpoints() {
			checks.Go(func() { a.checkNode(ctx, endpoint) })
		}
		_ = a.config.Client.CheckLeader(ctx) // after a failure, the next request asks the endpoints for the leader
		checks.Wait()
		_ = wait.Sleep(ctx, checkInterval) // the loop ends with ctx
	}
}

func (a *Agent) checkNode(ctx context.Context, endpoint string) {
	problem := ""
	if err := a.config.Client.CheckReady(ctx, endpoint); err != nil {
		problem = messageWithHint(err)
	}
	if ctx.Err() != nil {
		return
	}
	a.mu.Lock()
	before := a.nodes[endpoint]
	a.nodes[endpoint] = problem
	a.mu.Unlock()
	switch {
	case problem == "" && before != "":
		a.config.Log("node %s is ready again", endpoint)
	case problem != "" && before == "":
		a.config.Log("node %s is not ready: %s", endpoint, problem)
	}
}
