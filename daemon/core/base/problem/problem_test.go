package problem_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/base/problem"
)

func Example() {
	errNoPlan := problem.Public(problem.NotFound, "no such plan", problem.Hint("list the plans"))

	kind, _ := problem.KindOf(fmt.Errorf("plan %q: %w", "gold", errNoPlan))
	fmt.Println(kind.Reason, kind.Public, kind.Hint)
	// Output: REASON_NOT_FOUND true list the plans
}

// TestEveryExportedErrorHasAKind finds an error that would reach callers as INTERNAL only because nobody chose its kind.
func TestEveryExportedErrorHasAKind(t *testing.T) {
	checked := 0
	err := filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		checked++
		for _, name := range errorsWithoutKind(t, string(source)) {
			t.Errorf("%s: declare %s with problem.Public, problem.Private or problem.Internal", path, name)
		}
		return nil
	})
	if err != nil || checked < 100 {
		t.Errorf("checked %d files: %v", checked, err)
	}
}

func TestAnErrorWithoutAKindIsFound(t *testing.T) {
	got := errorsWithoutKind(t, `package p
		var ErrPlain = errors.New("a")
		var (
			ErrFormatted = fmt.Errorf("%d", 1)
			ErrTyped     = &ownError{}
			ErrDeclared  = problem.Private(problem.Sealed, "b")
			ErrAlias     = other.ErrBusy
			errLocal     = errors.New("c")
		)`)
	if want := []string{"ErrPlain", "ErrFormatted", "ErrTyped"}; !slices.Equal(got, want) {
		t.Errorf("found %v; want %v", got, want)
	}
}

// errorsWithoutKind returns the exported errors of a file that package problem did not make, and that are no alias of another package's error.
func errorsWithoutKind(t *testing.T, source string) (names []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		for i, value := range spec.Values {
			_, isAlias := value.(*ast.SelectorExpr)
			if name := spec.Names[i].Name; strings.HasPrefix(name, "Err") && !strings.HasPrefix(name, "Error") && !isAlias && !strings.HasPrefix(types.ExprString(value), "problem.") {
				names = append(names, name)
			}
		}
	}
	return names
}
