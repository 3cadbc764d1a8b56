package daemon_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

// TestARefusedItemCountsAtEachPosition lists the permitted items b and d. The refused ones also sort before, between and after them.
//
//suite:slow
func TestARefusedItemCountsAtEachPosition(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:shop/ann --group b --group d --out $DIR/ann")
		f.Warder("signer put shop/servers --ssh")
		f.Warder("signer put shop/jump --ssh")
		f.Warder("signer put shop/cloud --issuer-url https://id.example.com")
		f.WriteFile("id.pub", []byte("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"))
		policy := `permit (principal, action == Action::"ssh.sign", resource == Signer::"shop/jump") when { context.ssh_principal like "*" };
			permit (principal, action in [Action::"ssh.sign", Action::"ssh.forward"], resource) when { ["b", "d"].contains(context.ssh_principal) };
			permit (principal, action == Action::"token.federate", resource) when { ["b", "d"].contains(context.audience) };
			permit (principal, action in [Action::"token.issue", Action::"identity.create", Action::"identity.set-groups",
				Action::"device.enrolment-token"], resource);`
		for name := range strings.FieldsSeq("a b c d e") {
			f.PutSecret("shop/" + name)
			policy += fmt.Sprintf(`permit (principal in Group::"shop/%s", action, resource == Credential::"shop/%[1]s");`, name)
		}
		f.Pipe(policy, "policy put shop/all -")
		for _, c := range []struct{ command, item, refusal string }{
			{"ssh shop/servers --public-key $DIR/id.pub", "--user %", "PERMISSION_DENIED"},
			{"ssh shop/jump --public-key $DIR/id.pub --forward-ports", "--user %", "also needs ssh.forward"},
			{"identity create workload:shop/web", "--group %", "RIGHTS_NOT_HELD"},
			{"identity groups workload:shop/web", "%", "RIGHTS_NOT_HELD"},
			{"device token shop/meter", "--group %", "RIGHTS_NOT_HELD"},
			{"agent secrets --once", "--file $DIR/%=shop/%:secret", "PERMISSION_DENIED"},
			{"agent secrets --once", "--federate $DIR/%=shop/cloud:%", "PERMISSION_DENIED"},
		} {
			with := func(items ...string) string {
				command := c.command + " --context $DIR/ann/context.yaml"
				for _, item := range items {
					command += " " + strings.ReplaceAll(c.item, "%", item)
				}
				return command
			}
			for position, refused := range []string{"a", "c", "e"} {
				f.Fails(with(slices.Insert([]string{"b", "d"}, position, refused)...), c.refusal)
			}
			f.WantExit(0, with("b", "d"))
		}
	})
}
