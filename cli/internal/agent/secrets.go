package agent

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// secretsOptions are the flags of "warder agent secrets".
type secretsOptions struct {
	watchOptions
	vaultOptions
	files, templates []string
	mode, reload     string
	once             bool
}

func newAgentSecretsCmd(sess *session.Session) *cobra.Command {
	var o secretsOptions
	cmd := &cobra.Command{
		Use:   "secrets",
		Short: "Keep secrets in files, or serve them as Vault does",
		Long: `Write secrets to files, and keep them up to date. A file is replaced in one step. After a change, the command runs --reload.

A template is one of Go's text/template. {{ secret "shop/db" "password" }} is a field's value. The functions json, shell, base64 and
urlquery quote it, as in {{ secret "shop/db" "password" | json }}.

If the cluster refuses a secret, or has not answered for --max-age, the command deletes the files that contain it. It writes them again
when it gets the secret back. The files stay when the command ends, or cannot start.

With --vault-listen, the command also answers reads of Vault's KV version 2 API, for the paths in --vault-path. A program must belong to
your user, and send the token from --vault-token-file.`,
		Example: `  warder agent secrets --file /run/web/tls.key=shop/tls:tls.key --reload 'nginx -s reload'
  warder agent secrets --template /run/web/app.conf=app.conf.tmpl --once
  warder agent secrets --vault-listen 127.0.0.1:8200 --vault-path secret/app=shop/app \
      --vault-token-file ~/.vault-token`,
		RunE: func(*cobra.Command, []string) error {
			lockStderr(sess)
			defer ignoreHangups(sess)()
			return sess.WithClient(func(c *session.Client) error { return keepSecrets(c, o) })
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.files, "file", nil, "file with one field, as `PATH=CREDENTIAL:FIELD`; may be repeated")
	f.StringArrayVar(&o.templates, "template", nil, "file from a template, as `PATH=TEMPLATE`; may be repeated")
	f.StringVar(&o.mode, "mode", "0600", "permissions of the files")
	f.StringVar(&o.reload, "reload", "", "shell `command` to run after a file was written or deleted; repeated until it succeeds")
	f.BoolVar(&o.once, "once", false, "write the files and exit, for example in an init container")
	o.watchOptions.addFlags(cmd)
	o.vaultOptions.addFlags(cmd)
	return cmd
}

func keepSecrets(c *session.Client, o secretsOptions) error {
	mode, err := strconv.ParseUint(o.mode, 8, 9)
	if err != nil || mode&0o400 == 0 || mode&0o022 != 0 {
		return failure.New("give an octal mode such as 0600 or 0640", "--mode %q must let the owner read, and nobody else write", o.mode)
	}
	files, err := parseFiles(c, o.files, o.templates)
	if err != nil {
		return err
	}
	paths, err := o.parsePaths(c.Settings.Namespace)
	switch {
	case err != nil:
		return err
	case len(files)+len(paths) == 0:
		return failure.New("add --file, --template or --vault-path", "no secret given")
	case o.once && len(paths) > 0:
		return failure.New("leave one of them out", "--once and --vault-listen exclude each other")
	}
	var names []string
	for _, file := range files {
		names = append(names, file.credentials...)
	}
	for _, credential := range paths {
		names = append(names, credential)
	}
	w, err := newWatcher(c, o.watchOptions, names)
	if err != nil {
		return err
	}
	defer w.Close()
	keeper := &fileKeeper{watcher: w, files: files, mode: fs.FileMode(mode), reload: o.reload}
	serve, err := o.startVault(w, paths)
	if err != nil {
		return err
	}
	if err := keeper.writeAll(); err != nil {
		return err
	}
	if o.once {
		return keeper.reloadIfNeeded(c.Context())
	}
	keeper.reloadOrLog(c.Context())
	group, ctx := errgroup.WithContext(c.Context())
	group.Go(func() error { return serve(ctx) })
	group.Go(func() error { return w.run(ctx, func() { keeper.update(ctx) }) })
	if err = group.Wait(); err != nil { // nothing would notice a revocation any more
		for _, file := range files {
			keeper.remove(file, err)
		}
		keeper.reloadOrLog(c.Context())
	}
	return err
}

// fileKeeper keeps files up to date, and tells their readers.
type fileKeeper struct {
	*watcher
	files       []secretFile
	mode        fs.FileMode
	reload      string
	needsReload bool
}

// writeAll writes the files for the first time. It writes none if a value is missing.
func (k *fileKeeper) writeAll() (err error) {
	if _, err := os.Lstat(k.markPath()); err == nil {
		k.needsReload = true
	}
	contents := make([][]byte, len(k.files))
	for i, file := range k.files {
		if contents[i], err = file.content(k.watcher); err != nil {
			return err
		}
	}
	for i, file := range k.files {
		if err := k.write(file, contents[i]); err != nil {
			return err
		}
	}
	return nil
}

// update writes or deletes each file as its secrets demand. What fails is tried again at the next call.
func (k *fileKeeper) update(ctx context.Context) {
	for _, file := range k.files {
		content, err := file.content(k.watcher)
		if err == nil {
			err = k.write(file, content)
		}
		if isWithdrawn(err) {
			k.remove(file, err)
		} else if err != nil {
			k.Noticef("%s keeps its old content: %s", file.path, describe(err))
		}
	}
	k.reloadOrLog(ctx)
}

func (k *fileKeeper) write(file secretFile, content []byte) error {
	if file.has(content, k.mode) {
		return nil
	}
	var err error
	if k.reload != "" {
		err = certfile.WriteShared(k.markPath(), nil, 0o600)
	}
	if err == nil {
		err = certfile.WriteShared(file.path, content, k.mode)
	}
	if err != nil {
		return failure.New("check that the directory exists, and that the agent may write to it", "write %s: %w", file.path, err)
	}
	k.needsReload = true
	k.Noticef("wrote %s", file.path)
	return nil
}

// markPath names the file that exists until a replacement has been followed by a reload. So the next run knows of a reload that has failed.
func (k *fileKeeper) markPath() string {
	if len(k.files) == 0 {
		return ""
	}
	dir, name := filepath.Split(k.files[0].path)
	return filepath.Join(dir, "."+name+".reload")
}

func (k *fileKeeper) remove(file secretFile, why error) {
	switch err := os.Remove(file.path); {
	case err == nil:
		k.needsReload = true
		k.Noticef("deleted %s: %s", file.path, describe(why))
	case !errors.Is(err, fs.ErrNotExist):
		k.Noticef("a secret that may no longer be used is still on the disk: %s", err)
	}
}

func (k *fileKeeper) reloadIfNeeded(ctx context.Context) error {
	if !k.needsReload {
		return nil
	}
	if err := k.RunShell(ctx, k.reload); err != nil {
		return failure.New("the files are up to date; correct the --reload command", "--reload command %q failed: %w", k.reload, err)
	}
	k.needsReload = false
	_ = os.Remove(k.markPath()) // a mark that stays only causes another reload
	return nil
}

func (k *fileKeeper) reloadOrLog(ctx context.Context) {
	if err := k.reloadIfNeeded(ctx); err != nil {
		k.Notice(err.Error())
	}
}
