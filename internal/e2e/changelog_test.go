//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"warder/internal/version"
)

// A hold of the new release itself would leave no way back.
//
//suite:smoke
func TestChangelogHoldsTheOldestSupportedRelease(t *testing.T) {
	_, section, _ := strings.Cut(readDocument(t, "../../CHANGELOG.md"), "\n## "+version.Release+" ")
	if want := "`warder upgrade hold " + version.OldestSupported + "`"; !strings.Contains(section, want) {
		t.Errorf("the upgrade steps of release %s lack %s", version.Release, want)
	}
}
