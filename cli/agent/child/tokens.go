package child

import (
	"os"
	"path/filepath"
	"strings"

	"warder/cli/agent/delivery"
	"warder/cli/agent/host"
	"warder/cli/agent/tokenfile"
	"warder/cli/internal/failure"
)

// placeTokens moves each file that has a variable's name into a new private directory, and adds that variable to the environment.
// The caller removes the directory, also after an error.
func placeTokens(h *host.Host, tokens tokenfile.Files, e Environment) (dir string, err error) {
	for _, f := range tokens {
		name := f.Path
		if strings.ContainsAny(name, `/\`) {
			continue
		}
		if dir == "" {
			if dir, err = makePrivateDir(h); err != nil {
				return "", failure.New("set TMPDIR to a directory that you may write to", "create a directory for tokens: %w", err)
			}
		}
		f.Path = filepath.Join(dir, name)
		if !e.AddPath(name, f.Path) {
			return dir, failure.New("use each variable once, or give a path with a slash", "--federate cannot set the variable %q", name)
		}
	}
	return dir, delivery.CheckPaths(tokens.Paths(), nil)
}

// makePrivateDir prefers the user's directory in memory. After sudo, that variable can name another user's.
func makePrivateDir(h *host.Host) (string, error) {
	if dir, err := os.MkdirTemp(h.Getenv("XDG_RUNTIME_DIR"), "warder-"); err == nil {
		return dir, nil
	}
	return os.MkdirTemp("", "warder-")
}
