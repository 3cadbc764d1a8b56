// Package secrets is the group of commands that stores credentials and signing keys, and lends their use with leases and tokens.
package secrets

import (
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Secrets and keys", "store credentials and signing keys, and lend their use",
		command.Named("secret", newSecretCmd, sess),
		command.Named("credential", newCredentialCmd, sess),
		command.Named("key", newKeyCmd, sess),
		command.Named("database", newDatabaseCmd, sess),
		command.Named("rotation", newRotationCmd, sess),
		command.Named("lease", newLeaseCmd, sess),
		command.Named("token", newTokenCmd, sess),
		command.Named("ssh", newSSHCmd, sess),
		command.Named("signer", newSignerCmd, sess),
	)
}
