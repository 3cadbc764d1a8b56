package lazy_test

import (
	"bytes"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/lazy"
)

// An invalid pattern would otherwise panic at its first use, and an eager one delays each command.
func TestPatternsAreValidAndLazy(t *testing.T) {
	skipped := regexp.MustCompile(`^(\.\w.*|.*test|testkit|tools|e2e|simulation|node_modules)$`)
	eager, count := regexp.MustCompile(`(?m)^(var |\t)\w+ += regexp\.MustCompile`), 0
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && skipped.MatchString(entry.Name()) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		if bytes.Contains(text, []byte("regexp.MustCompile")) && eager.Match(text) {
			t.Errorf("%s compiles a pattern at the program's start: use lazy.Regexp", path)
		}
		if bytes.Contains(text, []byte("lazy.Regexp(")) {
			count += compilePatterns(t, path)
		}
		return err
	})
	if err != nil || count < 100 {
		t.Errorf("found %d patterns: %v", count, err)
	}
}

func compilePatterns(t *testing.T, path string) (count int) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	checker := types.Config{Error: func(error) {}}
	_, _ = checker.Check(path, files, []*ast.File{file}, info) // the constants need no imports
	for node := range ast.Preorder(file) {
		if call, isCall := node.(*ast.CallExpr); isCall && types.ExprString(call.Fun) == "lazy.Regexp" {
			count++
			if pattern := info.Types[call.Args[0]].Value; pattern == nil {
				t.Errorf("%s: the pattern must be a constant of its file", files.Position(call.Pos()))
			} else {
				lazy.Regexp(constant.StringVal(pattern))()
			}
		}
	}
	return count
}
