package audit

import (
	"fmt"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newAuditAcknowledgeCmd(sess *session.Session) *cobra.Command {
	request := &warderv1.AcknowledgeAuditLossRequest{}
	cmd := &cobra.Command{
		Use:   "acknowledge LOG",
		Short: "Record that a node's earlier audit log is gone",
		Long: `Record why a node's earlier audit log is gone, for example because its disk was replaced, or because the node was removed and
joined again. "warder audit verify" shows the name of the lost log (LOG) and its number of entries.

From then on, "warder audit verify" no longer fails because of this loss. It still shows the loss, your name and your reason.
You cannot undo an acknowledgement.`,
		Example: `  warder audit acknowledge warder/audit/n2/0123456789abcdef --entries 5120 \
      --reason "disk replaced, ticket 42"`,
		RunE: sess.Call(func(c *session.Client) error {
			request.Origin = c.Args[0]
			reply, err := c.Audit.AcknowledgeAuditLoss(c.Context(), request)
			one := reply.GetAcknowledgement()
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("log", one.GetOrigin())
				t.Row("entries", one.GetEntries())
				t.Row("acknowledged by", output.Principal(one.GetAcknowledgedBy()))
				t.Row("reason", one.GetReason())
			})
		}),
	}
	cmd.Flags().Uint64Var(&request.Entries, "entries", 0, "number of entries in the lost log, as shown by warder audit verify")
	cmd.Flags().StringVar(&request.Reason, "reason", "", "why the log is gone")
	cmd.Flags().BoolVar(&request.Unanchored, "unanchored", false, "the cluster has no anchor of the log, for example because it was restored from an older backup")
	return command.Require(cmd, "entries", "reason")
}

// acknowledgeHint returns the command with which an operator acknowledges the next lost audit log.
func acknowledgeHint(lost []lostAuditLog) string {
	for _, one := range lost {
		if one.AcknowledgedBy == "" {
			flags := fmt.Sprint("--entries ", one.Entries)
			if one.Unanchored {
				flags += " --unanchored"
			}
			return fmt.Sprintf("find out why the log is gone; then: warder audit acknowledge %s %s --reason TEXT", one.Log, flags)
		}
	}
	return ""
}
