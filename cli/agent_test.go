package cli_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/memnet"
)

// TestAgentOnAUnixSocket runs "warder agent" as systemd does, and reads its status page.
func TestAgentOnAUnixSocket(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFake(t)
		files, err := f.operatorContext()
		must(t, err)
		dir := t.TempDir()
		for name, text := range files {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "n"), Net: "unixgram"})
		must(t, err)
		defer socket.Close()
		path := filepath.Join(dir, "s")
		killed, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
		must(t, err)
		killed.SetUnlinkOnClose(false) // as after kill -9
		must(t, killed.Close())
		environment := map[string]string{"WARDER_CONTEXT": filepath.Join(dir, "op.yaml"), "NOTIFY_SOCKET": filepath.Join(dir, "n"), "STATE_DIRECTORY": filepath.Join(dir, "state")}
		var output bytes.Buffer
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		code := make(chan int, 1)
		go func() {
			code <- cli.Run(ctx, cli.Env{
				Args:    []string{"agent", "--listen", "unix://" + path},
				Network: memnet.Of(t),
				Stdin:   strings.NewReader(""), Stdout: &output, Stderr: &output, Getenv: func(name string) string { return environment[name] },
			})
		}()
		time.Sleep(5 * time.Second) // virtual time stands still during a read of the real socket
		message := make([]byte, 1024)
		n, err := socket.Read(message)
		must(t, err)
		if !strings.HasPrefix(string(message[:n]), "READY=1\n") {
			t.Errorf("systemd received %q", message[:n])
		}
		transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return memnet.Of(t).Dial(ctx, "unix", path)
		}}
		defer transport.CloseIdleConnections()
		response, err := (&http.Client{Transport: transport}).Get("http://localhost/")
		must(t, err)
		defer response.Body.Close()
		if page, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(page), "spiffe://warder.test/ns/system/operator/admin") {
			t.Errorf("the status page is %q, %v", page, err)
		}
		stop()
		if got := <-code; got != 0 {
			t.Errorf("exit code %d after a stop, want 0\n%s", got, &output)
		}
		if !strings.Contains(output.String(), filepath.Join(dir, "state", "ca.pem")) {
			t.Errorf("the agent does not name its CA certificate:\n%s", &output)
		}
	})
}
