package devices_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestLabelSelectsDevicesByTheirState(t *testing.T) {
	const all = "pending active expired suspended revoked"
	commands := []struct{ command, selects string }{
		{"list", all},
		{"list --state expired", "expired"},
		{"list --state active", "active"},
		{"token", "pending expired"},
		{"token --re-enrol", "pending active expired"},
		{"suspend --yes", "pending active expired suspended"},
		{"resume", "suspended"},
		{"revoke --yes", all},
		{"replace --yes", all},
		{"delete --yes", "pending"},
	}
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--lifetime 1d")
		for batch := range commands {
			names := "name\n" + strings.ReplaceAll(all+" ", " ", fmt.Sprintf("-%d\n", batch))
			f.Pipe(names, fmt.Sprint("device import - -n plant --profile meters --label batch=", batch))
			f.enrolOverEST(fmt.Sprint("expired-", batch), "meters")
		}
		f.skip(2 * testnode.Day)
		for batch, c := range commands {
			for _, state := range []string{"active", "suspended", "revoked"} {
				f.enrolOverEST(fmt.Sprint(state, "-", batch), "meters")
			}
			f.Warder(fmt.Sprint("device suspend plant/suspended-", batch))
			f.Warder(fmt.Sprint("device revoke --yes plant/revoked-", batch))
			patterns := []string{fmt.Sprintf(`!plant/[a-z]+-[^%d]`, batch)}
			for state := range strings.FieldsSeq(all) {
				pattern := "plant/" + state
				if !strings.Contains(c.selects, state) {
					pattern = "!" + pattern
				}
				patterns = append(patterns, pattern)
			}
			f.Warder(fmt.Sprint("device ", c.command, " -n plant --label batch=", batch), patterns...)
		}
	})
}
