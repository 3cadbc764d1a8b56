package devices_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestRestoreKeepsALaterDeviceCAUnconfirmed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		device := f.enrolOverEST("meter", "meters")
		backup := f.BackUp("", "full")
		f.Warder("device ca create plant/second")
		f.Warder("device ca create plant/second-2")
		chain := f.Warder("device ca show plant/second --pem")
		f.Check(device.signReading()) // its token needs the first key for delegated tokens
		f.BackUp("", "incremental")

		f.restoreKeeping(backup, "unconfirmed +device CA plant/second:", "unconfirmed +delegation key version 1", "!loses")
		f.Warder("device ca list -n plant", "plant/second .*unconfirmed")
		f.Fails("device ca show plant/second --pem")
		f.Fails("device profile put plant/probes --issuer second", "no such device CA")
		f.wantReadings(device, 0, "while its key is unconfirmed")

		f.Warder("feed confirm-key 1 --yes")
		f.wantReadings(device, 1, "after the confirmation of its key")
		f.Warder("device ca confirm plant/second --yes")
		f.Warder("device ca list -n plant", "!plant/second .*unconfirmed", "plant/second-2 .*unconfirmed")
		if got := f.Warder("device ca show plant/second --pem"); got != chain {
			t.Errorf("the confirmed CA has the chain\n%swant\n%s", got, chain)
		}
		f.Warder("device profile put plant/probes --issuer second")
		f.enrolOverEST("probe", "probes")
		f.Warder("device ca delete plant/second-2 --yes")
		f.Fails("device ca confirm plant/second-2 --yes", "no such device CA")
	})
}

//suite:slow
func TestRevocationFailsForARenewalThatARestoreMayHaveForgotten(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "--lifetime 10d")
		passTime(f.Fixture, 0)
		device := f.enrolOverEST("meter", "meters")
		known := device.certificate
		f.Pipe("name\nspare\n", "device import - -n plant --profile meters")
		backup := f.BackUp("", "full")
		f.Check(device.renewOverEST(""))
		f.Fails("backup acknowledge --yes", "nothing to acknowledge")
		f.restoreKeeping(backup)

		f.Warder("device profile put plant/meters --issuer devices --lifetime 1m --group meters --yes")
		time.Sleep(2 * time.Minute)
		f.WantExit(2, "identity disable device:plant/meter --yes", "brokers may admit")
		f.Warder("identity enable device:plant/meter")
		f.WantExit(3, "device token plant/meter --re-enrol", "brokers may admit")
		f.WantExit(2, "identity revoke device:plant/meter --yes", "brokers may admit")
		for _, other := range []string{"workload:plant/web", "device:without-ca/meter"} {
			f.Warder("identity create " + other)
			f.Warder("identity revoke --yes " + other)
		}
		const revoke = "device revoke plant/meter --yes"
		f.WantExit(3, revoke, "brokers may admit", "warder backup acknowledge")
		f.wantRevoked(known)
		const request = `{"namespace":"plant","name":"meter","state":"DEVICE_STATE_REVOKED"}`
		response := f.Node.Post(t, f.Node.Operator, "/warder.v1.FleetService/SetDeviceState", request)
		f.Match("the API", string(response.Body), []string{"missedCertificateExpiresAt"})
		f.WantExit(3, "device delete plant/spare --yes", "brokers may admit")
		f.Warder("backup acknowledge --yes", "lost until")
		f.Warder(revoke)

		f.restoreKeeping(f.BackUp("--full", "full"))
		f.WantExit(3, revoke)
	})
}
