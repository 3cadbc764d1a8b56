package durable

import "os"

const noFollow = 0 // only privileged users can create symbolic links

// openToSync returns nil for a directory, which Windows cannot flush. It flushes only files that are open for writing.
func openToSync(path string) (*os.File, error) {
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR, 0)
}
