// Package tokenfile keeps federated tokens in files, for the SDKs of other systems.
package tokenfile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/gofrs/flock"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/agent/host"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/durationtext"
	"warder/internal/lazy"
	"warder/internal/slicesx"
	"warder/internal/wait"
)

// File is a file with a federated token. Its readers open it again by themselves, so a new token restarts and reloads nothing.
type File struct {
	Path    string
	Request *warderv1.FederateTokenRequest
	Mode    fs.FileMode
	Owner   *certfile.Owner // nil keeps the file's owner

	users *flock.Flock // shared by all commands that keep this path

	RenewAt, Expires time.Time // by this machine's wall clock, which also runs while the machine sleeps
	hasWarned        bool      // of a short lifetime
}

// minAzureLifetime leaves ten minutes to a token that is about to be replaced. Azure's SDKs cache a file's content that long.
const minAzureLifetime = 14 * time.Minute

// Files are the token files of one agent.
type Files []*File

// Paths returns the paths of the files.
func (files Files) Paths() []string {
	return slicesx.Map(files, func(f *File) string { return f.Path })
}

// rival matches a variable that a vendor's SDK can prefer to a token's file, even if it is empty.
var rival = lazy.Regexp(`^(([A-Z]{3,})_(?:API_KEY|AUTH_TOKEN|ACCESS_KEY_ID|CLIENT_SECRET|CLIENT_CERTIFICATE_PATH|PROFILE))=`)

// CheckRivals refuses a variable that a program would use in place of its token. It looks at the command's own environment, and at the
// variables that it adds. A variable counts if its vendor begins a file's name, or is in an audience.
func (files Files) CheckRivals(added []string) error {
	for _, variable := range append(os.Environ(), added...) {
		match := rival().FindStringSubmatch(variable)
		if match != nil && slices.ContainsFunc(files, func(f *File) bool { return f.isFor(match[2]) }) {
			return failure.New("unset it; if the program needs both, add --no-check",
				"the program was not started: %s is set, and an SDK can use it instead of the token without saying so", match[1])
		}
	}
	return nil
}

func (f *File) isFor(vendor string) bool {
	name, audience := strings.ToUpper(filepath.Base(f.Path)), strings.ToUpper(f.Request.GetAudience())
	return strings.HasPrefix(name, vendor) || strings.Contains(audience, vendor)
}

// WriteAll writes the first tokens.
func (files Files) WriteAll(ctx context.Context, source *delivery.Source) error {
	for _, f := range files {
		if err := f.write(ctx, source.Host, source.Cluster); err != nil {
			return failure.WithHint(err, client.ErrPermissionDenied, fmt.Sprintf(
				"a permit must name the action token.federate for the signer %s/%s, the audience %s and --federate-ttl %s",
				f.Request.GetNamespace(), f.Request.GetName(), f.Request.GetAudience(),
				durationtext.Format(f.Request.GetTtl().AsDuration())))
		}
		f.users = flock.New(f.Path+".lock", flock.SetFlag(os.O_RDONLY))
		_ = certfile.WriteNew(f.users.Path(), nil, 0o600) // it may exist; flock would create it through a symbolic link
		_ = f.users.RLock()                               // without locks, the first command that ends deletes the token
	}
	return nil
}

func (f *File) write(ctx context.Context, h *host.Host, cluster *host.Cluster) error {
	reply, err := cluster.Signers.FederateToken(ctx, f.Request)
	if err != nil {
		return err
	}
	if f.Owner == nil {
		err = certfile.WriteShared(f.Path, []byte(reply.GetToken()), f.Mode)
	} else {
		err = certfile.WriteSharedFor(f.Owner, f.Path, []byte(reply.GetToken()), f.Mode)
	}
	if err != nil {
		return failure.New("check that the directory exists, and that you may write to it", "write %s: %w", f.Path, err)
	}
	now, lifetime := time.Now().Round(0), reply.GetExpiresIn().AsDuration()
	if lifetime < minAzureLifetime && f.isFor("AZURE") && !f.hasWarned {
		f.hasWarned = true
		h.LogWarnings([]string{fmt.Sprintf("the token in %s lasts %s, but Azure's SDKs read the file only every 10m, "+
			"and can send an expired token: --federate-ttl, and your certificate or sign-in, should last at least 15m",
			f.Path, durationtext.Format(lifetime.Round(time.Second)))})
	}
	f.RenewAt, f.Expires = now.Add(lifetime/4), now.Add(lifetime) // early, so that two thirds always remain
	return nil
}

// Keep renews the tokens until stop is called.
func (files Files) Keep(ctx context.Context, source *delivery.Source) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // a signal is for the program, which may go on
	var keeping sync.WaitGroup
	for _, f := range files {
		keeping.Go(func() { f.keep(ctx, source) })
	}
	return func() { cancel(); keeping.Wait() }
}

func (f *File) keep(ctx context.Context, source *delivery.Source) {
	pause := min(max(time.Until(f.Expires)/60, time.Second), 10*time.Second)
	expiry := time.AfterFunc(time.Until(f.Expires), func() { _ = os.Remove(f.Path) }) // a renewal can hang; the loop reports
	defer expiry.Stop()
	var reported string
	for wait.Sleep(ctx, pause) == nil {
		if _, missing := os.Lstat(f.Path); missing == nil && time.Now().Before(f.RenewAt) {
			continue
		}
		var state string
		err := f.renew(ctx, source)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			expiry.Reset(time.Until(f.Expires))
		case refusesCaller(err) || !time.Now().Before(f.Expires):
			f.remove(source)
			state = "deleted " + f.Path + " until the cluster issues a token again"
		default:
			state = "cannot renew " + f.Path + ", whose token lasts until " + f.Expires.UTC().Format(time.RFC3339)
		}
		if state != reported && err != nil {
			source.Noticef("%s: %s", state, delivery.Describe(err))
		} else if state != reported {
			source.Noticef("%s has a new token", f.Path)
		}
		reported = state
	}
}

// renew uses a new connection. An old one has the certificate of its handshake, and the token would end with that.
func (f *File) renew(ctx context.Context, source *delivery.Source) error {
	config := source.Config
	config.ProveSecondFactor = nil // the terminal belongs to the program
	fresh, err := source.Dial(config)
	if err != nil {
		return err
	}
	defer fresh.Close()
	return f.write(ctx, source.Host, fresh)
}

// refusesCaller reports whether the caller has lost its right. One that only needs another factor or approval keeps its token.
func refusesCaller(err error) bool {
	why := client.Reason(err)
	return why == warderv1.Reason_REASON_PERMISSION_DENIED || reason.Lookup(why).Code == connect.CodeUnauthenticated
}

func (f *File) remove(source *delivery.Source) {
	if err := os.Remove(f.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		source.Noticef("a token is still on the disk: %s", err)
	}
}

// RemoveAll deletes the files that this command has written, unless another still keeps them.
func (files Files) RemoveAll(source *delivery.Source) {
	for _, f := range files {
		if f.users == nil {
			continue
		}
		_ = f.users.Unlock()
		if isLast, err := f.users.TryLock(); isLast || err != nil {
			f.remove(source)
		}
		_ = f.users.Unlock()
	}
}
