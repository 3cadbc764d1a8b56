package diagnose

import (
	"bytes"
	"sync"
)

// MaxLogBytes is how much text a [RecentLog] keeps.
const MaxLogBytes = 1 << 20

// RecentLog keeps the newest lines of a log in memory. The zero value is an empty log. It is safe for concurrent use.
type RecentLog struct {
	mu   sync.Mutex
	text []byte // guarded by mu
}

// Write appends lines, and drops the oldest lines that no longer fit. It never fails.
func (l *RecentLog) Write(lines []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, lines...)
	for len(l.text) > MaxLogBytes {
		_, l.text, _ = bytes.Cut(l.text, []byte("\n"))
	}
	return len(lines), nil
}

// Bytes returns a copy of the lines, the oldest first.
func (l *RecentLog) Bytes() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Clone(l.text)
}
