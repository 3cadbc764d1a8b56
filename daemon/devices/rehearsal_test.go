package devices_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestRehearsalIssuesNothingThatOthersTrust(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		device := f.enrolOverEST("meter", "meters")
		f.Check(device.signReading())
		f.Warder("identity create workload:plant/build --out $DIR/build")
		f.Warder("key create plant/boot --purpose firmware --owner workload:plant/build --shared")
		f.Warder("signer put plant/cloud --issuer-url https://id.example.org")
		f.Warder("device profile put plant/services --issuer devices --allow-dns *")
		f.BackUp("", "full")
		f.LoseDisk()
		f.Warder("backup restore --rehearsal --socket $SOCKET --yes --from $DIR/backups")
		passTime(f.Fixture, 0)

		const refusal = "is a rehearsal, which issues nothing"
		newcomer := newDevice(f.Fixture, "new", "meters")
		newcomer.anchors = device.anchors
		_, crl := f.client(nil).send("/device-ca/plant/devices.crl", "", nil)
		for what, got := range map[string]any{
			"enrolment":       newcomer.renewOverEST(inviteDevice(f.Fixture, newcomer)),
			"delegated token": device.signReading(), "CRL": string(crl),
		} {
			if !strings.Contains(fmt.Sprint(got), refusal) {
				t.Errorf("%s: got %.200q", what, got)
			}
		}
		f.WriteFile("image", []byte("firmware"))
		f.Fails("key sign plant/boot $DIR/image", refusal, "the key works")
		f.Fails("cert issue plant/services --dns a.example --out $DIR/service", refusal)
		f.Fails("feed trust -n plant --out $DIR/trust", refusal)
		f.Warder("signer confirm plant/cloud --yes")
		f.Pipe(`permit (principal, action == Action::"token.federate", resource == Signer::"plant/cloud");`, "policy put plant/cloud -")
		f.Fails("token federate plant/cloud --audience sts.example.org --context $DIR/build/context.yaml", refusal)
		f.Warder("credential put plant/main --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.Fails("credential sign plant/main GET https://api.binance.com/api/v3/account", refusal)
		f.Warder("device list -n plant", "meter")
	})
}
