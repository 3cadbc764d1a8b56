package botproxy

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"time"

	"warder/internal/publicip"
	"warder/internal/sockets"
)

// serveConnect answers a request to the HTTPS proxy. The agent decrypts connections to brokers, because it must find the lease in each
// request. It tunnels all other connections, such as the bot's chat notifications, without decrypting them.
func (a *Agent) serveConnect(w http.ResponseWriter, r *http.Request) {
	if !isHostAndPort(r.Host) && !isIPAndPort(r.Host) {
		a.fail(w, http.StatusBadRequest, "invalid CONNECT target; write HOST:PORT")
		return
	}
	var server net.Conn
	if !a.isBrokerHost(hostOf(r.Host)) {
		var err error
		if server, err = a.dial(r.Context(), r.Host); err != nil {
			a.fail(w, http.StatusBadGateway, "cannot connect to "+r.Host+": "+err.Error())
			return
		}
		defer server.Close()
	}
	a.streams.Add(1)
	defer a.streams.Done()
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		a.fail(w, http.StatusBadRequest, "CONNECT needs HTTP/1.1")
		return
	}
	early, _ := buffered.Reader.Peek(buffered.Reader.Buffered()) // some clients do not wait for the answer
	client := &bufferedConn{Conn: conn, rest: io.MultiReader(bytes.NewReader(bytes.Clone(early)), conn), host: strings.ToLower(r.Host)}
	if _, err := io.WriteString(conn, "HTTP/1.1 200 Connection established\r\n\r\n"); err != nil {
		_ = client.Close()
		return
	}
	if server != nil {
		a.relay(client, server)
		return
	}
	a.accepted.add(tls.Server(client, a.tlsConfigFor(hostOf(r.Host))))
}

func isIPAndPort(address string) bool {
	_, err := netip.ParseAddrPort(address)
	return err == nil
}

// tlsConfigFor returns the TLS configuration for a connection to the host. The client must name the same host in the handshake.
func (a *Agent) tlsConfigFor(host string) *tls.Config {
	config := a.tls.Clone()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if !strings.EqualFold(hello.ServerName, host) {
			return nil, fmt.Errorf("the client connects to %s, but wants the certificate of %q", host, hello.ServerName)
		}
		return nil, nil // the configuration stays as it is
	}
	return config
}

// bufferedConn is a connection from which some bytes were already read.
type bufferedConn struct {
	net.Conn
	rest io.Reader
	host string // from CONNECT, with the port, in lower case; empty for other connections
}

// NetConn returns the wrapped connection, so that the server can check its socket for a disconnect.
func (c *bufferedConn) NetConn() net.Conn { return c.Conn }

func (c *bufferedConn) Read(p []byte) (int, error) { return c.rest.Read(p) }

type proxiedHostKey struct{}

// withProxiedHost stores the host of the client's CONNECT request in ctx, if conn is a TLS connection.
func withProxiedHost(ctx context.Context, conn net.Conn) context.Context {
	if encrypted, ok := conn.(*tls.Conn); ok {
		return context.WithValue(ctx, proxiedHostKey{}, encrypted.NetConn().(*bufferedConn).host)
	}
	return ctx
}

// proxiedTarget returns the target of a request that came through the HTTPS proxy or a redirected broker host name. Otherwise proxied is false.
func proxiedTarget(r *http.Request) (t brokerTarget, proxied bool, err error) {
	host, proxied := r.Context().Value(proxiedHostKey{}).(string)
	if !proxied {
		return brokerTarget{}, false, nil
	}
	if host == "" { // after a name redirect, only the request names the port
		host = strings.ToLower(r.Host)
	}
	if !strings.EqualFold(hostOf(r.Host), r.TLS.ServerName) || !strings.HasPrefix(r.RequestURI, "/") {
		return brokerTarget{}, true, errors.New("the request is for another host than the one named in the TLS handshake")
	}
	t, err = newTarget(strings.TrimSuffix(host, ":443") + r.RequestURI)
	return t, true, err
}

// handoffListener is a listener for connections that the agent has already accepted.
type handoffListener struct {
	address net.Addr
	conns   chan net.Conn
	closed  chan struct{}
	close   func()
}

func newHandoffListener(address net.Addr) *handoffListener {
	h := &handoffListener{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
	h.close = sync.OnceFunc(func() { close(h.closed) })
	return h
}

func (h *handoffListener) add(conn net.Conn) {
	select {
	case h.conns <- conn:
	case <-h.closed:
		_ = conn.Close() // the agent stops
	}
}

func (h *handoffListener) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.closed:
		return nil, net.ErrClosed
	}
}

func (h *handoffListener) Close() error   { h.close(); return nil }
func (h *handoffListener) Addr() net.Addr { return h.address }

// awaitStopOr waits until the agent stops, or done is closed.
func (a *Agent) awaitStopOr(done <-chan struct{}) {
	select {
	case <-a.accepted.closed:
	case <-done:
	}
}

// relay copies bytes in both directions until one side ends the connection or the agent stops.
func (a *Agent) relay(client, server net.Conn) {
	var directions sync.WaitGroup
	done := make(chan struct{})
	end := sync.OnceFunc(func() { close(done) })
	for from, to := range map[net.Conn]net.Conn{client: server, server: client} {
		directions.Go(func() {
			defer end()
			_, _ = io.Copy(to, from) // an error ends the connection, which both sides see
		})
	}
	a.awaitStopOr(done)
	_ = client.Close()
	_ = server.Close()
	directions.Wait()
}

// dial connects to a host:port that does not belong to a broker. It uses the proxy that Config.Proxy returns, if any.
func (a *Agent) dial(ctx context.Context, address string) (net.Conn, error) {
	dialer := a.config.Network.Dialer(net.Dialer{Timeout: headerTimeout})
	proxy, err := a.config.Proxy(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
	if err != nil {
		return nil, err
	}
	if proxy != nil {
		return dialThroughProxy(ctx, dialer, proxy, address)
	}
	if a.config.AnyUser {
		dialer.Settings.Control = publicip.DialControl // users in a container could otherwise reach private addresses through the agent
	}
	return dialer.DialContext(ctx, "tcp", address)
}

// dialThroughProxy connects through an HTTP proxy (RFC 9110, section 9.3.6).
func dialThroughProxy(ctx context.Context, dialer sockets.Dialer, proxy *url.URL, address string) (net.Conn, error) {
	if proxy.Scheme != "http" {
		return nil, fmt.Errorf("the agent connects only through proxies with the scheme http, not %s", proxy.Scheme)
	}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), "80")))
	if err != nil {
		return nil, err
	}
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if proxy.User != nil {
		password, _ := proxy.User.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(proxy.User.Username()+":"+password)))
	}
	_ = conn.SetDeadline(time.Now().Add(headerTimeout)) // an error shows in the next call
	reader := bufio.NewReader(conn)
	err = request.Write(conn)
	var response *http.Response
	if err == nil {
		response, err = http.ReadResponse(reader, request) //nolint:bodyclose // the body is the connection
	}
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("the proxy %s answered %s", proxy.Host, response.Status)
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	_ = conn.SetDeadline(time.Time{})
	return &bufferedConn{Conn: conn, rest: io.MultiReader(io.LimitReader(reader, int64(reader.Buffered())), conn)}, nil
}
