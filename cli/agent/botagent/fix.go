package botagent

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"warder/cli/agent/botproxy"
	"warder/cli/agent/host"
	"warder/cli/internal/failure"
)

// fixRoute is one value of --fix.
type fixRoute struct {
	botproxy.FIXRoute
	local, host string
	listener    net.Listener
}

// FIXRoutes are the values of --fix.
type FIXRoutes []*fixRoute

// ParseFIXRoutes parses the values of --fix.
func ParseFIXRoutes(values []string) (routes FIXRoutes, err error) {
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

func (routes FIXRoutes) tlsHosts() (hosts []string) {
	for _, r := range routes {
		if r.UsesTLS {
			hosts = append(hosts, r.host)
		}
	}
	return hosts
}

func (routes FIXRoutes) needToken() bool {
	return slices.ContainsFunc(routes, func(r *fixRoute) bool { return botproxy.NeedsToken(strings.TrimPrefix(r.local, "unix://")) })
}

// listen opens all listeners, or none.
func (routes FIXRoutes) listen(ctx context.Context, h *host.Host) (err error) {
	for i, r := range routes {
		if r.listener, err = h.ListenLocally(ctx, "--fix", r.local); err != nil {
			for _, earlier := range routes[:i] {
				_ = earlier.listener.Close() // the first error says more
			}
			return err
		}
	}
	for _, r := range routes {
		h.Notice("the agent takes FIX sessions for " + r.Address + " on " + r.listener.Addr().String())
	}
	return nil
}
