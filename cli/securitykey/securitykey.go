// Package securitykey lets a command use a security key through the browser (WebAuthn).
//
// It serves one page on localhost, under a random path. The page passes a challenge to the key, and posts the key's response back.
// The browser never connects to the cluster, so it need not trust the cluster's CA.
package securitykey

import (
	"context"
	"crypto/rand"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"warder/api/challenge"
	"warder/internal/sockets"
)

//go:embed page
var files embed.FS

const (
	timeLimit   = 5 * time.Minute // nodes refuse older nonces
	maxResponse = 16 << 10        // bytes

	contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
)

// ErrTimeout means that nobody used the page in time.
var ErrTimeout = errors.New("no security key was used within five minutes")

// Request describes one use of a security key.
type Request struct {
	Title     string `json:"title"` // says what the person confirms
	Cluster   string `json:"cluster"`
	Challenge []byte `json:"challenge"`
	// NewAccount, if set, makes the key create a credential with this name. Otherwise the key signs with an existing credential.
	NewAccount string `json:"newAccount,omitempty"`
}

// Ask serves the page, and calls show with its URL. It passes the key's response to submit, and returns submit's error.
// The page shows whether submit succeeded.
func Ask(ctx context.Context, network sockets.Network, request Request, show func(url string), submit func(response []byte) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeLimit, ErrTimeout)
	defer cancel()
	listeners, port, err := ListenOnLocalhost(network, 0)
	if err != nil {
		return fmt.Errorf("serve the page for the security key: %w", err)
	}
	p := &page{request: request, host: net.JoinHostPort(challenge.RelyingParty, port), path: "/" + rand.Text() + "/", submit: submit, result: make(chan error, 1)}
	server := &http.Server{Handler: p.handler(), ReadHeaderTimeout: time.Minute}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer server.Close()
	for _, listener := range listeners {
		serving.Go(func() { _ = server.Serve(listener) }) // ends with Close
	}
	show("http://" + p.host + p.path)
	select {
	case err := <-p.result:
		return err
	case <-ctx.Done():
		if p.finished.Swap(true) { // submit is running
			return <-p.result
		}
		return context.Cause(ctx)
	}
}

// ListenOnLocalhost listens on the same port of 127.0.0.1 and ::1, or on a free one if wanted is 0. Browsers try both addresses.
// If one stayed free, another local user could listen there and receive the request.
func ListenOnLocalhost(network sockets.Network, wanted uint16) (listeners []net.Listener, port string, err error) {
	for range 10 {
		v4, err := network.Listen("tcp4", "127.0.0.1:"+strconv.Itoa(int(wanted)))
		if err != nil {
			return nil, "", err
		}
		port = strconv.Itoa(v4.Addr().(*net.TCPAddr).Port)
		v6, err := network.Listen("tcp6", "[::1]:"+port)
		if err == nil {
			return []net.Listener{v4, v6}, port, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) { // the machine has no IPv6
			return []net.Listener{v4}, port, nil
		}
		_ = v4.Close() // never used
	}
	return nil, "", syscall.EADDRINUSE
}

type page struct {
	request    Request
	host, path string
	submit     func(response []byte) error
	finished   atomic.Bool // no further response is accepted
	result     chan error
}

func (p *page) handler() http.Handler {
	mux := http.NewServeMux()
	for pattern, name := range map[string]string{"{$}": "page.html", "page.js": "page.js", "page.css": "page.css"} {
		mux.HandleFunc("GET "+p.path+pattern, func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, files, "page/"+name) })
	}
	mux.HandleFunc("GET "+p.path+"request", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p.request) // an error means that the browser has disconnected
	})
	mux.HandleFunc("POST "+p.path+"response", p.receive)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Referrer-Policy", "same-origin")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		// Checking Host prevents DNS rebinding. Checking Origin prevents posts from other pages.
		if r.Host != p.host || r.Method == http.MethodPost && r.Header.Get("Origin") != "http://"+p.host {
			http.Error(w, "Open the address that the terminal shows.", http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// receive submits the key's response.
func (p *page) receive(w http.ResponseWriter, r *http.Request) {
	response, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxResponse))
	if err != nil || p.finished.Swap(true) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	status := http.StatusOK
	if err = p.submit(response); err != nil {
		status = http.StatusUnprocessableEntity
	}
	w.Header().Set("Content-Length", "0")
	w.WriteHeader(status)
	_ = http.NewResponseController(w).Flush() // before Ask closes the connection
	p.result <- err
}
