package daemon_test

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestAnEmptyAuditSearchSaysWhatItLookedFor(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		readTwice(f)
		for flags, want := range map[string][]string{
			"--identity workload:web":                      {"no record matches --identity workload:default/web", "no such identity"},
			"--identity workload:shop/wbe --format json":   {`"notice".*no such identity`},
			"--resource secret:shop/db":                    {"no record matches", "has the type credential"},
			"--resource credential:shop/bd":                {"no record matches --resource credential:shop/bd"},
			"--identity workload:shop/web --decision deny": {"no record matches .* --decision deny", "!no such"},
		} {
			for range 2 { // the first search must leave no record that the second finds
				stdout, stderr, code := f.Try("audit search "+flags, "")
				f.Match(flags, fmt.Sprint(code, stdout), []string{`\A0\z`})
				f.Match(flags, stderr, want)
			}
		}
		f.Says("audit search --identity workload:shop/web", "credential.reveal", "!no record")
	})
}

func TestStreamsPassOverALostFirstEndpoint(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.PutSecret("shop/db")
		time.Sleep(time.Second)
		f.Restore(f.BackUp("", "full"))
		endpoints := " --endpoint https://" + testnode.NewAddress() + " --endpoint $WARDER_ENDPOINT"
		f.Warder("audit search --action credential.write"+endpoints, "credential:shop/db")
		f.Warder("backup audit one"+endpoints, "credential:shop/db")
		f.Fails("backup audit one --endpoint https://"+testnode.NewAddress(), "cannot connect")
	})
}
