package botproxy

import (
	"context"
	"errors"
	"log"
	"net"
	"net/http"
)

// ServeOwnUser serves programs of the agent's own user and of root, until ctx ends. Where the system does not say who connects, it serves
// every user, so the handler must demand a token.
func ServeOwnUser(ctx context.Context, listener net.Listener, handler http.Handler, logf func(format string, args ...any)) error {
	server := &http.Server{
		Handler: handler, ReadTimeout: headerTimeout, WriteTimeout: bodyTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
		ErrorLog: log.New(logWriter(logf), "", 0),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	limited := newLimitedListener(listener, !ChecksUsers, logf)
	limited.otherUserHint = "run the agent as the program's user"
	if err := server.Serve(limited); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// MayComeFromWebPage reports whether a request to a server without TLS has a sign of a browser, or asks for a proxy.
func MayComeFromWebPage(r *http.Request) bool {
	return fromBrowser(r) || r.Header.Get("Origin") != "" || r.URL.IsAbs()
}
