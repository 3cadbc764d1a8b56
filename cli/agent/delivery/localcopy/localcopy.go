// Package localcopy keeps a program's last good values in an encrypted file, so that it can start during an outage.
//
// A start asks the cluster first, and uses the file in case that does not respond. While the command runs, a [Keeper]
// follows these rules:
//
//   - The file has only values with which the program has passed (passes.go).
//   - A refusal deletes it. So does a value that is revoked or destroyed.
//   - The file is a consumer of its own, and has that consumer's ID. It falls silent with its command, and expires when
//     the file does. The next run continues it (cluster.go).
package localcopy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/host"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/durable"
	"warder/internal/durationtext"
	"warder/internal/pinsource"
)

const (
	// minKeySize is in characters. Nothing slows down somebody who has the file, and guesses keys.
	minKeySize = 32
	// clockTolerance is how far the clock may be before the time of the last write.
	clockTolerance = time.Minute
)

var errMissing = errors.New("there is none; it is written when the program has passed, and deleted after a refusal")

// File is the place of a copy, with its key.
type File struct {
	Path string

	// SignInErr is why the workload has not signed in, or nil.
	SignInErr error
	// AlsoResumes, if set, reports whether the store should get a secret of the copy that it was not asked for.
	AlsoResumes func(name string, secret client.Secret) bool

	host    *host.Host
	caller  Caller
	key     []byte
	maxAge  time.Duration
	timeout time.Duration
	lock    *flock.Flock

	isUsed  bool      // the program starts from the copy
	shownAt time.Time // when the user last saw why it cannot; --wait tries every second
}

// FileConfig describes a [File].
type FileConfig struct {
	Host   *host.Host
	Caller Caller
	Path   string
	// KeySource says where the key is, as in "env:NAME".
	KeySource string
	// MaxAge is how long after the cluster's last confirmation the copy can be used.
	MaxAge time.Duration
	// Timeout is how long a start waits for the cluster, if it could use the copy instead.
	Timeout time.Duration
}

// Open reads the key, and takes it out of the environment. It does not touch the file.
func Open(ctx context.Context, config FileConfig) (*File, error) {
	const hint = "make a key with: openssl rand -hex 32; see docs/guides/secrets.md"
	read, err := pinsource.Parse(config.KeySource, "Key of the copy: ")
	if err != nil {
		return nil, failure.New(hint, "--copy-key: %w", err)
	}
	key, err := read(ctx)
	if err != nil {
		return nil, failure.New(hint, "--copy-key: %w", err)
	}
	if len(key) < minKeySize {
		return nil, failure.New(hint, "--copy-key: the key has fewer than %d characters", minKeySize)
	}
	if variable, isVariable := strings.CutPrefix(config.KeySource, "env:"); isVariable {
		_ = os.Unsetenv(variable) // it was set, so its name is valid
	}
	return &File{
		Path: config.Path, host: config.Host, caller: config.Caller, key: key, maxAge: config.MaxAge, timeout: config.Timeout,
		lock: flock.New(config.Path+".lock", flock.SetFlag(os.O_RDONLY)),
	}, nil
}

// Load returns the copy's values, or says why a program with these secrets may not start with them.
func (f *File) Load(names []string) (client.SavedSecrets, error) {
	_, c, err := f.read()
	if err != nil {
		return client.SavedSecrets{}, err
	}
	excess := max(f.maxAge-c.MaxAge, 0) // a longer --max-age gains nothing, because the cluster waits only for the file's
	saved := client.SavedSecrets{Secrets: c.values(), ConfirmedAt: c.confirmedAt().Add(-excess)}
	for _, name := range names {
		if _, exists := saved.Secrets[name]; !exists {
			return client.SavedSecrets{}, fmt.Errorf("it has other secrets, and lacks %s; give each program its own --copy", name)
		}
	}
	return saved, nil
}

// read returns contents only if the caller may still use them.
func (f *File) read() (header, contents, error) {
	data, err := f.readBytes()
	if err != nil {
		return header{}, contents{}, err
	}
	h, c, err := decode(f.key, data)
	if err != nil {
		return h, contents{}, err
	}
	if err := f.check(c); err != nil {
		return h, contents{}, err
	}
	return h, c, nil
}

func (f *File) readBytes() ([]byte, error) {
	info, err := os.Lstat(f.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errMissing
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular(): // deleting a link would leave the secrets
		return nil, errForeign
	}
	file, err := os.Open(f.Path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	reader := bufio.NewReader(file)
	if start, _ := reader.Peek(len(magic)); !startsLikeCopy(start) { // a foreign file can be huge; an error comes again below
		return nil, errForeign
	}
	return io.ReadAll(reader)
}

func (f *File) check(c contents) error {
	caller, err := findOwner(f.caller)
	if err != nil {
		return err
	}
	if err := c.Owner.checkSame(caller); err != nil {
		return err
	}
	return c.checkAge(f.maxAge)
}

func (c contents) checkAge(maxAge time.Duration) error {
	if time.Until(c.WrittenAt) > clockTolerance {
		return fmt.Errorf("its age is unknown, because this machine's clock is before %s, when it was written; set the clock",
			c.WrittenAt.UTC().Format(time.RFC3339))
	}
	if age, limit := c.ageNow(), min(c.MaxAge, maxAge); age > limit {
		return fmt.Errorf("the cluster last confirmed it %s ago, and its --max-age is %s",
			durationtext.Format(age.Round(time.Second)), durationtext.Format(limit))
	}
	return nil
}

// ageNow never falls below the age at the last write, wherever the clock is.
func (c contents) ageNow() time.Duration { return c.Age + max(time.Since(c.WrittenAt), 0) }

func (c contents) confirmedAt() time.Time { return time.Now().Add(-c.ageNow()) }

// ageSince uses both clocks, because the monotonic one stops during a suspend, and the other can be set back.
func ageSince(t time.Time) time.Duration { return max(time.Since(t), time.Since(t.Round(0))) }

func (f *File) write(h header, c contents) (err error) {
	if err := f.checkNotForeign(); err != nil {
		return err
	}
	if c.Owner, err = findOwner(f.caller); err != nil {
		return err
	}
	data, err := encode(f.key, h, c)
	if err != nil {
		return err
	}
	return certfile.WriteShared(f.Path, data, 0o600)
}

// checkNotForeign keeps a mistyped path from destroying another file.
func (f *File) checkNotForeign() error {
	data, err := f.readBytes()
	switch {
	case errors.Is(err, errMissing):
		return nil
	case err == nil && !startsLikeCopy(data):
		return errForeign
	}
	return err
}

// tryLock reports whether the caller is the only command that may write the file, and report for it.
func (f *File) tryLock() (isLocked bool, err error) {
	_ = certfile.WriteNew(f.lock.Path(), nil, 0o600) // it may exist; flock would create it through a symbolic link
	return f.lock.TryLock()
}

func (f *File) unlock() { _ = f.lock.Unlock() } // the end of the process releases it too

// discard deletes the copy after a refusal, and tells the cluster that no rotation must wait for it any more.
func (f *File) discard(ctx context.Context, c *client.Client, refusal error) {
	h, _, _ := f.read() // without a header, the consumer expires by itself
	if !f.Delete(delivery.Describe(refusal)) || h == (header{}) {
		return
	}
	if isLocked, _ := f.tryLock(); isLocked { // otherwise another command reports for it
		defer f.unlock()
		ctx, cancel := context.WithTimeout(ctx, delivery.CallTimeout)
		defer cancel()
		left := consumer{service: c.Consumers}
		left.continueFrom(h)
		_ = left.report(ctx, nil) // a revoked identity cannot
	}
}

// Delete deletes the copy if there is one, and tells the user why. It reports whether none is left.
func (f *File) Delete(why string) bool {
	err := f.checkNotForeign()
	if err == nil {
		err = os.Remove(f.Path)
	}
	switch {
	case err == nil:
		_ = durable.Sync(filepath.Dir(f.Path)) // not every file system can
		f.host.Noticef("deleted the copy %s: %s", f.Path, why)
	case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errForeign):
		f.host.Noticef("the copy %s may no longer be used, but cannot be deleted: %s", f.Path, err)
		return false
	}
	return true
}
