package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestKeysRetireOnEvidence(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("key create cards --purpose encryption")
		first := f.Pipe("a", "key encrypt cards")
		f.Warder("key rotate cards")
		second := f.Pipe(first, "key rewrap cards")
		f.Says("key show cards", `version 1 .*\n +last encrypted .* by operator:\S+\nversion 2 `, "!last decrypted", "!records begin")
		f.Warder("key min-version cards 2", `lowest version +2`)

		f.Warder("key rotate cards")
		f.Pipe(second, "key decrypt cards")
		f.Fails("key min-version cards 3", `version 2, with which operator:\S+ last decrypted`, "--stop-programs")
		f.Fails("key min-version cards 4", "above the newest")
		f.Pipe(second, "key decrypt cards", "^a$")
		f.Warder("key min-version cards 3 --stop-programs", `lowest version +3`)
		f.Warder("key min-version cards 3")
		f.Warder("key min-version cards 2")

		f.Warder("key create signer --custody sealed --owner workload:default/web --shared")
		f.Pipe("a", "key sign signer -")
		time.Sleep(11 * time.Second) // the node stores the uses
		f.Says("key show signer", `last signed .* by operator:`)
		f.Fails("key min-version cards 3", "last decrypted")
		f.Fails("key destroy signer 1 --yes", "last signed", "--stop-programs")
		f.Warder("key rotate signer")
		f.Warder("key destroy signer 1 --yes")
		f.Pipe("a", "key sign signer -")
		f.Warder("key destroy signer 2 --yes --stop-programs")

		f.WriteFile("transit", []byte(transitKey))
		f.WriteFile("sample", []byte(transitCiphertext))
		f.Warder("key import moved $DIR/transit --purpose encryption --accept-losses --verify $DIR/sample")
		f.Fails("key min-version moved 3", "version 2, which may be in use")

		f.Warder("key create idle --purpose encryption")
		f.Warder("key rotate idle")
		f.Pipe(f.Pipe("a", "key encrypt idle"), "key decrypt idle") // no job runs between this and the backup
		backup := f.BackUp("", "full")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone " + backup + " --socket $SOCKET --from $DIR/backups --yes")
		f.AwaitOutput("key show cards", `last decrypted .* by operator:`)
		f.Says("key show idle", `last decrypted .* by operator:`)
		f.Fails("key min-version idle 2", "version 1, which may be in use")
		f.ClockOffset.Store(int64(30*24*time.Hour + 10*time.Minute))
		f.Retry("operator certificate admin --socket $SOCKET --out $DIR/later")
		for _, key := range []string{"idle 2", "moved 3", "cards 3"} {
			f.Warder("key min-version " + key + " --context $DIR/later/context.yaml")
		}
	})
}
