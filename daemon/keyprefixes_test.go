package daemon_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

var (
	// directPrefix matches the first part of a key, as a string or as the name of a constant.
	directPrefix = regexp.MustCompile(`(?:\bkv\.K\(|\bRecords: +)("[^"]+"|\w+)`)
	// stringConstant matches a constant whose value could be the first part of a key.
	stringConstant = regexp.MustCompile(`(?m)^(?:const |\t)(\w+) += ("[a-z][a-z0-9-]*")`)
)

// keyPrefixes returns the first parts of the store's keys in a package's source: what it passes to kv.K, and its constants whose
// names end in Prefix.
func keyPrefixes(source string) (prefixes []string) {
	var arguments []string
	for _, match := range directPrefix.FindAllStringSubmatch(source, -1) {
		arguments = append(arguments, match[1])
		if strings.HasPrefix(match[1], `"`) {
			prefixes = append(prefixes, match[1])
		}
	}
	for _, match := range stringConstant.FindAllStringSubmatch(source, -1) {
		if name := match[1]; slices.Contains(arguments, name) || len(arguments) > 0 && strings.HasSuffix(name, "Prefix") {
			prefixes = append(prefixes, match[2])
		}
	}
	return prefixes
}

// sourcesThatStore returns the source of each package that may store records, by its folder. It leaves out the migration.
func sourcesThatStore(t *testing.T) map[string]string {
	sources := map[string]string{}
	for _, root := range []string{"../daemon", "../keystore"} {
		testnode.FailOn(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			if strings.HasPrefix(path, "../daemon/core/lifecycle/migrate/") {
				return nil
			}
			text, err := os.ReadFile(path)
			sources[filepath.Dir(path)] += string(text)
			return err
		}))
	}
	return sources
}

// TestEachKeyPrefixHasOneOwner finds two packages that would read and overwrite each other's records. Only the migration may do that.
func TestEachKeyPrefixHasOneOwner(t *testing.T) {
	owners := map[string]string{}
	for dir, source := range sourcesThatStore(t) {
		for _, prefix := range keyPrefixes(source) {
			if other := owners[prefix]; other != "" && other != dir {
				t.Errorf("%s and %s both store records under %s", dir, other, prefix)
			}
			owners[prefix] = dir
		}
	}
	for _, known := range []string{`"entry"`, `"audit-anchor"`, `"trading-cancels"`, `"trading-account"`, `"device-enrolment"`} {
		if owners[known] == "" {
			t.Errorf("the test no longer finds the prefix %s", known)
		}
	}
}
