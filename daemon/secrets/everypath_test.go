package secrets_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/keycheck"
	"warder/internal/testkit/testnode"
)

func TestNoEarlierValueOrImportReplacesASourcesField(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put shop/app --generate password")
		f.Warder("secret delete shop/app --yes")
		f.Warder("secret put shop/app --generate password")
		f.Warder("secret rotate shop/app --generate password")
		f.ClockOffset.Add(int64(2 * time.Hour))
		f.Warder("secret rotate shop/app --generate password")
		f.Warder("rotation source shop/app --program")
		time.Sleep(2 * time.Second) // for the sweep
		active, history := f.Warder("secret get shop/app password"), f.Warder("secret history shop/app")
		f.WriteFile("app.env", []byte("password=imported\n"))
		commands := []string{
			"credential rollback shop/app", "secret rotate shop/app --generate password", "secret update shop/app --generate password",
			"secret import $DIR/app.env shop/app --existing replace", "secret import $DIR/app.env shop/app --existing update",
			"secret restore shop/app --version 2", // in its grace period
		}
		for _, state := range []string{"kept", "deleted"} {
			id := regexp.MustCompile(` ` + state + ` .* (\w+)\n`).FindStringSubmatch(history)[1]
			commands = append(commands, "secret restore shop/app --version "+id)
		}
		for _, command := range commands {
			f.Fails(command, "only a rotation can change")
		}
		f.Warder("secret get shop/app password", regexp.QuoteMeta(active))
	})
}

func TestCommandsSelectSecretsByTheirState(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const all = "undated distant expiring expired removed erased"
		f := testnode.NewOperatorFixture(t)
		for name := range strings.FieldsSeq(all) {
			f.Warder("secret put shop/s-" + name + " --generate password")
		}
		const passed, notice = time.Hour, 14 * testnode.Day
		for name, left := range map[string]time.Duration{
			"distant": notice + time.Minute, "expiring": notice - time.Minute, "expired": -time.Minute, "removed": time.Minute,
		} {
			f.Warder("secret annotate shop/s-" + name + " --expires " + time.Now().Add(passed+left).Format(time.RFC3339))
		}
		f.Warder("secret delete shop/s-removed --yes")
		f.Warder("secret delete shop/s-erased --destroy --yes")
		f.ClockOffset.Add(int64(passed))
		for command, selects := range map[string]string{
			"secret list":               "undated distant expiring expired",
			"secret list --search s-e":  "expiring expired",
			"secret list --expiring":    "expiring expired",
			"secret list --deleted":     "removed",
			"secret export --type json": "undated distant expiring expired",
		} {
			output := f.Warder(command + " -n shop")
			for name := range strings.FieldsSeq(all) {
				if strings.Contains(output, "s-"+name) != strings.Contains(selects, name) {
					t.Errorf("%s is wrong about s-%s:\n%s", command, name, output)
				}
			}
		}
	})
}

func TestAnExchangesKeyIsDue14DaysBeforeItExpires(t *testing.T) {
	var check keycheck.KeyCheck
	now := time.Now()
	check.Rights.Expires = now.Add(14 * testnode.Day)
	if early, late := check.IsDue(now.Add(-time.Second)), check.IsDue(now.Add(time.Second)); early || !late {
		t.Errorf("due a second earlier: %v; a second later: %v", early, late)
	}
}
