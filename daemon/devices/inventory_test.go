package devices_test

import (
	"crypto/tls"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestDeleteDevices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine, key := manufacturer(base, "maker"), newDeviceKey(t)
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		const importing = "device import - -n plant --profile meters --label batch=7"
		f.Pipe("name,id\ntypo,A\nstolen,B\nheld,C\nswapped,D\nused,E\n", importing)
		tokens := []string{f.token("typo"), f.token("stolen")}
		f.Warder("device revoke plant/stolen --yes")
		f.Warder("device suspend plant/held")
		f.Warder("device replace plant/swapped --id F --yes")
		f.obtain(genuine("E"), enrolPath, "", key)
		f.Warder("device replace plant/used --id G --yes")
		f.Fails("device delete plant/used --yes", "has enrolled", "device revoke")
		f.Fails("device delete plant/typo", "--yes")
		f.Warder("device delete -n plant --label batch=7 --yes", "plant/typo +A +deleted", "stolen", "held", "swapped", "!used")
		f.Warder("device list -n plant", "used", "!typo|stolen|held|swapped")
		f.Fails("device delete plant/typo --yes", "no such device")

		for range 2 { // also after the names and IDs are used again
			for _, token := range tokens {
				f.refuses(nil, enrolPath, token, key.csr, "^401 ")
			}
			for _, id := range []string{"B", "C", "D"} {
				f.refuses(genuine(id), enrolPath, "", key.csr, "^403 ")
			}
			f.Pipe("name,id\ntypo,H\nright,A\nstolen,B\nother,C\n", importing, "0 refused")
		}
		f.obtain(genuine("A"), enrolPath, "", key)
		f.obtain(genuine("F"), enrolPath, "", key)
		f.obtain(nil, enrolPath, f.token("typo"), key)
		f.obtain(nil, enrolPath, f.token("stolen"), key)
	})
}

func TestSearchDevices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Pipe("id,model,site\nSN-1,Zähler,Köln\nSN-2,Zähler,Lyon\nXY-3,Pump,Köln\n",
			"device import - --keep-column site -n plant --profile meters")
		f.Pipe("id,model\nSN-4,Zähler\n", "device import - -n other")
		f.Warder("identity create device:plant/sn-old --out $DIR/old")
		f.enrol("sn-2")
		want := func(flags, names string) {
			t.Helper()
			listed := regexp.MustCompile(`(?m)^\w+/\S+`).FindAllString(f.Warder("device list -n plant "+flags), -1)
			if got := strings.ReplaceAll(strings.Join(listed, " "), "plant/", ""); got != names {
				t.Errorf("%s: got %q, want %q", flags, got, names)
			}
		}
		want("", "sn-1 sn-2 sn-old xy-3")
		want("--search SN-", "sn-1 sn-2 sn-old")
		want("--search ZÄH", "sn-1 sn-2")
		want("--search site=köl", "sn-1 xy-3")
		want("--search sn --state active", "sn-2 sn-old")
		want("--search zäh --label site=Köln", "sn-1")
		want("--search .*", "")
		f.Pipe("id,model\nXY-3,Zähler\n", "device import - -n plant")
		f.Warder("device delete plant/sn-1 --yes")
		want("--search zäh", "sn-2 xy-3")

		t.Log("A page leaves out a device that was deleted after the first one.")
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		f.Pipe("name,model\n"+strings.Join(numbered("m-%03d,Valve", 150), "\n"), "device import - -n plant")
		ann, err := tls.LoadX509KeyPair(f.Dir+"/ann/certificate.pem", f.Dir+"/ann/key.pem")
		f.Check(err)
		page := func(token string) string {
			request := `{"namespace":"plant","search":" VALVE  m- ","pageSize":148,"pageToken":"` + token + `"}`
			return string(f.Node.Post(t, testnode.Caller{HTTP: f.client(&ann).Client}, "/warder.v1.FleetService/ListDevices", request).Body)
		}
		token := regexp.MustCompile(`"nextPageToken": ?"([^"]+)"`).FindStringSubmatch(page(""))[1]
		f.Warder("device delete plant/m-148 --yes")
		f.Match("second page", page(token), []string{"m-149", "!m-14[78]"})
	})
}

func TestImportSkipsWhatIsNoDevice(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		const file = "Serial;Site\r\nA;K\xf6ln\r\nSerial;Site\r\nB;Lyon\r\nTotal;2\r\n"
		f.Pipe(file, "device import - --keep-column site -n plant",
			"2 created", "Windows-1252", "skipped line 3, which repeats the headings", "skipped line 5, which is a total")
		f.Pipe(file, "device import - --keep-column site -n plant --format json", `"notices"`, "skipped line 5")
		f.Warder("device list -n plant", "site=Köln", "!(?i)total|serial")
	})
}
