//go:build e2e

package workloads_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// permitDecrypt adds the action that the workload of createVaultClient lacks.
func permitDecrypt(t *testing.T, cluster *testcluster.Cluster) {
	cluster.Run(t, "policy", "put", "shop/decrypt", writeVaultFile(t, "decrypt.cedar", `permit (principal == Workload::"shop/web", action == Action::"key.decrypt", resource);`))
}

func prepareTransit(t *testing.T, vault *programs.Vault, cluster *testcluster.Cluster) []string {
	vault.Call(t, "POST", "sys/mounts/teams/a/transit", `{"type": "transit"}`)
	vault.Call(t, "POST", "teams/a/transit/keys/app", `{}`)
	cluster.Run(t, "key", "create", "shop/app", "--purpose", "encryption")
	for range 2 {
		vault.Call(t, "POST", "teams/a/transit/keys/app/rotate", `{}`)
		cluster.Run(t, "key", "rotate", "shop/app")
	}
	vault.Call(t, "POST", "teams/a/transit/keys/app/config", `{"min_decryption_version": 2}`)
	cluster.Run(t, "key", "min-version", "shop/app", "2")
	permitDecrypt(t, cluster)
	return []string{"--vault-key", "teams/a/transit/app=app"}
}

// TestSopsFileDecryptsAfterVaultIsGone moves a key with the commands of the guide.
func TestSopsFileDecryptsAfterVaultIsGone(t *testing.T) {
	t.Parallel()
	vault, cluster, dir := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1}), t.TempDir()
	env := append(programs.VaultEnv(dir, vault.Address, vault.Token), "WARDER_CONTEXT="+cluster.ContextFile(),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "sops"))+":"+os.Getenv("PATH"))
	run := func(script, wantOutput string) {
		t.Helper()
		command := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
		command.Dir, command.Env = dir, env
		if out, err := command.CombinedOutput(); err != nil || !strings.Contains(string(out), wantOutput) {
			t.Fatalf("%s\n%v, want %q:\n%s", script, err, wantOutput, out)
		}
	}
	page, err := os.ReadFile("../../../docs/guides/encryption.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	importKey, agentCommand, decrypt := blocks[0][1], blocks[1][1], blocks[2][1]
	const encrypt = `echo "password: $name" >plain.yaml; sops encrypt --hc-vault-transit $VAULT_ADDR/v1/transit/keys/sops plain.yaml >$name.yaml`

	run("vault secrets enable transit; name=old; "+encrypt, "")
	run(importKey, "imported")
	run("vault write -f transit/keys/sops/rotate; name=secrets; "+encrypt, "")
	run(importKey, "version 2")
	run("vault write -field=ciphertext transit/encrypt/sops plaintext=Ym91bmQ= associated_data=cm93 >bound.enc", "")
	run("vault write transit/encrypt/derived plaintext= context=cm93; ! (\n"+strings.ReplaceAll(strings.Replace(importKey, "rm sops.json", "", 1), "sops", "derived")+")", "the key is derived")
	vault.Stop()
	run("! VAULT_MAX_RETRIES=0 sops decrypt old.yaml", "connection refused")

	run("warder key rotate shop/sops; warder key rewrap shop/sops bound.enc --associated-data row | warder key decrypt shop/sops --associated-data row", "bound")
	createVaultClient(t, cluster)
	cluster.Run(t, "key", "create", "shop/next", "--purpose", "encryption")
	_, listedKey, _ := strings.Cut(strings.TrimSpace(agentCommand), "--vault-key ")
	address, token := startVaultAgent(t, cluster, "--vault-key", listedKey, "--vault-key", "transit/next=next")
	run("printf %s "+token+" >vault-token", "")
	decrypt = strings.ReplaceAll(decrypt, "http://127.0.0.1:8200", address)
	run("! "+decrypt, "permission denied")
	permitDecrypt(t, cluster)
	run(decrypt, "password: secrets")
	run(strings.Replace(decrypt, "secrets.yaml", "old.yaml", 1), "password: old")

	// The agent replaces a token that the cluster no longer accepts.
	run(`warder token revoke "$(warder audit search --action key.decrypt --identity workload:shop/web --format json | grep -oP '"tokenI[dD]": *"\K[^"]+' | tail -n 1)"`, "is revoked")
	run(decrypt, "password: secrets")

	run("echo 'creation_rules: [{hc_vault_transit_uri: \""+address+"/v1/transit/keys/next\"}]' >.sops.yaml; "+strings.Replace(decrypt, "decrypt", "updatekeys --yes", 1), "synced")
	run("warder key rotate shop/sops; warder key min-version shop/sops 4 --stop-programs", "")
	run(decrypt, "password: secrets")
	run("! "+strings.Replace(decrypt, "secrets.yaml", "old.yaml", 1), "below the key's")
}

// TestEachNodeUsesANewVersionAtOnce decrypts and rewraps at the followers, right after the leader has rotated the key and encrypted.
func TestEachNodeUsesANewVersionAtOnce(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Nodes: 3})
	cluster.Run(t, "key", "create", "shop/cards", "--purpose", "encryption")
	leader := cluster.Leader(t)
	atLeader := cluster.Dial(t, leader)
	for _, node := range cluster.Others(leader) {
		atFollower := cluster.Dial(t, node)
		for round := range 20 {
			rotated, rotateErr := atLeader.Keys.RotateKey(t.Context(), &warderv1.RotateKeyRequest{Namespace: "shop", Name: "cards"})
			dataKey, err := atLeader.Encryption.GenerateDataKey(t.Context(), &warderv1.GenerateDataKeyRequest{Namespace: "shop", Name: "cards"})
			decrypted, decryptErr := atFollower.Encryption.Decrypt(t.Context(), &warderv1.DecryptRequest{Namespace: "shop", Name: "cards", Ciphertext: dataKey.GetCiphertext()})
			rewrapped, rewrapErr := atFollower.Encryption.Rewrap(t.Context(), &warderv1.RewrapRequest{Namespace: "shop", Name: "cards", Ciphertext: dataKey.GetCiphertext()})
			if err := errors.Join(rotateErr, err, decryptErr, rewrapErr); err != nil {
				t.Fatalf("round %d: %v", round, err)
			}
			if !bytes.Equal(decrypted.GetPlaintext(), dataKey.GetPlaintext()) || rewrapped.GetKeyVersion() != rotated.GetKey().GetActiveVersion() {
				t.Fatalf("round %d: another data key, or version %d instead of %d", round, rewrapped.GetKeyVersion(), rotated.GetKey().GetActiveVersion())
			}
		}
	}
}
