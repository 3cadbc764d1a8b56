package botproxy

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"warder/internal/durable"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

// NeedsToken reports whether only a token can keep other users away from an address, which is host:port or the path of a socket. That is so
// if the agent cannot check users, unless the socket is in a directory that only its owner can enter.
func NeedsToken(address string) bool {
	return !ChecksUsers && (runtime.GOOS == "windows" || !isInPrivateDirectory(address))
}

func isInPrivateDirectory(socket string) bool {
	dir, err := os.Stat(filepath.Dir(socket))
	return err == nil && filepath.IsAbs(socket) && dir.Mode().Perm()&0o077 == 0
}

var validToken = lazy.Regexp(`^[A-Z2-7]{26}$`)

// readOrCreateToken keeps the token across restarts, because it is in the bots' configuration.
func (s *store) readOrCreateToken() (token string, err error) {
	err = s.withLock(func() error {
		text, err := usertext.ReadFile(s.path(tokenFile))
		if errors.Is(err, fs.ErrNotExist) {
			token = rand.Text()
			return durable.WriteFile(s.path(tokenFile), []byte(token), 0o600)
		}
		if token = string(usertext.Trim(text)); err == nil && !validToken().MatchString(token) {
			return fmt.Errorf("%s does not contain a token of the agent; delete the file to get a new one", s.path(tokenFile))
		}
		return err
	})
	return token, err
}

// Token returns what bots must send, or "" if the agent demands no token.
func (a *Agent) Token() string { return a.token }

// TokenFile returns the path of the file with the token.
func (a *Agent) TokenFile() string { return a.store.path(tokenFile) }

// takeToken removes the token from a request, and reports whether the request may pass. The token is the first part of the path, or the
// password for the proxy. prefix is what takeToken has removed from the path.
func (a *Agent) takeToken(r *http.Request) (prefix string, ok bool) {
	if a.token == "" {
		return "", true
	}
	isToken := func(text string) bool { return subtle.ConstantTimeCompare([]byte(text), []byte(a.token)) == 1 }
	_, password, _ := (&http.Request{Header: http.Header{"Authorization": r.Header["Proxy-Authorization"]}}).BasicAuth()
	r.Header.Del("Proxy-Authorization")
	if strings.Contains(r.Referer(), a.token) {
		r.Header.Del("Referer")
	}
	if r.TLS != nil { // the CONNECT request had the token; after a redirect there was none
		host, _ := r.Context().Value(proxiedHostKey{}).(string)
		return "", host != ""
	}
	if first, rest, _ := strings.Cut(strings.TrimPrefix(r.RequestURI, "/"), "/"); isToken(first) {
		r.RequestURI = "/" + rest
		return "/" + first, true
	}
	return "", isToken(password)
}

func (a *Agent) refuseWithoutToken(w http.ResponseWriter, r *http.Request) {
	status := http.StatusForbidden
	if r.Method == http.MethodConnect {
		status = http.StatusProxyAuthRequired
		w.Header().Set("Proxy-Authenticate", `Basic realm="warder agent"`)
	}
	a.fail(w, status, "the token is missing or wrong; call http://ADDRESS/TOKEN/…, or use the proxy http://bot:TOKEN@ADDRESS; the agent names the token's file when it starts")
}
