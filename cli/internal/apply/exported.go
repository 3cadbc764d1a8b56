package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// exportedList is a file in a namespace's folder. It tells a deleted file of a policy from one that the folder has never had.
const exportedList = ".exported"

// addExportedList adds the list of a namespace to the texts of an export, if it has entries or exists.
func addExportedList(texts map[string]string, dir, namespace string, stored objects) {
	var entries strings.Builder
	for _, r := range stored.sorted() {
		if r.namespace == namespace && stored[r].grant != nil {
			fmt.Fprintln(&entries, r.path(), stored[r].version)
		}
	}
	file := path.Join(fileName(namespace), exportedList)
	if _, err := fs.Stat(os.DirFS(dir), file); err == nil || entries.Len() > 0 {
		texts[file] = "# Commit this list. If one of its files is deleted, warder apply --prune deletes the policy.\n" + entries.String()
	}
}

// readExportedLists returns the policies of [commandsOf] that exports have written, with their revisions.
// dir can also be a namespace's subfolder. A list that was copied to the folder of another namespace names nothing.
func readExportedLists(dir string) (revisions map[ref]uint64, _ error) {
	revisions = map[ref]uint64{}
	lists, _ := fs.Glob(os.DirFS(dir), "[^.]*/"+exportedList) // the pattern is valid
	for _, list := range append(lists, exportedList) {
		text, err := fs.ReadFile(os.DirFS(dir), list)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		folder, _ := filepath.Abs(filepath.Join(dir, path.Dir(list))) // without it, no entry counts
		for line := range strings.Lines(string(text)) {
			var file string
			var revision uint64
			_, _ = fmt.Sscan(line, &file, &revision) // other lines name no policy
			if r, ok := parsePath(file); ok && r.kind == policy && fileName(r.namespace) == filepath.Base(folder) {
				revisions[r] = revision
			}
		}
	}
	return revisions, nil
}
