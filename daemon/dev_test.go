package daemon_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/cli"
	"warder/daemon"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// launchDev runs "warder server --dev" until the returned function is called.
func launchDev(t *testing.T, dir, listen string) (stop func() int, output *testnode.LockedBuffer) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	output, ended := &testnode.LockedBuffer{}, make(chan int, 1)
	go func() {
		ended <- daemon.Main(ctx, []string{"--dev", "--data-dir", dir, "--listen", listen}, daemon.Program{
			Stdout: output, Stderr: output, Version: "test", Network: memnet.Of(t), NewRSAKey: hsmtest.NewRSAKey,
		})
	}()
	stop = func() int {
		cancel()
		code := <-ended
		ended <- code
		return code
	}
	t.Cleanup(func() { stop() })
	testnode.Eventually(t, "the development node runs", func() error {
		if !strings.Contains(output.String(), "The development node runs at https://"+listen) {
			return fmt.Errorf("the output is %s", output)
		}
		return nil
	})
	return stop, output
}

// devStatus runs "warder status" with the context that a development node wrote.
func devStatus(t *testing.T, dir string) string {
	t.Helper()
	var out, errs bytes.Buffer
	code := cli.Run(t.Context(), cli.Env{
		Network: memnet.Of(t),
		Args:    []string{"status", "--context", filepath.Join(dir, "client", "context.yaml")}, Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs,
		Getenv: func(string) string { return "" },
	})
	if code != 0 {
		t.Errorf("status: exit code %d\n%s%s", code, out.String(), errs.String())
	}
	return out.String()
}

// TestDevelopmentNodes runs two development nodes at the same time, and then starts one of them again on other ports.
func TestDevelopmentNodes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two := t.TempDir(), t.TempDir()
		first := testnode.NewAddress()
		stop, _ := launchDev(t, one, first)
		second := testnode.NewAddress()
		launchDev(t, two, second)
		if a, b := devStatus(t, one), devStatus(t, two); a == b || !strings.Contains(a, "development") {
			t.Errorf("the two nodes are\n%s\nand\n%s", a, b)
		}
		host, text, _ := strings.Cut(second, ":")
		var port int
		if _, err := fmt.Sscan(text, &port); err != nil {
			t.Fatal(err)
		}
		answer, err := memnet.Client(t).Get(fmt.Sprintf("http://%s:%d/metrics", host, port+2)) //nolint:gosec,noctx // the test's own node
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("metrics: %v, %v", answer, err)
		}
		_ = answer.Body.Close()

		if code := stop(); code != 0 {
			t.Errorf("the first node ended with %d", code)
		}
		stop, _ = launchDev(t, one, testnode.NewAddress())
		devStatus(t, one)
		stop()
		files, err := os.ReadDir(filepath.Join(one, "client"))
		if err != nil || len(files) != 4 {
			t.Errorf("the client's folder: %v, %v", files, err)
		}
		for _, file := range files {
			if info, err := file.Info(); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v, %v; want mode 0600", file.Name(), info.Mode(), err)
			}
		}
	})
}

func TestDevelopmentAddresses(t *testing.T) {
	t.Parallel()
	for _, bad := range []string{"8443", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:65534", ":9443", "0.0.0.0:9443", "127.0.0.1:http"} {
		var out bytes.Buffer
		if code := daemon.Main(t.Context(), []string{"--dev", "--listen", bad}, daemon.Program{Stdout: &out, Stderr: &out}); code != 1 || !strings.Contains(out.String(), "host:port") {
			t.Errorf("%s: exit code %d, %s", bad, code, &out)
		}
	}
	var out bytes.Buffer
	if code := daemon.Main(t.Context(), []string{"--config", "x.yaml", "--listen", "127.0.0.1:9443"}, daemon.Program{Stdout: &out, Stderr: &out}); code != 1 || !strings.Contains(out.String(), "--dev") {
		t.Errorf("--listen with --config: exit code %d, %s", code, &out)
	}
}

// Nothing listens at these addresses, so the error shows whether the node has tried to connect.
func TestDevelopmentNodeReachesOnlyItsOwnMachinesDatabases(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		launchDev(t, dir, testnode.NewAddress())
		for address, want := range map[string]string{"127.0.0.1:5432": "refused", "10.0.0.1:5432": "databases.private_networks"} {
			var out bytes.Buffer
			command := "database put shop/main --dbname shop --admin warder --password - --tls disable --address " + address
			code := cli.Run(t.Context(), cli.Env{
				Network: memnet.Of(t), Args: append(strings.Fields(command), "--context", filepath.Join(dir, "client", "context.yaml")),
				Stdin: strings.NewReader("a-password"), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
			})
			if code == 0 || !strings.Contains(out.String(), want) {
				t.Errorf("%s: exit code %d, want a failure with %q\n%s", address, code, want, &out)
			}
		}
	})
}
