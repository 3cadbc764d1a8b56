// Package delivery gives secrets to programs, and keeps them up to date.
//
// A [Source] reads the secrets. For each [Target], [Source.Deliver] runs one machine of package rollout, which decides
// which versions the target gets, and when. The targets are in the packages child, files and kubesecret.
package delivery

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/host"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// Source has the latest values of a command's secrets. It is safe for concurrent use.
type Source struct {
	*host.Host
	*host.Cluster
	Store *client.SecretStore
	// KeepsUsers means that a file or a Secret has the values, and outlasts the command. Otherwise Close ends the database users.
	KeepsUsers atomic.Bool
	// LeavesValues means that something may use the values after the command, so that they still count in a rotation.
	LeavesValues atomic.Bool

	hasUnreportedFailure atomic.Bool

	mu      sync.Mutex // guards the fields below
	runners []chan struct{}
	end     error
}

// Config describes a [Source].
type Config struct {
	Host    *host.Host
	Cluster *host.Cluster
	// Refresh is the longest time between two checks for changes.
	Refresh time.Duration
	// MaxAge is how long a secret is used that the cluster does not confirm. With 0, that is through any outage.
	MaxAge time.Duration
	// Spread is the time over which replicas spread their reads and restarts.
	Spread time.Duration
	// NewStore reads the secrets at the start. It is [client.NewSecretStore], unless there is a local copy.
	NewStore func(context.Context, *client.Client, client.SecretStoreConfig) (*client.SecretStore, error)
}

// Open reads the secrets that an agent names in store, whose times come from config. The caller must close the source.
func Open(ctx context.Context, config Config, store client.SecretStoreConfig) (*Source, error) {
	store.Refresh, store.MaxAge, store.Spread = config.Refresh, config.MaxAge, cmp.Or(config.Spread, -1)
	store.OnError = func(err error) { config.Host.Notice(Describe(err)) }
	opened, err := config.NewStore(ctx, config.Cluster.Client, store)
	if err != nil {
		return nil, err
	}
	config.Host.HandleSignals()
	return &Source{Host: config.Host, Cluster: config.Cluster, Store: opened}, nil
}

// Run keeps the secrets up to date until ctx ends.
func (s *Source) Run(ctx context.Context) { s.Store.Run(ctx, s.Wake) }

// Wake begins a round for each target.
func (s *Source) Wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, rounds := range s.runners {
		wait.Wake(rounds)
	}
}

// Rounds returns a channel that delivers after each change, and at least once in each refresh.
func (s *Source) Rounds() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	rounds := make(chan struct{}, 1)
	s.runners = append(s.runners, rounds)
	return rounds
}

// Abandon withdraws all secrets and ends the targets, because nothing would notice a revocation any more.
func (s *Source) Abandon(why error) {
	defer s.Wake()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end = why
}

// WhyAbandoned returns the error of [Source.Abandon], or nil.
func (s *Source) WhyAbandoned() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// Latest returns the active versions of some secrets.
func (s *Source) Latest(names []string) Values {
	latest, end := Values{Versions: rollout.Values{}, Withdrawn: map[string]error{}}, s.WhyAbandoned()
	for _, name := range names {
		secret, err := s.Store.GetTagged(name)
		switch {
		case end != nil:
			latest.Withdrawn[name] = end
		case errors.Is(err, client.ErrSecretTooOld):
			latest.Withdrawn[name] = failure.Refusal("check the certificate and the connection to the cluster, or raise --max-age", "%w", err)
		case err != nil:
			latest.Withdrawn[name] = err
		default:
			latest.Versions[name] = secret
		}
	}
	return latest
}

// Close ends the database users that nobody needs any more, and closes the store. It does so even if ctx has ended.
func (s *Source) Close(ctx context.Context) {
	if !s.KeepsUsers.Load() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if err := s.Store.ReleaseDatabaseUsers(ctx); err != nil {
			s.Noticef("%s; the cluster ends the user when it expires, or at once if your identity is revoked", Describe(err))
		}
	}
	if s.LeavesValues.Load() || s.hasUnreportedFailure.Load() { // a failure must block, even unreported
		s.Store.Detach()
	} else {
		s.Store.Close()
	}
}

// Describe returns an error on one line, without the details of the request.
func Describe(err error) string {
	if remote, ok := errors.AsType[*client.Error](err); ok {
		return strings.Replace(err.Error(), remote.Error(), failure.Summary(remote), 1)
	}
	return err.Error()
}

// IsOutage tells a cluster that does not respond from one that refuses a request.
func IsOutage(err error) bool {
	return connect.CodeOf(err) != connect.CodeUnimplemented && (failure.IsTemporary(err) || errors.Is(err, context.DeadlineExceeded))
}

// WarnOfOnce says that --once leaves database users without renewals.
func (s *Source) WarnOfOnce(names []string) {
	if slices.ContainsFunc(names, client.IsDatabaseUser) {
		s.Notice("with --once, nothing renews the database user: it ends after its role's --ttl")
	}
}
