// Package input reads secrets, files and confirmations from the user, and parses names, lists and times. Package usertext decodes the text.
package input

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"strings"
	"unicode"

	"warder/cli/internal/failure"
	"warder/internal/pkcs10"
	"warder/internal/usertext"
)

// Reader reads files, environment variables and stdin.
type Reader struct {
	Stdin   io.Reader
	Prompts io.Writer // stderr
	Getenv  func(string) string
	// Interrupted is closed at Ctrl-C. Reads of stdin then fail, and answers are empty.
	Interrupted <-chan struct{}
}

// ErrInterrupted means that the user has pressed Ctrl-C while the command waited for input.
var ErrInterrupted = failure.New("repeat the command", "interrupted")

// CheckInterrupted returns [ErrInterrupted] if the user has pressed Ctrl-C.
func (r *Reader) CheckInterrupted() error {
	if isClosed(r.Interrupted) {
		return ErrInterrupted
	}
	return nil
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

// interruptibleStdin is stdin with reads that end at Ctrl-C.
type interruptibleStdin struct{ *Reader }

func (s interruptibleStdin) Read(to []byte) (int, error) {
	if file, isFile := s.Stdin.(*os.File); isFile {
		if err := awaitInput(int(file.Fd()), s.Interrupted); err != nil {
			return 0, err
		}
	}
	return s.Stdin.Read(to)
}

// ReadSecret reads a value from @file, - (stdin) or env:NAME. It refuses anything else, because it could be the secret itself,
// and every user of the machine can read a process's arguments.
func (r *Reader) ReadSecret(what, source string) ([]byte, error) {
	switch {
	case source == "-":
		return r.ReadStdin(what)
	case strings.HasPrefix(source, "@"):
		return r.ReadFile(what, source[1:])
	case strings.HasPrefix(source, "env:"):
		value := r.Getenv(strings.TrimPrefix(source, "env:"))
		if value == "" {
			return nil, failure.New("set the variable, or give @file", "%s: environment variable %s is empty or not set", what, strings.TrimPrefix(source, "env:"))
		}
		return []byte(value), nil
	}
	return nil, failure.New("write it to a file and give @file, pipe it in and give -, or give env:VARIABLE", "%s cannot be given as an argument: other users of this machine could read it", what)
}

// ReadStdin reads all of stdin. At a terminal it prompts for the value, and does not echo it.
func (r *Reader) ReadStdin(what string) ([]byte, error) {
	if IsTerminal(r.Stdin) {
		return r.readHidden(what)
	}
	return r.ReadFile(what, "-")
}

// ReadSecretText is ReadSecret for a token. It removes the space and the quotes around it.
func (r *Reader) ReadSecretText(what, source string) (string, error) {
	data, err := r.ReadSecret(what, source)
	if err == nil {
		data = usertext.Normalize(data)
		err = checkText(what, data)
	}
	if err != nil {
		return "", err
	}
	token, _ := usertext.Unquote(usertext.Trim(data))
	if bytes.ContainsFunc(token, unicode.IsControl) {
		return "", failure.New("give the value alone, on one line", "%s has more than one line", what)
	}
	return string(token), nil
}

// TrimLineEnding removes one line end after the text, because editors and echo add one.
func TrimLineEnding(data []byte) []byte {
	data = bytes.TrimSuffix(data, []byte("\n"))
	return bytes.TrimSuffix(data, []byte("\r"))
}

// ReadText reads a file like ReadFile, and returns its text in UTF-8, with LF as its line end.
func (r *Reader) ReadText(what, path string) ([]byte, error) {
	return r.ReadLongText(what, path, usertext.MaxFile)
}

// MaxPolicy is the size in bytes of the longest policy that a node accepts.
const MaxPolicy = 64 << 10

// ReadLongText is ReadText for a text of up to limit bytes.
func (r *Reader) ReadLongText(what, path string, limit int) ([]byte, error) {
	data, err := r.read(what, path, limit, usertext.ReadText)
	if err != nil {
		return nil, err
	}
	return data, checkText(what, data)
}

func checkText(what string, text []byte) error {
	if err := usertext.Check(text); err != nil {
		return failure.New("save it as plain text in UTF-8", "%s: %w", what, err)
	}
	return nil
}

// ReadFile returns the bytes of a file, or of stdin if the path is "-".
func (r *Reader) ReadFile(what, path string) ([]byte, error) {
	return r.ReadLongFile(what, path, usertext.MaxFile)
}

// ReadLongFile is ReadFile for a file of up to limit bytes.
func (r *Reader) ReadLongFile(what, path string, limit int) ([]byte, error) {
	return r.read(what, path, limit, usertext.ReadBytes)
}

func (r *Reader) read(what, path string, limit int, readAll func(io.Reader, int) ([]byte, error)) ([]byte, error) {
	file, err := r.open(what, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := readAll(file, limit)
	switch {
	case errors.Is(err, usertext.ErrTooLarge):
		return nil, failure.New("use a smaller input", "%s is %w", what, err)
	case err != nil:
		return nil, failure.New("check the input", "%s: %w", what, err)
	}
	return data, nil
}

// Stream copies a file of any size, or stdin if the path is "-". After each part, it calls report with the number of bytes so far.
func (r *Reader) Stream(ctx context.Context, to io.Writer, what, path string, report func(done int64)) error {
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeCharDevice != 0 && path != "/dev/stdin" && path != os.DevNull {
		return failure.New("name a file", "%s: %s is a device that may never end", what, path)
	}
	file, err := r.open(what, path)
	if err != nil {
		return err
	}
	defer file.Close()
	for done := int64(0); err == nil; {
		var part int64
		part, err = io.CopyN(to, file, 1<<20)
		done += part
		report(done)
		if err == nil {
			err = ctx.Err()
		}
	}
	if !errors.Is(err, io.EOF) {
		return failure.New("check the input", "%s: %w", what, err)
	}
	return nil
}

func (r *Reader) open(what, path string) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(interruptibleStdin{r}), nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, failure.New("check the path", "%s: %w", what, err)
	}
	return file, nil
}

// ReadCSR reads a certificate request in PEM or DER.
func (r *Reader) ReadCSR(path string) (*x509.CertificateRequest, error) {
	data, err := r.ReadLongFile("certificate request", path, MaxKeyFile)
	if err != nil {
		return nil, err
	}
	if block, _ := pem.Decode(usertext.Normalize(data)); block != nil {
		data = block.Bytes
	}
	csr, err := pkcs10.Parse(data)
	if err != nil {
		return nil, failure.New("create one with: openssl req -new -key key.pem -subj /CN=name", "certificate request %s: %w", path, err)
	}
	return csr, nil
}
