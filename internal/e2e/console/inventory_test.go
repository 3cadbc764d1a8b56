//go:build e2e

package console_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/testcluster"
)

func (s scene) useSecrets() {
	s.run("credential put trading/database --profile static --field password=env:SECRET")
	s.run("agent secrets --once --file", s.t.TempDir()+"/password=trading/database:password")
	s.run("credential rotate trading/database --field password=env:SECRET")

	account := s.exchange.Account("bybit")
	account.Set("expiredAt", time.Now().Add(72*time.Hour).UTC().Format(time.RFC3339))
	account.Set("wallet_permissions", "Withdraw")
	s.run("credential put trading/hedge --profile bybit --field api_key=env:API_KEY --field secret=env:SECRET")
	if output, err := s.TryRun("credential", "update", "trading/hedge", "--field", "secret=@"+writeFile(s.t, "wrong"), "--linearizable"); err == nil {
		s.t.Fatalf("a wrong key was stored: %s", output)
	}
	testcluster.Eventually(s.t, "the read of the old version is stored", time.Minute, func() error {
		if status := s.run("rotation status"); !strings.Contains(status, "trading/database") {
			return fmt.Errorf("the status is %s", status)
		}
		return nil
	})
	s.browser("seeRow", "secrets", "database", "version 1 ends in", "operator:system/admin has version 1")
	s.browser("seeRow", "secrets", "hedge", "due the key ends in 3 days", "unsafe the key may withdraw", "failed rotation")
	s.browser("follow", "trading/database")
	s.browser("seeIn", "History", "2 active", "by operator:system/admin")
}

func (s scene) useKeys() {
	s.run("key create trading/firmware --custody sealed --purpose firmware --owner workload:trading/grid")
	s.run("key create trading/readings --custody sealed --owner device:trading/press-1")
	s.run("rotation schedule trading/readings --every 30d")
	s.browser("seeRow", "keys", "readings", "next rotation in 30 days")
	s.browser("rotateKey", "firmware")
	s.expect("key show trading/firmware", "retired")
	s.run("signer put trading/servers --ssh")
	s.browser("seeRow", "signers", "servers", "SSH certificates", "active")
}

func (s scene) useDevices() {
	s.run("device ca create trading/devices --custody sealed --lifetime 60d")
	s.run("device profile put trading/presses --issuer devices --lifetime 20d")
	token := writeFile(s.t, strings.TrimSpace(s.run("device token trading/press-1 --profile presses")))
	s.Run(s.t, "device", "enrol", "--enrolment-token", "@"+token, "--out", filepath.Join(s.t.TempDir(), "press"))

	count, fleet := 100_000, client.Service(s.Client, warderv1connect.NewFleetServiceClient)
	s.run("device ca create plant/devices --custody sealed") // the namespace has no credential
	_, err := fleet.ImportDevices(s.t.Context(), &warderv1.ImportDevicesRequest{Namespace: "plant", Entries: []*warderv1.DeviceEntry{{Name: "lathe"}}})
	check(s.t, err)
	if testing.Short() {
		count = 2400
	}
	for first := 0; first < count; first += 200 {
		request := &warderv1.ImportDevicesRequest{Namespace: "trading"}
		for i := first; i < first+200; i++ {
			request.Entries = append(request.Entries, &warderv1.DeviceEntry{
				Name: fmt.Sprintf("meter-%06d", i), Id: fmt.Sprint("SN", i), Model: "M-200", Labels: []string{fmt.Sprint("batch=", i/200)},
			})
		}
		if first+200 == count {
			request.Entries[199] = &warderv1.DeviceEntry{Name: "zebra", Id: hostile, Model: hostile, Labels: []string{"site=" + hostile}}
		}
		_, err := fleet.ImportDevices(s.t.Context(), request)
		check(s.t, err)
	}
	s.t.Logf("the first page of %d devices took %s ms", count, s.browser("pageDevices"))
	s.browser("findDevicesElsewhere", "system", "plant", "lathe", "trading")
	s.t.Logf("the first search took %s ms", s.browser("searchDevices", "ONERROR", hostile))
	s.t.Logf("the second search took %s ms", s.browser("searchDevices", "press", "in 20 days"))

	s.t.Log("The nodes search, so a search finds a change.")
	_, err = fleet.ImportDevices(s.t.Context(), &warderv1.ImportDevicesRequest{Namespace: "trading", Entries: []*warderv1.DeviceEntry{{Name: "meter-001500", Model: "M-300"}}})
	check(s.t, err)
	s.browser("searchDevices", "M-300 nothing", "No devices match")
	s.browser("searchDevices", "m-300", "Devices")
	s.browser("refresh", "meter-001500")

	s.browser("revokeDevice", "zebra")
	s.expect("device show trading/zebra", "revoked")
}
