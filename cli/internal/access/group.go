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
		command.Named("login", newLoginCmd, sess).Uses(session.AnonymousFlags+" namespace"),
		command.Named("logout", newLogoutCmd, sess).Uses(session.AnonymousFlags),
		command.Named("whoami", newWhoamiCmd, sess).Uses(session.CertificateFlags+" sign-in proof namespace"),
		command.Named("identity", newIdentityCmd, sess),
		command.Named("policy", newPolicyCmd, sess),
		command.Named("approval", newApprovalCmd, sess).Uses(session.ClusterFlags),
		command.Named("factor", newFactorCmd, sess),
		command.Named("issuer", newIssuerCmd, sess),
		command.Named("apply", apply.NewApplyCmd, sess).Uses(session.ClusterFlags),
		command.Named("export", apply.NewExportCmd, sess),
	)
}
