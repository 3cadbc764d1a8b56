package e2e_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestDocumentedTestsExist checks that every test that the documents name exists. The documents name tests as evidence for promises, so a
// renamed test must be renamed there too.
func TestDocumentedTestsExist(t *testing.T) {
	root := filepath.Join("..", "..")
	tests := map[string]bool{}
	definition := regexp.MustCompile(`\nfunc ((?:Test|Fuzz)\w+)\(`)
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains(notSource, entry.Name()) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, match := range definition.FindAllStringSubmatch(string(source), -1) {
			tests[match[1]] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	documents, err := filepath.Glob(filepath.Join(root, "docs", "*", "*.md"))
	if err != nil || len(documents) == 0 {
		t.Fatalf("found no documents: %v", err)
	}
	name := regexp.MustCompile("`((?:Test|Fuzz)[A-Z]\\w+)[`/]")
	for _, document := range documents {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range name.FindAllStringSubmatch(string(text), -1) {
			if !tests[match[1]] {
				t.Errorf("%s names the test %s, which does not exist", filepath.Base(document), match[1])
			}
		}
	}
}
