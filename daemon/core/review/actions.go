package review

import (
	"slices"
	"strings"

	"warder/daemon/core/policy"
)

// This file has all that a review knows about single actions and methods. They are named as texts, because later products declare some.

// emergencies are the beginnings of the actions that are rightly unused, besides those that end with ".revoke".
var emergencies = []string{
	"trading.", "backup.", "recovery.", "approval.", "system.seal", "cluster.remove", "cluster.join-token", "cluster.step-down", "cluster.rotate-",
	"identity.update", "issuer.remove", "key.destroy", "device.set-state", "audit.acknowledge", "alert.acknowledge",
}

func isForEmergencies(action policy.Action) bool {
	name := string(action)
	return strings.HasSuffix(name, ".revoke") || slices.ContainsFunc(emergencies, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// isUse reports whether an action uses its resource, and does not just describe, manage or stop it.
func isUse(action policy.Action) bool {
	return action.Spec().NeverLoosens && !strings.HasSuffix(string(action), ".read") && !isForEmergencies(action)
}

// role says what a question to the policies means for a request.
type role int

const (
	needs      role = iota // the request is refused without the action
	needsScope             // it is refused unless a permit has the action in its scope: see [policy.Set.CouldPermit]
	mayNeed                // some such requests are refused without the action
	controls               // the caller could act as another identity: see [policy.Set.RightsBeyondCaller]
	shows                  // the answer shows less without the action
)

// further is a row of furtherChecks. Each field has names with spaces between them.
type further struct {
	requests string // methods or actions
	role     role
	onSame   string // actions on the request's own resource
	onAny    string // actions on others
}

// earlierRead stands for the method of a [Read].
const earlierRead = "earlier-read"

// furtherChecks lists what a request asks the policies besides its own action. Add a row for each use of rpc.Permits, Grant.Covers or
// policy.Set in a handler. The pipeline notes Target.Also and Change.Needs itself; their rows serve the records that lack this note, because
// they are from before release 0.5.0, or because the request was refused earlier.
var furtherChecks = []further{
	{"RenewCertificate RenewDevice simplereenroll", needs, "device.renew", ""},
	{"CreateLease", needsScope, "credential.use", ""},
	{"FinishBrokerLogin", needsScope, "credential.rotate", ""},

	{earlierRead, mayNeed, "", "token.issue credential.read"},
	{"credential.sign", mayNeed, "credential.sign credential.reveal", ""},
	{"SetCredentialProfile", mayNeed, "credential.rotate", ""},
	{"CreateEncryptionKey", mayNeed, "key.rotate", ""},
	{"PutDatabaseRole", mayNeed, "", "database.write"},
	{"PutReceiver", mayNeed, "", "credential.reveal"},
	{"PlanBot", mayNeed, "credential.write", ""},
	{"SetLimit DeleteLimit ClosePositions", mayNeed, "", "trading.close"},
	{"ResumeTrading", mayNeed, "", "limit.write"},
	{"CreateIdentity", mayNeed, "identity.set-groups", ""},
	{"CreateIdentity EnableIdentity device.set-state", mayNeed, "", "device.set-state"},
	{"PutDeviceProfile issuer.add", mayNeed, "", "identity.set-groups"},
	{"device.enrolment-token", mayNeed, "", "identity.set-groups identity.issue-certificate device.import"},
	{"GetApproval Reject", mayNeed, "", "approval.approve limit.write"},
	{"CheckPlan", mayNeed, "", "policy.write identity.create identity.update identity.set-groups issuer.add issuer.remove limit.write device.configure"},
	{"CheckPlan ApplyPlan", mayNeed, "", "policy.read identity.read issuer.read limit.read device.read"},

	{"identity.create identity.set-groups identity.issue-certificate EnableIdentity issuer.add", controls, "", "policy.write"},
	{"device.enrolment-token device.set-state PutDeviceProfile", controls, "", "policy.write"},

	{"GetStatus Diagnose", shows, "", "credential.read key.read limit.read identity.read cluster.read database.read alert.read notify.read signer.read"},
	{"Diagnose TestPolicy CheckBot", shows, "", "policy.read"},
	{"GetRotationStatus", shows, "", "credential.read key.read"},
	{"ListCredentials PutCredential RotateCredential ListBrokerLogins", shows, "", "credential.read"},
	{"ListExchangeProfiles GetExchangeProfile PutExchangeProfile", shows, "", "credential.read"},
	{"PlanBot InspectBot CheckBot SetLimit GetAccount ListBotStatuses ListHalts ResumeTrading", shows, "", "credential.read limit.read"},
	{"CreateKey", shows, "", "identity.read"},
	{"ListDevices", shows, "", "device.read"},
	{"ListAlerts", shows, "", "alert.read"},
	{"GetAlertSettings ReviewAccess", shows, "", "alert.configure"},
	{"ListReceivers", shows, "", "notify.read"},
	{"ListApprovals", shows, "", "approval.approve limit.write"},
}

// furtherChecksOf has the rows of furtherChecks by method or action.
var furtherChecksOf = func() map[string][]further {
	rows := map[string][]further{}
	for _, row := range furtherChecks {
		for name := range strings.FieldsSeq(row.requests) {
			rows[name] = append(rows[name], row)
		}
	}
	return rows
}()

// Records of these methods have a credential's path in Vault only while a policy reads it.
var methodsWithPath = []string{"GetCredential", "RevealCredential", earlierRead}

// Policies decide about each part of a request with these actions, as for a batch of orders. The record has only the attributes that all share.
var (
	actionsWithParts = []policy.Action{policy.ACMEOrder}
	sharedByParts    = []string{"broker", "host", "method"}
)
