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
	"warder/internal/testkit/softtpm"
	"warder/internal/testkit/testcluster"
)

// standIns replace the programs that need systemd or further users.
var standIns = map[string]string{
	"runuser":       `while [ "$1" != -- ]; do shift; done; shift; exec "$@"`,
	"systemd-creds": `tee "$MACHINE/credentials/warder-pin"`,
	"systemctl": `case $1 in cat | daemon-reload) exit ;; esac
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
}

func TestSetupWithTPM(t *testing.T) {
	const toJoin = "--to-join --node node-2 --address 127.0.0.1"
	for name, c := range map[string]struct{ flags, typed, want string }{
		"accepted": {"", "yes\nno\n", "(?s)holds only RSA-2048.*keys +TPM-2048.*backups +/var"},
		"declined": {toJoin, "no\n", "(?s)holds only RSA-2048.*keys +SoftHSM"},
		"script":   {toJoin + " </dev/null", "", "(?s)TPM token\n[^\n]*not using the TPM.*keys +SoftHSM"},
		"named":    {toJoin + " --hsm tpm-2048 </dev/null", "", "(?s)keys +TPM-2048.*--accept-weaker-key"},
	} {
		t.Run(name, func(t *testing.T) {
			tpm := softtpm.StartOrdinary(t)
			out, _ := newMachine(t, tpm.Port, tpm.Port+1).TryRun(t, tpm.Env[0]+" warder setup "+c.flags, c.typed)
			wantText(t, out, c.want)
		})
	}
}
