package agent

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/botproxy"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// fixRoute is one value of --fix.
type fixRoute struct {
	botproxy.FIXRoute
	local, host string
	listener    net.Listener
}

type fixRoutes []*fixRoute

func addFIXFlag(cmd *cobra.Command, values *[]string) {
	cmd.Flags().StringArrayVar(values, "fix", nil,
		"`LISTEN=HOST:PORT` takes FIX sessions for an exchange's address on a loopback address; tls://LISTEN offers TLS (repeatable)")
}

func parseFIXRoutes(values []string) (routes fixRoutes, err error) {
	const hint = "write LISTEN=HOST:PORT, such as --fix 127.0.0.1:9001=fix.example.com:9000, and repeat the flag for each exchange"
	for _, value := range values {
		r := &fixRoute{}
		r.local, r.Address, _ = strings.Cut(value, "=")
		r.local, r.UsesTLS = strings.CutPrefix(r.local, "tls://")
		r.Address = strings.ToLower(r.Address)
		var port string
		r.host, port, _ = net.SplitHostPort(r.Address) // both are empty after an error
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 || r.local == "" || r.host == "" ||
			strings.Trim(r.host, "abcdefghijklmnopqrstuvwxyz0123456789.-") != "" {
			return nil, failure.New(hint, "--fix: %q does not name a local address and an exchange's host and port", value)
		}
		if r.UsesTLS && net.ParseIP(r.host) != nil {
			return nil, failure.New("name the exchange's host, or leave out tls://", "--fix: the agent's CA cannot certify the address %s", r.host)
		}
		routes = append(routes, r)
	}
	return routes, nil
}

func (routes fixRoutes) tlsHosts() (hosts []string) {
	for _, r := range routes {
		if r.UsesTLS {
			hosts = append(hosts, r.host)
		}
	}
	return hosts
}

func (routes fixRoutes) needToken() bool {
	return slices.ContainsFunc(routes, func(r *fixRoute) bool { return botproxy.NeedsToken(strings.TrimPrefix(r.local, "unix://")) })
}

// listen opens all listeners, or none.
func (routes fixRoutes) listen(ctx context.Context, sess *session.Session) (err error) {
	for i, r := range routes {
		if r.listener, err = sess.Host().ListenLocally(ctx, "--fix", r.local); err != nil {
			for _, earlier := range routes[:i] {
				_ = earlier.listener.Close() // the first error says more
			}
			return err
		}
	}
	for _, r := range routes {
		sess.Notice("the agent takes FIX sessions for " + r.Address + " on " + r.listener.Addr().String())
	}
	return nil
}
