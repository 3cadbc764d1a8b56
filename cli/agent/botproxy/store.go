package botproxy

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"

	"warder/internal/durable"
	"warder/internal/format"
)

// store is the directory in which the agent keeps its files. Several agents with the same identity can share it.
type store struct{ dir string }

// The files of a store.
const (
	stateFile     = "state.json"
	lockFile      = "lock"
	keyFile       = "ca.key"
	authorityFile = "ca.pem"
	bundleFile    = "ca-bundle.pem"
	tokenFile     = "token"
	journalDir    = "fix-v1" // a later format gets another name
)

// stateFormat is the version of the state file.
const stateFormat = 1

// persistedState is the content of the state file.
type persistedState struct {
	Format int `json:"format"`
	// Identity owns the leases. If another identity presented them, the cluster would report them as stolen.
	Identity string        `json:"identity"`
	Hosts    []string      `json:"hosts"` // of all brokers
	Leases   []leaseRecord `json:"leases"`

	UnknownForms unknownOutcomeResponses `json:"unknown_forms,omitempty"`
	KeylessURLs  keylessURLs             `json:"keyless_urls,omitempty"`
	Signatures   signaturePlaces         `json:"signature_places,omitempty"`
	Services     serviceHosts            `json:"services,omitempty"`
	Sockets      []string                `json:"sockets,omitempty"` // see warderv1.Broker.Websockets
}

// leaseRecord is a lease with its last renewal. It holds only the lease's API key, which is useless without the lease's secret.
type leaseRecord struct {
	ID      string    `json:"id"`
	Lease   string    `json:"lease"`
	Renewal string    `json:"renewal"`
	Renewed time.Time `json:"renewed"`
	Expires time.Time `json:"expires"` // of the renewal; the lease itself can be valid for longer
	Used    time.Time `json:"used"`
	Service string    `json:"service,omitempty"` // at which a bot has used the lease; empty for an exchange
}

func openStore(dir, identity string) (*store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &store{dir}
	_, err := s.update(func(content *persistedState) error {
		if content.Identity != "" && content.Identity != identity {
			return fmt.Errorf("directory %s belongs to the agent of %s; choose another one for %s", dir, content.Identity, identity)
		}
		content.Identity = identity
		return nil
	})
	return s, err
}

func (s *store) path(name string) string { return filepath.Join(s.dir, name) }

// withLock calls fn while no other agent uses the directory.
func (s *store) withLock(fn func() error) error {
	lock := flock.New(s.path(lockFile))
	if err := lock.Lock(); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Path(), err)
	}
	defer lock.Close() // releases the lock
	return fn()
}

// update changes the state file and returns its new content.
func (s *store) update(change func(*persistedState) error) (content persistedState, err error) {
	err = s.withLock(func() error {
		text, err := os.ReadFile(s.path(stateFile))
		if err == nil {
			err = json.Unmarshal(text, &content)
		}
		if content.Format > stateFormat {
			return format.Unknown(s.path(stateFile), content.Format)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("read %s: %w", s.path(stateFile), err)
		}
		if err := change(&content); err != nil {
			return err
		}
		content.Format = stateFormat
		if text, err = json.MarshalIndent(content, "", "  "); err != nil {
			return err
		}
		return durable.WriteFile(s.path(stateFile), text, 0o600)
	})
	return content, err
}
