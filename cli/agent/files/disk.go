package files

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
)

// Permissions say who may use the files.
type Permissions struct {
	Mode  fs.FileMode
	Owner *certfile.Owner // nil keeps each file's owner
}

// disk writes and deletes the files, and keeps two notes for the agent's next run beside the first of them.
type disk struct {
	*delivery.Source
	Permissions
	files      []File // which the keeper changes
	hasReload  bool
	lastOwners map[string]*certfile.Owner // of the files that it has deleted
}

func newDisk(source *delivery.Source, config Config) disk {
	return disk{source, config.Permissions, config.Files, config.Reload != "", map[string]*certfile.Owner{}}
}

func (d disk) write(file File, content []byte) (hasChanged bool, err error) {
	d.KeepsUsers.Store(true)
	d.LeavesValues.Store(true)
	if file.has(content, d.Mode, d.Owner) {
		return false, nil
	}
	if d.hasReload {
		err = certfile.WriteShared(d.notePath("reload"), nil, 0o600)
	}
	if err == nil {
		err = d.writeForOwner(file.path, content)
	}
	if errors.Is(err, syscall.EBUSY) {
		return false, failure.New("mount its directory instead", "%s is a mount point, so it cannot be replaced", file.path)
	} else if err != nil {
		const hint = "check that the directory exists, that the agent may write to it, and that it may set --owner"
		return false, failure.New(hint, "write %s: %w", file.path, err)
	}
	d.Noticef("wrote %s", file.path)
	return true, nil
}

// writeForOwner gives a file the owner from the flag, or else the one that it had.
func (d disk) writeForOwner(path string, content []byte) error {
	owner := cmp.Or(d.Owner, certfile.OwnerToKeep(path), d.lastOwners[path])
	err := certfile.WriteSharedFor(owner, path, content, d.Mode)
	if errors.Is(err, certfile.ErrOwner) && d.Owner == nil {
		d.Noticef("%s loses its owner or group: %s; run the agent as root, or as a member of the group", path, err)
		return certfile.WriteSharedFor(nil, path, content, d.Mode)
	}
	return err
}

func (d disk) remove(file File, why error) (hasChanged bool) {
	_ = os.Remove(d.notePath("proven")) // there may be none
	d.lastOwners[file.path] = cmp.Or(certfile.OwnerToKeep(file.path), d.lastOwners[file.path])
	err := os.Remove(file.path)
	if err == nil {
		d.Noticef("deleted %s: %s", file.path, delivery.Describe(why))
	} else if !errors.Is(err, fs.ErrNotExist) {
		d.Noticef("a secret that may no longer be used is still on the disk: %s", err)
	}
	return err == nil
}

func (d disk) notePath(kind string) string {
	if len(d.files) == 0 {
		return ""
	}
	dir, name := filepath.Split(d.files[0].path)
	return filepath.Join(dir, "."+name+"."+kind)
}

// hasReloadMark reports whether an earlier run has replaced a file, and has not seen its program take it.
func (d disk) hasReloadMark() bool {
	_, err := os.Lstat(d.notePath("reload"))
	return err == nil
}

func (d disk) removeReloadMark() {
	_ = os.Remove(d.notePath("reload")) // a mark that stays only causes another reload
}

// provenFiles tells an agent's next run which versions its files have.
type provenFiles struct {
	Sum  []byte            `json:"sum"`
	Tags map[string][]byte `json:"tags"`
}

// foundFiles are the files with which an earlier run's program has passed its probe.
type foundFiles struct {
	versions rollout.Values    // have only their tags
	contents map[string][]byte // by path
}

// readAll returns the files and their checksum, or nil if one is missing or empty, or has a database user, which may have expired.
func (d disk) readAll() (contents map[string][]byte, sum []byte) {
	contents = map[string][]byte{}
	for _, file := range d.files {
		content, err := os.ReadFile(file.path)
		if err != nil || len(content) == 0 || slices.ContainsFunc(file.credentials, client.IsDatabaseUser) {
			return nil, nil
		}
		next := sha256.Sum256(slices.Concat(sum, content))
		contents[file.path], sum = content, next[:]
	}
	return contents, sum
}

func (d disk) writeProven(versions rollout.Values) {
	proven, note := provenFiles{Tags: map[string][]byte{}}, File{path: d.notePath("proven")}
	_, proven.Sum = d.readAll()
	for name, value := range versions {
		proven.Tags[name] = value.Tag
	}
	text, err := json.Marshal(proven)
	text = append([]byte("#"), text...) // a comment, for programs that include the whole directory
	if err == nil && proven.Sum != nil && !note.has(text, 0o600, nil) {
		_ = certfile.WriteShared(note.path, text, 0o600) // without it, the next run asks only the cluster
	}
}

func (d disk) readProven() foundFiles {
	var proven provenFiles
	contents, sum := d.readAll()
	text, _ := os.ReadFile(d.notePath("proven")) // no text is no JSON
	if json.Unmarshal(bytes.TrimPrefix(text, []byte("#")), &proven) != nil || !bytes.Equal(sum, proven.Sum) {
		return foundFiles{}
	}
	found := foundFiles{versions: rollout.Values{}, contents: contents}
	for _, name := range Credentials(d.files) {
		if tag := proven.Tags[name]; tag != nil {
			found.versions[name] = rollout.Value{Tag: tag}
		}
	}
	return found
}
