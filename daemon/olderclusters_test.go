package daemon_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/daemon/core/base/config"
	"warder/internal/testkit/testnode"
)

// The clusters of three nodes that the programs of earlier releases have recorded. Each archive has the stopped nodes' data, the contexts
// of the administrator, of bob and of two workloads, a backup, and its shares. All keys in them are for these tests only.
const (
	stoppedAt050 = "testdata/releases/clusters/0.5.0.tar.gz"
	heldAt070    = "testdata/releases/clusters/0.8.0-held-at-0.7.0.tar.gz" // ending the hold needs bob's approval
)

const recordedAtFile = "recorded-at"

var oldPrograms = flag.String("record-clusters", "",
	"folder with the programs 0.5.0/warder, 0.7.0/warder and 0.8.0/warder, whose clusters are then recorded")

// recordedMembers returns the nodes of a recorded cluster, with the addresses that its data contains.
func recordedMembers(t *testing.T, dir string) (nodes []*testnode.Node) {
	for i, name := range []string{"one", "two", "three"} {
		n := testnode.NewMember(t, name)
		api, peer := fmt.Sprintf("127.50.0.%d:8443", i+1), fmt.Sprintf("127.50.0.%d:8444", i+1)
		n.Config.DataDir = filepath.Join(dir, name)
		n.Config.API = config.API{Listen: []string{api}, Advertise: api}
		n.Config.Cluster.Listen, n.Config.Cluster.Advertise = peer, peer
		n.Config.Backup.Destination = filepath.Join(dir, "backups")
		nodes = append(nodes, n)
	}
	return nodes
}

// recordOlderClusters never replaces an archive. It was run so, after building each release from its commit:
//
//	go test ./daemon -run TestStoppedClusterMigrates -record-clusters DIR
func recordOlderClusters(t *testing.T, programs string) {
	program := func(release string) string { return filepath.Join(programs, release, "warder") }

	stopped := newOldCluster(t, program("0.5.0"))
	stopped.archive(stoppedAt050)

	held := newOldCluster(t, program("0.7.0"))
	held.run("", "upgrade hold 0.7.0")
	held.run(`@approvals("1") forbid (principal, action == Action::"cluster.upgrade", resource);`, "policy put system/review -")
	held.stop()
	held.program = program("0.8.0")
	held.start()
	held.await("upgrade check")
	held.archive(heldAt070)
}

// oldCluster is three processes of an earlier release. They reach no broker.
type oldCluster struct {
	t            *testing.T
	dir, program string
	nodes        []*testnode.Node
	servers      []*exec.Cmd
}

func newOldCluster(t *testing.T, program string) *oldCluster {
	c := &oldCluster{t: t, dir: t.TempDir(), program: program}
	c.nodes = recordedMembers(t, c.dir)
	c.start()
	c.await("operator init --socket one/warder.sock --cluster-trust-domain " + testnode.TrustDomain)
	c.await("operator join --socket two/warder.sock")
	c.await("operator join --socket three/warder.sock")
	c.await("upgrade check")
	c.run("", "recovery setup --socket one/warder.sock --threshold 2 --holder a --holder b --holder c --yes --out shares")
	c.run("the first value", "credential put shop/db --profile static --field password=-")
	c.run("the second value", "credential rotate shop/db --field password=-")
	c.run("", "key create shop/boot --custody sealed --purpose firmware --owner device:shop/till")
	c.run("", "identity create operator:system/bob --group admins --out bob")
	c.run("", "identity create workload:shop/web --out web")
	c.run("", "identity create workload:shop/revoked --out revoked")
	c.run("", "identity revoke workload:shop/revoked --yes")
	c.run(`permit (principal is Workload, action in [Action::"credential.reveal", Action::"token.issue"], resource);`,
		"policy put shop/readers -")
	return c
}

func (c *oldCluster) start() {
	const text = "node: %s\ndata_dir: %s\ntrust_domain: %s\ndev: true\napi:\n  listen: [%q]\ncluster:\n  listen: %s\n" +
		"brokers:\n  proxy: %s\nbackup:\n  destination: %s\n"
	for _, n := range c.nodes {
		cfg, file := n.Config, filepath.Join(c.t.TempDir(), "warder.yaml")
		testnode.FailOn(c.t, os.WriteFile(file, fmt.Appendf(nil, text, cfg.Node, cfg.DataDir, cfg.TrustDomain, cfg.API.Advertise,
			cfg.Cluster.Listen, cfg.Brokers.Proxy, cfg.Backup.Destination), 0o600))
		server := exec.CommandContext(c.t.Context(), c.program, "server", "--config", file)
		testnode.FailOn(c.t, server.Start())
		c.servers = append(c.servers, server)
	}
}

func (c *oldCluster) stop() {
	for _, server := range c.servers {
		testnode.FailOn(c.t, server.Process.Signal(syscall.SIGTERM))
		testnode.FailOn(c.t, server.Wait())
	}
	c.servers = nil
}

func (c *oldCluster) try(stdin, line string) error {
	command := exec.CommandContext(c.t.Context(), c.program, strings.Fields(line+" --timeout 1m")...)
	command.Dir, command.Env, command.Stdin = c.dir, []string{"HOME=" + c.dir}, strings.NewReader(stdin)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("warder %s: %w\n%s", line, err, out)
	}
	return nil
}

func (c *oldCluster) run(stdin, line string) { testnode.FailOn(c.t, c.try(stdin, line)) }

func (c *oldCluster) await(line string) {
	testnode.Eventually(c.t, line, func() error { return c.try("", line) })
}

func (c *oldCluster) archive(file string) {
	if _, err := os.Stat(file); err == nil {
		c.t.Fatalf("%s exists, and recorded data must not change", file)
	}
	c.await("backup create")
	c.stop()
	testnode.FailOn(c.t, os.WriteFile(filepath.Join(c.dir, recordedAtFile), []byte(time.Now().UTC().Format(time.RFC3339)), 0o600))
	testnode.FailOn(c.t, os.MkdirAll(filepath.Dir(file), 0o750))
	testnode.RunTar(c.t, "--sparse", "--numeric-owner", "--exclude=spare-start", "-czf", file, "-C", c.dir, ".")
}
