package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"golang.org/x/oauth2"

	"warder/internal/sockets"
)

const callbackPath = "/callback"

// WithBrowser calls open with the provider's address, and returns the ID token when the browser has come back to the loopback port.
// Port 0 selects a free port. WithBrowser uses an authorization code with PKCE (RFC 7636).
func (f Flow) WithBrowser(ctx context.Context, port uint16, open func(address string)) (string, error) {
	ctx, config, err := f.configure(ctx)
	if err != nil {
		return "", err
	}
	listener, err := f.Network.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return "", fmt.Errorf("listen for the browser: %w", err)
	}
	config.RedirectURL = "http://" + listener.Addr().String() + callbackPath
	handler, verifier := callback{callbackPath, rand.Text(), make(chan url.Values, 1)}, oauth2.GenerateVerifier()
	defer handler.serve(listener)()
	open(config.AuthCodeURL(handler.state, append(f.options(), oauth2.S256ChallengeOption(verifier))...))
	select {
	case <-ctx.Done():
		return "", fmt.Errorf("wait for the browser: %w", ctx.Err())
	case response := <-handler.received:
		if response.Has("iss") && response.Get("iss") != f.Provider.GetUrl() { // RFC 9207, section 2.4
			return "", errors.New("the browser came back from another provider")
		}
		if response.Has("error") {
			return "", refusal(response.Get("error"), response.Get("error_description"))
		}
		return idToken(config.Exchange(ctx, response.Get("code"), oauth2.VerifierOption(verifier)))
	}
}

// callback receives the provider's response. Every web page can send requests to loopback, so a request without the right OAuth state parameter is ignored.
type callback struct {
	path, state string
	received    chan url.Values
}

// serve answers on the listener until stop is called.
func (c callback) serve(listener net.Listener) (stop func()) {
	server := &http.Server{Handler: c, ReadHeaderTimeout: 10 * time.Second}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // it returns when the server is closed
	return func() {
		_ = server.Close() // nothing is left to send
		serving.Wait()
	}
}

// Receive listens at an http URL on loopback until stop is called, and passes on the parameters with which a browser comes back.
func Receive(network sockets.Network, redirectURL, state string) (received <-chan url.Values, stop func(), err error) {
	address, err := url.Parse(redirectURL)
	if err != nil {
		return nil, nil, err
	}
	host := map[string]string{"127.0.0.1": "127.0.0.1", "localhost": "127.0.0.1", "::1": "::1"}[address.Hostname()]
	if address.Scheme != "http" || host == "" {
		return nil, nil, errors.New("this command receives only http on loopback")
	}
	listener, err := network.Listen("tcp", net.JoinHostPort(host, cmp.Or(address.Port(), "80")))
	if err != nil {
		return nil, nil, err
	}
	handler := callback{cmp.Or(address.Path, "/"), state, make(chan url.Values, 1)}
	return handler.received, handler.serve(listener), nil
}

func (c callback) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	response := r.URL.Query()
	if r.URL.Path != c.path || subtle.ConstantTimeCompare([]byte(response.Get("state")), []byte(c.state)) != 1 {
		http.NotFound(w, r)
		return
	}
	const page = "You can close this page. Your terminal shows the result.\n"
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(page)))
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, page)            // the sign-in does not depend on the page
	_ = http.NewResponseController(w).Flush() // before the server is closed
	select {
	case c.received <- response:
	default:
	}
}
