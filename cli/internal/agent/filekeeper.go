package agent

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"warder/api/client"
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
func (k *fileKeeper) writeAll(once bool) (err error) {
	if _, err := os.Lstat(k.markPath("reload")); err == nil {
		k.needsReload = true
	}
	confirm := k.store.BeginSwitch()
	contents := make([][]byte, len(k.files))
	for i, file := range k.files {
		if contents[i], err = file.content(k.watcher); err != nil {
			return err
		}
	}
	k.keepFound()
	kept := k.useFound(contents)
	if once && len(kept) > 0 {
		return failure.New("run warder rotation wait "+kept[0]+", and try again", "no file was written")
	}
	k.confirm, k.written = func() { confirm(kept...) }, k.given.without(kept...)
	for i, file := range k.files {
		if err := k.write(file, contents[i]); err != nil {
			return err
		}
	}
	return nil
}

// provenFiles tells an agent's next run which versions its files have.
type provenFiles struct {
	Sum  []byte            `json:"sum"`
	Tags map[string][]byte `json:"tags"`
}

// readAll returns the files and their checksum, or nil if one is missing or empty, or has a database user, which may have expired.
func (k *fileKeeper) readAll() (contents map[string][]byte, sum []byte) {
	contents = map[string][]byte{}
	for _, file := range k.files {
		content, err := os.ReadFile(file.path)
		if err != nil || len(content) == 0 || slices.ContainsFunc(file.credentials, client.IsDatabaseUser) {
			return nil, nil
		}
		next := sha256.Sum256(slices.Concat(sum, content))
		contents[file.path], sum = content, next[:]
	}
	return contents, sum
}

func (k *fileKeeper) noteProven() {
	proven, note := provenFiles{Tags: map[string][]byte{}}, secretFile{path: k.markPath("proven")}
	_, proven.Sum = k.readAll()
	for name := range k.good {
		proven.Tags[name] = k.good[name].Tag
	}
	text, err := json.Marshal(proven)
	text = append([]byte("#"), text...) // a comment, for programs that include the whole directory
	if err == nil && proven.Sum != nil && !note.has(text, 0o600, nil) {
		_ = certfile.WriteShared(note.path, text, 0o600) // without it, the next run writes the active versions
	}
}

// keepFound chooses the files that an earlier run has proven, if an active version is on trial or has failed, and no value has ended.
func (k *fileKeeper) keepFound() {
	var proven provenFiles
	found, sum := k.readAll()
	text, _ := os.ReadFile(k.markPath("proven")) // no text is no JSON
	if json.Unmarshal(bytes.TrimPrefix(text, []byte("#")), &proven) != nil || !bytes.Equal(sum, proven.Sum) {
		return
	}
	for name, tag := range proven.Tags {
		if secret, isUsed := k.latest[name]; isUsed && !bytes.Equal(tag, secret.Tag) {
			secret.Version, secret.Tag = 0, tag
			k.good[name] = secret
		}
	}
	isHeld := func(t *warderv1.Trial) bool { return t.GetFailed() || t.GetWait() }
	if trials, hasEnded := k.askAboutFound(k.Context(), k.onTrial()); !hasEnded && slices.ContainsFunc(trials, isHeld) {
		k.Notice("the files keep their old values: a new version is on trial, or has failed")
		k.found, k.given = found, k.good
		k.wake()
	}
	k.good = maps.Clone(k.given)
}

func (k *fileKeeper) askAboutFound(ctx context.Context, names []string) (trials []*warderv1.Trial, hasEnded bool) {
	byName, _ := k.ask(ctx, &warderv1.ReportTrialRequest{}, k.latest, names) // an older cluster knows no trials
	trials = slices.Collect(maps.Values(byName))
	return trials, slices.ContainsFunc(trials, (*warderv1.Trial).GetPreviousEnded)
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
	notWritten := slices.Compact(slices.Sorted(slices.Values(k.useFound(contents))))
	if _, hasEnded := k.askAboutFound(ctx, notWritten); hasEnded { // a found file can only be replaced as a whole
		for _, name := range notWritten {
			k.ended[name] = k.good[name]
		}
	}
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
		err = certfile.WriteShared(k.markPath("reload"), nil, 0o600)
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

// markPath names a note for the next run. The kind "reload" exists until a replacement has been followed by a successful reload.
func (k *fileKeeper) markPath(kind string) string {
	if len(k.files) == 0 {
		return ""
	}
	dir, name := filepath.Split(k.files[0].path)
	return filepath.Join(dir, "."+name+"."+kind)
}

func (k *fileKeeper) remove(file secretFile, why error) {
	delete(k.found, file.path)
	_ = os.Remove(k.markPath("proven")) // there may be none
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
			if !isOutdated && cause != "" && k.fail(ctx, cause, k.proof.ready != "") {
				k.writeChosen(ctx)
			}
			return err
		}
		k.pass(ctx, written, began)
	}
	maps.Copy(k.good, written)
	confirm()
	if !k.needsReload {
		_ = os.Remove(k.markPath("reload")) // a mark that stays only causes another reload
		if k.proof.ready != "" {
			k.noteProven()
		}
	}
	return nil
}

// reloadAndProbe returns an error for the log, and its cause for the cluster. It has no cause if the program is not running.
func (k *fileKeeper) reloadAndProbe(ctx, probing context.Context) (cause string, err error) {
	if err := runOrRequest(ctx, k.Session, http.MethodPost, k.reload); errors.Is(err, syscall.ECONNREFUSED) {
		return "", failure.New("the files are up to date; start the program, or correct --reload", "--reload %q waits: %w", k.reload, err)
	} else if err != nil {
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
