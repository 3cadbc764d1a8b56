package bot

import (
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/secrets/credential"
	"warder/internal/remedy"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const recordPrefix = "trading-bot"

// Record says that a workload is a bot. It stays when the bot is removed, as the workload does.
type Record struct {
	Principal identity.Principal `json:"principal"`
	// Credential is in the bot's namespace.
	Credential identity.Name `json:"credential"`
	// SharesCredential means that the bot was added with a credential that is not its own.
	SharesCredential bool `json:"shares_credential,omitempty"`
}

func recordKey(who identity.Principal) kv.Key {
	return kv.K(recordPrefix, who.Namespace.String(), who.Name.String())
}

// Handle returns the bot's credential.
func (r Record) Handle() credential.Handle {
	return credential.Handle{Namespace: r.Principal.Namespace, Name: r.Credential}
}

// Put stores the record, unless the cluster can have a node of release 0.9.0, which would not keep it true. [unrecorded] finds such a bot.
func (r Record) Put(tx *kv.Tx) error {
	isEnabled, err := upgrade.Enabled(tx, version.Release0100)
	if err != nil || !isEnabled {
		return err
	}
	return kvjson.Put(tx, recordKey(r.Principal), r)
}

// policyName returns the zero name if the workload's name is too long for a bot.
func policyName(who identity.Principal) identity.Name {
	name, _ := identity.ParseName(remedy.BotPolicyPrefix + who.Name.String())
	return name
}

// Policy returns the policy that lets the bot trade. isDemoOnly is for exchanges of binary options, whose trades have context.account.
func (r Record) Policy(isDemoOnly bool) policy.Document {
	exception := ""
	if isDemoOnly {
		exception = "\nunless { context has account && context.account != \"demo\" }"
	}
	text := fmt.Sprintf(`// The bot may read, trade and cancel. Its amounts are in a limit: see "warder bot show %[1]s/%[2]s".
@id("trade")
permit (
    principal == Workload::"%[1]s/%[2]s",
    action == Action::"credential.use",
    resource == Credential::"%[3]s"
) when { ["read", "trade", "cancel"].contains(context.class) }%[4]s;
`, r.Principal.Namespace, r.Principal.Name, r.Handle(), exception)
	return policy.Document{Namespace: r.Principal.Namespace, ID: policyName(r.Principal), Text: text}
}

// FollowIdentities is a [registry.Observer]. It deletes the record of a removed bot whose workload is enabled again, because that workload
// may get another credential.
func FollowIdentities(tx *kv.Tx, before, after registry.Identity) error {
	who := after.Principal
	isEnabledAgain := before.State == registry.Disabled && after.State == registry.Enabled
	if !isEnabledAgain || who.Kind != identity.Workload || policyName(who).IsZero() {
		return nil
	}
	_, hasPolicy, err := policy.FindTx(tx, who.Namespace, policyName(who))
	if err == nil && !hasPolicy {
		tx.Delete(recordKey(who))
	}
	return err
}
