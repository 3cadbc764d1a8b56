// Package programs starts other people's programs for tests, on loopback. "make deps-workloads" installs them.
package programs

import (
	"os"
	"path/filepath"
	"testing"
)

// Path returns the path of a program from conda-forge. It fails the test if the program is missing.
func Path(t testing.TB, name string) string {
	t.Helper()
	return PathIn(t, "programs", name)
}

// PathIn is like [Path] for a program that has a folder of its own, because the others need another release of it.
func PathIn(t testing.TB, folder, name string) string {
	t.Helper()
	path := filepath.Join(repository(t), ".build", "bin", folder, "bin", name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%s is missing; run make deps-workloads", name)
	}
	return path
}

// Tool returns the path of a program that a target of make builds from source.
func Tool(t testing.TB, name, target string) string {
	t.Helper()
	path := filepath.Join(repository(t), ".build", "bin", name)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%s is missing; run make %s", name, target)
	}
	return path
}

// repository returns the nearest folder above the working directory that has the Makefile.
func repository(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "Makefile")); err == nil {
			return dir
		}
	}
	t.Fatal("the test does not run in the repository")
	return ""
}
