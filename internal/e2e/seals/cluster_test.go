//go:build e2e

package seals_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/hsm"
	"warder/hsm/awskms"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
	"warder/internal/testkit/localkms"
	"warder/internal/testkit/softtpm"
	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Fatalf("want %q in:\n%s", pattern, text)
		}
	}
}

func openKMS(t *testing.T, k *localkms.KMS, node string) hsm.Token {
	t.Helper()
	for _, variable := range k.Env {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	token, err := awskms.Open(t.Context(), awskms.Config{TrustDomain: testcluster.TrustDomain, Node: node, Region: localkms.Region, Timeout: time.Minute})
	must(t, err)
	return token
}

func TestContractAtLocalKMS(t *testing.T) {
	hsmtest.Run(t, func(t *testing.T) hsm.Token { return openKMS(t, localkms.Start(t), "n1") })
}

// A seal prepares a node, and returns its section "hsm".
type seal func(testing.TB, *testcluster.Node) string

func atKMS(k *localkms.KMS) seal {
	return func(_ testing.TB, n *testcluster.Node) string {
		n.Env = k.Env
		return k.Config() + "  check_interval: 2s\n"
	}
}

func atTPM(tpm *softtpm.TPM) seal {
	return func(t testing.TB, n *testcluster.Node) string {
		n.Env = append(slices.Clone(tpm.Env), "PIN=123456")
		must(t, pkcs11.CreateToken(t.Context(), pkcs11.Config{
			Module: tpm.Module, Label: "tpm", Env: n.Env, Executable: []string{n.Program, "hsm-module"},
			PIN: func(context.Context) ([]byte, error) { return []byte("123456"), nil },
		}))
		return fmt.Sprintf("hsm:\n  module: %s\n  label: tpm\n  pin: env:PIN\n  timeout: 1m\n  root_key_bits: 2048\n", tpm.Module)
	}
}

// fixture is a cluster with a secret, recovery shares and a folder for backups.
type fixture struct {
	*testcluster.Cluster
	t               *testing.T
	next            seal
	backups, shares string // as flags
}

func newFixture(t *testing.T, first seal) *fixture {
	backups, shares := t.TempDir(), filepath.Join(t.TempDir(), "shares")
	f := &fixture{t: t, next: first, backups: " --from " + backups, shares: fmt.Sprintf(" --share %s/a.txt --share %[1]s/c.txt", shares)}
	f.Cluster = testcluster.New(t, testcluster.Options{Nodes: 1, RoundTrip: "200ms", Config: func(t testing.TB, n *testcluster.Node) string {
		return f.next(t, n) + "backup:\n  destination: " + backups + "\n"
	}})
	f.Env = []string{"VALUE=kept"}
	f.run("credential put shop/db --profile static --field password=env:VALUE")
	f.run("recovery setup --threshold 2 --holder a --holder b --holder c --out " + shares + local(f.Nodes[0]))
	return f
}

func local(n *testcluster.Node) string { return " --socket " + n.Socket() }
func at(n *testcluster.Node) string    { return " --endpoint " + n.Endpoint() }

func (f *fixture) add(s seal) *testcluster.Node {
	f.next = s
	return f.Add(f.t)
}

func (f *fixture) run(command string, patterns ...string) {
	f.t.Helper()
	wantText(f.t, f.Run(f.t, strings.Fields(command+" --timeout 3m")...), patterns...)
}

func (f *fixture) fails(command string, patterns ...string) {
	f.t.Helper()
	out, err := f.TryRun(strings.Fields(command + " --timeout 3m")...)
	if err == nil {
		f.t.Fatalf("%s succeeds:\n%s", command, out)
	}
	wantText(f.t, out, patterns...)
}

// await repeats a command, whatever its exit code is, until its output matches.
func (f *fixture) await(command, pattern string) {
	f.t.Helper()
	testcluster.Eventually(f.t, command+" prints "+pattern, 2*time.Minute, func() error {
		if out, _ := f.TryRun(strings.Fields(command)...); !regexp.MustCompile(pattern).MatchString(out) {
			testcluster.Sleep(f.t, time.Second)
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
}

const reveal = "credential show shop/db --reveal --field password"

func (f *fixture) serve(nodes ...*testcluster.Node) {
	f.t.Helper()
	for _, n := range nodes {
		f.WaitReady(f.t, n)
		f.run(reveal+at(n), "^kept")
	}
}

func (f *fixture) hsmOf(n *testcluster.Node) *warderv1.HsmStatus {
	f.t.Helper()
	status, err := f.Dial(f.t, n).System.GetStatus(f.t.Context(), &warderv1.GetStatusRequest{})
	must(f.t, err)
	return status.GetHsm()
}

func (f *fixture) rotateRoots(k *localkms.KMS) {
	var before []string
	for _, n := range f.Nodes {
		before = append(before, f.hsmOf(n).GetRootKeyFingerprint())
	}
	replaced, err := hsm.ParseFingerprint(before[1])
	must(f.t, err)
	token := openKMS(f.t, k, "n2")
	_, err = token.RootKey(f.t.Context(), replaced)
	must(f.t, err)
	f.run("operator rotate root --yes", "phase +done")
	for i, n := range f.Nodes {
		if f.hsmOf(n).GetRootKeyFingerprint() == before[i] {
			f.t.Fatalf("%s keeps its root key", n.ID)
		}
	}
	testcluster.Eventually(f.t, "the replaced key awaits deletion", time.Minute, func() error {
		if _, err := token.RootKey(f.t.Context(), replaced); err == nil || !strings.Contains(err.Error(), "awaits deletion") {
			return fmt.Errorf("looking it up returns %w", err)
		}
		return nil
	})
}

func TestMixedSeals(t *testing.T) {
	k, ordinary := localkms.Start(t), softtpm.StartOrdinary(t)
	f := newFixture(t, testcluster.NewSoftHSMWithoutProxy(t).Config)
	f.Env = append(f.Env, k.Env...)
	f.run("hsm check --node n2 --kms-region "+localkms.Region+" --trust-domain "+testcluster.TrustDomain, localkms.Caller, "A node can use")
	soft, cloud, tpm := f.Nodes[0], f.add(atKMS(k)), f.add(atTPM(ordinary))
	f.run("operator join" + local(cloud))
	f.fails("operator join"+local(tpm), "would weaken the whole cluster", "--accept-weaker-key")
	f.run("operator join --accept-weaker-key" + local(tpm))
	f.await("operator status", `(?s)( yes .*){3}`)
	f.serve(soft, cloud, tpm)
	f.await("status"+at(tpm), `healthy \(RSA-2048\)`)
	f.await("status"+at(cloud), "strength +112 bits")
	f.await("diagnose"+local(cloud), localkms.Caller)

	t.Log("all nodes rotate their root keys")
	f.rotateRoots(k)
	tpm.Stop()
	f.Env = append(f.Env, tpm.Env...)
	check := "hsm check --label tpm --pin env:PIN --module " + ordinary.Module
	f.fails(check, "RSA-3072")
	f.run(check+" --root-key-bits 2048", "works +RSA-2048")
	tpm.Start(t)
	f.serve(soft, cloud, tpm)

	t.Log("without KMS, a running node serves, and a starting one waits")
	k.SetDown(true)
	f.await("operator status"+local(cloud), "the HSM does not work.*AWS KMS")
	f.run("credential put shop/late --profile static --field password=env:VALUE" + at(cloud))
	f.run(reveal+at(cloud), "^kept")
	f.run("operator rotate root --node n2 --yes --no-wait")
	cloud.Kill()
	cloud.Start(t)
	f.await("operator status"+local(cloud), "sealed: .*AWS KMS.*check the connection")
	f.serve(soft, tpm)
	k.SetDown(false)
	f.await("operator status", "phase +done")
	f.serve(cloud)
	f.run("backup create")
	f.run("backup verify" + at(cloud))

	t.Log("all disks are lost; the keys in KMS open the backup")
	lostKey := f.hsmOf(cloud).GetNodeKeyFingerprint()
	loseDisk := func() {
		cloud.Kill()
		must(t, os.RemoveAll(cloud.Data))
		cloud.Start(t)
	}
	soft.Kill()
	tpm.Kill()
	loseDisk()
	f.run("backup restore --original-is-gone --yes" + f.backups + local(cloud))
	f.serve(cloud)

	t.Log("all keys are lost too; the shares bring three nodes onto new keys")
	f.next = atKMS(localkms.Start(t))
	f.Reconfigure(t, cloud)
	loseDisk()
	f.fails("backup restore --original-is-gone --yes"+f.backups+local(cloud), "recovery run")
	f.run("recovery run --original-is-gone --yes" + f.backups + f.shares + local(cloud))
	for range 2 {
		n := f.Add(t)
		f.run("operator join" + local(n) + at(cloud))
		f.serve(n)
	}
	f.run("credential show shop/late --reveal --field password"+at(cloud), "^kept")
	if now := f.hsmOf(cloud); now.GetNodeKeyFingerprint() == lostKey || now.GetSealType() != "aws-kms" {
		t.Errorf("the recovered node has %v", now)
	}
}

func TestWeakerKeyByRotationOrRecovery(t *testing.T) {
	f := newFixture(t, testcluster.NewSoftHSMWithoutProxy(t).Config)
	f.run("backup create")
	n := f.Nodes[0]
	n.Stop()
	file := filepath.Join(n.Dir, "warder.yaml")
	config, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, []byte(strings.Replace(string(config), "\nhsm:\n", "\nhsm:\n  root_key_bits: 2048\n", 1)), 0o600))
	n.Start(t)
	f.serve(n)
	f.fails("operator rotate root --yes", "node n1 would have 2048 bits", "--accept-weaker-key")
	if bits := f.hsmOf(n).GetRootKeyBits(); bits != 3072 {
		t.Fatalf("the root key has %d bits", bits)
	}
	f.run("operator rotate root --yes --accept-weaker-key")
	f.await("status", "strength +112 bits")
	n.Kill()

	tpm := f.add(atTPM(softtpm.StartOrdinary(t)))
	recovery := "recovery run --original-is-gone --yes" + f.backups + f.shares + local(tpm)
	f.fails(recovery, "node n2 would have 2048 bits", "--accept-weaker-key")
	f.run(recovery + " --accept-weaker-key")
	f.serve(tpm)
}
