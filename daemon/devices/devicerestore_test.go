package devices_test

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// restoreKeeping restores a backup, and checks the plan. It gives no --undo-revocations, so the restore must undo none.
func (f fleetFixture) restoreKeeping(id string, patterns ...string) {
	f.T.Helper()
	before := f.crl()
	f.LoseDisk()
	f.Warder("backup restore --original-is-gone "+id+" --socket $SOCKET --yes --from $DIR/backups",
		append(patterns, "!undoes", "!afterwards ")...)
	if after := f.crl(); after.Number.Cmp(before.Number) <= 0 || after.ThisUpdate.Before(before.ThisUpdate) {
		f.T.Errorf("the list %s of %s follows the list %s of %s", after.Number, after.ThisUpdate, before.Number, before.ThisUpdate)
	}
	passTime(f.Fixture, 0)
}

func (f fleetFixture) refusesRenewal(want string, devices ...*simulatedDevice) {
	f.T.Helper()
	for _, d := range devices {
		if err := d.renewOverEST(""); err == nil || !strings.Contains(err.Error(), want) {
			f.T.Errorf("%s renews: got %v, want %q", d.name, err, want)
		}
	}
}

//suite:slow
func TestRestoreKeepsWhatLaterBackupsHaveRevoked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		enrol := func(name string) *simulatedDevice { return f.enrolOverEST(name, "meters") }
		stolen, paused, honest, moved, scrapped := enrol("stolen"), enrol("paused"), enrol("honest"), enrol("moved"), enrol("scrapped")
		f.Warder("device revoke plant/scrapped --yes")
		f.Pipe(f.Warder("device token plant/plain --group meters"), "device enrol --enrolment-token - --out $DIR/plain")
		used, lost, spare := f.token("invited"), f.token("waiting"), f.token("spare")
		backup := f.BackUp("", "full")

		first := map[string]*tls.Certificate{}
		for _, d := range []*simulatedDevice{stolen, paused, honest} {
			first[d.name] = d.certificate
			f.Check(d.renewOverEST(""))
			f.Check(d.signReading())
		}
		formerHardware, invited, returned := *moved, newDevice(f.Fixture, "invited", "meters"), enrol("scrapped")
		f.Check(moved.renewOverEST(strings.TrimSpace(f.Warder("device token plant/moved --re-enrol"))))
		invited.anchors = moved.anchors
		f.Check(invited.renewOverEST(used))
		added, addedStolen, addedPaused := enrol("added"), enrol("added-stolen"), enrol("added-paused")
		f.Warder("device token plant/waiting --revoke-earlier")
		for _, command := range []string{
			"device revoke plant/stolen --yes", "device revoke plant/added-stolen --yes", "device suspend plant/paused",
			"device suspend plant/added-paused",
			"identity revoke device:plant/plain --yes",
		} {
			f.Warder(command)
		}
		f.BackUp("", "incremental")
		f.restoreKeeping(backup, "keeps +device plant/stolen was revoked", "keeps +device plant/paused was suspended", "keeps +device plant/added has enrolled",
			"keeps +enrolment token of device:plant/invited", "!keeps .*honest", "!spare",
			"unconfirmed +delegation key version 1.*\n +affected +device:plant/honest, device:plant/paused\n")

		revoked := []*tls.Certificate{first["stolen"], stolen.certificate, formerHardware.certificate, scrapped.certificate, returned.certificate, addedStolen.certificate}
		f.wantRevoked(append(revoked, first["paused"], paused.certificate, addedPaused.certificate)...)
		f.refusesRenewal("restore has lost the profile", added)
		f.Pipe("name\nadded\nadded-stolen\nadded-paused\n", "device import - -n plant --profile meters")
		f.refusesRenewal("revoked", stolen, &formerHardware, scrapped, returned, addedStolen)
		f.refusesRenewal("suspended", paused, addedPaused)
		f.Fails("identity renew --context $DIR/plain/context.yaml", "CERTIFICATE_WRONG_KEY")
		for _, token := range []string{used, lost} {
			f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
		}
		if count, _ := verifyArchive(f.Fixture, stolen); count != 0 {
			t.Error("a reading of the revoked device verifies")
		}

		f.Warder("backup acknowledge --yes")
		t.Log("The others go on, and a new revocation names all that they got after the backup.")
		f.obtain(nil, enrolPath, spare, newDeviceKey(t))
		f.Warder("device resume plant/paused")
		f.Warder("device resume plant/added-paused")
		f.Warder("device revoke plant/honest --yes")
		f.wantRevoked(append(revoked, first["honest"], honest.certificate)...)
		if count, _ := verifyArchive(f.Fixture, honest); count != 0 {
			t.Error("a reading from after the backup verifies")
		}
		f.Check(invited.signReading())
		for _, d := range []*simulatedDevice{paused, moved, invited, added, addedPaused} {
			f.Check(d.renewOverEST(""))
			f.Check(d.signReading())
		}
	})
}

func TestRestoreKeepsHardwareOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewBackupFixture(t)
		genuine := manufacturer(base, "maker")
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		f.Pipe("name,id\nswapped,A\nheld,B\nrepaired,R\n", "device import - -n plant --profile meters")
		f.obtain(genuine("R"), enrolPath, "", newDeviceKey(t))
		token := regexp.MustCompile(`wet1\.\S+`).FindString(f.Warder("device replace plant/repaired --yes"))
		backup := f.BackUp("", "full")
		f.obtain(genuine("A"), enrolPath, "", newDeviceKey(t))
		f.obtain(genuine("C"), enrolPath, "", newDeviceKey(t))
		f.obtain(genuine("D"), enrolPath, "", newDeviceKey(t))
		repaired := f.obtain(nil, enrolPath, token, newDeviceKey(t))
		f.Warder("device replace plant/swapped --id A2 --yes")
		f.Warder("device replace plant/c --id C2 --yes")
		f.Warder("device suspend plant/held")
		f.BackUp("", "incremental")
		f.restoreKeeping(backup)
		for _, id := range []string{"A", "B", "C", "R"} {
			f.refuses(genuine(id), enrolPath, "", newDeviceKey(t).csr, "^403 ")
		}
		f.obtain(genuine("A2"), enrolPath, "", newDeviceKey(t))
		f.obtain(genuine("D"), enrolPath, "", newDeviceKey(t))
		f.obtain(repaired, renewPath, "", newDeviceKey(t))
	})
}

// The first restore undoes a revocation, as earlier releases did. The second one finds it in a backup that is not the newest.
//
//suite:slow
func TestRestoreSearchesTheBackupsBeforeAnEarlierRestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		stolen, paused := f.enrolOverEST("stolen", "meters"), f.enrolOverEST("paused", "meters")
		backup := f.BackUp("", "full")
		f.Check(os.CopyFS(filepath.Join(f.Dir, "copy"), os.DirFS(filepath.Join(f.Dir, "backups"))))
		f.Warder("device revoke plant/stolen --yes")
		f.Warder("device suspend plant/paused")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+backup+" --socket $SOCKET --from $DIR/copy --yes", "!keeps")
		passTime(f.Fixture, 0)
		first := stolen.certificate
		f.Check(stolen.renewOverEST(""))
		f.restoreKeeping(f.BackUp("", "full"), "keeps +device plant/stolen was revoked", "!paused")
		f.wantRevoked(first, stolen.certificate)
		f.Check(paused.renewOverEST(""))
	})
}

//suite:slow
func TestReadmittedDeviceOutlastsTheNextRestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		mistaken := f.enrolOverEST("mistaken", "meters")
		backup := f.BackUp("", "full")
		f.Warder("device revoke plant/mistaken --yes")
		f.BackUp("", "incremental")
		before := f.crl()
		f.LoseDisk()
		restore := "backup restore --original-is-gone " + backup + " --socket $SOCKET --from $DIR/backups --yes --readmit-devices"
		f.Fails(restore, "--undo-revocations", "undoes +device plant/mistaken", "!keeps")
		f.Warder(restore + " --undo-revocations")
		if f.crl().Number.Cmp(before.Number) <= 0 {
			t.Error("the list's number has fallen")
		}
		f.Check(mistaken.renewOverEST(""))
		f.restoreKeeping(f.BackUp("", "full"), "!mistaken")
		f.Check(mistaken.renewOverEST(""))
	})
}

//suite:slow
func TestRevocationEndsTokensThatNoBackupHas(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		enrol := func(name string) *simulatedDevice { return f.enrolOverEST(name, "meters") }
		first, replaced, retired, bystander := enrol("first"), enrol("replaced"), enrol("retired"), enrol("bystander")
		f.Check(replaced.signReading())
		backup := f.BackUp("", "full")

		replaced.readings = nil
		f.Check(replaced.renewOverEST(f.tokenFrom("device replace plant/replaced --keep-readings=false --yes")))
		added := enrol("added")
		for _, d := range []*simulatedDevice{first, replaced, retired, bystander, added} {
			f.Check(d.signReading())
		}
		f.restoreKeeping(backup)

		f.WantExit(3, "device suspend plant/first")
		f.wantReadings(first, 0, "after its suspension")
		f.Warder("device resume plant/first")
		f.Fails("device replace plant/first --yes", "may have signed readings")
		f.Pipe("name\nadded\n", "device import - -n plant --profile meters")
		f.Fails("device delete plant/added --yes", "may have forgotten", "device revoke")
		f.WantExit(3, "device suspend plant/added", "brokers may admit", "no CRL has a certificate")
		f.Warder("backup acknowledge --yes")
		f.wantReadings(added, 0, "after its suspension, although no backup has its enrolment")
		f.Warder("device resume plant/added")
		f.Fails("device replace plant/added --yes", "may have signed readings")
		for _, d := range []*simulatedDevice{first, replaced, added} {
			f.wantReadings(d, 1, "before its revocation")
			f.Warder("device revoke --yes plant/" + d.name)
			f.wantReadings(d, 0, "after its revocation")
		}
		f.Warder("device delete plant/added --yes")
		f.wantReadings(added, 0, "after its deletion")
		f.Warder("device revoke plant/retired --keep-readings --yes")
		f.wantReadings(retired, 1, "after its retirement")
		f.wantReadings(bystander, 1, "after the revocation of others")

		first.readings = nil
		f.Check(first.renewOverEST(f.token("first")))
		f.Check(first.signReading())
		f.wantReadings(first, 1, "after a new enrolment")
	})
}

func TestRestoreKeepsADelegationKeyDropped(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		device := f.enrolOverEST("a", "meters")
		f.Check(device.signReading())
		backup := f.BackUp("", "full")
		f.Warder("feed rotate-key --drop-old --yes")
		f.BackUp("", "incremental")
		f.restoreKeeping(backup, "keeps +delegation key version 1 was dropped")
		f.wantReadings(device, 0, "after the restore")
		device.readings = nil
		f.Check(device.signReading())
		f.wantReadings(device, 1, "with a new token")
	})
}

func TestRestoreReadmitsAnIntrudersVictims(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		passTime(f.Fixture, 0)
		victim, stolen := f.enrolOverEST("victim", "meters"), f.enrolOverEST("stolen", "meters")
		f.Check(victim.signReading())
		f.Warder("identity create operator:system/mallory --group admins --out $DIR/mallory")
		backup := f.BackUp("", "full")
		f.Warder("device revoke plant/victim --yes --context $DIR/mallory/context.yaml")
		f.Warder("device revoke plant/stolen --yes")
		f.BackUp("", "incremental")
		f.Restore(backup + " --readmit-revoked-by operator:system/mallory --undo-revocations")
		f.wantRevoked(stolen.certificate)
		f.wantReadings(victim, 1, "after the restore")
		f.Check(victim.renewOverEST(""))
		f.refusesRenewal("revoked", stolen)

		t.Log("The readmission outlasts the next restore, which finds Mallory's revocation again.")
		passTime(f.Fixture, time.Minute)
		f.Restore(f.BackUp("", "full"))
		f.Check(victim.renewOverEST(""))
		f.refusesRenewal("revoked", stolen)
	})
}

func TestRestoreKeepsTheNumbersOfABootKey(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("key create boot" + bootKeyFlags)
		f.Warder("firmware sign boot " + olderImage + " --out $DIR/1")
		backup := f.BackUp("", "full")
		f.Warder("firmware sign boot " + newerImage + " --out $DIR/2")
		f.BackUp("", "incremental")
		f.Warder("key rotate boot --yes", "active version +2")

		f.Restore(backup) // without --undo-revocations
		f.Fails("firmware sign boot "+olderImage+" --out $DIR/3", "is a rollback")
		f.Warder("key rotate boot --yes", `active version +10\d\d`)
		f.Fails("firmware sign boot "+newerImage+" --key-version 2 --out $DIR/3", "NOT_FOUND")
		f.Warder("firmware sign boot " + newerImage + " --key-version 1 --out $DIR/3")
	})
}

func TestNewKeysAndRevocationsAreBackedUpAtOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		f.Warder("identity create workload:plant/build")
		f.Warder("backup schedule --every 7d")
		causesBackup := func(command string) bool {
			before := f.Warder("backup list")
			f.Warder(command)
			f.ClockOffset.Add(int64(time.Minute))
			time.Sleep(6 * time.Second) // the leader looks at the schedule every five seconds
			return f.Warder("backup list") != before
		}
		causesBackup("status") // that of the set-up
		if causesBackup("device token plant/a --profile meters") {
			t.Error("a backup follows a routine change")
		}
		commands := []string{
			"device ca create plant/second", "device revoke plant/a --yes", "operator rotate root --yes",
			"device ca rotate plant/devices --to second --yes",
			"key create boot" + bootKeyFlags, "key rotate boot --yes", "signer put plant/servers --ssh",
			"identity revoke workload:plant/build --yes", "identity disable workload:plant/build --yes",
		}
		for _, command := range commands[:seedtest.Size(3, len(commands))] {
			if !causesBackup(command) {
				t.Errorf("no backup follows warder %s", command)
			}
		}
	})
}
