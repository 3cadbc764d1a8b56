//go:build e2e

package e2e_test

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/deadline"
	"warder/internal/testkit/testcluster"
)

// TestProgramsGetTheirSecrets runs the commands for ordinary programs as processes, as a workload of a cluster of three nodes.
//
//suite:smoke
func TestProgramsGetTheirSecrets(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	write := func(name, text string) string {
		path := filepath.Join(cluster.Dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	cluster.Run(t, "identity", "create", "workload:shop/web", "--out", filepath.Join(cluster.Dir, "web"))
	cluster.Run(t, "policy", "put", "shop/web", write("policy", `permit (principal is Workload, action in [Action::"token.issue", Action::"credential.reveal"], resource);`))
	cluster.Run(t, "credential", "import", write(".env", "EMPTY=\nPASSWORD=grüß"), "shop/app")
	asWorkload := func(args ...string) *exec.Cmd {
		command := exec.CommandContext(deadline.Context(t), os.Getenv(testcluster.BinaryEnv), args...)
		command.Env = append(os.Environ(), "WARDER_CONTEXT="+filepath.Join(cluster.Dir, "web", "context.yaml"))
		return command
	}

	for _, flag := range []string{"--restart=false", "--restart"} {
		t.Run("signals/"+flag, func(t *testing.T) {
			checkSignalsArePassedOn(t, asWorkload("exec", flag, "--env-from", "shop/app", "--", "sh", "-c",
				`trap 'echo reloaded' HUP; trap 'echo stopping; exit 3' TERM; echo "$PASSWORD"; while sleep 0.05; do :; done`))
		})
	}

	t.Run("Vault's clients", func(t *testing.T) {
		address, tokenFile := testcluster.FreeAddress(t), filepath.Join(cluster.Dir, "vault-token")
		agent := asWorkload("agent", "secrets", "--refresh", "1s", "--vault-listen", address, "--vault-path", "secret/prod/app=shop/app", "--vault-token-file", tokenFile)
		log := &bytes.Buffer{}
		if agent.Stderr = log; agent.Start() != nil {
			t.Fatal("the agent does not start")
		}
		defer func() {
			_ = agent.Process.Signal(syscall.SIGTERM)
			if err := agent.Wait(); err != nil || t.Failed() {
				t.Errorf("the agent has ended (%v):\n%s", err, log)
			}
		}()
		clients := [][]string{{buildGoClient(t, "./vault")}, {"node", filepath.Join(clientsDir, "vault.mjs")}}
		expect := func(tokenSuffix, want string) {
			t.Helper()
			for _, client := range clients {
				testcluster.Eventually(t, fmt.Sprintf("%v prints %q", client, want), time.Minute, func() error {
					token, err := os.ReadFile(tokenFile)
					if err != nil {
						return err
					}
					read := exec.CommandContext(t.Context(), client[0], append(client[1:], "prod/app", "unlisted")...)
					read.Env = []string{"VAULT_ADDR=http://" + address, "VAULT_TOKEN=" + string(token) + tokenSuffix}
					if got, err := read.CombinedOutput(); err != nil || string(got) != want {
						return fmt.Errorf("got %q and the error %w", got, err)
					}
					return nil
				})
			}
		}
		expect("", `1 {"EMPTY":"","PASSWORD":"grüß"}`+"\nstatus 404\n")
		expect("A", "status 403\nstatus 403\n")
		cluster.Run(t, "credential", "update", "shop/app", "--field", "PASSWORD=@"+write("new", "two"))
		expect("", `2 {"EMPTY":"","PASSWORD":"two"}`+"\nstatus 404\n")
		cluster.Run(t, "identity", "disable", "workload:shop/web", "--yes")
		expect("", "status 403\nstatus 404\n")
	})
}

func checkSignalsArePassedOn(t *testing.T, command *exec.Cmd) {
	t.Helper()
	problems := &bytes.Buffer{}
	command.Stderr = problems
	stdout, err := command.StdoutPipe()
	if err != nil || command.Start() != nil {
		t.Fatalf("start %s: %v", command, err)
	}
	lines := bufio.NewScanner(stdout)
	for _, step := range []struct {
		want string
		then syscall.Signal
	}{{"grüß", syscall.SIGHUP}, {"reloaded", syscall.SIGTERM}, {"stopping", 0}} {
		if lines.Scan(); lines.Text() != step.want {
			t.Errorf("the program prints %q, want %q", lines.Text(), step.want)
		}
		_ = command.Process.Signal(step.then)
	}
	if err := command.Wait(); command.ProcessState.ExitCode() != 3 {
		t.Errorf("the command has ended with %v, want the program's exit code 3:\n%s", err, problems)
	}
}
