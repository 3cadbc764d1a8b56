// Package console is "warder console": a web page that shows the cluster and its bots.
//
// The command serves the page on localhost, and calls the API with the operator's own identity. The browser never connects to a node.
// server.go decides who may use the page, and calls.go lists what the page may do. The folder page has its files, which need no build step.
package console

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/securitykey"
)

// NewCmd returns the command "console".
func NewCmd(sess *session.Session) *cobra.Command {
	var port uint16
	var noBrowser bool
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Edit secrets, watch and stop bots, approve requests and search the audit log in your browser",
		Long: `Serve the console on localhost, and open it in your browser. The command runs until you press Ctrl-C.

The console calls the cluster with your identity, so it can do only what your policies permit. It shows a secret's value only after a click.

The printed address works once, and admits one browser. Do not pass it to a program as an argument: other users of this machine can read arguments.`,
		Example: `  warder console

  # on a server, after: ssh -L 8460:localhost:8460 SERVER
  warder console --port 8460 --no-browser`,
		RunE: sess.Call(func(c *session.Client) error { return serve(c, port, noBrowser) }),
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "port on localhost (default: a free one)")
	cmd.Flags().BoolVar(&noBrowser, "no-browser", false, "only print the address")
	return command.Uses(session.CertificateFlags+" namespace", cmd)
}

func serve(first *session.Client, wantedPort uint16, noBrowser bool) error {
	ctx := first.Context()
	if first.Config.Certificate == nil {
		return failure.New("sign in with warder login, or choose a context file with --context", "the console needs a certificate, and the context has none")
	}
	first.HidesProgress = true
	nodes, err := newCluster(first)
	if err != nil {
		return err
	}
	defer nodes.close()
	if err := checkCluster(ctx, nodes.client()); err != nil {
		return err
	}
	listeners, port, err := securitykey.ListenOnLocalhost(first.Env.Network, wantedPort)
	if err != nil {
		return failure.New("choose another --port, or leave it out", "listen on localhost: %w", err)
	}
	s := newServer("localhost:"+port, calls(nodes))
	web := &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer web.Close()
	for _, listener := range listeners {
		serving.Go(func() { _ = web.Serve(listener) }) // ends with Close
	}
	if err := first.Show(map[string]string{"address": s.address()}, func(t *output.Table) { t.Row(s.address()) }); err != nil {
		return err
	}
	first.Logf("This address works once. Press Ctrl-C to end the console.")
	if !noBrowser {
		openBrowser(ctx, first.Session, s)
	}
	<-ctx.Done()
	return nil
}

// checkCluster returns an error unless a node answers and accepts the certificate. What the policies refuse, the page says.
func checkCluster(ctx context.Context, c *session.Client) error {
	_, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	if isPolicyRefusal(err) {
		return nil
	}
	return err
}

func isPolicyRefusal(err error) bool {
	switch client.Reason(err) {
	case warderv1.Reason_REASON_PERMISSION_DENIED, warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED, warderv1.Reason_REASON_APPROVAL_REQUIRED:
		return true
	}
	return false
}

// openBrowser opens the console's address through a private file, because other users can read the browser's arguments. It returns when
// the address is used or ctx ends.
func openBrowser(ctx context.Context, sess *session.Session, s *server) {
	dir, err := os.MkdirTemp("", "warder-console-")
	path := filepath.Join(dir, "open.html")
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }() // the address in it is useless by then
		err = os.WriteFile(path, fmt.Appendf(nil, `<!doctype html><meta http-equiv="refresh" content="0;url=%s">`, html.EscapeString(s.address())), 0o600)
	}
	if err != nil {
		sess.Noticef("open the address yourself, because the browser did not start: %v", err)
		return
	}
	file := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(path), "/")}
	sess.OpenBrowser(file.String(), false)
	select {
	case <-s.opened:
	case <-ctx.Done():
	}
}
