package devices_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

var enrolmentToken = regexp.MustCompile(`wet1\.[^\s"]+`)

// tokenFrom runs a command that prints an enrolment token, and whose notices must match the patterns.
func (f fleetFixture) tokenFrom(command string, notices ...string) string {
	f.T.Helper()
	stdout, stderr, code := f.Try(command, "")
	if code != 0 {
		f.T.Fatalf("warder %s: exit code %d\n%s%s", command, code, stdout, stderr)
	}
	f.Match(command, stderr, notices)
	return enrolmentToken.FindString(stdout)
}

func (f fleetFixture) wantReadings(d *simulatedDevice, want int, when string) {
	f.T.Helper()
	if got, err := verifyArchive(f.Fixture, d); got != want {
		f.T.Errorf("%s: %d readings of %s verify, want %d: %v", when, got, d.name, want, err)
	}
}

//suite:slow
func TestRetiredIsNotStolen(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "")
		for name, command := range map[string]string{
			"replaced": "device replace plant/NAME --yes",
			"by-id":    "device replace plant/NAME --yes --id NAME",
			"again":    "device token plant/NAME --re-enrol",
		} {
			voided, kept := f.enrolOverEST(name, "meters"), f.enrolOverEST(name+"-kept", "meters")
			f.Check(voided.signReading())
			f.Check(kept.signReading())
			f.Fails(strings.ReplaceAll(command, "NAME", voided.name), "not done: plant/"+name+" may have signed", "--keep-readings=false")
			f.wantReadings(voided, 1, "after the refusal")
			voiding := strings.ReplaceAll(command, "NAME", voided.name) + " --keep-readings=false"
			token := f.tokenFrom(voiding, "readings that plant/"+name+" .* stop verifying.*--keep-readings")
			f.Check(voided.renewOverEST(token))
			f.wantReadings(voided, 0, command)

			oldBoard := *kept
			token = f.tokenFrom(strings.ReplaceAll(command, "NAME", kept.name)+" --keep-readings", "old hardware's key can still sign")
			f.Check(kept.renewOverEST(token))
			f.Check(kept.signReading())
			f.wantReadings(kept, 2, command)
			f.refusesRenewal("revoked", &oldBoard)
			if oldBoard.signReading() == nil {
				t.Errorf("%s: the old board gets a new delegated token", command)
			}
			noticesOf(f.Fixture, "device revoke --yes plant/"+kept.name, "stop verifying")
			f.wantReadings(kept, 0, "after a revocation")
		}
		scrapped := f.enrolOverEST("scrapped", "meters")
		f.Check(scrapped.signReading())
		f.Warder("device revoke plant/scrapped --keep-readings --yes", "revoked")
		f.wantReadings(scrapped, 1, "after its retirement")
		noticesOf(f.Fixture, "identity revoke device:plant/scrapped --yes", "stop verifying")
		f.wantReadings(scrapped, 0, "after the revocation of its identity")
	})
}

//suite:slow
func TestLeakedTokensEndInEveryState(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "")
		f.Pipe("name\nwaiting\nreplaced\nworking\npaused\n", "device import - -n plant --profile meters --label batch=7")
		for _, name := range []string{"replaced", "working", "paused", "single"} {
			f.enrolOverEST(name, "meters")
		}
		leaked := []string{f.token("waiting"), f.tokenFrom("device replace plant/replaced --yes")}
		for _, name := range []string{"working", "paused", "single"} {
			leaked = append(leaked, f.tokenFrom("device token --re-enrol plant/"+name))
		}
		f.Warder("device suspend plant/paused")
		bystanders := []string{f.token("replaced-1"), f.tokenFrom("device token other/replaced")}
		fresh := f.tokenFrom("device token -n plant --label batch=7 --revoke-earlier",
			"skipped, because revoked: plant/replaced", "because active: plant/working", "because suspended: plant/paused")
		f.Fails("device token plant/single --revoke-earlier", "unused tokens of plant/single are revoked", "enrolled already")
		f.Warder("device resume -n plant --label batch=7 --format json", `(?s)"skipped".*plant/working`)
		for _, token := range leaked {
			f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
		}
		for i, token := range append(bystanders, fresh) {
			f.Pipe(token, fmt.Sprint("device enrol --enrolment-token - --out $DIR/device-", i))
		}

		t.Log("The command also works if no device gets a new token.")
		again := f.token("replaced")
		f.Warder("device token -n plant --label batch=7 --revoke-earlier", "!wet1")
		f.refuses(nil, enrolPath, again, newDeviceKey(t).csr, "^401 ")
	})
}

//suite:slow
func TestRestoreNamesWhoDependsOnUnconfirmedKeys(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		moved := f.enrol("moved")
		f.enrol("stayed")
		f.Warder("feed token --out $DIR/first.json" + moved)
		f.Warder("key create plant/releases --purpose firmware --owner workload:plant/build")
		backup := f.BackUp("", "full")
		f.Warder("device ca create plant/second")
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.Warder("feed rotate-key --yes")
		f.Warder("key rotate --yes plant/releases")
		f.Warder("signer put plant/ssh --ssh")
		f.Warder("identity renew" + moved)
		f.BackUp("", "incremental")
		f.LoseDisk()
		restore := "backup restore --original-is-gone " + backup + " --socket $SOCKET --from $DIR/backups"
		f.Warder(restore+" --dry-run --format json", `(?s)"unconfirmed".*"device CA plant/second".*"affected": \[\s*"device:plant/moved"\s*\]`)
		f.Warder(restore+" --yes --undo-revocations",
			`unconfirmed +device CA plant/second.*\n +affected +device:plant/moved\n +next .*identity renew`,
			`unconfirmed +delegation key version 2.*\n +affected +device:plant/moved\n +next .*feed token`,
			"unconfirmed +firmware key plant/releases version 2", "unconfirmed +key .* of signer plant/ssh",
			"!unconfirmed +device CA plant/devices", "!unconfirmed .* version 1", "!plant/stayed", "!loses")
		f.Warder("device ca create plant/second") // another key under the same name
		f.Warder("device list -n plant", "plant/moved: .*lost its CA second.*identity renew", "!plant/stayed:")
		f.Warder("device show plant/moved", "problem .*lost its CA")
		f.Warder("identity renew" + moved)
		f.Warder("feed token --out $DIR/second.json" + moved)
		f.Warder("device list -n plant", "!lost")
	})
}

func TestARepairedBoardGetsASafeNextStep(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "")
		f.Pipe("name,id\ncustomer,OLD\n", "device import - -n plant --profile meters")
		customer := f.enrolOverEST("customer", "meters")
		f.Check(customer.renewOverEST(f.tokenFrom("device replace plant/customer --id NEW --yes")))
		for _, file := range []string{"name,id\nspare,OLD\n", "id\nOLD\n"} {
			f.WriteFile("board.csv", []byte(file))
			f.Fails("device import $DIR/board.csv -n plant", `without an ID, and then run: warder device replace plant/NEW-NAME --id "OLD"`)
		}
		f.Pipe("name\nspare\n", "device import - -n plant --profile meters")
		f.obtain(nil, enrolPath, f.tokenFrom("device replace plant/spare --id OLD --yes"), newDeviceKey(t))
		f.Warder("device list -n plant", "customer +NEW .*active", "spare +OLD .*active")
		f.Check(customer.renewOverEST(""))
	})
}

func TestAResoldDeviceCanDropItsGroups(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine := manufacturer(base, "maker")
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		for _, name := range []string{"a", "b"} {
			f.obtain(nil, enrolPath, f.tokenFrom("device token --profile meters --group former plant/"+name, "!keeps"), newDeviceKey(t))
			f.Warder("device revoke --yes plant/" + name)
		}
		withGroups := f.tokenFrom("device token plant/a", "plant/a keeps its own groups: former; .*--drop-groups")
		without := f.tokenFrom("device token plant/a --drop-groups", "!keeps")
		f.refuses(nil, enrolPath, withGroups, newDeviceKey(t).csr, "^401 ")
		f.obtain(nil, enrolPath, without, newDeviceKey(t))
		f.Warder("identity show device:plant/a", "meters", "!former")

		f.tokenFrom("device replace plant/b --id B --yes", "keeps its own groups: former")
		f.tokenFrom("device replace plant/b --id B --yes --drop-groups", "!keeps")
		f.obtain(genuine("B"), enrolPath, "", newDeviceKey(t))
		f.Warder("identity show device:plant/b", "meters", "!former")
	})
}

func TestRemovingAManufacturerNamesItsDevices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		leaked, sound := manufacturer(base, "leaked"), manufacturer(base, "sound")
		f := setUpFleet(base, "--manufacturer $DIR/leaked --manufacturer $DIR/sound --listed-only=false")
		forged := f.obtain(leaked("forged"), enrolPath, "", newDeviceKey(t))
		forged = f.obtain(forged, renewPath, "", newDeviceKey(t))
		f.obtain(sound("genuine"), enrolPath, "", newDeviceKey(t))
		f.enrol("invited")
		f.Warder("identity create device:plant/early --out $DIR/early") // like a device of an earlier release, it has no note
		f.Warder("device profile put plant/gateways --issuer devices --manufacturer $DIR/leaked")
		f.Warder("device profile put plant/sensors --issuer devices --manufacturer $DIR/sound")
		const put = "device profile put plant/meters --issuer devices --group meters --manufacturer $DIR/sound"
		_, notices, _ := f.Try(put, "")
		f.Match(put, notices, []string{"keep renewing: forged;", "may also have admitted .*: early;", "!genuine|invited"})
		f.Match(put, notices, []string{"still admits devices with these profiles: plant/gateways;"})
		noticesOf(f.Fixture, put, "!admitted")
		noticesOf(f.Fixture, "device profile put plant/gateways --issuer devices --manufacturer none", "!still admits")
		f.Warder(regexp.MustCompile(`device revoke .*`).FindString(notices)+" --yes", "plant/forged .*revoked", "!genuine|invited|early")
		f.refuses(forged, renewPath, "", newDeviceKey(t).csr, "revoked")
		f.Warder("device list -n plant --admitted-by token", "invited", "!genuine|forged|early")
		f.Fails("device revoke -n plant --label a=b --admitted-by= --yes", "--admitted-by is empty")
	})
}

func TestAnExpiredDeviceIsToldToRenew(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 1m --renew-after-expiry 1h")
		device := f.enrol("a")
		time.Sleep(2 * time.Minute)
		f.Fails("feed token --out $DIR/feed.json"+device, "warder identity renew", "!identity issue")
		f.Warder("identity renew" + device)
		f.Warder("feed token --out $DIR/feed.json" + device)
	})
}

func TestFiltersFindBothFormsOfAnAccent(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Pipe("name,id,site\ncomposed,Zähler,Köln\ndecomposed,Za\u0308hler,Ko\u0308ln\nother,Zahler,Koln\n",
			"device import - --keep-column site -n plant")
		for _, flags := range []string{"--search ZÄHLER", "--search ko\u0308ln", "--label site=Köln", "--id Za\u0308hler"} {
			f.Warder("device list -n plant "+flags, "plant/composed", "plant/decomposed", "!other")
		}
	})
}

func TestTemplatesDecodeAndNeverGarble(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const keystore = "\xfe\xed\xfe\xed\x00\xff\xbf"
		for i, c := range []struct{ value, functions, want, refusal string }{
			{value: "/u3+7QD/vw==", functions: "base64decode", want: keystore},
			{value: "/u3+\r\n7QD/\r\nvw==\r\n", functions: "base64decode", want: keystore},
			{value: "_u3-7QD_vw", functions: "base64decode", want: keystore},
			{value: "red tulip@7+", functions: "urlquery", want: "red%20tulip%407%2B"},
			{value: "Zähler", functions: "json", want: `"Zähler"`},
			{value: "hunter2!", functions: "base64decode", refusal: "not Base64"},
			{value: "\xfe\xed", functions: "json", refusal: "not text in UTF-8"},
			{value: "/u3+7QD/vw==", functions: "base64decode | shell", refusal: "zero byte"},
		} {
			name := fmt.Sprint("store-", i)
			f.WriteFile("value", []byte(c.value))
			f.Warder("secret put shop/" + name + " --field value=@$DIR/value")
			f.WriteFile("template", fmt.Appendf(nil, "{{ secret %q \"value\" | %s -}}\n", "shop/"+name, c.functions))
			render := "agent secrets --once --template $DIR/" + name + "=$DIR/template"
			if c.refusal != "" {
				f.Fails(render, c.refusal, "!hunter2")
			} else {
				f.Warder(render)
			}
			if got, _ := os.ReadFile(filepath.Join(f.Dir, name)); string(got) != c.want {
				t.Errorf("%q | %s: got %q, want %q", c.value, c.functions, got, c.want)
			}
		}
	})
}

func TestRestoreNamesAnUndoneMoveToAKnownCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		moved := f.enrol("moved")
		f.enrol("stayed")
		f.Warder("device ca create plant/second")
		f.Warder("device profile put plant/gateways --issuer second")
		f.Pipe(f.tokenFrom("device token plant/gateway --profile gateways"), "device enrol --enrolment-token - --out $DIR/gateway")
		backup := f.BackUp("", "full")
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.Warder("identity renew" + moved)
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+backup+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations",
			`loses +the move of the profile meters to the device CA plant/second.*\n +affected +device:plant/moved\n +next .*device ca rotate`)
		f.Warder("device list -n plant", "plant/moved: .*CA second.*identity renew", "!plant/stayed:", "!plant/gateway:")
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.Warder("device list -n plant", "!identity renew")
	})
}

func TestLeakedTokensEndBeforeAnApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Pipe("name\na\nb\n", "device import - -n plant --profile meters --label batch=7")
		leaked := []string{f.token("a"), f.token("b"), f.token("single")}
		unlisted, bystander := f.tokenFrom("device token plant/unlisted"), f.tokenFrom("device token plant/bystander")
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Warder("policy protect --approvals 1")
		f.Fails("device token -n plant --label batch=7 --revoke-earlier", "APPROVAL_REQUIRED")
		f.Fails("device token plant/single --revoke-earlier", "APPROVAL_REQUIRED", "unused tokens of plant/single are revoked")
		f.Fails("device token plant/unlisted --revoke-earlier", "APPROVAL_REQUIRED", "unused tokens of plant/unlisted are revoked")
		for _, token := range leaked {
			f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
		}
		f.Pipe(bystander, "device enrol --enrolment-token - --out $DIR/bystander")
		if _, stderr, code := f.Try("device enrol --enrolment-token - --out $DIR/unlisted", unlisted); code == 0 {
			t.Errorf("the leaked token of a device outside the inventory still enrols: %s", stderr)
		}
	})
}

func TestALeakedManufacturerIsFoundEverywhere(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewBackupFixture(t)
		leaked, sound := manufacturer(base, "leaked"), manufacturer(base, "sound")
		f := setUpFleet(base, "--manufacturer $DIR/leaked --manufacturer $DIR/sound --listed-only=false")
		f.Warder("device ca create lab/devices")
		f.Warder("device profile put lab/probes --issuer devices --manufacturer $DIR/leaked")
		f.obtain(sound("genuine"), enrolPath, "", newDeviceKey(t))
		f.obtain(leaked("taken"), enrolPath, "", newDeviceKey(t))
		f.tokenFrom("device replace plant/taken --id taken --keep-readings --yes")
		f.obtain(sound("taken"), enrolPath, "", newDeviceKey(t))
		backup := f.BackUp("", "full")
		f.obtain(leaked("later"), enrolPath, "", newDeviceKey(t))
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone " + backup + " --socket $SOCKET --from $DIR/backups --yes --undo-revocations")
		f.Warder("backup acknowledge --yes")

		const put = "device profile put plant/meters --issuer devices --group meters --manufacturer $DIR/sound"
		_, notices, _ := f.Try(put, "")
		f.Match(put, notices, []string{"these profiles: lab/probes;", "keep renewing: later, taken;", "!genuine"})
		f.Warder(regexp.MustCompile(`device revoke .*`).FindString(notices)+" --yes", "later .*revoked", "taken .*revoked", "!genuine")
		f.Warder("device list -n plant "+regexp.MustCompile(`--admitted-by \w+`).FindString(notices), "!later|taken")
	})
}
