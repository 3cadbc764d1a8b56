package delivery

import (
	"os"
	"path/filepath"
	"slices"

	"warder/cli/internal/failure"
)

// CheckPaths refuses a file that would replace another one, a template, or something that is not a regular file.
func CheckPaths(paths, templates []string) error {
	var taken []string
	for i, path := range slices.Concat(templates, paths) {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		if i >= len(templates) {
			if info, err := os.Lstat(path); slices.Contains(taken, absolute) || err == nil && !info.Mode().IsRegular() {
				return failure.New("choose another path", "%s is named twice, or is not a regular file", path)
			}
		}
		taken = append(taken, absolute)
	}
	return nil
}
