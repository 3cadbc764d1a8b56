package botproxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/http1"
)

// ServeHTTP implements http.Handler. It must be called without an http.ServeMux, which would change paths such as /https://HOST/PATH.
func (a *Agent) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	prefix, hasToken := a.takeToken(r)
	if r.Method == http.MethodConnect && r.TLS == nil && hasToken {
		a.serveConnect(w, r)
		return
	}
	// net/http reads the body of a refused request too. Every connection here supports deadlines.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout))
	if !hasToken {
		a.refuseWithoutToken(w, r)
		return
	}
	if fromBrowser(r) {
		a.fail(w, http.StatusForbidden, "the agent refuses requests that may come from web pages; bots must call 127.0.0.1 or localhost")
		return
	}
	wanted, proxied, err := proxiedTarget(r)
	if !proxied {
		switch r.RequestURI {
		case "/":
			a.serveStatus(w)
			return
		case "/limits":
			a.serveLimits(w, r)
			return
		}
		wanted, err = parseTarget(r.RequestURI)
	}
	switch {
	case err != nil:
		a.fail(w, http.StatusBadRequest, err.Error())
	case !a.isBrokerHost(wanted.host):
		a.fail(w, http.StatusForbidden, wanted.host+" belongs to no exchange that Warder knows; see warder exchange list, and restart the agent if the host is new in a stored profile")
	case a.isOwnCallToService(r, wanted):
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // the service decides how long an upload may take
		a.forwardDirectly(w, r, wanted, a.toService)
	default:
		a.serveBroker(w, r, wanted, prefix)
	}
}

// fromBrowser reports whether a web page sent the request. Any page that the user visits can send requests to local servers.
// A site can even point its own host name at 127.0.0.1 (DNS rebinding).
func fromBrowser(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site") // "none" if the user has entered the address
	host := hostOf(r.Host)
	ownName := host == "localhost" || net.ParseIP(strings.Trim(host, "[]")) != nil || strings.HasPrefix(r.RequestURI, "https://") || host == ""
	return site != "" && site != "none" || !ownName && r.TLS == nil
}

func (a *Agent) serveBroker(w http.ResponseWriter, r *http.Request, wanted brokerTarget, tokenPrefix string) {
	a.reporter.noteUse(1)
	defer a.reporter.noteUse(-1)
	if !isWebSocket(r) || !a.allowsLogins(wanted) {
		r.Header.Del("Origin") // ccxt sends a random one if the agent's address is its proxyUrl
	}
	const tooLong = "the body is longer than 8 MiB"
	if r.ContentLength > 2*maxBody { // a shorter body is read first, because a bot that still sends can miss the answer
		a.fail(w, http.StatusRequestEntityTooLarge, tooLong)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if _, isTooLong := errors.AsType[*http.MaxBytesError](err); isTooLong {
		a.fail(w, http.StatusRequestEntityTooLarge, tooLong)
		return
	}
	if err != nil {
		a.fail(w, http.StatusBadRequest, "the body is incomplete")
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // else net/http would cancel the request at the deadline
	lease := findLease(wanted.url, r.Header, body)
	if lease == "" && !isWebSocket(r) {
		lease = a.keylessLease(wanted.url)
	}
	switch {
	case lease == "" && a.refusesRealKey(wanted.host, wanted.url, r.Header, body):
		a.fail(w, http.StatusForbidden, realKeyRefusal)
	case isWebSocket(r) && (lease != "" || a.allowsLogins(wanted)):
		a.serveSocket(w, r, wanted, lease)
	case lease == "":
		r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
		a.forwardDirectly(w, r, wanted, a.direct)
	case r.Header.Get("Upgrade") != "":
		a.fail(w, http.StatusNotImplemented, "a request with a lease can be upgraded only to a WebSocket")
	case r.Method == http.MethodGet && a.allowsLogins(wanted):
		a.serveEvents(w, r, wanted, lease)
	default:
		request := client.BrokerRequest{Method: r.Method, URL: wanted.url, Header: r.Header, Body: body, Lease: lease, Renewal: a.leases.markUsed(lease)}
		if wanted.base {
			request.Base = "http://" + r.Host + tokenPrefix + "/x/"
		}
		a.forwardToNode(w, r, wanted, request)
	}
}

// forwardToNode sends a request that is signed with a lease to a node, and passes on the response.
func (a *Agent) forwardToNode(w http.ResponseWriter, r *http.Request, wanted brokerTarget, request client.BrokerRequest) {
	ctx, stopChecking := http1.WithDisconnectCheck(r.Context())
	defer stopChecking()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := a.config.Client.SendToBroker(ctx, request)
	if err != nil {
		a.config.Log("%s request to %s: %s", r.Method, wanted.host, messageWithHint(err))
		if errors.Is(err, client.ErrOutcomeUnknown) {
			a.failOutcomeUnknown(w, wanted.host,
				"the connection to Warder broke after the request was sent; the exchange may have executed it; check your orders before you send it again")
			return
		}
		a.failWithOutcome(w, http.StatusServiceUnavailable, gateway.Unsent, "nothing was sent to the exchange: "+messageWithHint(err))
		return
	}
	defer response.Body.Close()
	if outcome := gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)); outcome != gateway.Answered {
		a.config.Log("%s request to %s: %s with status %d (request %s)", r.Method, wanted.host, outcome, response.StatusCode, response.Header.Get(gateway.RequestHeader))
	} else {
		a.reporter.noteAnswer(time.Now())
	}
	maps.DeleteFunc(response.Header, func(name string, _ []string) bool { return http1.IsHopByHop(name) })
	w.Header()["Content-Type"] = nil // if the broker has sent none, net/http must not guess one
	maps.Copy(w.Header(), response.Header)
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(w, response.Body); err != nil {
		panic(http.ErrAbortHandler) // the bot must not mistake a truncated response for a complete one
	}
}

type targetContextKey struct{}

// forwardDirectly sends a request without a lease to its host. Such a request is public, or uses credentials that Warder does not manage.
func (a *Agent) forwardDirectly(w http.ResponseWriter, r *http.Request, wanted brokerTarget, proxy *httputil.ReverseProxy) {
	parsed, err := url.Parse(wanted.url)
	if err != nil {
		a.fail(w, http.StatusBadRequest, errTarget.Error())
		return
	}
	ctx, cancel := context.WithCancel(context.WithValue(r.Context(), targetContextKey{}, parsed))
	defer cancel()
	if r.Header.Get("Upgrade") != "" {
		a.streams.Add(1)
		defer a.streams.Done()
		go func() { // ends with the request
			a.awaitStopOr(ctx.Done())
			cancel()
		}()
	}
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

// newDirectProxy returns a proxy that waits for the beginning of an answer for some time, or with 0 as long as the bot does.
func (a *Agent) newDirectProxy(wait time.Duration) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL, r.Out.Host = r.In.Context().Value(targetContextKey{}).(*url.URL), ""
		},
		// The transport follows no redirects: the bot must see them.
		Transport: &http.Transport{
			TLSClientConfig: &tls.Config{RootCAs: a.config.Roots, MinVersion: tls.VersionTLS12, VerifyConnection: a.refuseSelfConnection},
			Proxy:           a.config.Proxy, ForceAttemptHTTP2: true, DisableCompression: true,
			DialContext:         a.config.Network.Dialer(net.Dialer{Timeout: headerTimeout}).DialContext,
			TLSHandshakeTimeout: headerTimeout, ResponseHeaderTimeout: wait,
			MaxIdleConnsPerHost: 16, IdleConnTimeout: idleTimeout,
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			outcome := gateway.Unknown
			if a.isSelfConnection(err) {
				outcome, err = gateway.Unsent, errLoop
			}
			a.config.Log("%s request without a lease to %s: %s", r.Method, r.URL.Host, err)
			a.failWithOutcome(w, http.StatusBadGateway, outcome, "no answer from "+r.URL.Host+": "+err.Error())
		},
		ErrorLog: a.httpLog(),
	}
}

// fail refuses a request with a JSON error that names the agent as its source.
func (a *Agent) fail(w http.ResponseWriter, status int, message string) {
	a.failWithOutcome(w, status, gateway.Refused, message)
}

func (a *Agent) failWithOutcome(w http.ResponseWriter, status int, outcome gateway.Outcome, message string) {
	w.Header().Set(gateway.OutcomeHeader, string(outcome))
	respondJSON(w, status, "", map[string]string{"error": "warder agent: " + message, "outcome": string(outcome)}) // on one line, as libraries print it
}

func respondJSON(w http.ResponseWriter, status int, indent string, value any) {
	var body bytes.Buffer
	encoder := json.NewEncoder(&body)
	encoder.SetIndent("", indent)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // cannot fail for the agent's own types
	respond(w, status, "application/json", body.Bytes())
}

// respond sends a response with a Content-Length, because some bots cannot read chunked responses.
func respond(w http.ResponseWriter, status int, contentType string, body []byte) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // an error means that the bot has closed the connection
}

// The status page. It has no secrets, because every program of the user can read it.
type (
	status struct {
		Identity string        `json:"identity"`
		Brokers  int           `json:"broker_hosts"`
		Nodes    []nodeStatus  `json:"nodes"`
		Leases   []leaseStatus `json:"leases"`
	}
	nodeStatus struct {
		Endpoint string `json:"endpoint"`
		Ready    bool   `json:"ready"`
		Problem  string `json:"problem,omitempty"`
	}
	leaseStatus struct {
		ID string `json:"id"`
		// ValidUntil is when the last renewal ends. The lease itself can be valid for longer.
		ValidUntil time.Time `json:"valid_until,omitzero"`
		LastUsed   time.Time `json:"last_used"`
		Problem    string    `json:"problem,omitempty"`
	}
)

func (a *Agent) serveStatus(w http.ResponseWriter) {
	s := status{Identity: a.config.Identity, Brokers: len(a.hosts), Nodes: []nodeStatus{}, Leases: a.leases.status()}
	a.mu.Lock()
	for _, endpoint := range slices.Sorted(maps.Keys(a.nodes)) {
		s.Nodes = append(s.Nodes, nodeStatus{endpoint, a.nodes[endpoint] == "", a.nodes[endpoint]})
	}
	a.mu.Unlock()
	respondJSON(w, http.StatusOK, "  ", s)
}
