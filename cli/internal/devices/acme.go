package devices

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newACMECmd(sess *session.Session) *cobra.Command {
	return command.Parent("acme", "Let servers get their certificates from a device CA over ACME", newACMEKeyCmd(sess), newACMEListCmd(sess))
}

func acmeService(c *session.Client) warderv1connect.ACMEServiceClient {
	return client.Service(c.Client, warderv1connect.NewACMEServiceClient)
}

func newACMEKeyCmd(sess *session.Session) *cobra.Command {
	var profile string
	var ttl time.Duration
	cmd := &cobra.Command{
		Use: "key IDENTITY", Short: "Create a single-use key with which one ACME client can register",
		Long: `Create a key for external account binding (EAB). An ACME client that registers with it acts as the workload, and uses the profile.
A policy must permit the action acme.order for each name.

"warder identity revoke" ends all accounts and certificates of the workload.`,
		Example: "  warder device acme key workload:plant/mqtt --profile servers",
		RunE: sess.Call(func(c *session.Client) (err error) {
			request := &warderv1.CreateACMEKeyRequest{Ttl: durationpb.New(ttl)}
			if request.Principal, err = input.ParsePrincipal(c.Args[0], c.Settings.Namespace); err != nil {
				return err
			}
			if request.Profile, err = nameIn(request.GetPrincipal().GetNamespace(), "--profile", profile); err != nil {
				return err
			}
			reply, err := acmeService(c).CreateACMEKey(atWorkingHSM(c), request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("directory", reply.GetDirectoryUrl())
				t.Row("key ID", reply.GetKeyId())
				t.Row("HMAC key", reply.GetHmacKey())
				t.Row("expires", output.Time(reply.GetExpiresAt()))
			})
		}),
	}
	cmd.Flags().StringVar(&profile, "profile", "", "a device profile that allows ACME")
	command.DurationVar(cmd.Flags(), &ttl, "ttl", output.Day, "how long the key can be used; the account does not expire")
	return command.Require(cmd, "profile")
}

// atWorkingHSM avoids nodes whose HSM has failed, because the directory's URL names the node that answers.
func atWorkingHSM(c *session.Client) context.Context {
	ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
	defer cancel()
	endpoints := c.Endpoints()
	statuses := session.Concurrently(len(endpoints), func(i int) *warderv1.GetStatusResponse {
		status, _ := c.System.GetStatus(client.At(ctx, endpoints[i]), &warderv1.GetStatusRequest{}) // the command's own request reports errors
		return status
	})
	for i, status := range statuses {
		if status.GetHsm().GetHealthy() && len(status.GetProblems()) == 0 {
			return client.At(c.Context(), endpoints[i])
		}
	}
	for _, status := range statuses {
		if status.GetHsm() != nil && !status.GetHsm().GetHealthy() {
			c.Noticef("the HSM of node %s does not work, so orders there may fail: see warder status", status.GetNodeId())
		}
	}
	return c.Context()
}

func newACMEListCmd(sess *session.Session) *cobra.Command {
	request := &warderv1.ListACMEAccountsRequest{}
	cmd := &cobra.Command{
		Use: "list", Short: "List the namespace's ACME accounts and their valid certificates",
		Example: "  warder device acme list --namespace plant",
		RunE: sess.Call(func(c *session.Client) error {
			request.Namespace, request.Workload = input.SplitName(strings.TrimPrefix(request.GetWorkload(), "workload:"), c.Settings.Namespace)
			reply, err := acmeService(c).ListACMEAccounts(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("WORKLOAD", "PROFILE", "ACCOUNT", "STATUS", "NAMES", "ISSUER", "EXPIRES")
				for _, a := range reply.GetAccounts() {
					workload := output.FullName(request.GetNamespace(), a.GetPrincipal().GetName())
					if len(a.GetCertificates()) == 0 {
						t.Row(workload, a.GetProfile(), a.GetId(), a.GetStatus(), "", "", "")
					}
					for _, one := range a.GetCertificates() {
						t.Row(workload, a.GetProfile(), a.GetId(), a.GetStatus(), strings.Join(one.GetNames(), ","), one.GetCa(), output.Time(one.GetNotAfter()))
					}
				}
			})
		}),
	}
	cmd.Flags().StringVar(&request.Workload, "workload", "", "only the accounts of this workload")
	return cmd
}
