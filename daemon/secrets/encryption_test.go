package secrets_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// transitKey is a key with the versions 2 and 3 from Vault 2.0.1, which has encrypted "a" as transitCiphertext.
const (
	transitKey = `{"data":{"name":"a","type":"aes256-gcm96","derived":false,"keys":{"2":1798519692,"3":1798519692},"min_decryption_version":2}}
{"data":{"name":"a","type":"aes256-gcm96","keys":{"2":"kLUrhC4qENE7Z+JUAFwPCCu/0gQnyx8GNa36egE2Cng=","3":"hGfu2d8iNrxdZ9UvTep3fXdO2/P2ndA5ajSv4OiF5xY="}}}`
	transitCiphertext = "vault:v2:RJpDvau/4RvvVV9KhgdmiGqpq5ZDl+lpRDCiwMw="
)

func TestKeysThatEncrypt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		store := func(name, stdin, command string, patterns ...string) {
			t.Helper()
			f.WriteFile(name, []byte(f.Pipe(stdin, command, patterns...)))
		}
		f.Says("key create cards --purpose encryption", `algorithm +aes-256-gcm`, "warder backup create", "!owner")
		store("one", "\x00\xff\r\n", "key encrypt cards --associated-data row-7", `^vault:v1:\S+\n$`)
		if got := f.Warder("key decrypt cards $DIR/one --associated-data row-7"); got != "\x00\xff\r\n" {
			t.Errorf("decrypted %q", got)
		}
		f.Fails("key decrypt cards $DIR/one --associated-data row-8", "other associated data")
		f.Pipe(f.Pipe("", "key encrypt cards"), "key decrypt cards", `^$`)
		large := strings.Repeat("x", 1<<20)
		if f.Pipe(f.Pipe(f.Pipe(large, "key encrypt cards"), "key rewrap cards"), "key decrypt cards") != large {
			t.Error("1 MiB does not decrypt")
		}
		f.WriteFile("large", []byte(large+"x"))
		f.Fails("key encrypt cards $DIR/large", "key data-key")
		store("wrapped", "", "key data-key cards --out $DIR/data.key")
		if f.Warder("key decrypt cards $DIR/wrapped --out $DIR/again.key", `^$`); len(f.ReadFile("data.key")) != 32 || f.ReadFile("data.key") != f.ReadFile("again.key") {
			t.Error("the data key does not decrypt")
		}
		f.Fails("key data-key cards --out=", "--out is empty")
		f.Fails("key decrypt cards $DIR/wrapped --out=", "--out is empty")

		// Each key has one purpose.
		f.Warder("key create signer --custody sealed --owner workload:default/web")
		f.Fails("key create signer --purpose encryption", "ALREADY_EXISTS")
		f.Fails("key create other", "--owner is required")
		f.Fails("key create other --purpose encryption --custody hsm", "custody sealed")
		for _, command := range []string{"encrypt signer $DIR/one", "decrypt signer $DIR/one", "data-key signer", "min-version signer 1"} {
			f.Fails("key "+command, "never encrypts")
		}
		f.Fails("key sign cards $DIR/one", "never signs")
		f.Fails("key show cards --public", "has no public key")
		f.Fails("device ca create ca --subject CN=x --custody sealed --algorithm aes-256-gcm", "INVALID_ARGUMENT")
		f.Fails("key encrypt missing $DIR/one", "--purpose encryption")

		// A permit for all actions does not decrypt, and no action includes another.
		const web = " --associated-data row-7 --context $DIR/web/context.yaml"
		permit := func(actions string) {
			f.Pipe(`permit (principal == Workload::"default/web", action`+actions+`, resource);`, "policy put default/web -")
		}
		f.Warder("identity create workload:default/web --out $DIR/web")
		permit("")
		f.Pipe("x", "key encrypt cards"+web)
		f.Fails("key decrypt cards $DIR/one"+web, "PERMISSION_DENIED")
		for _, permitted := range []string{"encrypt", "decrypt", "rewrap"} {
			permit(` in [Action::"token.issue", Action::"key.` + permitted + `"]`)
			for _, verb := range []string{"encrypt", "decrypt", "rewrap"} {
				if _, stderr, code := f.Try("key "+verb+" cards $DIR/one"+web, ""); (code == 0) != (verb == permitted) {
					t.Errorf("%s with a permit for %s: exit code %d\n%s", verb, permitted, code, stderr)
				}
			}
		}

		f.WriteFile("sample", []byte(transitCiphertext+"\n"))
		f.WriteFile("transit", []byte(transitKey))
		f.WriteFile("hmac", []byte(strings.Replace(transitKey, "kLUr", "AAAA", 1)))
		f.Fails("key import moved $DIR/hmac --purpose encryption --verify $DIR/sample", "does not decrypt", "encryption-key")
		f.Fails("key import moved $DIR/hmac --purpose encryption --verify=", "--verify is empty")
		f.Fails("key import moved $DIR/hmac --owner workload:default/web --verify $DIR/sample", "--verify needs --purpose encryption")
		f.Fails("key show moved", "NOT_FOUND")
		f.Fails("key import moved $DIR/transit --purpose encryption --verify $DIR/sample", "nothing was stored.*min_decryption_version, 2")
		f.Fails("key show moved", "NOT_FOUND")
		f.Says("key import moved $DIR/transit --purpose encryption --accept-losses --verify $DIR/sample", `active version +3`,
			`version 2 +retired, imported`, "!while Vault still runs")
		f.Says("key import moved $DIR/transit --purpose encryption", `active version +3`, "while Vault still runs")
		f.Pipe(transitCiphertext, "key decrypt moved", `^a$`)
		f.Pipe(transitCiphertext+"\n\n"+transitCiphertext+"\n", "key rewrap moved", `^vault:v3:\S+\n\nvault:v3:\S+\n$`)
		f.WriteFile("lines", []byte(transitCiphertext+"\n"+testnode.CanarySecret))
		f.Fails("key rewrap moved $DIR/lines", "line 2: invalid ciphertext", "!vault:v3", "!"+testnode.CanarySecret)

		old := f.BackUp("", "full")
		f.Says("key rotate cards", `active version +2`, "warder backup create")
		store("two", f.ReadFile("one"), "key rewrap cards --associated-data row-7", `^vault:v2:`)
		f.Fails("key min-version cards 3", "above the newest")
		f.Warder("key min-version cards 2 --stop-programs", `lowest version +2`)
		f.Fails("key decrypt cards $DIR/one --associated-data row-7", "below the key's lowest version")
		f.Fails("key destroy cards 1", "lose any data that it has encrypted")
		f.Warder("key destroy cards 1 --yes")
		f.Fails("key destroy cards 1 --yes", "version 1 of key default/cards")
		f.Fails("key decrypt cards $DIR/one --associated-data row-7", "KEY_DESTROYED", "is lost")
		f.Warder("key decrypt cards $DIR/two --associated-data row-7")
		f.Warder("backup create")

		// A restore keeps the later versions, and their numbers are not used again.
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+old+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations",
			"unconfirmed +encryption key default/cards version 2", "key default/cards got the lowest version 2", "!moved", "!device-key")
		f.Retry("key decrypt cards $DIR/one --associated-data row-7")
		f.Pipe("x", "key encrypt cards")
		f.Warder("rotation schedule cards --every 1d")
		f.ClockOffset.Store(int64(25 * time.Hour))
		f.AwaitOutput("key show cards", `(?s)active version +10\d\d.*encryptions: \d`)
		f.Warder("key rotate cards", `active version +10\d\d`)
		f.Warder("key rotate signer", `active version +10\d\d`)
		f.Warder("key decrypt cards $DIR/two --associated-data row-7")

		// A new version does not wait for the next scheduled backup.
		before := strings.Count(f.Warder("backup list"), "\n")
		f.Warder("backup schedule --every 7d")
		f.AwaitOutput("backup list", fmt.Sprintf(`(.*\n){%d}`, before+1))
	})
}
