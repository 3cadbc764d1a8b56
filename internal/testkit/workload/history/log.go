package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"sync"
	"time"
)

// Log collects operations. It is safe for concurrent use.
type Log struct {
	start time.Time

	mu  sync.Mutex
	ops []Op // guarded by mu
}

// NewLog starts an empty history.
func NewLog() *Log { return &Log{start: time.Now()} }

// Elapsed returns the time since the start of the history.
func (l *Log) Elapsed() time.Duration { return time.Since(l.start) }

// Add adds a finished operation.
func (l *Log) Add(op Op) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ops = append(l.ops, op)
}

// Ops returns a copy of all operations so far.
func (l *Log) Ops() []Op {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.ops)
}

// WriteFile writes operations to a file, one JSON object per line.
func WriteFile(path string, ops []Op) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	buffer := bufio.NewWriter(file)
	encoder := json.NewEncoder(buffer)
	for _, op := range ops {
		if err := encoder.Encode(op); err != nil {
			return err
		}
	}
	return buffer.Flush()
}
