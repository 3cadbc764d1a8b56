package child

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"sync/atomic"
	"time"
)

// What a pipe is still read for after the program has ended. A full pipe holds at most maxLastBytes on Linux.
const (
	maxLastWait  = 250 * time.Millisecond
	maxLastBytes = 1 << 20
)

// outputPipe is the command's end of a pipe to which the program writes. One goroutine reads it.
type outputPipe struct {
	file     *os.File
	isEnding atomic.Bool

	waited     time.Duration // since isEnding
	bytes      int
	hasWriters bool // reading has ended although children keep the pipe open
}

// endSoon makes Read end after what the program has written, even if children keep the pipe open.
func (p *outputPipe) endSoon() {
	p.isEnding.Store(true)
	_ = p.file.SetReadDeadline(time.Now().Add(maxLastWait)) // it fails if the pipe has ended
}

// Read counts only the time for which it waits, so that a slow reader of the command's output loses nothing.
func (p *outputPipe) Read(buffer []byte) (n int, err error) {
	if p.bytes > maxLastBytes {
		p.hasWriters = true
		return 0, io.EOF
	}
	if began := time.Now(); p.isEnding.Load() {
		_ = p.file.SetReadDeadline(began.Add(maxLastWait - p.waited)) // without deadlines, it waits for the children
		defer func() { p.waited, p.bytes = p.waited+time.Since(began), p.bytes+n }()
	}
	n, err = p.file.Read(buffer)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		p.hasWriters = true
		return n, io.EOF
	}
	return n, err
}

// close leaves a process that discards what children write later. Without a reader, their next write would kill them.
func (p *outputPipe) close() {
	defer p.file.Close()
	if !p.hasWriters {
		return
	}
	discard := exec.Command("cat")
	discard.Stdin = p.file
	if discard.Start() == nil {
		_ = discard.Process.Release() // it ends with the last child
	}
}
