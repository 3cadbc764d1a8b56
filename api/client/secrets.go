package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

// SecretStoreConfig configures a [SecretStore]. Only Names is required.
type SecretStoreConfig struct {
	// Names are the credentials to read, each as namespace/name. For users of databases, see [IsDatabaseUser].
	Names []string
	// Refresh is the longest pause between two confirmations of each credential. The store reads it that often if it cannot wait for
	// changes, and each read leaves an audit record. The default is 30 s.
	Refresh time.Duration
	// Spread keeps programs that start together from reading and renewing together. It is the most by which the store shortens its first
	// pause, and each pause after a failure, at random. The default is a minute. If it is negative, no pause is shortened.
	Spread time.Duration
	// MaxAge is how long a value is used while the cluster cannot confirm it. It must be longer than Refresh.
	// By default, an outage takes no value away. But if the cluster serves and the store cannot authenticate, it drops its values after
	// a day. With [Forever], it keeps them even then, and never expires as a consumer.
	MaxAge time.Duration
	// OnError, if set, is called from [SecretStore.Run] for each read that fails.
	OnError func(error)
	// AllowRefusals lets the store start without the credentials that the cluster refuses. Get returns their refusals.
	AllowRefusals bool
	// Consumer says how the store reports which versions its program uses. It may be nil.
	Consumer *ConsumerConfig
	// CADirectory, if set, returns the absolute path at which the store writes the CA certificate for a database user, or "" for no file.
	// The default is a temporary directory, which Close removes.
	CADirectory func(name string) (string, error)
}

func (c SecretStoreConfig) ageLimit() time.Duration { return cmp.Or(c.MaxAge, Forever) }

// Forever is the [SecretStoreConfig].MaxAge without a limit.
const Forever = 100 * 365 * 24 * time.Hour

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

// ErrSecretTooOld means that the cluster has not confirmed a secret for too long: see [SecretStoreConfig].MaxAge.
var ErrSecretTooOld = errors.New("the cluster has not confirmed the secret for too long")

// SecretStore returns the current values of credentials from memory. Call Get each time that you need a value, and keep no copy.
//
// While Run runs, the store waits at a node, and learns of a rotation or a revocation at once. If the cluster refuses a read, the store
// drops the value. If the cluster does not answer, the store keeps it, up to any MaxAge. It keeps trying in both cases.
//
// The store reports its versions, for "warder rotation wait". Close it when the program ends. It is safe for concurrent use.
type SecretStore struct {
	client *Client
	config SecretStoreConfig // mu guards its Names
	origin origin
	usage  *usage
	prober atomic.Pointer[prober] // nil without RunProbes

	lockout   lockout
	temporary temporaryDirectory

	mu      sync.RWMutex
	entries map[string]secretEntry // guarded by mu
	endWait context.CancelFunc     // ends the waiting request, or is nil; guarded by mu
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
	secret      Secret    // without fields if the cluster has refused it, or has never returned it
	tag         []byte    // with which a node can confirm the secret, or nil
	storedAt    time.Time // of the version, if the node has said so
	confirmedAt time.Time
	err         error      // of the last read
	users       []heldUser // of a database; the last one is in secret
}

// NewSecretStore reads the credentials with [Client.ReadCredential], and fails unless it gets all of them.
func NewSecretStore(ctx context.Context, c *Client, config SecretStoreConfig) (*SecretStore, error) {
	s, err := newEmptyStore(c, config)
	if err != nil {
		return nil, err
	}
	isAllowed := func(err error) bool { return config.AllowRefusals && isRevocation(err) }
	failures := slices.DeleteFunc(s.refresh(ctx, s.config.Names), isAllowed)
	if len(failures) > 0 {
		_ = s.ReleaseDatabaseUsers(ctx) // otherwise they expire
		s.Close()
		return nil, gravest(failures)
	}
	return s, nil
}

func newEmptyStore(c *Client, config SecretStoreConfig) (*SecretStore, error) {
	config.Names = slices.Compact(slices.Sorted(slices.Values(config.Names)))
	config.Refresh = cmp.Or(config.Refresh, 30*time.Second)
	if config.Refresh < 0 || config.ageLimit() <= config.Refresh {
		return nil, fmt.Errorf("a secret's maximum age of %s must be longer than the %s between two reads", config.MaxAge, config.Refresh)
	}
	if c.transport != nil && !slices.ContainsFunc(config.Names, IsDatabaseUser) { // a renewal cannot wait long for a broken connection
		c.transport.hasStore.Store(true)
	}
	s := &SecretStore{client: c, config: config, usage: newUsage(c, config), entries: map[string]secretEntry{}}
	return s, nil
}

// Add reads a further credential, and keeps it up to date from then on. If that fails, the store stays as it was.
func (s *SecretStore) Add(ctx context.Context, name string) error {
	if slices.Contains(s.names(), name) {
		return nil
	}
	began := time.Now()
	ctx, endRead := s.usage.beginRead(ctx, name)
	entry, err := s.read(Linearizable(ctx), name, secretEntry{}, nil)
	defer wait.Wake(s.usage.changed)
	defer endRead(entry.tag)
	if err != nil {
		return err
	}
	entry.confirmedAt = began
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.entries[name]; !isKnown {
		s.config.Names, s.entries[name] = append(slices.Clone(s.config.Names), name), entry
	}
	if s.endWait != nil {
		s.endWait() // the next request includes the name
	}
	return nil
}

// Get returns a credential's active version. The error is the cluster's refusal, or wraps [ErrSecretTooOld].
func (s *SecretStore) Get(name string) (Secret, error) {
	tagged, err := s.GetTagged(name)
	return tagged.Secret, err
}

// TaggedSecret is a secret with the tag that stands for its version in [SecretStore.ReportTrial]. The tag may be nil.
type TaggedSecret struct {
	Secret
	Tag []byte
	// StoredAt is when the version was stored. It is known only if there is a tag.
	StoredAt time.Time
}

// GetTagged is like Get, and also returns the tag.
func (s *SecretStore) GetTagged(name string) (TaggedSecret, error) {
	s.mu.RLock()
	entry, isKnown := s.entries[name]
	s.mu.RUnlock()
	switch {
	case !isKnown:
		return TaggedSecret{}, fmt.Errorf("credential %q is not among the store's names", name)
	case entry.secret.Fields == nil:
		return TaggedSecret{}, entry.err
	// The monotonic clock stops during a suspend.
	case max(time.Since(entry.confirmedAt), time.Since(entry.confirmedAt.Round(0))) > s.config.ageLimit():
		return TaggedSecret{}, fmt.Errorf("credential %s: %w: the limit is %s", name, ErrSecretTooOld, s.config.MaxAge)
	case s.lockout.isTooLong(entry.confirmedAt):
		return TaggedSecret{}, fmt.Errorf("credential %s: %w: this client could not authenticate for a day", name, ErrSecretTooOld)
	}
	return TaggedSecret{Secret{entry.secret.Version, maps.Clone(entry.secret.Fields)}, slices.Clone(entry.tag), entry.storedAt}, nil
}

// UsableFor returns how long a program may go on using an earlier version: until a credential's grace period or a database user ends.
// It is 0 if that version is destroyed, has ended, or has a former address. If the cluster does not say, it is MaxAge, or [Forever].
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
	ctx = withHeader(ctx, consumerHeader, s.usage.id+"/0") // the store discards the value
	response, err := s.client.reveal(Linearizable(ctx), name, &warderv1.RevealCredentialRequest{Version: version}, nil)
	switch {
	case err != nil && isRevocation(err):
		return 0
	case response.GetEndsIn() == nil:
		return s.config.ageLimit()
	}
	return response.GetEndsIn().AsDuration()
}

// Close tells the cluster that the program no longer uses its values, and waits at most two seconds for that. It also tells later stores
// of this program that they replace this one, as the end of the process does. Its database users stay, unless their identity needs
// the room.
func (s *SecretStore) Close() {
	s.usage.end(false)
	s.temporary.remove()
	s.origin.close()
}

// Detach is like Close, for a program whose values outlast it, for example in files. They count as used until an operator says otherwise.
func (s *SecretStore) Detach() {
	s.usage.end(true)
	s.origin.close()
}
