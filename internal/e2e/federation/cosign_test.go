//go:build e2e

package federation_test

import (
	"bytes"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

const cosignPolicy = `
permit (principal == Workload::"shop/build", action in [Action::"token.issue", Action::"key.read", Action::"key.sign"], resource);
forbid (principal, action == Action::"key.sign", resource == Key::"shop/boot") unless { context.level == "grant" };`

// TestCosignSignsThroughTheAgent runs the commands of the guide. A dead proxy keeps cosign from Sigstore's servers.
func TestCosignSignsThroughTheAgent(t *testing.T) {
	t.Parallel()
	cluster, dir, address := testcluster.New(t, testcluster.Options{Nodes: 1}), t.TempDir(), testcluster.FreeAddress(t)
	env := []string{
		"HOME=" + dir, "WARDER_CONTEXT=" + cluster.ContextFile(), "VAULT_ADDR=http://" + address,
		"HTTPS_PROXY=http://127.0.0.1:1", "HTTP_PROXY=http://127.0.0.1:1", "AWS_EC2_METADATA_DISABLED=true",
		"PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + filepath.Dir(programs.Path(t, "cosign")) + ":" + os.Getenv("PATH"),
	}
	run := func(script, pattern string) {
		t.Helper()
		command := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
		command.Dir, command.Env = dir, env
		if out, err := command.CombinedOutput(); err != nil || !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s\n%v, want %q:\n%s", script, err, pattern, out)
		}
	}
	run(`warder identity create workload:shop/build --out build
		for key in releases boot 'rsa --algorithm rsa-2048-pkcs1-sha256'; do
			warder key create shop/$key --purpose firmware --owner workload:shop/build
		done
		echo one >app.tar; echo two >other.tar
		echo '`+cosignPolicy+`' | warder policy put shop/build -`, "")
	env = append(env, "VAULT_TOKEN="+startAgentForCosign(t, dir, address))

	page, err := os.ReadFile("../../../docs/guides/from-vault.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := regexp.MustCompile(`(?m)^cosign (sign|verify)-blob .*`).FindAllString(string(page), -1)
	sign, verify := commands[0], commands[1]
	withKey := func(command, key string) string { return strings.ReplaceAll(command, "hashivault://releases", key) }

	run(withKey(sign+"; "+verify, "hashivault://rsa"), "Verified OK")
	run(sign+"; "+verify, "Verified OK")
	run("warder key show shop/releases --public >releases.pem; "+withKey(verify, "releases.pem"), "Verified OK")
	run("! "+strings.Replace(verify, "app.tar", "other.tar", 1), "failed to verify signature")
	run("warder firmware list shop/releases", `workload:shop/build +1 +digest`)

	run("! "+withKey(sign, "hashivault://boot"), `(?s)transit/sign/boot.*Code: 403.*permission denied`)
	run("warder firmware list shop/boot >boot.txt; ! grep workload: boot.txt", "")
	run("! "+withKey(sign, "hashivault://encrypting"), "only with the keys in --vault-signing-key")

	run("warder key rotate shop/releases --yes; "+sign+"; VAULT_KEY_PREFIX=vault:v2: "+verify, "Verified OK")
}

// startAgentForCosign returns the agent's token.
func startAgentForCosign(t *testing.T, dir, address string) string {
	agent := exec.Command(os.Getenv(testcluster.BinaryEnv), strings.Fields(`agent secrets --context build/context.yaml
		--vault-signing-key transit/releases=releases --vault-signing-key transit/boot=boot --vault-signing-key transit/rsa=rsa
		--vault-key transit/encrypting=releases --vault-token-file vault-token --vault-listen `+address)...)
	log := &bytes.Buffer{}
	agent.Dir, agent.Env, agent.Stderr = dir, []string{"HOME=" + dir, "AWS_EC2_METADATA_DISABLED=true"}, log
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = agent.Process.Signal(syscall.SIGTERM)
		if err := agent.Wait(); err != nil || t.Failed() {
			t.Errorf("the agent has ended (%v):\n%s", err, log)
		}
	})
	testcluster.Eventually(t, "the agent listens", time.Minute, func() error {
		response, err := http.Get("http://" + address + "/v1/sys/health")
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	token, err := os.ReadFile(filepath.Join(dir, "vault-token"))
	if err != nil {
		t.Fatal(err)
	}
	return string(token)
}
