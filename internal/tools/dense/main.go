// Dense fails if the working tree has a dense Go expression that an earlier commit lacks. Run it in the repository's root:
//
//	go run ./internal/tools/dense COMMIT
//
// docs/develop/testing.md has the rules.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: dense COMMIT")
		os.Exit(2)
	}
	if err := run(".", os.Args[1], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run prints each dense expression that is newer than the commit base, and returns an error if there is one.
func run(root, base string, out io.Writer) error {
	old, err := findInCommit(root, base)
	if err != nil {
		return fmt.Errorf("%w\nThis check needs the history: in a shallow clone, run git fetch --unshallow", err)
	}
	current, err := findInWorkingTree(root, base)
	if err != nil {
		return err
	}
	// The tree has no cmp.Or over errors left, so an old one excuses nothing.
	old = slices.DeleteFunc(old, func(f finding) bool { return f.advice == overErrorsAdvice })
	added := subtract(current, old)
	for _, f := range added {
		fmt.Fprintf(out, "%s:%d: %s\n", f.file, f.line, f.advice)
	}
	if len(added) > 0 {
		return fmt.Errorf("new dense expressions: %d; see \"Dense code\" in docs/develop/testing.md", len(added))
	}
	return nil
}

// subtract returns the current findings that are not old. Each old one excuses only one, so a further copy is new.
func subtract(current, old []finding) []finding {
	// Expressions that have stayed in their file come first, so that the report names the copy and not the original.
	var moved []finding
	for _, original := range old {
		i := slices.IndexFunc(current, func(f finding) bool { return f.file == original.file && f.code == original.code })
		if i < 0 {
			moved = append(moved, original)
			continue
		}
		current = slices.Delete(current, i, i+1)
	}
	for _, original := range moved {
		if i := slices.IndexFunc(current, func(f finding) bool { return f.code == original.code }); i >= 0 {
			current = slices.Delete(current, i, i+1)
		}
	}
	return current
}

// findInCommit searches the commit's version of each file that has since been changed or deleted.
func findInCommit(root, base string) ([]finding, error) {
	files, err := listGoFiles(root, "diff", "-z", "--name-only", "--no-renames", "--diff-filter=a", base)
	if err != nil {
		return nil, err
	}
	archive, err := git(root, "archive", "--format=zip", "-0", base, "--", "*.go") // a process for each file would take seconds
	if err != nil {
		return nil, err
	}
	commit, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	return findInFiles(files, commit)
}

// findInWorkingTree searches each file that has been changed or added since the commit, also if Git does not track it yet.
func findInWorkingTree(root, base string) ([]finding, error) {
	changed, err := listGoFiles(root, "diff", "-z", "--name-only", "--no-renames", base)
	if err != nil {
		return nil, err
	}
	untracked, err := listGoFiles(root, "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	files := slices.Concat(changed, untracked)
	slices.Sort(files)
	return findInFiles(slices.Compact(files), os.DirFS(root))
}

func findInFiles(files []string, tree fs.FS) ([]finding, error) {
	var all []finding
	for _, file := range files {
		source, err := fs.ReadFile(tree, file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		findings, err := find(file, source)
		if err != nil {
			return nil, err
		}
		all = append(all, findings...)
	}
	return all, nil
}

// listGoFiles runs a Git command that prints names with -z.
func listGoFiles(root string, args ...string) ([]string, error) {
	output, err := git(root, append(args, "--", "*.go")...)
	return strings.FieldsFunc(string(output), func(r rune) bool { return r == 0 }), err
}

func git(root string, args ...string) ([]byte, error) {
	var problem strings.Builder
	command := exec.Command("git", args...) //nolint:gosec // the arguments are the developer's own commit and files
	command.Dir, command.Stderr = root, &problem
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", command, err, strings.TrimSpace(problem.String()))
	}
	return output, nil
}
