package cli_test

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/memnet"
)

// TestRenewDaemon runs "warder identity renew --daemon" as systemd does. The command must renew a certificate that is due,
// report that it is ready, and exit with code 0 when it is stopped.
func TestRenewDaemon(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFake(t)
		files, err := f.operatorContext()
		must(t, err)
		dir := t.TempDir()
		for name, text := range files {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		must(t, f.age(filepath.Join(dir, "op.pem"), "admin", 25, 5))
		socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "s"), Net: "unixgram"})
		must(t, err)
		defer socket.Close()
		environment := map[string]string{"WARDER_CONTEXT": filepath.Join(dir, "op.yaml"), "NOTIFY_SOCKET": filepath.Join(dir, "s")}
		var output bytes.Buffer
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		code := make(chan int, 1)
		go func() {
			code <- cli.Run(ctx, cli.Env{
				Args:    []string{"identity", "renew", "--daemon", "--exec", "touch " + filepath.Join(dir, "reloaded")},
				Network: memnet.Of(t),
				Stdin:   strings.NewReader(""), Stdout: &output, Stderr: &output, Getenv: func(name string) string { return environment[name] },
			})
		}()
		time.Sleep(5 * time.Second) // virtual time stands still during a read of the real socket
		message := make([]byte, 1024)
		for _, want := range []string{"READY=1\nSTATUS=renewed the certificate", "will be renewed at"} {
			n, err := socket.Read(message)
			must(t, err)
			if text := string(message[:n]); !strings.Contains(text, want) {
				t.Errorf("systemd received %q, want %q", text, want)
			}
		}
		stop()
		if got := <-code; got != 0 {
			t.Errorf("exit code %d after a stop, want 0\n%s", got, &output)
		}
		if _, err := os.Stat(filepath.Join(dir, "reloaded")); err != nil {
			t.Errorf("the --exec command did not run: %v\n%s", err, &output)
		}
	})
}
