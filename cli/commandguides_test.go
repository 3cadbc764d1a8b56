package cli_test

// guideSection is a part of the manual that says the same as some paragraphs of a command's help.
type guideSection struct {
	link       string   // below docs
	paragraphs []string // their first words
}

// explainedInGuides has, for each command, the paragraphs that docs/reference/commands.md replaces with a link.
var explainedInGuides = map[string][]guideSection{
	"agent": {
		{"guides/bots.md#point-the-bot-to-the-agent", []string{
			"Run the agent beside", `"warder agent run" starts`, "Point the bot", "1. https://HOST",
		}},
		{"guides/websockets.md#fix", []string{"A FIX engine"}},
	},
	"agent crl": {
		{"guides/devices.md#use-your-own-root", []string{`After "warder device ca rotate"`, "A server that checks"}},
	},
	"agent kubernetes": {
		{"guides/kubernetes.md#how-a-rotation-reaches-the-readers-of-a-secret", []string{"With --watch-pods", "Programs that read"}},
	},
	"agent rotate": {
		{"guides/rotation-programs.md", []string{"Keep running", `{"step"`, "Without a clear result"}},
	},
	"agent secrets": {
		{"reference/rollouts.md#how-long-a-value-lasts", []string{"If access to a secret"}},
		{"guides/secrets.md#start-during-an-outage", []string{"With --copy"}},
	},
	"agent vault": {
		{"guides/serve-vault.md", []string{"Serve Vault's API to many", "--vault-auth MOUNT=NAMESPACE serves", "The endpoint serves"}},
		{"guides/from-vault.md#check-before-you-move", []string{"--check serves nothing"}},
	},
	"exec": {
		{"guides/secrets.md", []string{"--env-defaults is like", "With --copy"}},
		{"reference/rollouts.md", []string{"Without --restart", "Each replica tests"}},
		{"guides/federation.md#give-a-program-a-token", []string{"With --federate"}},
		{"guides/databases.md#give-a-program-a-user", []string{"The name database/"}},
	},
	"database put":      {{"guides/databases.md", []string{"Use a dedicated administrator"}}},
	"database role put": {{"guides/databases.md#how-long-a-user-lasts", []string{"A user expires"}}},
	"database rotate":   {{"guides/databases.md#how-long-a-user-lasts", []string{"Earlier backups have"}}},
	"key destroy":       {{"guides/encryption.md#rotate-and-retire", []string{"If the key encrypts"}}},
	"key import":        {{"guides/encryption.md#import-a-key-from-vault", []string{"With --purpose encryption"}}},
	"rotation confirm": {
		{"reference/rollouts.md#after-a-restore-from-a-backup", []string{"After a cluster's restore"}},
	},
	"rotation status":   {{"reference/rollouts.md#see-who-uses-which-version", []string{"A program is in", "current it uses"}}},
	"rotation wait":     {{"guides/rotation.md#rotate-by-hand", []string{"Wait until every"}}},
	"rotation schedule": {{"guides/rotation.md#rotate-on-a-schedule", []string{"With --window"}}},
	"rotation start":    {{"guides/rotation.md", []string{"A single replica"}}},
	"secret allow":      {{"guides/secrets.md#what-is-final", []string{"The access belongs"}}},
	"secret rotate":     {{"guides/secrets.md#what-is-final", []string{"The old version stays"}}},
	"ssh":               {{"guides/federation.md#log-in-with-ssh", []string{"If your agent has"}}},
	"apply":             {{"guides/apply.md", []string{"Show how the cluster", "operators/NAME.yaml"}}},
	"approval": {
		{"guides/changes.md#demand-approvals", []string{"A policy can require", `@approvals("2")`, "The command then fails"}},
		{"guides/limits.md#approve-large-entries", []string{"A bot's order"}},
	},
	"factor invite": {{"guides/sign-in.md#second-factors", []string{"You confirm the invitation"}}},
	"factor remove": {{"guides/sign-in.md#replace-a-lost-factor", []string{"Sessions that began"}}},
	"factor reset":  {{"guides/sign-in.md#replace-a-lost-factor", []string{"Sessions that began"}}},
	"login":         {{"guides/sign-in.md", []string{"Sign in at your", "The first time", "Without an identity provider"}}},
	"issuer add": {
		{"guides/people.md", []string{"The preset oidc"}},
		{"guides/sign-in.md#share-one-issuer", []string{"Without --identity"}},
		{"guides/serve-vault.md#log-in-with-an-approle", []string{"The preset approle"}},
	},
	"policy protect": {{"guides/changes.md#demand-a-factor-for-each-change", []string{"Turn on step-up", "If you have no factor"}}},
	"policy grant":   {{"guides/policies.md#give-a-colleague-access", []string{"viewer sees"}}},
	"bot add": {
		{"guides/bots.md", []string{
			"The result begins", "At most exchanges", "If the bot has a spot", "The command names each",
			"The node stores", "If the bot runs on",
		}},
		{"guides/limits.md#a-bots-own-coins", []string{"The bot can sell"}},
		{"reference/brokers.md#binary-options", []string{"At an exchange of binary"}},
	},
	"bot check":            {{"guides/bots.md#check-a-bot-at-its-exchange", []string{"Only --test-order"}}},
	"halt":                 {{"guides/limits.md#stop-trading", []string{"Bots can still read", "Orders that are already"}}},
	"limit assign":         {{"guides/limits.md#correct-a-bots-coins", []string{"Warder counts the coins"}}},
	"operator certificate": {{"operate/alerts.md#an-operators-certificate-has-expired", []string{"Run the command on"}}},
	"device token":         {{"guides/devices.md#suspend-revoke-and-replace", []string{"With --re-enrol"}}},
	"bot remove":           {{"guides/bots.md#remove-a-bot", []string{"Open orders and positions"}}},
	"close":                {{"guides/closing.md", []string{"Halt entries", "A position in futures", "A stop stays"}}},
	"cert issue":           {{"guides/mtls.md#mtls-between-two-services", []string{"The directory gets"}}},
	"device acme key":      {{"guides/mtls.md#allow-a-server", []string{"Create a key for", `"warder identity revoke" ends`}}},
	"device ca create":     {{"guides/devices.md#use-your-own-root", []string{"Create a CA that"}}},
	"device enrol":         {{"guides/devices.md#enrol-a-device", []string{"Get this device", "With a profile"}}},
	"feed trust":           {{"guides/devices.md#sign-readings", []string{"Write the file that"}}},
	"alert":                {{"reference/alerts.md#kinds-of-alerts", []string{"The cluster learns"}}},
	"operator join-token":  {{"operate/set-up.md#add-a-node", []string{"Create a token with"}}},
	"device ca rotate": {
		{"guides/devices.md#rotate-cas-and-keys", []string{"Let another CA", "Servers move last", `"warder agent crl" picks`}},
	},
	"device replace": {{"guides/devices.md#suspend-revoke-and-replace", []string{"If the device has had"}}},
	"device revoke":  {{"guides/devices.md#suspend-revoke-and-replace", []string{"All their readings"}}},
	"firmware sign":  {{"guides/firmware.md#sign-an-mcuboot-image", []string{"Sign an image that", "A boot loader trusts"}}},
	"notify add": {
		{"guides/watching.md#get-a-message-on-your-phone", []string{"Add or replace", "webhook url", "The field ca", "With --commands"}},
	},
	"alert decoy": {{"guides/watching.md#set-a-decoy", []string{"Make a credential"}}},
	"alert respond": {
		{"guides/watching.md#choose-a-response", []string{"Set what the cluster", "record store", "Cancellations and exits"}},
	},
	"console":            {{"guides/watching.md#the-console", []string{"The console calls"}}},
	"audit acknowledge":  {{"operate/alerts.md#a-lost-audit-log", []string{"Record why", "From then on"}}},
	"backup acknowledge": {{"guides/devices.md#after-a-restore", []string{"A restore or a quorum"}}},
	"hsm keys":           {{"operate/hsm.md#destroy-a-nodes-keys", []string{"A restored cluster"}}},
	"upgrade finish": {
		{"operate/upgrade.md#upgrade-a-cluster-or-go-back", []string{"Each feature switches", "The feature of 0.10.0"}},
	},
	"operator exposure": {{"guides/offboarding.md#recover-from-a-break-in", []string{"List the keys and secrets"}}},
	"hsm policy":        {{"reference/helm.md#give-the-pods-a-role", []string{"Give each node its own"}}},
	"operator remove":   {{"operate/hsm.md#share-a-token", []string{"If the node shares"}}},
	"operator rotate authority": {
		{"operate/rotate.md#rotate-the-certificate-authority", []string{"Replace the key and", "The command renews", "If the authority's key"}},
	},
	"operator recover-quorum": {{"operate/backup-and-recovery.md#the-quorum-is-lost", []string{"Make the node", "The node keeps"}}},
	"audit verify": {
		{"operate/audit.md#check-the-audit-log", []string{
			"Check the audit log of", "- The node's", "- The anchors", "- The checkpoint", "- With --witness",
		}},
	},
	"operator rotate data": {
		{"operate/rotate.md#erase-earlier-keyrings", []string{"The nodes' files"}},
		{"operate/hsm.md#share-a-token", []string{"A removed node"}},
	},
	"setup": {
		{"operate/install.md#set-up-one-machine", []string{"The command creates a PKCS#11"}},
		{"operate/hsm.md#a-tpm", []string{"Many TPMs"}},
	},
	"backup restore": {
		{"operate/backup-and-recovery.md#restore-a-backup", []string{"Bring a cluster back", "The command asks whether", "People, workloads"}},
	},
	"recovery run": {
		{"operate/backup-and-recovery.md#restore-a-backup", []string{"The command asks whether", "People, workloads"}},
	},
	"recovery drill": {{"operate/backup-and-recovery.md#set-up-recovery", []string{"The shares are combined"}}},
	"recovery setup": {{"operate/backup-and-recovery.md#set-up-recovery", []string{"Create a recovery key", "If recovery is already"}}},
}
