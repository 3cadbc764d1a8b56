// Package secrets is the group of commands that stores credentials and signing keys, and lends their use with leases and tokens.
package secrets

import (
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Secrets and keys", "store credentials and signing keys, and lend their use",
		newSecretCmd(sess),
		newCredentialCmd(sess),
		newKeyCmd(sess),
		newDatabaseCmd(sess),
		newRotationCmd(sess),
		newLeaseCmd(sess),
		newTokenCmd(sess),
		newSSHCmd(sess),
		newSignerCmd(sess),
	)
}
