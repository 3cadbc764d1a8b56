package daemon_test

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "warder"

// TestImportTable checks that docs/packages.md lists exactly this project's packages and their imports of each other. It also checks that
// only test files import hsm/hsmtest, because its RSA keys are public.
func TestImportTable(t *testing.T) {
	root := moduleRoot(t)
	documented := documentedImports(t, filepath.Join(root, "docs", "packages.md"))
	seen := map[string]bool{}
	for name, imports := range packages(t, root) {
		list, listed := documented[name]
		if !listed {
			t.Errorf("package %s is not in the table of docs/packages.md", name)
			continue
		}
		seen[name] = true
		if slices.Contains(imports, "hsm/hsmtest") {
			t.Errorf("package %s imports hsm/hsmtest, so the program could use public RSA keys", name)
		}
		for _, imported := range imports {
			if !slices.Contains(list, imported) {
				t.Errorf("package %s imports %s, but docs/packages.md does not list that", name, imported)
			}
		}
		for _, entry := range list {
			if !slices.Contains(imports, entry) {
				t.Errorf("docs/packages.md says that package %s imports %s, but it does not", name, entry)
			}
		}
	}
	for name := range documented {
		if !seen[name] {
			t.Errorf("docs/packages.md lists package %s, which does not exist", name)
		}
	}
}

// TestApplyIsDeterministic checks that the state machine uses no clock, randomness, HSM, keyring or domain package. Its files must not
// import one, and must compile without the other files of package kv, which may. Those are listed here; every other file belongs to
// the state machine.
func TestApplyIsDeterministic(t *testing.T) {
	dir := filepath.Join(moduleRoot(t), "keystore", "kv")
	others := []string{"compare.go", "counter.go", "db.go", "deleteif.go", "encrypt.go", "propose.go", "reseal.go", "run.go", "scan.go", "tx.go", "watch.go", "watermark.go"}
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	files = slices.DeleteFunc(files, func(file string) bool {
		return strings.HasSuffix(file, "_test.go") || slices.Contains(others, filepath.Base(file))
	})
	for _, needed := range []string{"apply", "batch", "change", "decode", "generation", "result", "row", "state", "target"} {
		if !slices.Contains(files, filepath.Join(dir, needed+".go")) {
			t.Errorf("%s.go is missing: the test no longer finds the state machine", needed)
		}
	}
	forbidden := regexp.MustCompile(`^(time|math/rand.*|crypto/rand|warder/.*)$`)
	for _, imported := range fileImports(t, dir, files...) {
		if imported != "warder/internal/durable" && imported != "warder/internal/format" && forbidden.MatchString(imported) {
			t.Errorf("the state machine imports %s: Apply must be a pure function of the log and the state", imported)
		}
	}
	build := exec.CommandContext(t.Context(), "go", append([]string{"build"}, files...)...)
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Errorf("the state machine does not compile without the other files of the package: %v: %s", err, out)
	}
}

func moduleRoot(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// documentedImports parses docs/packages.md. Its table lists every package: "| `package` | job |". Its list has an item for every package
// that imports others: "- `package`: `import`, `import`". An item may continue on further lines, which are indented.
func documentedImports(t *testing.T, path string) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile("(?m)^\\| `([a-z0-9/]+)` \\|")
	item := regexp.MustCompile("(?m)^- `([a-z0-9/]+)`:((?:.|\n  )*)")
	code := regexp.MustCompile("`([a-z0-9/]+)`")
	imports := map[string][]string{}
	for _, match := range row.FindAllStringSubmatch(string(text), -1) {
		imports[match[1]] = nil
	}
	for _, match := range item.FindAllStringSubmatch(string(text), -1) {
		if _, listed := imports[match[1]]; !listed {
			t.Errorf("%s lists the imports of %s, but its table does not list that package", path, match[1])
		}
		for _, imported := range code.FindAllStringSubmatch(match[2], -1) {
			imports[match[1]] = append(imports[match[1]], imported[1])
		}
	}
	return imports
}

// packages returns each package's imports of this project's packages, without those of test files.
func packages(t *testing.T, root string) map[string][]string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Imports", "./...")
	list.Dir = root
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	found := map[string][]string{}
	decoder := json.NewDecoder(strings.NewReader(string(out)))
	for {
		var entry struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&entry); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatal(err)
		}
		own := map[string]bool{}
		for _, imported := range entry.Imports {
			if short, ok := strings.CutPrefix(imported, module+"/"); ok {
				own[short] = true
			}
		}
		found[strings.TrimPrefix(entry.ImportPath, module+"/")] = slices.Sorted(maps.Keys(own))
	}
}

// fileImports returns what the files import together.
func fileImports(t *testing.T, dir string, files ...string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-f", `{{join .Imports "\n"}}`}, files...)...)
	list.Dir = dir
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list in %s: %v", dir, err)
	}
	return strings.Fields(string(out))
}
