package agent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// fileKeeper keeps files up to date, and tells their readers.
type fileKeeper struct {
	*watcher
	files      []secretFile
	mode       fs.FileMode
	owner      *certfile.Owner            // from --owner, or nil
	lastOwners map[string]*certfile.Owner // of the files that the keeper has deleted
	found      map[string][]byte          // the contents at the start, by path
	reload     string
	proof      proofOptions
	takesTurns bool // the files' readers restart after a change

	mu          slowLock           // guards the rollout; held while files change, so that no reload starts in between
	needsReload bool               // guarded by mu while reloadAfterUpdates runs
	confirm     func()             // reports the versions in the files; guarded like needsReload
	written     versions           // those versions
	stopProbe   context.CancelFunc // ends the wait for --ready; may be nil
	updated     chan struct{}      // has room for one element
}

// writeAll writes the files for the first time. It writes none if a value is missing.
func (k *fileKeeper) writeAll() (err error) {
	if _, err := os.Lstat(k.markPath()); err == nil {
		k.needsReload = true
	}
	confirm := k.store.BeginSwitch()
	contents := make([][]byte, len(k.files))
	for i, file := range k.files {
		if contents[i], err = file.content(k.watcher); err != nil {
			return err
		}
	}
	k.keepFound(contents)
	kept := k.useFound(contents)
	k.confirm, k.written = func() { confirm(kept...) }, k.given.without(kept...)
	for i, file := range k.files {
		if err := k.write(file, contents[i]); err != nil {
			return err
		}
	}
	return nil
}

// keepFound chooses the existing files of each secret whose active version has failed, unless one is missing or their values have ended.
func (k *fileKeeper) keepFound(contents [][]byte) {
	k.found = map[string][]byte{}
	var missing []string
	outdated := map[string]bool{}
	for i, file := range k.files {
		content, err := os.ReadFile(file.path)
		if err != nil {
			missing = append(missing, file.credentials...)
			continue
		}
		k.found[file.path] = content
		for _, name := range file.credentials {
			outdated[name] = outdated[name] || !bytes.Equal(content, contents[i])
		}
	}
	names := slices.DeleteFunc(slices.Clone(k.turn.names), func(name string) bool { return !outdated[name] || slices.Contains(missing, name) })
	trials, _ := k.ask(k.Context(), &warderv1.ReportTrialRequest{}, k.latest, names) // an older cluster knows no failures
	for name, trial := range trials {
		if secret := k.latest[name]; trial.GetFailed() && !trial.GetPreviousEnded() {
			k.Noticef("the files keep their old values: a replica has failed with version %d of %s", secret.Version, name)
			secret.Version = 0
			k.given[name], k.good[name] = secret, secret
		}
	}
}

// useFound replaces the contents of the files that stay as they were found, and returns their secrets.
func (k *fileKeeper) useFound(contents [][]byte) (kept []string) {
	for i, file := range k.files {
		if content, exists := k.found[file.path]; exists && slices.ContainsFunc(file.credentials, k.given.isFound) {
			contents[i], kept = content, append(kept, file.credentials...)
		}
	}
	return kept
}

// update writes or deletes each file as its secrets demand. What fails is tried again at the next call.
func (k *fileKeeper) update(ctx context.Context) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i, file := range k.files {
		file, err := file.withEdits(ctx, k.watcher)
		k.files[i] = file
		if err != nil {
			k.Noticef("%s keeps its old template: %s", file.path, describe(err))
		}
	}
	k.writeChosen(ctx)
}

// writeChosen is the part of update that changes files. The caller holds k.mu.
func (k *fileKeeper) writeChosen(ctx context.Context) {
	confirm := k.store.BeginSwitch()
	contents, failures := make([][]byte, len(k.files)), make([]error, len(k.files))
	var notWritten []string
	notSwitched := k.choose(ctx, func() (isOutdated bool, _ error) {
		for i, file := range k.files {
			contents[i], failures[i] = file.content(k.watcher)
		}
		notWritten = k.useFound(contents)
		for i, file := range k.files {
			_, missing := os.Lstat(file.path)
			isOutdated = isOutdated || failures[i] == nil && missing == nil && !file.has(contents[i], k.mode, k.owner)
		}
		return k.takesTurns && isOutdated, cmp.Or(slices.DeleteFunc(slices.Clone(failures), isWithdrawn)...)
	})
	for i, file := range k.files {
		err := failures[i]
		if err == nil {
			err = k.write(file, contents[i])
		}
		if isWithdrawn(err) {
			k.remove(file, err)
		} else if err != nil {
			k.Noticef("%s keeps its old content: %s", file.path, describe(err))
		}
		if err != nil { // a program can keep the value of a deleted file
			notWritten = append(notWritten, file.credentials...)
		}
	}
	k.confirm, k.written = func() { confirm(append(notSwitched, notWritten...)...) }, k.given.without(notWritten...)
	if k.needsReload && k.stopProbe != nil {
		k.stopProbe()
	}
	wait.Wake(k.updated)
}

// reloadAfterUpdates runs one reload at a time, until ctx ends. Meanwhile, update can delete a file.
func (k *fileKeeper) reloadAfterUpdates(ctx context.Context) {
	for ctx.Err() == nil {
		k.reloadOrLog(ctx)
		select {
		case <-k.updated:
		case <-ctx.Done():
		}
	}
}

func (k *fileKeeper) write(file secretFile, content []byte) error {
	k.keepsUsers, k.leavesValues = true, true
	if file.has(content, k.mode, k.owner) {
		return nil
	}
	var err error
	if k.reload != "" {
		err = certfile.WriteShared(k.markPath(), nil, 0o600)
	}
	if err == nil {
		err = k.writeForOwner(file.path, content)
	}
	if errors.Is(err, syscall.EBUSY) {
		return failure.New("mount its directory instead", "%s is a mount point, so it cannot be replaced", file.path)
	} else if err != nil {
		return failure.New("check that the directory exists, that the agent may write to it, and that it may set --owner", "write %s: %w", file.path, err)
	}
	k.needsReload = true
	k.Noticef("wrote %s", file.path)
	return nil
}

// writeForOwner gives a file the owner from the flag, or else the one that it had.
func (k *fileKeeper) writeForOwner(path string, content []byte) error {
	owner := cmp.Or(k.owner, certfile.OwnerToKeep(path), k.lastOwners[path])
	err := certfile.WriteSharedFor(owner, path, content, k.mode)
	if errors.Is(err, certfile.ErrOwner) && k.owner == nil {
		k.Noticef("%s loses its owner or group: %s; run the agent as root, or as a member of the group", path, err)
		return certfile.WriteSharedFor(nil, path, content, k.mode)
	}
	return err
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
	delete(k.found, file.path)
	k.lastOwners[file.path] = cmp.Or(certfile.OwnerToKeep(file.path), k.lastOwners[file.path])
	switch err := os.Remove(file.path); {
	case err == nil:
		k.needsReload = true
		k.Noticef("deleted %s: %s", file.path, describe(why))
	case !errors.Is(err, fs.ErrNotExist):
		k.Noticef("a secret that may no longer be used is still on the disk: %s", err)
	}
}

func (k *fileKeeper) reloadIfNeeded(ctx context.Context) error {
	probing, stopProbe := context.WithCancel(ctx)
	defer stopProbe()
	k.mu.Lock()
	defer k.mu.Unlock()
	confirm, written, began := k.confirm, k.written, time.Now()
	if k.needsReload && k.reload != "" {
		k.needsReload, k.stopProbe = false, stopProbe
		k.mu.Unlock()
		cause, err := k.reloadAndProbe(ctx, probing)
		k.mu.Lock()
		if err != nil {
			isOutdated := k.needsReload || ctx.Err() != nil
			k.needsReload = true
			if !isOutdated && k.fail(ctx, cause, k.proof.ready != "") {
				k.writeChosen(ctx)
			}
			return err
		}
		k.pass(ctx, written, began)
	}
	maps.Copy(k.good, written)
	confirm()
	if !k.needsReload {
		_ = os.Remove(k.markPath()) // a mark that stays only causes another reload
	}
	return nil
}

// reloadAndProbe returns an error for the log, and its cause for the cluster.
func (k *fileKeeper) reloadAndProbe(ctx, probing context.Context) (cause string, err error) {
	if err := k.RunShell(ctx, k.reload); err != nil {
		const hint = "the files are up to date; correct the --reload command"
		return "the reload command has failed", failure.New(hint, "--reload command %q failed: %w", k.reload, err)
	}
	if k.proof.ready == "" {
		return "", nil
	}
	if err := k.proof.awaitReady(probing, k.Session); err != nil {
		return k.proof.notReady(), failure.New("check the program", "--ready has not succeeded: %w", err)
	}
	return "", nil
}

func (k *fileKeeper) reloadOrLog(ctx context.Context) {
	if err := k.reloadIfNeeded(ctx); err != nil {
		k.Notice(err.Error())
	}
}
