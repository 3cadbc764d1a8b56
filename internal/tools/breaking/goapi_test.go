//go:build breaking

package breaking

import (
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"

	"warder/internal/testkit/testcluster"
)

// publicPackages are the Go packages that the user documents show.
var publicPackages = []string{"warder/api/client", "warder/api/feed"}

func TestGoAPI(t *testing.T) {
	old, current := loadPublicPackages(t, unpackLastRelease(t)), loadPublicPackages(t, moduleRoot)
	report := apidiff.ModuleChanges(&apidiff.Module{Path: "warder", Packages: old}, &apidiff.Module{Path: "warder", Packages: current})
	var breaks []string
	for _, change := range report.Changes {
		if !change.Compatible {
			breaks = append(breaks, change.Message)
		}
	}
	wantOnlyIntended(t, GoAPI, breaks)
}

// loadPublicPackages checks the types from source, which is quicker than compiling another release's dependencies.
func loadPublicPackages(t *testing.T, module string) (public []*types.Package) {
	t.Helper()
	config := &packages.Config{
		Context: t.Context(), Dir: module, Env: append(os.Environ(), "CGO_ENABLED=0"),
		Mode: packages.NeedName | packages.NeedTypes | packages.NeedSyntax | packages.NeedImports | packages.NeedDeps,
	}
	loaded, err := packages.Load(config, publicPackages...)
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatalf("cannot load the packages of %s: %v", module, err)
	}
	for _, p := range loaded {
		public = append(public, p.Types)
	}
	return public
}

// unpackLastRelease returns a folder with that release's source. Go has no format for a package's API that later releases of Go can read.
func unpackLastRelease(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	for _, command := range [][]string{
		{"git", "-C", moduleRoot, "archive", "--output", archive, testcluster.LastReleaseCommit},
		{"tar", "-C", dir, "-xf", archive},
	} {
		if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v; a shallow clone needs `git fetch --unshallow` first\n%s", command, err, out)
		}
	}
	return dir
}
