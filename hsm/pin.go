package hsm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/term"

	"warder/internal/usertext"
)

// maxPIN is the longest PIN in bytes. Some vendors need "user:password", which is much shorter.
const maxPIN = 1024

// ErrPINSource means that the source of a PIN is invalid, cannot be read, or can be read by other users.
var ErrPINSource = errors.New("hsm PIN source unusable")

// PINSource reads a PIN. The caller must wipe the returned bytes. The sources fd and prompt return their PIN only once.
type PINSource func(ctx context.Context) ([]byte, error)

// ParsePIN parses where a PIN comes from. It never accepts a PIN itself:
//
//	file:/path       a regular file with mode 0600 or stricter
//	env:NAME         an environment variable
//	credential:NAME  a file in systemd's $CREDENTIALS_DIRECTORY
//	fd:N             an inherited file descriptor, 3 or above; it is read to its end
//	prompt           the user enters the PIN on the terminal
//
// A byte order mark and one line end are not part of the PIN, and UTF-16 is converted. Spaces and quotes are part of it.
//
// The PIN is read when the returned source is called. ParsePIN returns ErrPINSource for every other text. The error does not
// quote the text, because somebody may have written the PIN there.
func ParsePIN(spec string) (PINSource, error) {
	form, arg, _ := strings.Cut(spec, ":")
	switch {
	case form == "file" && filepath.IsAbs(arg):
		return func(context.Context) ([]byte, error) { return readPINFile(arg, true) }, nil
	case form == "env" && arg != "":
		return func(context.Context) ([]byte, error) { return readPINVariable(arg) }, nil
	case form == "credential" && arg != "" && arg != "." && arg != ".." && !strings.ContainsRune(arg, '/'):
		return func(context.Context) ([]byte, error) { return readPINCredential(arg) }, nil
	case form == "fd":
		if n, err := strconv.ParseUint(arg, 10, 16); err == nil && n >= 3 {
			return func(context.Context) ([]byte, error) { return readPINDescriptor(uintptr(n)) }, nil
		}
	case spec == "prompt":
		return promptForPIN, nil
	}
	return nil, fmt.Errorf("%w: use file:/absolute/path, env:NAME, credential:NAME, fd:N (3 or above) or prompt", ErrPINSource)
}

// readPINFile reads a PIN from a file. If private is true, only the owner may have access to the file.
func readPINFile(path string, private bool) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPINSource, err)
	}
	defer f.Close()
	// Check the open file and not the path, because the path could change in between.
	st, err := f.Stat()
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrPINSource, err)
	case !st.Mode().IsRegular():
		return nil, fmt.Errorf("%w: %s is not a regular file", ErrPINSource, path)
	case private && st.Mode().Perm()&0o077 != 0:
		return nil, fmt.Errorf("%w: %s has mode %04o, so other users could read it: run chmod 0600 %s", ErrPINSource, path, st.Mode().Perm(), path)
	}
	return readPIN(f, path)
}

func readPINVariable(name string) ([]byte, error) {
	v, ok := os.LookupEnv(name)
	if !ok {
		return nil, fmt.Errorf("%w: environment variable %s is not set", ErrPINSource, name)
	}
	return readPIN(strings.NewReader(v), "environment variable "+name)
}

// readPINCredential does not check the file's mode, because systemd restricts the directory to the service's user.
func readPINCredential(name string) ([]byte, error) {
	dir := os.Getenv("CREDENTIALS_DIRECTORY")
	if !filepath.IsAbs(dir) {
		return nil, fmt.Errorf("%w: $CREDENTIALS_DIRECTORY is not set: run Warder as a systemd service, and add LoadCredential=%s:/path to its unit", ErrPINSource, name)
	}
	return readPINFile(filepath.Join(dir, name), false)
}

func readPINDescriptor(fd uintptr) ([]byte, error) {
	name := fmt.Sprintf("file descriptor %d", fd)
	f := os.NewFile(fd, name)
	defer f.Close()
	return readPIN(f, name)
}

// promptForPIN opens the controlling terminal. It does not use standard input, which may be redirected.
func promptForPIN(ctx context.Context) ([]byte, error) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("%w: there is no terminal: use file:, env:, credential: or fd: instead of prompt", ErrPINSource)
	}
	defer tty.Close()
	if _, err := io.WriteString(tty, "HSM PIN: "); err != nil {
		return nil, fmt.Errorf("%w: cannot read the PIN from the terminal: %w", ErrPINSource, err)
	}
	pin, err := term.ReadPassword(int(tty.Fd()))
	_, _ = io.WriteString(tty, "\n") // the PIN was read; a missing line break does not matter
	if err = errors.Join(err, ctx.Err()); err != nil {
		clear(pin)
		return nil, fmt.Errorf("%w: cannot read the PIN from the terminal: %w", ErrPINSource, err)
	}
	return validatePIN(pin, "the terminal")
}

func readPIN(r io.Reader, name string) ([]byte, error) {
	// Use one buffer with the full size: a buffer that grows would leave copies of the PIN in memory.
	buf := make([]byte, 2*(maxPIN+4)) // room for UTF-16 with a byte order mark and a line end
	defer clear(buf)
	n, err := io.ReadFull(r, buf)
	switch {
	case err == nil:
		return nil, fmt.Errorf("%w: %s is longer than %d bytes", ErrPINSource, name, maxPIN)
	case !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: reading %s: %w", ErrPINSource, name, err)
	}
	return validatePIN(bytes.TrimSuffix(usertext.Normalize(buf[:n]), []byte("\n")), name)
}

func validatePIN(pin []byte, name string) ([]byte, error) {
	switch {
	case len(pin) == 0:
		return nil, fmt.Errorf("%w: %s is empty", ErrPINSource, name)
	case len(pin) > maxPIN:
		clear(pin)
		return nil, fmt.Errorf("%w: %s is longer than %d bytes", ErrPINSource, name, maxPIN)
	case bytes.ContainsAny(pin, "\x00\r\n"):
		clear(pin)
		return nil, fmt.Errorf("%w: %s contains a line break or a NUL byte: a PIN must be one line", ErrPINSource, name)
	}
	return pin, nil
}
