package access_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestAMethodTouchesAtMostTwoFiles checks that a new authentication method stays cheap to add: beside the file that assembles the node,
// at most one file outside the method's package may need to know it.
func TestAMethodTouchesAtMostTwoFiles(t *testing.T) {
	users := map[string][]string{} // import path of a package below daemon/signin/authn -> files that import it
	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "accesstest") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			if imported, err := strconv.Unquote(spec.Path.Value); err == nil && strings.HasPrefix(imported, "warder/daemon/signin/authn/") {
				users[imported] = append(users[imported], path)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(users) < 4 {
		t.Errorf("found only the methods %v", users)
	}
	for method, files := range users {
		if len(files) > 2 {
			t.Errorf("%s is imported by %v; want at most two files", method, files)
		}
	}
}
