package daemon_test

import (
	"fmt"
	"os"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestAPolicyWarnsOfEachKindOfMissingResource(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, command := range []string{
			"signer put shop/servers --ssh", "key create shop/servers --purpose encryption", "device ca create shop/servers",
			"device profile put shop/servers --issuer servers --subject CN={name} --lifetime 90d", "identity create workload:shop/servers",
			"signer put bank/servres --ssh",
		} {
			f.Warder(command)
		}
		warnings := func(kind policy.ResourceType, id string) string {
			text := fmt.Sprintf(`forbid (principal == Workload::"shop/servers", action, resource) when { resource == %s::%q };`, kind, id)
			text += fmt.Sprintf("\n// may be missing: %s::%q", kind, id)
			stdout, stderr, _ := f.Try("policy put system/servers -", text)
			return stdout + stderr
		}
		for _, kind := range policy.ResourceTypes() {
			switch kind {
			case "Note": // the feature of another test
			case policy.Cluster, policy.Audit, policy.Namespace:
				f.Match(string(kind), warnings(kind, "sytsem"), []string{`did you mean system|"system"`})
			default:
				f.Match(string(kind), warnings(kind, "shop/servres"), []string{`"shop/servres" does not exist`})
			}
		}
		f.Match("itself", warnings(policy.Policy, "system/servers"), []string{"!not exist"})
		for _, kind := range []policy.ResourceType{policy.Key, policy.DeviceCA, policy.DeviceProfile, policy.Token, policy.Signer} {
			f.Match(string(kind), warnings(kind, "shop/servers"), []string{"!not exist"})
			f.Match(string(kind), warnings(kind, "shop/serverz"), []string{"did you mean shop/servers"})
		}
		f.Says("diagnose", `Signer::"shop/serverz" does not exist`)

		// A plan stores its policies before its signers.
		f.Check(os.MkdirAll(f.Dir+"/config/shop/signers", 0o700))
		f.Check(os.MkdirAll(f.Dir+"/config/shop/policies", 0o700))
		f.WriteFile("config/shop/signers/new.yaml", []byte("ssh: true\n"))
		f.WriteFile("config/shop/policies/new.cedar",
			[]byte(`permit (principal, action == Action::"ssh.forward", resource == Signer::"shop/new");`))
		f.Says("apply $DIR/config --yes", "!not exist")
		f.Warder("policy show shop/new")
	})
}
