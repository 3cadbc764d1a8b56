package attention

import "slices"

// Kind is a kind of message to receivers. The zero value sends no message.
//
// It is a number so that no feature can send a kind that the manual lacks. Store and send only its name.
type Kind int

// The kinds of messages. [Kinds] describes them.
const (
	NoMessage Kind = iota
	NodeDown
	NoQuorum
	NodeWasDown
	BackupFailed
	WitnessRefuses
	SignerStopped
	CertificateEnding
	CertificateEnded
	KeyEnding
	LoginEnding
	LoginEnded
	LoginFailing
	LimitOutdated
	DatabaseFailing
	DatabaseUserStuck
	DatabaseRotationFailing
	DatabaseFailover
	DatabaseSplit
	RotationFailing
	RotationWaiting
	RotationLoginInUse
	RotationLoginLocked
	RotationIgnoredConsumers
	RolloutFailed
	RolloutStopped
	ConsumerExpired
	HeartbeatFailing
	CommandsFailing
	CommandsStopped
	kindCount
)

// Description describes a kind of message. When and Receivers are Markdown for docs/reference/alerts.md.
type Description struct {
	Name      string // for programs, such as "backup-failed"
	When      string
	Receivers string // the namespaces whose receivers get the message
}

// String returns the kind's name. It is empty for [NoMessage].
func (k Kind) String() string { return descriptions[k].Name }

// Kinds describes all kinds of messages.
func Kinds() []Description { return slices.Clone(descriptions[NoMessage+1:]) }

var descriptions = [kindCount]Description{
	NodeDown: {
		Name: "node-down", Receivers: "all namespaces",
		When: "for 45 s, a node has not answered or has refused requests",
	},
	NoQuorum: {
		Name: "no-quorum", Receivers: "all namespaces",
		When: "a node has had no leader for 45 s; namespaces whose limits use `--without-quorum` are told earlier",
	},
	NodeWasDown: {
		Name: "node-was-down", Receivers: "all namespaces",
		When: "a node is back after a crash, an error, or 45 s of downtime; sent at most five times an hour",
	},
	BackupFailed: {
		Name: "backup-failed", Receivers: "`system`",
		When: "a backup or its verification fails, or two scheduled backups are missing",
	},
	WitnessRefuses: {
		Name: "witness-refuses", Receivers: "`system`",
		When: "a witness refuses a node's audit log, or does not know it",
	},
	SignerStopped: {
		Name: "signer-stopped", Receivers: "its namespace",
		When: "an OIDC issuer or SSH CA has no active key, or is paused after a restore",
	},
	CertificateEnding: {
		Name: "certificate-ending", Receivers: "its namespace; for the cluster's own, `system`",
		When: "an identity's or device's certificate has a quarter of its lifetime left, and at most 14 days; a certificate that devices " +
			"depend on expires in a year or in 90 days; or the cluster has failed to renew its CA or its leader's certificate",
	},
	CertificateEnded: {
		Name: "certificate-ended", Receivers: "its namespace",
		When: "the certificate of an operator or workload has expired",
	},
	KeyEnding: {
		Name: "key-ending", Receivers: "its namespace",
		When: "an exchange's key, a secret, or a secret ID that is in use expires within 14 days",
	},
	LoginEnding: {
		Name: "login-ending", Receivers: "its namespace",
		When: "a person must soon log in at an exchange again",
	},
	LoginEnded: {
		Name: "login-ended", Receivers: "its namespace",
		When: "a person must log in at an exchange again now",
	},
	LoginFailing: {
		Name: "login-failing", Receivers: "its namespace",
		When: "the renewal of a login at an exchange has failed for a minute",
	},
	LimitOutdated: {
		Name: "limit-outdated", Receivers: "its namespace",
		When: "a trading limit from before 0.10.0 can refuse ordinary orders; the message names the fix",
	},
	DatabaseFailing: {
		Name: "database-failing", Receivers: "its namespace",
		When: "the leader has been unable to use a database for a minute",
	},
	DatabaseUserStuck: {
		Name: "database-user-stuck", Receivers: "its namespace",
		When: "the leader has been unable to drop a database user for a minute",
	},
	DatabaseRotationFailing: {
		Name: "database-rotation-failing", Receivers: "its namespace",
		When: "the scheduled rotation of a database's administrator has failed",
	},
	DatabaseFailover: {
		Name: "database-failover", Receivers: "its namespace",
		When: "Warder has switched to a database's promoted standby",
	},
	DatabaseSplit: {
		Name: "database-split", Receivers: "its namespace",
		When: "a second server of a database accepts writes",
	},
	RotationFailing: {
		Name: "rotation-failing", Receivers: "the secret's namespace",
		When: "a rotation has failed or is stuck",
	},
	RotationWaiting: {
		Name: "rotation-waiting", Receivers: "the secret's namespace",
		When: "a rotation has waited a day for programs to switch",
	},
	RotationLoginInUse: {
		Name: "rotation-login-in-use", Receivers: "the secret's namespace",
		When: "a program still uses the old database login: it failed while Warder locked that login as a test",
	},
	RotationLoginLocked: {
		Name: "rotation-login-locked", Receivers: "the secret's namespace",
		When: "Warder cannot unlock a database login that it locked as a test, and whose secret or source was deleted",
	},
	RotationIgnoredConsumers: {
		Name: "rotation-ignored-consumers", Receivers: "the secret's namespace",
		When: "a rotation has revoked the old value, although some programs that used it have stopped reporting",
	},
	RolloutFailed: {
		Name: "rollout-failed", Receivers: "the secret's namespace",
		When: "a program has failed with a new version of a secret",
	},
	RolloutStopped: {
		Name: "rollout-stopped", Receivers: "the secret's namespace",
		When: "a rollout waits, because two programs of one group are down",
	},
	ConsumerExpired: {
		Name: "consumer-expired", Receivers: "the secret's namespace",
		When: "Warder has lost contact with a consumer of an old version, whose program may still run",
	},
	HeartbeatFailing: {
		Name: "heartbeat-failing", Receivers: "its namespace",
		When: "the pings of a heartbeat have failed for five minutes",
	},
	CommandsFailing: {
		Name: "commands-failing", Receivers: "its namespace",
		When: "for five minutes, a Telegram receiver has failed to get commands; the leader tries again",
	},
	CommandsStopped: {
		Name: "commands-stopped", Receivers: "its namespace",
		When: "a Telegram receiver gets no commands until you run `warder notify add` again with `--commands`",
	},
}
