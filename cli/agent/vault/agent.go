package vault

import (
	"cmp"
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"warder/api/client"
	"warder/cli/agent/botproxy"
	"warder/cli/agent/delivery"
)

// Engines says what a server mounts.
type Engines struct {
	// Namespaces are as in [Server.AddNamespace].
	Namespaces []string
	// KV and Transit have the engines by their mounts. The agent connects them to the cluster.
	KV      map[string]*KV
	Transit map[string]*Transit
	// PKI has the engines for certificates, by their mounts.
	PKI map[string]*PKI
	// Databases is as in [Server.MountDatabases].
	Databases map[string]string
}

// Config says what an [Agent] serves, and where.
type Config struct {
	// Address is a loopback address, or unix:///path.
	Address string
	// TokenFile has the token that programs must send. The agent creates it if it does not exist.
	TokenFile string
	Engines
	// Secrets are the credentials in KV and Databases that the source must read at its start.
	Secrets []string
	// MaxAge is how long a secret is served that the cluster does not confirm. With 0, that is through any outage.
	MaxAge time.Duration
}

// Agent serves Vault's API with the secrets of a source.
type Agent struct {
	config   Config
	source   *delivery.Source
	server   *Server
	listener net.Listener
}

// Listen mounts the engines and opens the listener, so that a mistake ends the command before it writes a file.
// The agent's own connections to the cluster last until ctx ends.
func Listen(ctx context.Context, source *delivery.Source, config Config) (*Agent, error) {
	token, err := readOrCreateToken(config.TokenFile)
	if err != nil {
		return nil, err
	}
	a := &Agent{config: config, source: source, server: NewServer(token)}
	if err := a.mountKV(); err != nil {
		return nil, err
	}
	if err := a.mountTransit(ctx); err != nil {
		return nil, err
	}
	if err := a.server.mountPKI(source.Client, config.PKI); err != nil {
		return nil, err
	}
	if err := a.server.MountDatabases(source.Client, source.Store.GetTagged, config.Databases); err != nil {
		return nil, err
	}
	if a.listener, err = source.ListenLocally(ctx, "--vault-listen", config.Address); err != nil {
		return nil, err
	}
	source.Noticef("Vault's API listens on %s; its token is in %s; it serves %s",
		a.listener.Addr(), config.TokenFile, strings.Join(a.server.Paths(), ", "))
	return a, nil
}

// Run serves requests until ctx ends. The source must be running.
func (a *Agent) Run(ctx context.Context) error {
	var checking sync.WaitGroup
	defer checking.Wait()
	checking.Go(func() { a.warnOfWrongNames(ctx) })
	return botproxy.ServeOwnUser(ctx, a.listener, a.server, a.source.Noticef)
}

func (a *Agent) mountKV() error {
	own := Direct{a.source.Client}
	a.server.handleCapabilities(own)
	for _, namespace := range a.config.Namespaces {
		a.server.AddNamespace(namespace)
	}
	for mount, engine := range a.config.KV {
		if a.source.Cluster.MustRequestTokens() { // a person's rights to write are too wide for every program that has the token
			engine.writer = &own
		}
		engine.Credentials, engine.MaxAge = kvCredentials{a.source.Store, a.source.Cluster}, cmp.Or(a.config.MaxAge, client.Forever)
		engine.imported.forgetMissing(engine.Credentials)
		if err := a.server.Mount(mount, engine); err != nil {
			return err
		}
	}
	return nil
}

func (a *Agent) mountTransit(ctx context.Context) error {
	if len(a.config.Transit) == 0 {
		return nil
	}
	keys, err := newTransitKeys(a.source.Cluster)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, keys.cluster.Close)
	for mount, engine := range a.config.Transit {
		engine.Cluster, engine.KeyService = keys, keys
		if err := a.server.Mount(mount, engine); err != nil {
			return err
		}
	}
	return nil
}
