// Package nodejs finds out whether the installed Node.js would use the agent as its proxy.
package nodejs

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"
)

// ProxyWarning returns a warning if the first Node.js in a search path ignores NODE_USE_ENV_PROXY, which releases 24.0 and 22.21 have
// added (nodejs.org/blog/release/v22.21.0). Otherwise it returns "".
func ProxyWarning(ctx context.Context, searchPath string) string {
	for _, dir := range filepath.SplitList(searchPath) {
		program, err := exec.LookPath(filepath.Join(dir, "node"))
		if err != nil || !filepath.IsAbs(program) {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		version, _ := exec.CommandContext(ctx, program, "--version").Output() //nolint:gosec // the user's own Node.js
		cancel()
		var major, minor int
		if _, err := fmt.Sscanf(string(version), "v%d.%d", &major, &minor); err != nil || major >= 24 || major == 22 && minor >= 21 {
			return ""
		}
		return fmt.Sprintf("%s is Node %d.%d, which ignores the proxy: a server that runs on it calls the exchange directly, which rejects the lease; "+
			"install Node 26, or see docs/reference/libraries.md#other-servers", program, major, minor)
	}
	return ""
}
