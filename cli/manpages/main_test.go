//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

//suite:short-full
func TestPages(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	if err := run([]string{dir}); err != nil {
		t.Fatal(err)
	}
	for page, text := range map[string]string{
		"warder.1": "warder-credential", "warder-credential-show.1": "PGPASSWORD", "warder-server.1": "example-config", "warder-operator-rotate-data.1": "no-wait",
	} {
		got, err := os.ReadFile(filepath.Join(dir, page))
		if plain := strings.ReplaceAll(string(got), `\-`, "-"); err != nil || !strings.Contains(plain, text) {
			t.Errorf("%s does not contain %q: %v", page, text, err)
		}
	}
	if err := run(nil); err == nil {
		t.Error("run without a directory succeeded")
	}
}
