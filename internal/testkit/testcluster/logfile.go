package testcluster

import (
	"bytes"
	"os"
	"strings"
	"sync"
)

// logFile writes a process's output to a file and keeps the end of it in memory, for error messages.
type logFile struct {
	file *os.File
	mu   sync.Mutex
	last bytes.Buffer // guarded by mu
}

func (l *logFile) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last.Len() > 1<<16 {
		l.last.Next(l.last.Len() / 2)
	}
	l.last.Write(text)
	return l.file.Write(text)
}

// tail returns the last 20 lines.
func (l *logFile) tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines := strings.Split(l.last.String(), "\n")
	return strings.Join(lines[max(0, len(lines)-20):], "\n")
}
