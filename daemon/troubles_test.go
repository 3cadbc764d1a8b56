package daemon_test

import (
	"testing"
	"time"

	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestEachTroubleOfASingleNodeHasOneMessage(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("system/all", "slack")
		f.AddReceiver("trading/own", "ntfy")
		f.Warder("identity create workload:trading/bot --out $DIR/bot --ttl 8d")
		f.Warder("device ca create plant/devices --custody sealed --lifetime 300d")
		f.DestinationFull.Store(true)
		f.Fails("backup create")
		f.Await("slack", "a backup failed on node one")
		f.Fails("backup create")
		f.Restart(7 * testnode.Day)
		f.Await("ntfy", "node one was down or not ready for 168h")
		f.Await("ntfy", "the certificate of workload:trading/bot ends soon")
		f.ClockOffset.Add(int64(testnode.Day))
		f.Await("ntfy", "the certificate of workload:trading/bot has expired")
		f.ClockOffset.Add(int64(16 * testnode.Day))
		f.Await("slack", "the certificate of operator:system/admin ends soon")
		f.Await("slack", "the device CA plant/devices ends on")
		for kind, want := range map[string]int{"slack": 6, "ntfy": 3} {
			if got := f.Receivers.Messages(kind, ""); len(got) != want {
				t.Errorf("%s has not %d messages: %v", kind, want, got)
			}
		}
	})
}

func TestAHeartbeatIsPingedAndItsFailureIsTold(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("system/typo", "heartbeat", "url="+f.Receivers.Fields("heartbeat")["url"]+"x")
		f.Fails("notify test system/typo", "knows no check", "!"+stubreceiver.Secret)
		f.Warder("status", "system/typo misses notifications")
		f.AddReceiver("system/beat", "heartbeat")
		f.AddReceiver("system/all", "slack")
		f.Await("heartbeat", "")
		f.ClockOffset.Add(int64(5 * time.Minute))
		f.Await("slack", "the heartbeat system/typo fails")
	})
}

func TestAClusterWithBotsWarnsUntilItHasAReceiver(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		const warning = "no receiver"
		f.Warder("status", "!"+warning)
		f.Warder("credential put trading/key --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.Warder("limit set trading/key --symbols BTCUSDT")
		f.Warder("status", warning)
		f.Warder("diagnose", "warning.*"+warning)
		f.Pipe("https://10.0.0.1/hook", "secret put system/inside --field url=-")
		f.Fails("notify add system/inside --type slack", "would get nothing.*notify.private_networks")
		f.Warder("status", warning)
		f.AddReceiver("system/all", "slack")
		f.Warder("status", "!"+warning)
	})
}
