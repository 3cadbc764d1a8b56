// Package files is "warder agent secrets". It keeps secrets and tokens in files, tells their program to read them again, and
// runs the server of package vault.
package files

import (
	"context"
	"slices"
	"sync"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/localcopy"
	"warder/cli/agent/tokenfile"
	"warder/cli/agent/vault"
)

// Config says what the agent keeps.
type Config struct {
	Secrets delivery.Config
	// Copy is nil without a local copy.
	Copy *localcopy.File
	// Program names the replicas in the cluster.
	Program string

	Files  []File
	Tokens tokenfile.Files
	Permissions
	// Vault has no address if the agent does not serve Vault's API.
	Vault vault.Config

	// Reload is a shell's command or a URL. It may be empty.
	Reload string
	Probe  delivery.Probe
	// TakesTurns means that the files' readers restart after a change, so agents replace their files one after another.
	TakesTurns bool
	// Once makes the agent write the files and return.
	Once bool
	// IsEphemeral means that the files and their readers end when the agent is stopped.
	IsEphemeral bool
}

// Run keeps the files up to date until ctx ends.
func Run(ctx context.Context, config Config) error {
	if config.Copy != nil {
		config.Copy.AlsoResumes = config.Vault.Resume
	}
	source, err := delivery.Open(ctx, config.Secrets, client.SecretStoreConfig{
		Names: config.names(), Consumer: config.consumer(),
		CADirectory: func(name string) (string, error) { return DirectoryFor(config.Files, name) },
	})
	if err != nil {
		return err
	}
	defer source.Close(ctx)
	err = deliver(ctx, source, config)
	if err == nil && config.IsEphemeral && !config.Once { // after an error, the pod goes on
		source.KeepsUsers.Store(false)
		source.LeavesValues.Store(false)
	}
	return err
}

func (c Config) names() []string { return append(Credentials(c.Files), c.Vault.Secrets...) }

func (c Config) consumer() *client.ConsumerConfig {
	seesSwitch := c.Reload != "" || c.IsEphemeral
	consumer := &client.ConsumerConfig{
		Program: c.Program, Confirms: true,
		HandsOn: func(name string) bool {
			return !seesSwitch || slices.Contains(c.Vault.Secrets, name) || c.Vault.HasServed(name)
		},
		OnlyServes: func(name string) bool { return !slices.Contains(Credentials(c.Files), name) },
	}
	if seesSwitch {
		consumer.Destination = DestinationOf(c.Files)
	}
	return consumer
}

// deliver writes the tokens and begins to serve Vault's API as soon as the files are written.
func deliver(ctx context.Context, source *delivery.Source, config Config) error {
	ctx, stop := context.WithCancel(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer stop()
	serve, err := listenAsVault(ctx, source, config.Vault)
	if err != nil {
		return err
	}
	keeper, err := newKeeper(source, config, func() error {
		if err := writeTokens(ctx, source, config.Tokens); err != nil {
			return err
		}
		if config.Once {
			source.WarnOfOnce(config.names())
			return nil
		}
		beside.Go(func() {
			defer config.Tokens.Keep(ctx, source)()
			defer source.KeepUpToDate(ctx)()
			defer source.AnswerLockTests(ctx, config.Probe)()
			if err := serve(ctx); err != nil {
				source.Abandon(err)
			}
			<-ctx.Done()
		})
		return nil
	})
	if err != nil {
		return err
	}
	hasProbe := config.Probe.Target != ""
	observe, stopCopying := config.Copy.Keep(ctx, source, localcopy.Config{
		Program: config.Program, HasProbe: hasProbe, Refresh: config.Secrets.Refresh,
	})
	defer stopCopying()
	options := delivery.Options{
		IsMember: config.Reload != "" && !config.Once, HasProbe: hasProbe,
		Found: keeper.Found(), Limit: Limit(config.Probe), Observe: observe,
	}
	if config.TakesTurns {
		options.Spread = config.Secrets.Spread
	}
	return source.Deliver(ctx, options, keeper)
}

// listenAsVault opens the listener, and returns the function that serves it. Without an address, that function does nothing.
func listenAsVault(ctx context.Context, source *delivery.Source, config vault.Config) (serve func(context.Context) error, err error) {
	if config.Address == "" {
		return func(context.Context) error { return nil }, nil
	}
	agent, err := vault.Listen(ctx, source, config)
	if err != nil {
		return nil, err
	}
	return agent.Run, nil
}

func writeTokens(ctx context.Context, source *delivery.Source, tokens tokenfile.Files) error {
	if err := tokens.WriteAll(ctx, source); err != nil {
		return err
	}
	for _, f := range tokens {
		source.Noticef("wrote %s, whose token lasts until %s", f.Path, f.Expires.UTC().Format(time.RFC3339))
	}
	return nil
}
