//go:build e2e

package speed_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// This file has what people and scripts do among many secrets, one command at a time.

// commandServer is a server with secretCount secrets. Each method does its work again and again for some time.
type commandServer interface {
	list(t testing.TB, duration time.Duration) measurement
	get(t testing.TB, duration time.Duration) measurement
	// startProgram authenticates, and reads one secret.
	startProgram(t testing.TB, duration time.Duration) measurement
	// create stores new secrets from several clients at once, over raw HTTP/1.1.
	create(t testing.TB, duration time.Duration) measurement
}

var created atomic.Int64

func anySecret() string { return secretName(rand.N(secretCount())) }

// expectText fails unless a command's output has a text.
func expectText(text, output string, err error) error {
	if err == nil && !strings.Contains(output, text) {
		return fmt.Errorf("%q is not in: %.200s", text, output)
	}
	return err
}

func (n *nodeSecrets) list(t testing.TB, duration time.Duration) measurement {
	return measureFor(t, n.server, 1, duration, func(int) error {
		output, err := n.cluster.TryRun("secret", "list", "--namespace", bulkNamespace)
		return expectText(anySecret(), output, err)
	})
}

func (n *nodeSecrets) get(t testing.TB, duration time.Duration) measurement {
	return n.withStoring(t, func() measurement {
		return measureFor(t, n.server, 1, duration, func(int) error {
			output, err := n.cluster.TryRun("secret", "get", bulkNamespace+"/"+anySecret(), "secret")
			return expectText(plainValue, output, err)
		})
	})
}

func (n *nodeSecrets) startProgram(t testing.TB, duration time.Duration) measurement {
	return n.readWithCommand(t, duration)
}

func (n *nodeSecrets) create(t testing.TB, duration time.Duration) measurement {
	conns := dial(t, n.server, loadCertificate(t, filepath.Join(n.cluster.Dir, "operator")), readers)
	defer closeAll(conns)
	return measureFor(t, n.server, readers, duration, func(i int) error {
		body := fmt.Sprintf(`{"namespace":"new","name":%q,"profile":"static","fields":[{"name":"secret","value":%q}]}`,
			secretName(int(created.Add(1))), secretValue)
		conns[i].Request = rawhttp.Post("/warder.v1.CredentialService/PutCredential", "", body)
		return send(conns[i])
	})
}

func (v *vaultSecrets) run(t testing.TB, token, line string) (string, error) {
	command := exec.CommandContext(t.Context(), programs.Path(t, "vault"), strings.Fields(line)...)
	command.Env = append(command.Env, v.environment...)
	command.Env = append(command.Env, "VAULT_TOKEN="+token)
	output, err := command.Output()
	return string(output), err
}

func (v *vaultSecrets) list(t testing.TB, duration time.Duration) measurement {
	return measureFor(t, v.server, 1, duration, func(int) error {
		output, err := v.run(t, v.rootToken, "kv list -mount=secret")
		return expectText(anySecret(), output, err)
	})
}

func (v *vaultSecrets) get(t testing.TB, duration time.Duration) measurement {
	return v.readWithCommand(t, duration)
}

func (v *vaultSecrets) startProgram(t testing.TB, duration time.Duration) measurement {
	return measureFor(t, v.server, 1, duration, func(int) error {
		token, err := v.run(t, "", "write -field=token auth/approle/login role_id=bot secret_id=secret")
		if err != nil {
			return err
		}
		output, err := v.run(t, token, "kv get -mount=secret -field=secret "+anySecret())
		return expectText(plainValue, output, err)
	})
}

func (v *vaultSecrets) create(t testing.TB, duration time.Duration) measurement {
	conns := dial(t, v.server, nil, readers)
	defer closeAll(conns)
	return measureFor(t, v.server, readers, duration, func(i int) error {
		conns[i].Request = rawhttp.Post("/v1/secret/data/new/"+secretName(int(created.Add(1))), v.rootToken, vaultSecretBody)
		return send(conns[i])
	})
}

// TestCommandsAgainstVault lets this program, the last release and Vault take turns.
func TestCommandsAgainstVault(t *testing.T) {
	old, current := testcluster.BuildLastRelease(t), os.Getenv(testcluster.BinaryEnv)
	today := newNodeSecrets(t, newCluster(t, 1, ""), current)
	t.Setenv(testcluster.BinaryEnv, old)
	earlier, vault := newNodeSecrets(t, newCluster(t, 1, ""), old), startVault(t)
	vault.write(t, "sys/mounts/secret", `{"type": "kv-v2"}`)
	vault.write(t, "sys/auth/approle", `{"type": "approle"}`)
	vault.write(t, "auth/approle/role/bot", `{"token_policies": "bot", "role_id": "bot"}`)
	vault.write(t, "auth/approle/role/bot/custom-secret-id", `{"secret_id": "secret"}`)
	testcluster.Eventually(t, "Vault's new mount is ready", time.Minute, func() error {
		return vault.call("POST", "secret/data/static", vaultSecretBody, nil)
	})
	compareCommands(t, []commandServer{today, earlier, newVaultSecrets(t, vault)})
	compareElapsedTimes(t, today, earlier)
}

func compareCommands(t *testing.T, servers []commandServer) {
	r := &table{title: fmt.Sprintf("Commands among %d secrets", secretCount()), columns: []string{
		"work", "node, CPU µs", "Vault, CPU µs", "times Vault", lastRelease + ", times Vault", "times Vault in elapsed time",
	}}
	for _, way := range []struct {
		name string
		work func(commandServer, testing.TB, time.Duration) measurement
	}{
		{"`secret list`, `vault kv list`", commandServer.list},
		{"`secret get`, `vault kv get`", commandServer.get},
		{"`exec`, a login and `vault kv get`", commandServer.startProgram},
		{"a new secret", commandServer.create},
	} {
		all := make([]rounds, len(servers))
		for round := range 1 + shortOrLong(1, 5) {
			for _, i := range turns(round, len(servers)) {
				m := way.work(servers[i], t, time.Duration(shortOrLong(500, 3000))*time.Millisecond)
				if round > 0 { // the first round warms up
					all[i] = append(all[i], m)
				}
			}
		}
		own, old, other := all[0], all[1], all[2]
		r.add(way.name, own.medianText(cpu), other.medianText(cpu), spread(ratios(other.values(cpu), own.values(cpu))),
			spread(ratios(other.values(cpu), old.values(cpu))), spread(ratios(own.values(perSecond), other.values(perSecond))))
	}
	r.publish(t)
}

// compareElapsedTimes has the commands that Vault lacks.
func compareElapsedTimes(t *testing.T, today, earlier *nodeSecrets) {
	r := &table{title: "Commands, compared with " + lastRelease, columns: costColumns("command", "cost")}
	for _, line := range []string{"version", "secret export --namespace bulk", "secret diff bulk/ bulk/ --values"} {
		nodes := []*nodeSecrets{earlier, today}
		all := make([]rounds, len(nodes))
		for round := range shortOrLong(1, 3) {
			for _, i := range turns(round, len(nodes)) {
				all[i] = append(all[i], measureFor(t, nodes[i].server, 1, time.Second, func(int) error {
					_, err := nodes[i].cluster.TryRun(strings.Fields(line)...)
					return err
				}))
				nodes[i].awaitStoring(t)
			}
		}
		r.addCost("`"+line+"`", "elapsed time, ms", all[0].values(p50), all[1].values(p50), median)
	}
	r.publish(t)
}
