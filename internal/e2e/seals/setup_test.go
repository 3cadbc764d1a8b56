//go:build e2e

package seals_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/localkms"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/softtpm"
	"warder/internal/testkit/testcluster"
)

// standIns replace the programs that need systemd or further users.
var standIns = map[string]string{
	"runuser":       `while [ "$1" != -- ]; do shift; done; shift; exec "$@"`,
	"systemd-creds": `tee "$MACHINE/credentials/warder-pin"`,
	"systemctl": `case $1 in list-unit-files | daemon-reload) exit ;; esac
eval "$(sed -n 's/^Environment=/export /p' /etc/systemd/system/warder.service.d/setup.conf)"
exec service "$@"`,
}

// newMachine returns a machine on which warder setup runs. It reaches only these ports of the test's loopback address.
func newMachine(t *testing.T, ports ...any) *testcluster.Machine {
	m := testcluster.NewWorkstation(t)
	must(t, os.Rename(m.Dir+"/bin/systemctl", m.Dir+"/bin/service"))
	for name, script := range standIns {
		must(t, os.WriteFile(filepath.Join(m.Dir, "bin", name), []byte("#!/bin/bash\n"+script+"\n"), 0o700))
	}
	must(t, os.WriteFile(m.Dir+"/etc/passwd", []byte("root:x:0:0::"+m.Home()+":/bin/bash\n"), 0o600))
	m.Run(t, "mount -t tmpfs none /run && mkdir -p /run/systemd/system /var/backups/warder")
	for _, port := range ports {
		socket := fmt.Sprint(m.Dir, "/", port)
		outside := exec.CommandContext(t.Context(), "socat", "UNIX-LISTEN:"+socket+",fork", fmt.Sprint("TCP:127.0.0.1:", port))
		must(t, outside.Start())
		t.Cleanup(func() { _ = outside.Wait() }) // the end of the test kills it
		m.Run(t, fmt.Sprintf(`setsid socat TCP-LISTEN:%v,bind=127.0.0.1,fork UNIX:%s </dev/null &>/dev/null &
until [ -S %[2]s ] && [ -n "$(ss -Hltn sport %[1]v)" ]; do sleep 0.1; done`, port, socket))
	}
	return m
}

func TestSetupWithKMS(t *testing.T) {
	k := localkms.Start(t)
	port := k.URL[strings.LastIndex(k.URL, ":")+1:]
	const credentials = `printf '[default]\naws_access_key_id = a\naws_secret_access_key = b\n' >/etc/warder/aws; export AWS_EC2_METADATA_DISABLED=true; `
	setup := credentials + "warder setup </dev/null --kms-credentials-file /etc/warder/aws --kms-endpoint " + k.URL + " --kms-region " + localkms.Region
	m := newMachine(t, port)
	for range 2 {
		wantText(t, m.Run(t, setup), "keys +KMS", "backups +/var/backups/warder")
	}
	wantText(t, m.Run(t, "warder status"), "module aws-kms", "hsm credentials .*/etc/warder/aws")
	out, _ := m.TryRun(t, setup+"0", "")
	wantText(t, out, "already set up with another --kms-region")
	out, _ = newMachine(t, port).TryRun(t, setup, "")
	wantText(t, out, "has the keys of another node-1")

	const toJoin = " --to-join --node node-1 --address 127.0.0.1"
	const atTerminal = "echo no | script -qe /dev/null -c 'warder setup"
	staging := newMachine(t, port)
	out, _ = staging.TryRun(t, strings.Replace(setup, "warder setup </dev/null", atTerminal, 1)+toJoin+"'", "")
	wantText(t, out, "takes over the keys", "did not type yes")
	out, _ = staging.TryRun(t, setup+toJoin, "")
	wantText(t, out, "takes over the keys", "add --yes to confirm")
	staging.Run(t, setup+toJoin+" --trust-domain staging.example.org")
	wantText(t, staging.Run(t, "cat /var/lib/warder/kms-keys.json"), "alias/warder/staging_example_org/node-1/node")
	out, _ = m.TryRun(t, setup+" --trust-domain staging.example.org", "")
	wantText(t, out, "already set up with another --trust-domain")
}

func TestSetupWithBucket(t *testing.T) {
	address := programs.StartMinIO(t, "backups")
	_, port, _ := strings.Cut(address, ":")
	setup := func(secret, prefix string) string {
		return fmt.Sprintf(`printf '[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n' >/etc/warder/s3
warder setup </dev/null --hsm softhsm --trust-domain staging.example.org --backup-credentials-file /etc/warder/s3 \
  --backup-destination 's3://backups/%s?endpoint=http://%s'`, programs.MinIOAccessKey, secret, prefix, address)
	}
	m := newMachine(t, port)
	out, _ := m.TryRun(t, setup("wrong", "mistyped"), "")
	wantText(t, out, "cannot use the bucket.*signature")
	wantText(t, m.Run(t, setup(programs.MinIOSecretKey, "prod")), "backups +s3://backups/prod")
	m.Run(t, setup(programs.MinIOSecretKey, "prod")+" --shares other && test ! -e other/share-1.txt") // it keeps its recovery key
	wantText(t, m.Run(t, "warder backup verify && cat .config/warder/context.yaml"), "staging.example.org")
	out, _ = m.TryRun(t, setup(programs.MinIOSecretKey, "other"), "")
	wantText(t, out, "already set up with another --backup-destination")

	second := newMachine(t, port)
	out, _ = second.TryRun(t, setup(programs.MinIOSecretKey, "prod"), "")
	wantText(t, out, "has the backups of another cluster")
	out = second.Run(t, setup(programs.MinIOSecretKey, "prod")+" --to-join --node node-2 --address 127.0.0.1")
	wantText(t, out, "--from 's3://backups/prod")
}

func TestSetupWithTPM(t *testing.T) {
	const toJoin = "--to-join --node node-2 --address 127.0.0.1"
	for name, c := range map[string]struct{ flags, typed, want string }{
		"accepted": {"", "yes\nno\n", "(?s)holds only RSA-2048.*keys +TPM-2048.*backups +/var"},
		"declined": {toJoin, "no\n", "(?s)holds only RSA-2048.*keys +SoftHSM"},
		"script":   {toJoin + " </dev/null", "", "(?s)cannot use the token.*--hsm, such as tpm-2048"},
		"named":    {toJoin + " --hsm tpm-2048 </dev/null", "", "(?s)keys +TPM-2048.*--accept-weaker-key"},
	} {
		t.Run(name, func(t *testing.T) {
			tpm := softtpm.StartOrdinary(t)
			out, _ := newMachine(t, tpm.Port, tpm.Port+1).TryRun(t, tpm.Env[0]+" warder setup "+c.flags, c.typed)
			wantText(t, out, c.want)
		})
	}
}
