package apply

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"

	"warder/cli/internal/secretpermit"
)

// exportedList is a file in a namespace's folder. It tells a deleted file of a policy from one that the folder has never had.
const exportedList = ".exported"

// addExportedList adds the list of a namespace to the texts of an export, if it has entries or exists.
func addExportedList(texts map[string]string, dir, namespace string, stored objects) {
	var entries strings.Builder
	for _, r := range stored.sorted() {
		if r.namespace == namespace && r.kind == policy && secretpermit.IsOne(r.name, stored[r].policyText()) {
			entries.WriteString(r.path() + "\n")
		}
	}
	file := path.Join(fileName(namespace), exportedList)
	if _, err := fs.Stat(os.DirFS(dir), file); err == nil || entries.Len() > 0 {
		texts[file] = "# Commit this list. If one of its files is deleted, warder apply --prune deletes the policy.\n" + entries.String()
	}
}

// readExportedLists returns the policies of "warder secret allow" that exports have written. dir can also be a namespace's subfolder.
func readExportedLists(dir string) (policies []ref, _ error) {
	lists, _ := fs.Glob(os.DirFS(dir), "[^.]*/"+exportedList) // the pattern is valid
	for _, list := range append(lists, exportedList) {
		text, err := fs.ReadFile(os.DirFS(dir), list)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if r, ok := parsePath(strings.TrimSpace(line)); ok && r.kind == policy {
				policies = append(policies, r)
			}
		}
	}
	return policies, nil
}
