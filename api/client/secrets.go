package client

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

// SecretStoreConfig configures a [SecretStore]. Only Names is required.
type SecretStoreConfig struct {
	// Names are the credentials to read, each as namespace/name. For users of databases, see [IsDatabaseUser].
	Names []string
	// Refresh is the pause between two reads of each credential. Each read leaves an audit record. The default is 30 s.
	Refresh time.Duration
	// Spread keeps programs that start together from reading and renewing together. It is the most by which the store shortens its first
	// pause, and each pause after a failure, at random. The default is a minute. If it is negative, no pause is shortened.
	Spread time.Duration
	// MaxAge is how long a value is used while the cluster cannot confirm it. It must be longer than Refresh. The default is 24 h.
	MaxAge time.Duration
	// OnError, if set, is called from [SecretStore.Run] for each read that fails.
	OnError func(error)
	// AllowRefusals lets the store start without the credentials that the cluster refuses. Get returns their refusals.
	AllowRefusals bool
}

// Secret is one version of a credential.
type Secret struct {
	Version uint32
	// Fields are the values by their names. They are strings, so that no caller can change them for the others.
	Fields map[string]string
}

// Format prints no value, so that a secret cannot reach a log by mistake.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "[secret, version %d]", s.Version) }

// MarshalJSON encodes no value either, because structured logs use it. Encode Fields if you need them.
func (s Secret) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, `"%v"`, s), nil }

// ErrSecretTooOld means that the cluster has not confirmed a secret for longer than [SecretStoreConfig].MaxAge.
var ErrSecretTooOld = errors.New("the cluster has not confirmed the secret for too long")

// SecretStore returns the current values of credentials from memory. Call Get each time that you need a value, and keep no copy.
//
// While Run runs, the store sees a rotation or a revocation at its next read: after Refresh and the time of the requests. If the cluster
// refuses a read, the store drops the value at once. If the cluster does not answer, the store drops it after MaxAge. It keeps trying in
// both cases. It is safe for concurrent use.
type SecretStore struct {
	client *Client
	config SecretStoreConfig // mu guards its Names
	origin origin

	mu      sync.RWMutex
	entries map[string]secretEntry // guarded by mu
}

// Format prints no value.
func (s *SecretStore) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "[store of the secrets %v]", s.names())
}

func (s *SecretStore) names() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.config.Names
}

type secretEntry struct {
	secret      Secret // without fields if the cluster has refused it, or has never returned it
	confirmedAt time.Time
	err         error      // of the last read
	users       []heldUser // of a database; the last one is in secret
}

// NewSecretStore reads the credentials with [Client.ReadCredential], and fails unless it gets all of them.
func NewSecretStore(ctx context.Context, c *Client, config SecretStoreConfig) (*SecretStore, error) {
	config.Names = slices.Compact(slices.Sorted(slices.Values(config.Names)))
	config.Refresh, config.MaxAge = cmp.Or(config.Refresh, 30*time.Second), cmp.Or(config.MaxAge, 24*time.Hour)
	if config.Refresh < 0 || config.MaxAge <= config.Refresh {
		return nil, fmt.Errorf("a secret's maximum age of %s must be longer than the %s between two reads", config.MaxAge, config.Refresh)
	}
	s := &SecretStore{client: c, config: config, entries: map[string]secretEntry{}}
	failures := slices.DeleteFunc(s.refresh(ctx), func(err error) bool { return config.AllowRefusals && isRevocation(err) })
	if len(failures) > 0 {
		_ = s.ReleaseDatabaseUsers(ctx) // otherwise they expire
		s.Close()
		return nil, failures[0]
	}
	return s, nil
}

// Add reads a further credential, and keeps it up to date from then on. If that fails, the store stays as it was.
func (s *SecretStore) Add(ctx context.Context, name string) error {
	if slices.Contains(s.names(), name) {
		return nil
	}
	began := time.Now()
	entry, err := s.read(Linearizable(ctx), name, secretEntry{})
	if err != nil {
		return err
	}
	entry.confirmedAt = began
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.entries[name]; !isKnown {
		s.config.Names, s.entries[name] = append(slices.Clone(s.config.Names), name), entry
	}
	return nil
}

// read returns an entry with its current value. With an error, the entry keeps its old one.
func (s *SecretStore) read(ctx context.Context, name string, entry secretEntry) (secretEntry, error) {
	if IsDatabaseUser(name) {
		entry, err := s.keepDatabaseUser(ctx, name, entry)
		if err != nil && isRevocation(err) {
			err = fmt.Errorf("read %s: %w", name, err)
		} else if err != nil {
			err = fmt.Errorf("read %s%s: %w", name, entry.describeUser(), err)
		}
		return entry, err
	}
	secret, err := s.client.ReadCredential(ctx, name)
	if err != nil {
		return entry, fmt.Errorf("read credential %s: %w", name, err)
	}
	return secretEntry{secret: secret}, nil
}

// isWorkloadOrDevice reports whether the SPIFFE ID of the client's certificate, /ns/<namespace>/<kind>/<name>, has one of these kinds.
func (c *Client) isWorkloadOrDevice(ctx context.Context) bool {
	if c.config.Certificate == nil {
		return false
	}
	pair, err := c.config.Certificate(ctx)
	if err != nil || pair == nil || len(pair.Certificate) == 0 {
		return false // the first request reports the error
	}
	leaf, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil || len(leaf.URIs) != 1 {
		return false
	}
	parts := strings.Split(leaf.URIs[0].Path, "/")
	return len(parts) == 5 && (parts[3] == "workload" || parts[3] == "device")
}

// Get returns a credential's active version. The error is the cluster's refusal, or wraps [ErrSecretTooOld].
func (s *SecretStore) Get(name string) (Secret, error) {
	s.mu.RLock()
	entry, isKnown := s.entries[name]
	s.mu.RUnlock()
	switch {
	case !isKnown:
		return Secret{}, fmt.Errorf("credential %q is not among the store's names", name)
	case entry.secret.Fields == nil:
		return Secret{}, entry.err
	case max(time.Since(entry.confirmedAt), time.Since(entry.confirmedAt.Round(0))) > s.config.MaxAge: // the monotonic clock stops during a suspend
		return Secret{}, fmt.Errorf("credential %s: %w: the limit is %s", name, ErrSecretTooOld, s.config.MaxAge)
	}
	return Secret{entry.secret.Version, maps.Clone(entry.secret.Fields)}, nil
}

// UsableFor returns how long a program may go on using an earlier version: until a credential's grace period or a database user ends.
// It is 0 if that version is destroyed, has ended, or has a former address. If the cluster does not say, it is MaxAge.
func (s *SecretStore) UsableFor(ctx context.Context, name string, version uint32) time.Duration {
	if IsDatabaseUser(name) {
		s.mu.RLock()
		defer s.mu.RUnlock()
		for _, user := range s.entries[name].users {
			if user.version == version && !user.hasEnded() {
				return time.Until(user.expires)
			}
		}
		return 0
	}
	response, err := s.client.reveal(Linearizable(ctx), name, &warderv1.RevealCredentialRequest{Version: version})
	switch {
	case err != nil && isRevocation(err):
		return 0
	case response.GetEndsIn() == nil:
		return s.config.MaxAge
	}
	return response.GetEndsIn().AsDuration()
}

// Close tells later stores of this program that they replace this one, as the end of the process does. Its database users stay, unless
// their identity needs the room.
func (s *SecretStore) Close() { s.origin.close() }

// Run reads the credentials again and again, until ctx ends. It calls refreshed after each round, and when a value becomes too old.
// refreshed may be nil.
func (s *SecretStore) Run(ctx context.Context, refreshed func()) {
	rounds := make(chan []error, 1)
	go func() { // a cluster that does not answer makes a round long, which must not delay an expiry
		defer close(rounds)
		for isInStep := true; ; { // with other programs, because all have started or have waited for the cluster
			pause := s.pause()
			if spread := min(cmp.Or(s.config.Spread, time.Minute), pause); isInStep && spread > 0 {
				pause -= rand.N(spread)
			}
			if wait.Sleep(ctx, pause) != nil {
				return
			}
			failures := s.refresh(ctx)
			isInStep = len(failures) > 0
			select {
			case waiting := <-rounds: // refreshed is slow, which must not delay the renewal of a database user
				failures = append(waiting, failures...)
			default:
			}
			rounds <- failures
		}
	}()
	for {
		var failures []error
		isRunning := true
		select {
		case failures, isRunning = <-rounds:
		case <-time.After(s.untilNextExpiry()):
		}
		if !isRunning {
			return
		}
		if ctx.Err() != nil {
			continue
		}
		if s.config.OnError != nil {
			for _, err := range failures {
				s.config.OnError(err)
			}
		}
		if refreshed != nil {
			refreshed()
		}
	}
}

// untilNextExpiry returns the time after which the next value is too old.
func (s *SecretStore) untilNextExpiry() time.Duration {
	s.mu.RLock()
	defer s.mu.RUnlock()
	next := s.config.MaxAge
	for _, entry := range s.entries {
		if left := s.config.MaxAge - time.Since(entry.confirmedAt); left >= 0 {
			next = min(next, left)
		}
	}
	return next + time.Millisecond
}

// refresh reads each credential once, and returns the errors in the order of the names.
func (s *SecretStore) refresh(ctx context.Context) []error {
	const concurrentReads = 16
	names := s.names()
	failures := make([]error, len(names))
	var readers errgroup.Group
	readers.SetLimit(concurrentReads)
	for i, name := range names {
		readers.Go(func() error { failures[i] = s.refreshOne(ctx, name); return nil })
	}
	_ = readers.Wait() // the errors are in failures
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil })
}

// refreshOne reads linearizably, because a follower could return a value that the store has already replaced or dropped. Only the first
// read falls back to a follower, so that a program can start during an election.
func (s *SecretStore) refreshOne(ctx context.Context, name string) error {
	s.mu.RLock()
	entry, isKnown := s.entries[name]
	s.mu.RUnlock()
	began := time.Now()
	entry, err := s.read(Linearizable(ctx), name, entry)
	if !isKnown && errors.Is(err, ErrNoLeader) {
		entry, err = s.read(ctx, name, entry)
	}
	if entry.err = err; err == nil {
		entry.confirmedAt = began
	} else if isRevocation(err) {
		entry = secretEntry{secret: Secret{Version: entry.secret.Version}, err: err}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries[name] = entry
	return entry.err
}

// isRevocation reports whether the cluster has said that the caller may not have a credential, or that it is gone.
func isRevocation(err error) bool {
	why := Reason(err)
	switch why {
	case warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_INTERNAL, warderv1.Reason_REASON_CANCELED,
		warderv1.Reason_REASON_METHOD_UNKNOWN, warderv1.Reason_REASON_TOO_LARGE, // may come from a proxy
		warderv1.Reason_REASON_LIMIT_REACHED, warderv1.Reason_REASON_CONFLICT, // no new database user at the moment
		warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_TOKEN_EXPIRED, // after a renewal or a pause between the two requests
		warderv1.Reason_REASON_CERTIFICATE_EXPIRED, warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID:
		return false
	}
	return reason.Lookup(why).Retry == reason.Never
}

// ReadCredential returns the active version of the credential namespace/name. For a workload or a device without [Config].Token, it
// requests a new token each time. So a refusal is never about an old token.
func (c *Client) ReadCredential(ctx context.Context, fullName string) (Secret, error) {
	return c.ReadCredentialAt(ctx, fullName, "")
}

// ReadCredentialAt is like [Client.ReadCredential]. Unless vaultPath is empty, a credential with another path in Vault gives [ErrNotFound].
func (c *Client) ReadCredentialAt(ctx context.Context, fullName, vaultPath string) (Secret, error) {
	response, err := c.reveal(ctx, fullName, &warderv1.RevealCredentialRequest{VaultPath: vaultPath})
	if err != nil {
		return Secret{}, err
	}
	secret := Secret{response.GetVersion(), map[string]string{}}
	for _, field := range response.GetFields() {
		secret.Fields[field.GetName()] = string(field.GetValue())
	}
	return secret, nil
}

func (c *Client) reveal(ctx context.Context, fullName string, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	ctx, namespace, name, err := c.withOwnToken(ctx, "credential.reveal", "credential", fullName)
	if err != nil {
		return nil, err
	}
	request.Namespace, request.Name = namespace, name
	return c.Credentials.RevealCredential(ctx, request)
}

// withOwnToken splits a resource's full name. If the caller needs a token and has none, the context gets a new one for the action.
func (c *Client) withOwnToken(ctx context.Context, action, resourceType, fullName string) (_ context.Context, namespace, name string, err error) {
	namespace, name, _ = strings.Cut(fullName, "/")
	if c.config.Token != nil || !c.isWorkloadOrDevice(ctx) {
		return ctx, namespace, name, nil
	}
	issued, err := c.Tokens.IssueToken(ctx, &warderv1.IssueTokenRequest{Ttl: durationpb.New(time.Minute), Grants: []*warderv1.Grant{{
		Actions: []string{action}, Resource: &warderv1.Resource{Type: resourceType, Namespace: namespace, Name: name},
	}}})
	return context.WithValue(ctx, tokenKey{}, issued.GetToken()), namespace, name, err
}
