// Package access is the group of commands that says who may call the cluster and what they may do: identities, policies, approvals and sign-in.
package access

import (
	"warder/cli/internal/apply"
	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Access", "sign in, and decide who may do what",
		command.Uses(session.AnonymousFlags+" namespace", newLoginCmd(sess)),
		command.Uses(session.AnonymousFlags, newLogoutCmd(sess)),
		command.Uses(session.CertificateFlags+" sign-in proof namespace", newWhoamiCmd(sess)),
		newIdentityCmd(sess),
		newPolicyCmd(sess),
		command.Uses(session.ClusterFlags, newApprovalCmd(sess)),
		newFactorCmd(sess),
		newIssuerCmd(sess),
		command.Uses(session.ClusterFlags, apply.NewApplyCmd(sess)),
		apply.NewExportCmd(sess),
	)
}
