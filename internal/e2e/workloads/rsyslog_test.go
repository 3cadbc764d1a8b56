//go:build e2e

package workloads_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// rsyslogInputs has rsyslog's input for each scheme of audit.ship.syslog. Those with TLS demand a client certificate.
var rsyslogInputs = map[string]string{
	"tcp":  `module(load="imtcp") input(type="imtcp" address="$HOST" port="$PORT")`,
	"relp": `module(load="imrelp") input(type="imrelp" address="$HOST" port="$PORT")`,
	"tls": `global(DefaultNetstreamDriverCAFile="$DIR/node.pem" DefaultNetstreamDriverCertFile="$DIR/server.pem" DefaultNetstreamDriverKeyFile="$DIR/server.key")
module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="x509/name" PermittedPeer="node")
input(type="imtcp" address="$HOST" port="$PORT")`,
	"relp+tls": `module(load="imrelp")
input(type="imrelp" address="$HOST" port="$PORT" tls="on" tls.caCert="$DIR/node.pem" tls.myCert="$DIR/server.pem" tls.myPrivKey="$DIR/server.key"
  tls.authMode="name" tls.permittedPeer="node")`,
}

const rsyslogConfig = `global(workDirectory="$DIR" maxMessageSize="64k")
$INPUT
action(type="omfile" file="$DIR/records")
`

const haproxyConfig = `defaults
  mode tcp
  timeout connect 5s
  timeout client 50s
  timeout server 50s
listen syslog
  bind $PROXY
  server rsyslog $HOST:$PORT
`

// TestRsyslogBehindHAProxyGetsEveryRecord stops rsyslog for 12 seconds, while HAProxy goes on accepting connections. The second time,
// the node is killed too.
func TestRsyslogBehindHAProxyGetsEveryRecord(t *testing.T) {
	t.Parallel()
	for scheme, input := range rsyslogInputs {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			dir, server, proxy := t.TempDir(), testcluster.FreeAddress(t), testcluster.FreeAddress(t)
			host, port, _ := net.SplitHostPort(server)
			proxyHost, _, _ := net.SplitHostPort(proxy)
			fill := strings.NewReplacer("$DIR", dir, "$HOST", host, "$PORT", port, "$PROXY", proxy).Replace
			for name, text := range map[string]string{"rsyslog.conf": strings.Replace(rsyslogConfig, "$INPUT", input, 1), "haproxy.cfg": haproxyConfig} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(fill(text)), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for name, alternative := range map[string]string{"server": "IP:" + proxyHost, "node": "DNS:node"} {
				command := "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=" + name + " -addext subjectAltName=" + alternative
				if out, err := exec.Command("openssl", strings.Fields(fill(command+" -keyout $DIR/"+name+".key -out $DIR/"+name+".pem"))...).CombinedOutput(); err != nil {
					t.Fatalf("openssl: %v\n%s", err, out)
				}
			}
			startRsyslog := func() func() {
				return startListening(t, server, fill("/usr/sbin/rsyslogd -n -f $DIR/rsyslog.conf -i $DIR/pid"))
			}
			stopRsyslog := startRsyslog()
			startListening(t, proxy, fill("/usr/sbin/haproxy -db -f $DIR/haproxy.cfg"))
			cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
				return fill("dev: true\naudit: {ship: {syslog: '" + scheme + "://$PROXY', ca_file: $DIR/server.pem, certificate_file: $DIR/node.pem, key_file: $DIR/node.key}}\n")
			}})
			var names []string
			addRecords := func() {
				for range 5 {
					names = append(names, fmt.Sprintf("record-%d-x", len(names)))
					cluster.Run(t, "identity", "create", "workload:shop/"+names[len(names)-1])
				}
			}
			awaitWarning := func(want bool) {
				testcluster.Eventually(t, fmt.Sprint("the warning of waiting records is ", want), 2*time.Minute, func() error {
					testcluster.Sleep(t, 500*time.Millisecond) // each command costs a process
					if status, _ := cluster.TryRun("status"); strings.Contains(status, "audit.ship.syslog") != want {
						return fmt.Errorf("the status is\n%s", status)
					}
					return nil
				})
			}
			awaitRecords := func() {
				testcluster.Eventually(t, "rsyslog has all records", 2*time.Minute, func() error {
					records, _ := os.ReadFile(filepath.Join(dir, "records"))
					for _, name := range names {
						if !bytes.Contains(records, []byte(name)) {
							return fmt.Errorf("%s is missing\n%s", name, cluster.Nodes[0].LogTail())
						}
					}
					return nil
				})
			}
			addRecords()
			awaitRecords()
			for _, killsNode := range []bool{false, true} {
				stopRsyslog()
				addRecords()
				testcluster.Sleep(t, 12*time.Second)
				awaitWarning(true)
				if killsNode {
					cluster.Nodes[0].Kill()
					cluster.Nodes[0].Start(t)
				}
				stopRsyslog = startRsyslog()
				awaitRecords()
			}
			cluster.WaitReady(t, cluster.Nodes[0])
			testcluster.Sleep(t, 8*time.Second) // some connections end
			awaitWarning(false)
		})
	}
}

// startListening starts a program, waits until it listens, and returns the function that stops it.
func startListening(t *testing.T, address, command string) (stop func()) {
	t.Helper()
	args := strings.Fields(command)
	program := exec.Command(args[0], args[1:]...)
	var output bytes.Buffer
	program.Stdout, program.Stderr = &output, &output
	if err := program.Start(); err != nil {
		t.Fatalf("%v; run make deps-workloads", err)
	}
	stop = sync.OnceFunc(func() {
		program.Process.Signal(syscall.SIGTERM)
		if program.Wait(); t.Failed() {
			t.Logf("%s:\n%s", args[0], &output)
		}
	})
	t.Cleanup(stop)
	testcluster.Eventually(t, args[0]+" listens", time.Minute, func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
	return stop
}
