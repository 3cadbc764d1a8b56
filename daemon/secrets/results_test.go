package secrets_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestChangesPrintTheirResultAndHowToUndoIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put shop/db --generate password",
			`^secret +shop/db\nactive version +1\nfields +password\nundo +warder secret delete shop/db\n$`)
		f.Warder("secret update shop/db --generate user")
		f.Warder("secret update shop/db --remove user",
			`^secret +shop/db\nactive version +3\nfields +password\nold version +2, readable until \S+\n`,
			`\nundo +until .* --version 2 --if-revision \d+\n$`)
		for _, command := range []string{
			"secret rotate shop/db --generate password", "secret annotate shop/db --owner ann", "secret restore shop/db --version 1",
			"credential rollback shop/db", "secret destroy shop/db 2 --yes",
		} {
			f.Warder(command, "^(restored .*\n)?secret +shop/db\n", "!profile", "!retired")
		}
		f.Warder("secret show shop/db", "^secret +shop/db\n", "!profile", "version 4 +retired", "revision")
		f.Warder("credential put shop/key --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check",
			"^credential +shop/key\nprofile +binance\n", "!secret delete")

		f.Warder("identity create workload:shop/web --group apps --out $DIR/web",
			`^principal +workload:shop/web\ngroups +apps\nvalid until +\S+\nwritten to +\S+\n$`)
		f.Warder("identity create workload:shop/job",
			`^principal +workload:shop/job\ncertificate +none; .* warder identity issue workload:shop/job`)

		f.WriteFile("all.cedar", []byte("permit (principal is Workload, action, resource);"))
		f.Says("policy put other/all $DIR/all.cedar", "policy +other/all", "!covers 0", "!in 0 requests", "!replay: covers")
	})
}
