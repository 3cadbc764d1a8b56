package awskms

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"warder/hsm"
	"warder/internal/durable"
)

// longestDelay is how long KMS may deny that a key or mark exists. AWS states five minutes, in "ABAC for AWS KMS".
const longestDelay = 6 * time.Minute

// note is a key that the token has created. A note grants nothing: only the marks in KMS make a key the node's.
type note struct {
	KeyID       string    `json:"key_id"` // empty until KMS has answered
	Description string    `json:"description,omitempty"`
	Changed     time.Time `json:"changed"` // when the key or its alias was created
	HasAlias    bool      `json:"has_alias,omitempty"`
}

func (n note) mayBeLate() bool { return time.Since(n.Changed).Abs() < longestDelay }

// notes has the notes by the keys' aliases.
type notes struct {
	file    string
	mu      sync.Mutex
	byAlias map[string]note // guarded by mu
}

func loadNotes(file string) (*notes, error) {
	n := &notes{file: file}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &n.byAlias)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: read %s: %w; delete the file if it is damaged", hsm.ErrUnavailable, file, err)
	}
	if n.byAlias == nil {
		n.byAlias = map[string]note{}
	}
	return n, nil
}

func (n *notes) get(alias string) note {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.byAlias[alias]
}

// set stores a note, or deletes it if it is empty. After an error, the change holds until the token is closed.
func (n *notes) set(alias string, value note) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.byAlias[alias] = value
	if value == (note{}) {
		delete(n.byAlias, alias)
	}
	if n.file == "" {
		return nil
	}
	text, err := json.Marshal(n.byAlias)
	if err == nil {
		err = durable.WriteFile(n.file, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("%w: note a key of AWS KMS: %w", hsm.ErrUnavailable, err)
	}
	return nil
}
