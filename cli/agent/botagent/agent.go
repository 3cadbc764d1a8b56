// Package botagent is "warder agent" and "warder agent run". It opens the listeners of package botproxy, and can start the bot.
package botagent

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	"warder/cli/agent/botproxy"
	"warder/cli/agent/host"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
)

// Config describes a bot's agent.
type Config struct {
	Host   *host.Host
	Client *client.Client
	// Identity is the bot's SPIFFE ID.
	Identity string
	// BotFile is what "bot add" has written. It is zero without bot.json.
	BotFile settings.BotFile
	// KeepCertificate keeps the client's certificate valid until its context ends.
	KeepCertificate func(context.Context) error

	// Address is a loopback address, or unix:///path.
	Address string
	// PrefersPrinted makes the agent try the address in BotFile before Address.
	PrefersPrinted bool
	FIX            FIXRoutes
	// Dir has the agent's CA, and the leases that it renews.
	Dir string

	// LeaseTTL is how long a lease stays valid after its last use. HasLeaseTTL means that the user has chosen it.
	LeaseTTL    time.Duration
	HasLeaseTTL bool
	// Leases has the API keys of leases, by exchange, for requests that have no API key.
	Leases map[string]string

	// AnyUser and RequireToken are as in [botproxy.Config].
	AnyUser, RequireToken bool
	// AllowRealKeys passes on the requests that a bot signs with a real key.
	AllowRealKeys bool
}

// Run serves bots until ctx ends.
func Run(ctx context.Context, config Config) error {
	running, err := start(ctx, config, false)
	if err != nil {
		return err
	}
	config.Host.Notice("the agent listens on " + running.address + "; its CA certificate is " + running.proxy.CAFile())
	if running.proxy.Token() != "" {
		config.Host.Notice("bots must call http://" + running.address + "/TOKEN/…, with the token in " + running.proxy.TokenFile())
	}
	return running.wait()
}

// runningAgent is an agent that serves requests.
type runningAgent struct {
	proxy   *botproxy.Agent
	address string
	wait    func() error      // returns when the agent has stopped
	lease   map[string]string // the fields of the new lease, if one was wanted
}

// start starts an agent that runs until ctx ends.
func start(ctx context.Context, config Config, needsNewLease bool) (_ *runningAgent, err error) {
	var lease map[string]string
	if needsNewLease {
		if lease, err = createLease(ctx, config.Client, config.BotFile, config.LeaseTTL); err != nil {
			return nil, err
		}
		config.BotFile.LeaseKey = lease["api_key"]
	}
	proxy, err := botproxy.New(ctx, config.forProxy())
	if err != nil {
		return nil, err
	}
	listener, err := config.listen(ctx)
	if err != nil {
		return nil, err
	}
	if err := config.FIX.listen(ctx, config.Host); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, route := range config.FIX {
		group.Go(func() error { return proxy.ServeFIX(ctx, route.listener, route.FIXRoute) })
	}
	group.Go(func() error { return proxy.Serve(ctx, listener) })
	group.Go(func() error { return config.KeepCertificate(ctx) })
	config.Host.HandleSignals() // requests that are under way get their answers
	return &runningAgent{proxy: proxy, address: listener.Addr().String(), wait: group.Wait, lease: lease}, nil
}

func (c Config) forProxy() botproxy.Config {
	bot := c.BotFile
	if bot.ForModel && !c.HasLeaseTTL { // an MCP server runs only while somebody talks to its model
		c.LeaseTTL = 30 * output.Day
	}
	exchangeKeys := map[string]string{}
	if bot.LeaseKey != "" {
		exchangeKeys[bot.Exchange] = bot.LeaseKey
	}
	maps.Copy(exchangeKeys, c.Leases)
	return botproxy.Config{
		Client: c.Client, Identity: c.Identity, Dir: c.Dir, Credential: bot.Credential,
		LeaseTTL: c.LeaseTTL, KeptKey: bot.LeaseKey, ExchangeKeys: exchangeKeys, FIXHosts: c.FIX.tlsHosts(),
		AnyUser: c.AnyUser, RefuseRealKeys: bot.Bot != "" && !c.AllowRealKeys,
		RequireToken: c.RequireToken || botproxy.NeedsToken(strings.TrimPrefix(c.Address, "unix://")) || c.FIX.needToken(),
		SystemCAs:    c.Host.Getenv("SSL_CERT_FILE"), Proxy: http.ProxyFromEnvironment, Network: c.Host.Network, Log: c.Host.Noticef,
	}
}

// listen uses the printed address if that is preferred and free, and otherwise Address.
func (c Config) listen(ctx context.Context) (net.Listener, error) {
	if printed := c.BotFile.Agent; c.PrefersPrinted && printed != "" {
		listener, err := c.Host.ListenLocally(ctx, "--listen", printed)
		if err == nil {
			return listener, nil
		}
		c.Host.Noticef("the agent uses another port, so a bot must take its address from WARDER_AGENT or HTTPS_PROXY, "+
			"and not call %s (%v)", printed, err)
	}
	return c.Host.ListenLocally(ctx, "--listen", c.Address)
}
