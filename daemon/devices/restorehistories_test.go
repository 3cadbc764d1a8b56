package devices_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// TestRestoreHistories mixes revocations, rotations, backups and restores of any earlier backup.
//
//suite:slow
func TestRestoreHistories(t *testing.T) {
	for history := range seedtest.Size(uint64(1), 25) {
		testnode.Subtest(t, fmt.Sprint(history), func(t *testing.T) {
			w := newRestoreWorld(t, rand.New(rand.NewPCG(seedtest.Seed(t), history)))
			steps := []func(){w.revoke, w.revoke, w.disable, w.enable, w.issue, w.issue, w.rotate, w.rotate, w.backUp, w.backUp, w.restore}
			for range seedtest.Size(30, 60) {
				steps[w.random.IntN(len(steps))]()
				time.Sleep(time.Second) // a restore skips one version number for each second
			}
			w.revoke()
			w.backUp()
			w.restore()
		})
	}
}

// restoreWorld is a cluster, and what its users know about all its histories.
type restoreWorld struct {
	fleetFixture
	random  *rand.Rand
	backups []string

	proofs map[string][]*proof // by identity
	// revoked and disabled are what the present history shows. The saved ones are what the backups show.
	revoked, savedRevoked   []*proof
	disabled, savedDisabled map[string]bool
	versions                map[string]bool // each name with each number that it has had
}

// proof is a certificate or a signed reading.
type proof struct {
	name  string
	works func() bool
}

var worldIdentities = []string{"operator:system/ann", "workload:plant/bot", "device:plant/one", "device:plant/two"}

func newRestoreWorld(t *testing.T, random *rand.Rand) *restoreWorld {
	w := &restoreWorld{
		fleetFixture: setUpFleet(testnode.NewBackupFixture(t), ""), random: random,
		proofs: map[string][]*proof{}, disabled: map[string]bool{}, versions: map[string]bool{},
	}
	w.Warder("identity create operator:system/ann --group admins")
	w.Warder("identity create workload:plant/bot")
	w.Warder("identity create workload:plant/bystander --out $DIR/bystander")
	for _, who := range worldIdentities {
		w.issueTo(who)
	}
	w.backUp()
	return w
}

func (w *restoreWorld) pick() string { return worldIdentities[w.random.IntN(len(worldIdentities))] }

func (w *restoreWorld) succeeds(command string) bool {
	_, _, code := w.Try(command, "")
	return code == 0
}

func (w *restoreWorld) issue() {
	if who := w.pick(); !w.disabled[who] {
		w.issueTo(who)
	}
}

func (w *restoreWorld) issueTo(who string) {
	dir := fmt.Sprint(who[strings.Index(who, "/")+1:], len(w.proofs[who]))
	w.T.Log("issue", dir)
	as := " --context $DIR/" + dir + "/context.yaml"
	proofs := []*proof{{"certificate " + dir, func() bool { return w.succeeds("identity renew" + as) }}}
	if name, isDevice := strings.CutPrefix(who, "device:"); isDevice {
		token := w.Warder("device token --profile meters --re-enrol --keep-readings " + name)
		w.Pipe(token, "device enrol --enrolment-token - --out $DIR/"+dir)
		w.Warder("feed token --out $DIR/" + dir + ".json" + as)
		device := &simulatedDevice{readings: []byte(w.Pipe("42", "feed sign --token-file $DIR/"+dir+".json"))}
		proofs = append(proofs, &proof{"reading of " + dir, func() bool {
			count, _ := verifyArchive(w.Fixture, device)
			return count > 0
		}})
	} else {
		w.Warder("identity issue " + who + " --out $DIR/" + dir)
	}
	for _, p := range proofs {
		if !p.works() {
			w.T.Fatalf("the new %s does not work", p.name)
		}
	}
	w.proofs[who] = append(w.proofs[who], proofs...)
}

func (w *restoreWorld) revoke() {
	who := w.pick()
	w.T.Log("revoke", who)
	working := slices.DeleteFunc(slices.Clone(w.proofs[who]), func(p *proof) bool { return !p.works() })
	w.Warder("identity revoke --yes " + who)
	w.revoked = append(w.revoked, working...)
	w.wantRefused(working, "its revocation")
}

func (w *restoreWorld) disable() {
	who := w.pick()
	w.T.Log("disable", who)
	w.Warder("identity disable --yes " + who)
	w.disabled[who] = true
}

func (w *restoreWorld) enable() {
	who := w.pick()
	w.T.Log("enable", who)
	w.Warder("identity enable " + who)
	delete(w.disabled, who)
}

var activeVersion = regexp.MustCompile(`version +(\d+)`)

// rotate gives a key or a secret a new version. It creates the name if this history lacks it.
func (w *restoreWorld) rotate() {
	kinds := []struct{ name, rotate, create string }{
		{"boot", "key rotate boot --yes", "key create boot" + bootKeyFlags},
		{"cards", "key rotate cards --yes", "key create cards --purpose encryption"},
		{"db", "secret rotate db --generate password --yes", "secret put db --generate password"},
	}
	kind := kinds[w.random.IntN(len(kinds))]
	out, _, code := w.Try(kind.rotate, "")
	if code != 0 {
		out = w.Warder(kind.create)
	}
	match := activeVersion.FindStringSubmatch(out)
	if match == nil {
		w.T.Fatalf("no version in:\n%s", out)
	}
	version := kind.name + " version " + match[1]
	w.T.Log("create", version)
	if w.versions[version] {
		w.T.Fatalf("%s names a second key", version)
	}
	w.versions[version] = true
}

func (w *restoreWorld) backUp() {
	w.backups = append(w.backups, w.BackUp("", ""))
	w.T.Log("back up", len(w.backups)-1)
	w.savedRevoked, w.revoked = append(w.savedRevoked, w.revoked...), nil
	w.savedDisabled = maps.Clone(w.disabled)
}

func (w *restoreWorld) restore() {
	at := w.random.IntN(len(w.backups))
	w.T.Log("restore", at)
	w.Restore(w.backups[at] + " --undo-revocations")
	w.revoked = nil
	w.Retry("identity renew --context $DIR/bystander/context.yaml")
	w.Warder("backup acknowledge --yes")
	w.wantRefused(w.savedRevoked, "a restore")
	for _, who := range worldIdentities {
		w.disabled[who] = strings.Contains(w.Warder("identity show "+who), "disabled")
		if w.savedDisabled[who] {
			w.wantRefused(w.proofs[who], "a restore, although the newest backup shows it as disabled")
		}
	}
}

func (w *restoreWorld) wantRefused(proofs []*proof, after string) {
	w.T.Helper()
	for _, p := range proofs {
		if p.works() {
			w.T.Fatalf("the %s works after %s", p.name, after)
		}
	}
}
