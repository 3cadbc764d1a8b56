package listener_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/requests/listener"
)

// TestOnlyTheOwnerCanUseTheSocket connects as the daemon's own user and, if the test runs as root, as another one. It also starts a second
// server on the same socket, while the first runs and after it.
func TestOnlyTheOwnerCanUseTheSocket(t *testing.T) {
	dir, err := os.MkdirTemp("", "warder-listener")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "s")
	cfg := listener.Config{Addresses: []string{}, Socket: path, SocketHandler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.URL.Path)
	})}
	cfg.Limits = listener.Limits{HeaderTimeout: time.Hour, RequestTimeout: time.Hour} // only a real socket has a user, so time is real too
	r := serve(t, cfg)
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("socket: %v, %v", info.Mode(), err)
	}
	c := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", path)
	}}}
	if _, body := fetch(t, c, "GET", "http://warder/path", nil); body != "/path" {
		t.Errorf("response: %s", body)
	}
	if _, err := listener.Open(cfg); err == nil || !strings.Contains(err.Error(), "another process") {
		t.Errorf("a second server on the socket: %v", err)
	}
	if os.Geteuid() == 0 {
		foreignUser(t, dir, path)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	stale, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	stale.SetUnlinkOnClose(false)
	stale.Close()
	serve(t, cfg) // replaces the socket that a dead process left
}

// foreignUser connects as the user nobody, after the socket's file mode was changed to allow that.
func foreignUser(t *testing.T, dir, path string) {
	t.Helper()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(path, 0o666)); err != nil {
		t.Fatal(err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	const keep = ^uintptr(0)
	if _, _, err := unix.RawSyscall(unix.SYS_SETRESUID, keep, 65534, keep); err != 0 {
		t.Fatal(err)
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err == nil {
		err = unix.Connect(fd, &unix.SockaddrUnix{Name: path})
	}
	if _, _, back := unix.RawSyscall(unix.SYS_SETRESUID, keep, 0, keep); back != 0 {
		panic("the test's thread cannot become root again")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	_, _ = unix.Write(fd, []byte("GET / HTTP/1.0\r\n\r\n")) // may already be refused
	if n, err := unix.Read(fd, make([]byte, 1)); n > 0 {
		t.Errorf("a foreign user is served: %d, %v", n, err)
	}
}

// TestOtherFilesAreNotReplaced configures a socket at the path of a file.
func TestOtherFilesAreNotReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("kept"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, socket := range []string{path, "/" + strings.Repeat("x", 200)} {
		if _, err := listener.Open(listener.Config{Socket: socket, SocketHandler: http.NotFoundHandler()}); err == nil {
			t.Errorf("%s is accepted", socket)
		}
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "kept" {
		t.Errorf("the file is gone: %v", err)
	}
}
