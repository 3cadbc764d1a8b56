package agent

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
)

// fileKeeper keeps files up to date, and tells their readers.
type fileKeeper struct {
	*watcher
	files      []secretFile
	mode       fs.FileMode
	owner      *certfile.Owner            // from --owner, or nil
	lastOwners map[string]*certfile.Owner // of the files that the keeper has deleted
	reload     string
	takesTurns bool // the files' readers restart after a change

	mu          sync.Mutex    // held while files change, so that no reload starts in between
	needsReload bool          // guarded by mu while reloadAfterUpdates runs
	confirm     func()        // reports the versions in the files; guarded like needsReload
	updated     chan struct{} // has room for one element
}

// writeAll writes the files for the first time. It writes none if a value is missing.
func (k *fileKeeper) writeAll() (err error) {
	if _, err := os.Lstat(k.markPath()); err == nil {
		k.needsReload = true
	}
	confirm := k.store.BeginSwitch()
	k.confirm = func() { confirm() }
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
	for i, file := range k.files {
		file, err := file.withEdits(ctx, k.watcher)
		k.mu.Lock()
		k.files[i] = file // the end of a reload reads the first file's path
		k.mu.Unlock()
		if err != nil {
			k.Noticef("%s keeps its old template: %s", file.path, describe(err))
		}
	}
	confirm := k.store.BeginSwitch()
	contents, failures, isOutdated := make([][]byte, len(k.files)), make([]error, len(k.files)), make([]bool, len(k.files))
	mustWait := k.mustWait(ctx, func() bool {
		for i, file := range k.files {
			contents[i], failures[i] = file.content(k.watcher)
			_, missing := os.Lstat(file.path)
			isOutdated[i] = failures[i] == nil && missing == nil && !file.has(contents[i], k.mode, k.owner)
		}
		return k.takesTurns && slices.Contains(isOutdated, true)
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	var notSwitched []string
	for i, file := range k.files {
		err := failures[i]
		if err == nil && !(mustWait && isOutdated[i]) {
			err = k.write(file, contents[i])
		}
		if isWithdrawn(err) {
			k.remove(file, err)
		} else if err != nil {
			k.Noticef("%s keeps its old content: %s", file.path, describe(err))
		}
		if err != nil || mustWait && isOutdated[i] { // a program can keep the value of a deleted file
			notSwitched = append(notSwitched, file.credentials...)
		}
	}
	k.confirm = func() { confirm(notSwitched...) }
	if len(k.updated) == 0 {
		k.updated <- struct{}{}
	}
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
	k.mu.Lock()
	isNeeded, confirm := k.needsReload, k.confirm
	k.needsReload = false
	k.mu.Unlock()
	if !isNeeded {
		confirm()
		return nil
	}
	err := k.RunShell(ctx, k.reload)
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		k.needsReload = true
		return failure.New("the files are up to date; correct the --reload command", "--reload command %q failed: %w", k.reload, err)
	}
	confirm()
	if !k.needsReload {
		_ = os.Remove(k.markPath()) // a mark that stays only causes another reload
	}
	return nil
}

func (k *fileKeeper) reloadOrLog(ctx context.Context) {
	if err := k.reloadIfNeeded(ctx); err != nil {
		k.Notice(err.Error())
	}
}
