package agent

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

	"connectrpc.com/connect"
	"github.com/gofrs/flock"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/child"
	"warder/cli/agent/delivery"
	secretfiles "warder/cli/agent/files"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
	"warder/internal/lazy"
)

// tokenOptions are the flags for files with federated tokens.
type tokenOptions struct {
	assignments []string
	ttl         time.Duration
}

func (o *tokenOptions) addFlags(cmd *cobra.Command, form string) {
	cmd.Flags().StringArrayVar(&o.assignments, "federate", nil, "file with a token for another system, as `"+form+"`; may be repeated")
	command.DurationVar(cmd.Flags(), &o.ttl, "federate-ttl", 15*time.Minute, "lifetime of those tokens, at most 1h; they survive an outage of two thirds of it")
}

// tokenFile is a file with a federated token. Its readers open it again by themselves, so a new token restarts and reloads nothing.
type tokenFile struct {
	path    string
	request *warderv1.FederateTokenRequest
	mode    fs.FileMode
	owner   *certfile.Owner
	users   *flock.Flock // shared by all commands that keep this path

	renewAt, expires time.Time // by this machine's wall clock, which also runs while the machine sleeps
	hasWarned        bool      // of a short lifetime
}

// minAzureLifetime leaves ten minutes to a token that is about to be replaced. Azure's SDKs cache a file's content that long.
const minAzureLifetime = 14 * time.Minute

type tokenFiles []*tokenFile

func (o tokenOptions) parse(c *session.Client, mode fs.FileMode, owner *certfile.Owner) (files tokenFiles, _ error) {
	if len(o.assignments) == 0 && c.Cmd.Flags().Changed("federate-ttl") {
		return nil, failure.New("add --federate, or leave it out", "--federate-ttl requires --federate")
	}
	for _, text := range o.assignments {
		path, source, _ := strings.Cut(text, "=")
		signer, audience, _ := strings.Cut(source, ":")
		if path == "" || signer == "" || audience == "" || signer == "https" || signer == "api" { // the last two begin an audience
			return nil, failure.New("write it as in --federate /run/shop/token=shop/cloud:sts.amazonaws.com", "--federate must name a signer and an audience")
		}
		namespace, name := input.SplitName(signer, c.Settings.Namespace)
		request := &warderv1.FederateTokenRequest{Namespace: namespace, Name: name, Audience: audience, Ttl: durationpb.New(o.ttl)}
		files = append(files, &tokenFile{path: path, request: request, mode: mode, owner: owner})
	}
	return files, nil
}

func (files tokenFiles) paths() []string {
	return session.NamesOf(files, func(f *tokenFile) string { return f.path })
}

// placeForProgram moves each file that has a variable's name into a new private directory, and adds that variable to the environment. The
// caller removes the directory, also after an error.
func (files tokenFiles) placeForProgram(c *session.Client, e child.Environment) (dir string, err error) {
	for _, f := range files {
		name := f.path
		if strings.ContainsAny(name, `/\`) {
			continue
		}
		if dir == "" {
			if dir, err = makePrivateDir(c); err != nil {
				return "", failure.New("set TMPDIR to a directory that you may write to", "create a directory for tokens: %w", err)
			}
		}
		f.path = filepath.Join(dir, name)
		if !e.AddPath(name, f.path) {
			return dir, failure.New("use each variable once, or give a path with a slash", "--federate cannot set the variable %q", name)
		}
	}
	return dir, secretfiles.CheckPaths(files.paths(), nil)
}

// makePrivateDir prefers the user's directory in memory. After sudo, that variable can name another user's.
func makePrivateDir(c *session.Client) (string, error) {
	if dir, err := os.MkdirTemp(c.Getenv("XDG_RUNTIME_DIR"), "warder-"); err == nil {
		return dir, nil
	}
	return os.MkdirTemp("", "warder-")
}

// rival matches a variable that a vendor's SDK can prefer to a token's file, even if it is empty.
var rival = lazy.Regexp(`^(([A-Z]{3,})_(?:API_KEY|AUTH_TOKEN|ACCESS_KEY_ID|CLIENT_SECRET|CLIENT_CERTIFICATE_PATH|PROFILE))=`)

// warnOfRivals looks at the command's own environment, and at the variables that it adds. A variable counts if its vendor begins a
// file's name, or is in an audience.
func (files tokenFiles) warnOfRivals(c *session.Client, added []string) {
	for _, variable := range append(os.Environ(), added...) {
		match := rival().FindStringSubmatch(variable)
		if match != nil && slices.ContainsFunc(files, func(f *tokenFile) bool { return f.isFor(match[2]) }) {
			c.LogWarnings([]string{match[1] + " is set, and an SDK can use it instead of the token without saying so: unset it"})
		}
	}
}

func (f *tokenFile) isFor(vendor string) bool {
	return strings.HasPrefix(strings.ToUpper(filepath.Base(f.path)), vendor) || strings.Contains(strings.ToUpper(f.request.GetAudience()), vendor)
}

// writeAll writes the first tokens.
func (files tokenFiles) writeAll(c *session.Client) error {
	for _, f := range files {
		if err := f.write(c.Context(), c); err != nil {
			return failure.WithHint(err, client.ErrPermissionDenied, fmt.Sprintf(
				"a permit must name the action token.federate for the signer %s/%s, the audience %s and --federate-ttl %s",
				f.request.GetNamespace(), f.request.GetName(), f.request.GetAudience(), durationtext.Format(f.request.GetTtl().AsDuration())))
		}
		f.users = flock.New(f.path+".lock", flock.SetFlag(os.O_RDONLY))
		_ = certfile.WriteNew(f.users.Path(), nil, 0o600) // it may exist; flock would create it through a symbolic link
		_ = f.users.RLock()                               // without locks, the first command that ends deletes the token
	}
	return nil
}

func (f *tokenFile) write(ctx context.Context, c *session.Client) error {
	reply, err := c.Signers.FederateToken(ctx, f.request)
	if err != nil {
		return err
	}
	if f.owner == nil {
		err = certfile.WriteShared(f.path, []byte(reply.GetToken()), f.mode)
	} else {
		err = certfile.WriteSharedFor(f.owner, f.path, []byte(reply.GetToken()), f.mode)
	}
	if err != nil {
		return failure.New("check that the directory exists, and that you may write to it", "write %s: %w", f.path, err)
	}
	if f.expires.IsZero() {
		c.LogWarnings(reply.GetWarnings())
	}
	now, lifetime := time.Now().Round(0), reply.GetExpiresIn().AsDuration()
	if lifetime < minAzureLifetime && f.isFor("AZURE") && !f.hasWarned {
		f.hasWarned = true
		c.LogWarnings([]string{fmt.Sprintf("the token in %s lasts %s, but Azure's SDKs read the file only every 10m, "+
			"and can send an expired token: --federate-ttl, and your certificate or sign-in, should last at least 15m",
			f.path, durationtext.Format(lifetime.Round(time.Second)))})
	}
	f.renewAt, f.expires = now.Add(lifetime/4), now.Add(lifetime) // early, so that two thirds always remain
	return nil
}

// keep renews the tokens until stop is called.
func (files tokenFiles) keep(c *session.Client) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.Context())) // a signal is for the program, which may go on
	var keeping sync.WaitGroup
	for _, f := range files {
		keeping.Go(func() { f.keep(ctx, c) })
	}
	return func() { cancel(); keeping.Wait() }
}

func (f *tokenFile) keep(ctx context.Context, c *session.Client) {
	pause := min(max(time.Until(f.expires)/60, time.Second), 10*time.Second)
	expiry := time.AfterFunc(time.Until(f.expires), func() { _ = os.Remove(f.path) }) // a renewal can hang; the loop reports
	defer expiry.Stop()
	var reported string
	for session.Sleep(ctx, pause) == nil {
		if _, missing := os.Lstat(f.path); missing == nil && time.Now().Before(f.renewAt) {
			continue
		}
		var state string
		err := f.renew(ctx, c)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			expiry.Reset(time.Until(f.expires))
		case refusesCaller(err) || !time.Now().Before(f.expires):
			f.remove(c)
			state = "deleted " + f.path + " until the cluster issues a token again"
		default:
			state = "cannot renew " + f.path + ", whose token lasts until " + f.expires.UTC().Format(time.RFC3339)
		}
		if state != reported && err != nil {
			c.Noticef("%s: %s", state, delivery.Describe(err))
		} else if state != reported {
			c.Noticef("%s has a new token", f.path)
		}
		reported = state
	}
}

// renew uses a new connection. An old one has the certificate of its handshake, and the token would end with that.
func (f *tokenFile) renew(ctx context.Context, c *session.Client) error {
	config := c.Config
	config.ProveSecondFactor = nil // the terminal belongs to the program
	fresh, err := c.NewClient(c.Settings, config)
	if err != nil {
		return err
	}
	defer fresh.Close()
	return f.write(ctx, fresh)
}

// refusesCaller reports whether the caller has lost its right. One that only needs another factor or approval keeps its token.
func refusesCaller(err error) bool {
	why := client.Reason(err)
	return why == warderv1.Reason_REASON_PERMISSION_DENIED || reason.Lookup(why).Code == connect.CodeUnauthenticated
}

func (f *tokenFile) remove(c *session.Client) {
	if err := os.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.Noticef("a token is still on the disk: %s", err)
	}
}

// removeAll deletes the files that this command has written, unless another still keeps them.
func (files tokenFiles) removeAll(c *session.Client) {
	for _, f := range files {
		if f.users == nil {
			continue
		}
		_ = f.users.Unlock()
		if isLast, err := f.users.TryLock(); isLast || err != nil {
			f.remove(c)
		}
		_ = f.users.Unlock()
	}
}
