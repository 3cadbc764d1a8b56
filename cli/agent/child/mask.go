package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/cli/agent/host"
	"warder/cli/agent/mask"
	"warder/cli/agent/process"
)

// Masking says which of a program's streams are masked.
type Masking int

// The streams that can be masked.
const (
	MaskNothing Masking = iota
	MaskStderr          // where "set -x" writes; stdout may be a dump, which must stay whole
	MaskBoth
)

// maskedOutput passes on the output of all starts of a program, without the values that any of them has got.
type maskedOutput struct {
	host           *host.Host
	masks          Masking
	values         mask.Values
	stdout, stderr *os.File // the program's ends of the pipes, or nil
	pipes          []*outputPipe
	copying        errgroup.Group
}

// open makes its own pipes. With those of [exec.Cmd], a program would count as running until its last child has ended.
func (m *maskedOutput) open() (err error) {
	m.values.InGitHubActions = m.host.Getenv("GITHUB_ACTIONS") == "true"
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed output must end the program, not the command that follows it
	if m.stderr, err = m.openPipe(m.host.Stderr); err != nil {
		return err
	}
	if m.masks == MaskBoth {
		if m.stdout, err = m.openPipe(m.host.Stdout); err != nil {
			return err
		}
	}
	return process.RedirectInit(cmp.Or(m.stdout, os.Stdout), m.stderr) // in a container, the program may log to /proc/1/fd/1
}

// openPipe returns the program's end.
func (m *maskedOutput) openPipe(to io.Writer) (*os.File, error) {
	from, programsEnd, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("create a pipe for --mask: %w", err)
	}
	pipe := &outputPipe{file: from}
	m.pipes = append(m.pipes, pipe)
	m.copying.Go(func() error {
		defer pipe.close()
		if err := m.values.Copy(to, pipe); !errors.Is(err, syscall.EPIPE) {
			return err
		}
		return nil // the program's next write fails too, and its exit code counts
	})
	return programsEnd, nil
}

// attach redirects a program's output. variables are NAME=VALUE.
func (m *maskedOutput) attach(program *exec.Cmd, variables []string) {
	program.Stderr = m.stderr
	if m.masks == MaskBoth {
		program.Stdout = m.stdout
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		m.values.Add(value)
		isTooShort := value != "" && len(strings.TrimSpace(value)) < mask.MinLength
		if isTooShort && m.masks == MaskBoth {
			m.host.LogWarnings([]string{name + " is too short for --mask to hide it"})
		}
	}
}

// close waits for the output of the program, and with --mask for that of its children. After a signal, it gives them a second.
func (m *maskedOutput) close(ctx context.Context) error {
	if err := process.RedirectInit(os.Stdout, os.Stderr); err != nil { // otherwise process 1 keeps the pipes open
		return err
	}
	_, _ = m.stdout.Close(), m.stderr.Close() // this process has written nothing to them
	if m.masks == MaskStderr {
		for _, pipe := range m.pipes {
			pipe.endSoon()
		}
	}
	copied := make(chan error, 1)
	go func() { copied <- m.copying.Wait() }()
	var err error
	select {
	case err = <-copied:
	case <-ctx.Done():
		select {
		case err = <-copied:
		case <-time.After(time.Second):
		}
	}
	return err
}
