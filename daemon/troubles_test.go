package daemon_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/stubreceiver"
)

// notifiedFixture is a single node that may reach the receivers on loopback.
type notifiedFixture struct {
	*backupFixture
	receivers *stubreceiver.Server
}

func newNotifiedFixture(t *testing.T) notifiedFixture {
	f := notifiedFixture{newBackupFixture(t), stubreceiver.New(t)}
	f.node.cfg.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
	f.restart(0)
	return f
}

func (f notifiedFixture) restart(pause time.Duration) {
	f.check(f.run.end())
	f.clockOffset.Add(int64(pause))
	f.run = f.node.launch(f.t)
	eventually(f.t, "the node serves requests", func() error {
		if _, stderr, code := f.try("notify list", ""); code != 0 {
			return fmt.Errorf("%s", stderr)
		}
		return nil
	})
}

// addReceiver adds a receiver with the fields of its stub, and further ones as NAME=VALUE.
func (f notifiedFixture) addReceiver(name, kind string, more ...string) {
	f.t.Helper()
	fields, command := f.receivers.Fields(kind), "credential put "+name+" --profile static"
	for _, field := range more {
		key, value, _ := strings.Cut(field, "=")
		fields[key] = value
	}
	for key, value := range fields {
		f.check(os.WriteFile(filepath.Join(f.dir, "field-"+key), []byte(value), 0o600))
		command += fmt.Sprintf(" --field %s=@$DIR/field-%[1]s", key)
	}
	f.warder(command)
	f.warder("notify add " + name + " --type " + kind)
}

// await advances the node's clock until a receiver has a message.
func (f notifiedFixture) await(kind, text string) {
	f.t.Helper()
	eventually(f.t, "the receiver has "+text, func() error {
		if len(f.receivers.Messages(kind, text)) > 0 {
			return nil
		}
		f.clockOffset.Add(int64(200 * time.Millisecond))
		return fmt.Errorf("it has %v", f.receivers.Messages(kind, ""))
	})
}

func TestEachTroubleOfASingleNodeHasOneMessage(t *testing.T) {
	if testing.Short() {
		t.Skip("a node looks for messages once in a second")
	}
	f := newNotifiedFixture(t)
	f.addReceiver("system/all", "slack")
	f.addReceiver("trading/own", "ntfy")
	f.warder("identity create workload:trading/bot --out $DIR/bot --ttl 8d")
	f.warder("device ca create plant/devices --custody sealed --lifetime 300d")
	f.destinationFull.Store(true)
	f.fails("backup create")
	f.await("slack", "a backup failed on node one")
	f.fails("backup create")
	f.restart(7 * oneDay)
	f.await("ntfy", "node one was down or not ready for 168h")
	f.await("ntfy", "the certificate of workload:trading/bot ends soon")
	f.clockOffset.Add(int64(oneDay))
	f.await("ntfy", "the certificate of workload:trading/bot has expired")
	f.clockOffset.Add(int64(16 * oneDay))
	f.await("slack", "the certificate of operator:system/admin ends soon")
	f.await("slack", "the device CA plant/devices ends on")
	for kind, want := range map[string]int{"slack": 6, "ntfy": 3} {
		if got := f.receivers.Messages(kind, ""); len(got) != want {
			t.Errorf("%s has not %d messages: %v", kind, want, got)
		}
	}
}

func TestAHeartbeatIsPingedAndItsFailureIsTold(t *testing.T) {
	if testing.Short() {
		t.Skip("a node looks for messages once in a second")
	}
	f := newNotifiedFixture(t)
	f.addReceiver("system/typo", "heartbeat", "url="+f.receivers.Fields("heartbeat")["url"]+"x")
	f.fails("notify test system/typo", "knows no check", "!"+stubreceiver.Secret)
	f.warder("status", "system/typo misses notifications")
	f.addReceiver("system/beat", "heartbeat")
	f.addReceiver("system/all", "slack")
	f.await("heartbeat", "")
	f.clockOffset.Add(int64(5 * time.Minute))
	f.await("slack", "the heartbeat system/typo fails")
}

func TestAClusterWithBotsWarnsUntilItHasAReceiver(t *testing.T) {
	f := notifiedFixture{newBackupFixture(t), stubreceiver.New(t)}
	const warning = "no receiver"
	f.warder("status", "!"+warning)
	f.warder("credential put trading/key --profile binance --field api_key=env:KEY --field secret=env:KEY")
	f.warder("limit set trading/key --symbols BTCUSDT")
	f.warder("status", warning)
	f.warder("diagnose", "warning.*"+warning)
	f.addReceiver("system/all", "slack")
	f.warder("status", "!"+warning)
	if stdout, stderr, code := f.try("notify add system/all --type slack", ""); code != 0 || !strings.Contains(stderr, "notify.private_networks") {
		t.Errorf("for a refused address: %d, %s%s", code, stdout, stderr)
	}
}
