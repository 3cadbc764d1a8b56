package p11

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"warder/cli/agent/child"
	"warder/cli/agent/host"
	"warder/cli/internal/failure"
)

// Config describes one run of a build tool.
type Config struct {
	Host *host.Host
	Tool *exec.Cmd
	// Module is the path of p11-kit's client module.
	Module string
	Key    Key
}

// Run runs the tool with a socket that only this user can reach, and returns its exit code.
func Run(ctx context.Context, config Config) (int, error) {
	tool, module := config.Tool, config.Module
	dir, err := os.MkdirTemp("", "warder-")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	socket := filepath.Join(dir, "pkcs11")
	listener, err := (&net.ListenConfig{}).Listen(ctx, "unix", socket)
	if err != nil {
		return 0, failure.New("set TMPDIR to a short path", "listen: %w", err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	var serving sync.WaitGroup
	defer serving.Wait()
	defer stop()
	serving.Go(func() { Serve(ctx, listener, config.Key) })
	tool.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "WARDER_") })
	tool.Env = append(tool.Env, "P11_KIT_SERVER_ADDRESS=unix:path="+socket, "PKCS11_MODULE_PATH="+module, "RAUC_PKCS11_MODULE="+module)
	runner := child.NewRunner(config.Host)
	defer runner.Close()
	exit, err := runner.Run(tool, nil, 0)
	return exit.Code, err
}

// FindClientModule returns the given path of p11-kit's client module, or else searches for it.
func FindClientModule(given string) (string, error) {
	if given != "" {
		_, err := os.Stat(given)
		return given, err
	}
	for _, dir := range []string{"/usr/lib/*", "/usr/lib64", "/usr/lib", "/usr/local/lib", "/opt/homebrew/lib"} {
		if found, _ := filepath.Glob(dir + "/pkcs11/p11-kit-client.so"); len(found) > 0 { // the pattern is valid
			return found[0], nil
		}
	}
	return "", fmt.Errorf("p11-kit-client.so: %w", fs.ErrNotExist)
}
