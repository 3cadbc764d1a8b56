package secrets

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// Pin returns "profile@version", or the name of a built-in profile.
func Pin(profile string, version uint32) string {
	if version == 0 {
		return profile
	}
	return fmt.Sprintf("%s@%d", profile, version)
}

func newCredentialProfileCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "set-profile NAME PROFILE",
		Short: "Move a credential to another version of its profile",
		Long: `Move a credential to another version of its profile. PROFILE is the profile's name with @ and the version's number, @latest
or @builtin. "warder exchange versions" lists the versions.

The key, leases and limits stay. The credential's open connections close, and bots connect again. If the version has new hosts,
restart the agents of its bots.

A profile decides where the secret is sent, so the command needs the actions credential.reveal and credential.rotate.`,
		Example: "  warder credential set-profile main EXCHANGE@2\n  warder credential set-profile main EXCHANGE@builtin",
		RunE: func(_ *cobra.Command, args []string) error {
			if !strings.Contains(args[1], "@") {
				return failure.New("write for example "+cmp.Or(output.Safe(args[1]), "PROFILE")+"@latest; warder exchange versions lists the versions", "%q names no version", args[1])
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				// The move names a number, so that approvers and the audit log see the exact version.
				found, err := c.Exchanges.GetExchangeProfile(c.Context(), &warderv1.GetExchangeProfileRequest{Profile: args[1]})
				if err != nil {
					return err
				}
				reply, err := c.Exchanges.SetCredentialProfile(c.Context(), &warderv1.SetCredentialProfileRequest{
					Namespace: namespace, Name: name, Profile: found.GetProfile().GetName(), Version: found.GetProfile().GetVersion(),
				})
				return c.ShowResponse(reply, err, func(t *output.Table) {
					t.Row("credential", output.FullName(namespace, name))
					t.Row("profile", Pin(reply.GetProfile(), reply.GetVersion()))
					t.Row("before", Pin(reply.GetProfile(), reply.GetPreviousVersion()))
					if hosts := reply.GetNewHosts(); len(hosts) > 0 {
						t.Row("new hosts", strings.Join(hosts, " "))
						t.Row("next", "restart the agents of its bots, and then the bots that use a new host")
					}
				})
			})
		},
	}
}
