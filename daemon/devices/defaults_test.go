package devices_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestManufacturerAdmitsOnlyListedDevicesByDefault(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine, key := manufacturer(base, "maker"), newDeviceKey(t)
		f := setUpFleet(base, "--manufacturer $DIR/maker")
		f.Pipe("id\nOURS\n", "device import - -n plant --profile meters")
		f.refuses(genuine("THEIRS"), enrolPath, "", key.csr, "^403 .*does not list")
		f.obtain(genuine("OURS"), enrolPath, "", key)
		f.Says("upgrade check", "!other customers")

		const put = "device profile put plant/meters --issuer devices --group meters --manufacturer $DIR/maker"
		f.Warder(put, "listed only +yes")
		f.Fails(put+" --lifetime 30d", "add --listed-only;", "add --listed-only=false")
		f.Warder(put+" --lifetime 30d --listed-only=false", "listed only +no")
		f.Warder(put+" --lifetime 30d", "listed only +no")
		f.Says("upgrade check", "(?s)plant/meters admits every device.*--listed-only")

		f.Warder("export $DIR/files plant")
		paths, err := filepath.Glob(filepath.Join(f.Dir, "files/plant/*profiles/meters.yaml"))
		if err != nil || len(paths) != 1 {
			t.Fatal(paths, err)
		}
		text, err := os.ReadFile(paths[0])
		f.Check(err)
		silent, wasWritten := strings.CutSuffix(string(text), "listed_only: false\n")
		if !wasWritten {
			t.Fatalf("the export lacks the setting:\n%s", text)
		}
		for _, name := range []string{"meters.yaml", "new.yaml"} {
			f.Check(os.WriteFile(filepath.Join(filepath.Dir(paths[0]), name), []byte(silent), 0o600))
		}
		f.Warder("apply $DIR/files --yes")
		f.Warder("device profile show plant/meters", "listed only +no")
		f.Warder("device profile show plant/new", "listed only +yes")
	})
}

func TestImportSendsOnlyTheChosenColumns(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		const secret = testnode.CanarySecret
		f.WriteFile("file", []byte("Serial,Site name,app_key,password\nA,barn,"+secret+",#N/A\n"))
		const command = "device import $DIR/file -n plant"
		for _, flags := range []string{"", " --dry-run"} {
			f.Fails(command+flags, "further columns: site-name, app-key, password", "--keep-column none", "!"+secret)
		}
		f.Fails(command+" --keep-column place", `no column "place"`)
		f.Warder(command+" --keep-column none", "1 created")
		f.Warder("device show plant/a", "!barn")
		f.Warder(command+" --keep-column site_name", "1 updated")
		f.Warder("device show plant/a", "site-name=barn", "!"+secret)
		f.Warder("audit search --action device.import --format json", "ImportDevices", "!"+secret)
	})
}

func TestImportNamesTheCellThatItRefuses(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.WriteFile("file", []byte("Serial,Name\nprobe-2,Barn Door\n"))
		f.Fails("device import $DIR/file -n plant", `line 2 .*the column name has "Barn Door"`)
	})
}

func TestRevokedAddressIsKnownInEachSpelling(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine := manufacturer(base, "maker")
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		f.Pipe("name,mac\nstolen,B8:27:EB:0A:0B:0C\nother,B8:27:EB:0A:0B:0D\n", "device import - -n plant --profile meters")
		f.Warder("device revoke plant/stolen --yes")
		for _, spelling := range []string{"b827eb0a0b0c", "B8-27-EB-0A-0B-0C", "b827.eb0a.0b0c"} {
			f.WriteFile("file", []byte("mac\n"+spelling))
			f.Fails("device import $DIR/file -n plant", `plant/stolen has this address as "B8:27:EB:0A:0B:0C", and is revoked`, "0 created")
			f.refuses(genuine(spelling), enrolPath, "", newDeviceKey(t).csr, "^403 .*revoked")
			f.Fails("device replace plant/other --yes --id "+spelling, "plant/stolen has this ID")
		}
		f.Warder("device show plant/other", "state +pending")
		f.Pipe("mac\nb827eb0a0b0e\n", "device import - -n plant", "1 created")
	})
}
