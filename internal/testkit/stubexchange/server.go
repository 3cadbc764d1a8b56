package stubexchange

import (
	"bufio"
	"bytes"
	"compress/zlib"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"math/big"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// Key is an API key at an exchange. Not every exchange has a passphrase.
type Key struct {
	ID         string `json:"api_key"`
	Secret     string `json:"secret"`
	Passphrase string `json:"passphrase"`
}

// NewKey returns a random key that every exchange accepts. The secret is a base64-encoded Ed25519 key, because Coinbase needs Ed25519 and
// Kraken needs base64. The other exchanges treat it as plain text.
func NewKey() (Key, error) {
	_, secret, err := ed25519.GenerateKey(rand.Reader)
	return Key{ID: "real-" + rand.Text(), Secret: base64.StdEncoding.EncodeToString(secret), Passphrase: rand.Text()}, err
}

// Request is a request that the stub has received. For a WebSocket, Method is "WS" and Body is a message.
type Request struct {
	Method, Host, Path, Query string
	Header                    http.Header
	Body                      string
}

// RequestURI returns the path and the query.
func (r *Request) RequestURI() string {
	if r.Query == "" {
		return r.Path
	}
	return r.Path + "?" + r.Query
}

// Response is an HTTP response with a body in JSON. It has no body if Body is nil.
type Response struct {
	Status int
	Body   any
}

// Shorthands for the JSON objects and arrays in a response body.
type (
	object = map[string]any
	list   = []any
)

// exchange imitates one exchange.
type exchange struct {
	name  string // of its profile
	hosts []string
	// instruments are what the exchange lists. An exchange with instruments has an account in the engine, and serves its own prices.
	instruments []engine.Instrument
	// withdrawsFrom is the wallet that withdrawals leave. The default is that of the first instrument.
	withdrawsFrom string
	// environment returns the name of the environment that a request is for. It is nil if the exchange has only one.
	environment func(r *Request) string
	// serve answers a request. It verifies the signature of a private request with the key.
	serve   func(s *Server, key Key, r *Request) Response
	sockets socketAPI
}

// Server is a proxy that imitates the exchanges instead of forwarding requests to them. It is safe for concurrent use.
type Server struct {
	ca   *x509.Certificate
	sign *ecdsa.PrivateKey

	exchanges []exchange
	market    *engine.Market
	customer  atomic.Pointer[customer]
	isMoving  atomic.Bool // see MovePrices

	// Intercept, if set, sees each request before the exchange does. If it returns false, the exchange does not answer, and the
	// connection ends. Set it before the first request.
	Intercept func(*Request) bool
	// Answer, if set, can answer a request instead of the exchange. It returns nil if the exchange shall answer. Set it before the first request.
	Answer func(*Request) *Response
	// LoseAnswer, if set, sees each request after the exchange has executed it. If it returns true, the connection ends without the
	// answer. Set it before the first request.
	LoseAnswer func(*Request) bool
	// Executed, if set, is called for each order that an exchange executes, one at a time. Set it before the first request.
	Executed func(Order)

	// Header, if set, returns headers to add to the response to a request. With "Content-Encoding: deflate", the body is compressed. Set it
	// before the first request.
	Header func(*Request) http.Header

	// Weights, if set, charges the weights that exchanges publish, and refuses requests above their limits. Set it before the first request.
	Weights *Weights

	hyperliquidNonces sync.Map // the signers and nonces accepted so far
	logins            sync.Map // *Logins by exchange

	mu           sync.Mutex
	certificates map[string]*tls.Certificate // guarded by mu, like the fields below
	requests     []Request
	unknown      []Request
	sockets      map[*socket]bool
	environments map[string]string // by exchange; see SetEnvironment
	orders       []Order
	open         []Order
	addedKeys    []addedKey
	faults       []*activeFault
	lastOpen     int               // number of orders that were ever open
	prices       map[string]string // by symbol; see SetPrice

	krakenNonce    uint64          // the highest nonce accepted so far
	bitstampNonces map[string]bool // all nonces accepted so far
}

// New returns a server whose exchanges all accept the given API key.
func New(key Key) (*Server, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Stub exchanges"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return nil, err
	}
	ca, err := x509.ParseCertificate(der)
	s := &Server{
		ca: ca, sign: private, exchanges: append(exchanges(), iqOption(), pocketOption(), binomo()), market: engine.NewMarket(), sockets: map[*socket]bool{},
		certificates: map[string]*tls.Certificate{}, environments: map[string]string{}, prices: map[string]string{}, bitstampNonces: map[string]bool{},
	}
	s.exchanges = append(s.exchanges, fixOnlyExchanges()...)
	s.exchanges = append(s.exchanges, schwab(), tradeStation(), ig(), oanda())
	s.ReplaceKey(key)
	return s, err
}

// CA returns the certificate authority of all exchanges, in PEM.
func (s *Server) CA() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.ca.Raw})
}

// Requests returns everything that the exchanges have received.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// UnknownRequests returns the requests for endpoints that the stub does not imitate. "HEAD /", which keeps a connection open, is not among them.
func (s *Server) UnknownRequests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.unknown)
}

// ServeHTTP implements the proxy: it accepts CONNECT and terminates TLS itself.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	host, _, _ := strings.Cut(r.Host, ":")
	if r.Method != http.MethodConnect || s.exchangeForHost(host) == nil {
		http.Error(w, "no exchange has this name", http.StatusBadGateway)
		return
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "HTTP/1.1 200 Connection established\r\n\r\n"); err != nil {
		return
	}
	s.serveConnection(host, tls.Server(bufferedConn{conn, buffered.Reader}, s.TLSConfig(host)))
}

// serveConnection answers requests until the connection ends.
func (s *Server) serveConnection(host string, conn net.Conn) {
	reader := bufio.NewReader(conn)
	for {
		request, err := http.ReadRequest(reader)
		if err != nil {
			return // the client has closed the connection
		}
		if e := s.exchangeForHost(host); e.sockets.hosts[host] != "" && request.Header.Get("Upgrade") != "" {
			s.serveSocket(e, host, request, conn, reader)
			return
		}
		if e := s.exchangeForHost(host); isAlpacaEvents(e, request) {
			s.serveAlpacaEvents(e, host, request, conn, reader)
			return
		}
		response, ok := s.answer(host, request) //nolint:bodyclose // it is in memory
		if !ok || response.Write(conn) != nil {
			return
		}
	}
}

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// certificate returns a certificate for an exchange.
func (s *Server) certificate(host string) (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.certificates[host]; known != nil {
		return known, nil
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(int64(len(s.certificates) + 2)), DNSNames: []string{host}, NotBefore: s.ca.NotBefore, NotAfter: s.ca.NotAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, s.ca, s.sign.Public(), s.sign)
	if err != nil {
		return nil, err
	}
	s.certificates[host] = &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: s.sign}
	return s.certificates[host], nil
}

// RoundTrip implements [http.RoundTripper]. It answers a request without a network, for tests with virtual time.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		r.Body = http.NoBody
	}
	if s.exchangeForHost(r.URL.Host) == nil {
		return nil, errors.New("no exchange has the name " + r.URL.Host)
	}
	response, ok := s.answer(r.URL.Host, r)
	if !ok {
		return nil, io.ErrUnexpectedEOF
	}
	return response, nil
}

// answer lets the exchange answer a request. ok is false if the connection shall end without a response.
func (s *Server) answer(host string, request *http.Request) (response *http.Response, ok bool) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, false
	}
	got := Request{Method: request.Method, Host: host, Path: request.URL.EscapedPath(), Query: request.URL.RawQuery, Header: request.Header, Body: string(body)}
	s.record(got)
	if s.Intercept != nil && !s.Intercept(&got) {
		return nil, false
	}
	var answer Response
	fault, header := s.faultFor(&got), http.Header{}
	switch name := s.exchangeForHost(host).name; {
	case fault.Failure == Disconnected:
	case fault.Error != nil:
		if fault.Executes {
			s.serve(&got)
		}
		answer = fault.Error.Response
	case fault.Failure == Busy:
		answer = busyAnswer(name)
	case fault.Failure == RateLimited, !s.Weights.charge(s, &got, header):
		answer = rateLimitAnswer(name)
	default:
		answer = s.serve(&got)
	}
	time.Sleep(fault.Delay)
	if fault.Failure == Disconnected || fault.Failure == AnswerLost || s.LoseAnswer != nil && s.LoseAnswer(&got) {
		return nil, false
	}
	if s.Header != nil {
		maps.Copy(header, s.Header(&got))
	}
	if own, hasHeader := answer.Body.(withHeader); hasHeader {
		maps.Copy(header, own.header)
		answer.Body = own.body
	}
	var text []byte
	if answer.Body != nil {
		text = mustMarshalJSON(answer.Body)
	}
	header.Set("Content-Type", "application/json")
	if header.Get("Date") == "" {
		header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
	}
	if header.Get("Content-Encoding") == "deflate" {
		text = deflate(text)
	}
	return &http.Response{
		StatusCode: answer.Status, ProtoMajor: 1, ProtoMinor: 1, Header: header, Request: request,
		ContentLength: int64(len(text)), Body: io.NopCloser(bytes.NewReader(text)),
	}, true
}

func (s *Server) record(r Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, r)
}

// ownAnswer returns the answer of the hook, or nil.
func (s *Server) ownAnswer(r *Request) *Response {
	if s.Answer == nil {
		return nil
	}
	return s.Answer(r)
}

// serve returns the answer of the hook, or else of the exchange.
func (s *Server) serve(r *Request) Response {
	if own := s.ownAnswer(r); own != nil {
		return *own
	}
	e := s.exchangeForHost(r.Host)
	if len(e.instruments) == 0 {
		if answer, isPublic := s.serveMarketData(r); isPublic {
			return answer
		}
	}
	answer := e.serve(s, s.keyNamedIn(r.Header, s.keyFor(e, r)), r)
	isKeepAlive := r.Method == http.MethodHead && r.Path == "/"
	if _, isUnknown := answer.Body.(unknownRequest); isUnknown && !isKeepAlive {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unknown = append(s.unknown, *r)
	}
	return answer
}

// deflate compresses a text as RFC 9110 section 8.4.1.2 describes it.
func deflate(text []byte) []byte {
	var b bytes.Buffer
	w := zlib.NewWriter(&b)
	_, _ = w.Write(text) // a buffer returns no errors
	_ = w.Close()
	return b.Bytes()
}

func (s *Server) exchangeForHost(host string) *exchange {
	for i := range s.exchanges {
		if slices.Contains(s.exchanges[i].hosts, host) || s.exchanges[i].sockets.hosts[host] != "" {
			return &s.exchanges[i]
		}
	}
	return nil
}

// exchanges returns all exchanges that the stub imitates.
func exchanges() []exchange {
	return []exchange{
		binance(), okx(), kraken(), krakenFutures(), kucoin(), bybit(), gate(), bitget(), coinbase(), coinbaseExchange(), deribit(),
		bitstamp(), htx(), mexc(), bingx(), bitvavo(), cryptoCom(), alpaca(), hyperliquid(), deriv(),
	}
}

// unknownRequest is the body of notFound.
type unknownRequest object

// notFound is the response to a request that the stub does not know. Like some exchanges, it echoes the request.
func notFound(r *Request) Response {
	return Response{http.StatusNotFound, unknownRequest{"error": "not found", "path": r.Path, "query": r.Query, "header": r.Header, "body": r.Body}}
}
