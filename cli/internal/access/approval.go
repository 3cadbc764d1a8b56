package access

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
)

func newApprovalCmd(sess *session.Session) *cobra.Command {
	cmd := command.Parent("approval", "Approve or reject requests that need approval by others",
		newApprovalListCmd(sess),
		newApprovalShowCmd(sess),
		newApproveCmd(sess),
		newRejectCmd(sess),
		newBreakGlassCmd(sess),
	)
	cmd.Long = `A policy can require that other operators approve a request:

  @approvals("2")
  forbid (principal, action == Action::"policy.write", resource);

The command then fails and prints the request's hash. When enough operators have approved that hash, repeat the command.
With --wait-for-approval, the command waits and then finishes by itself. The request runs once, within four hours.

A bot's order also needs approval if it adds to a position and exceeds --approve-above. The bot must then send it again within ten minutes.`
	cmd.Example = `  warder resume --wait-for-approval
  warder approval list
  warder approval approve ` + exampleApprovalHash
	return cmd
}

const exampleApprovalHash = "5b1f0c7e92d4a6381c0e7f45ab92d310"

func newApprovalListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List your own requests, and those that you may approve",
		Example: "  warder approval list",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := pages.FetchAll(c.Context(), c.Approvals.ListApprovals, &warderv1.ListApprovalsRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("HASH", "REQUESTER", "ACTION", "RESOURCE", "EXPIRES", "STATE")
				for _, r := range reply.GetApprovals() {
					t.Row(r.GetHash(), output.Principal(r.GetRequester()), actionText(r), output.Resource(r.GetResource()), output.Time(r.GetExpiresAt()), output.ApprovalState(r))
				}
			})
		}),
	}
}

func newApprovalShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show HASH", Short: "Show what a request would do, and who has approved it",
		Example: "  warder approval show " + exampleApprovalHash,
		RunE:    sess.Call(func(c *session.Client) error { return showApproval(c, c.Args[0]) }),
	}
}

func showApproval(c *session.Client, hash string) error {
	reply, err := c.Approvals.GetApproval(c.Context(), &warderv1.GetApprovalRequest{Hash: hash})
	defer review.PrintForApprover(c, "--approval "+hash, reply.GetPolicyChanges()...)
	return c.ShowResponse(reply, err, func(t *output.Table) {
		r := reply.GetApproval()
		t.Row("hash", r.GetHash())
		t.Row("state", output.ApprovalState(r))
		t.Row("requester", output.Principal(r.GetRequester()))
		t.Row("method", r.GetMethod())
		t.Row("resource", output.Resource(r.GetResource()))
		t.Row("expires", output.Time(r.GetExpiresAt()))
		for _, demand := range r.GetDemands() {
			t.Row("requires", demandText(demand))
			for _, approver := range demand.GetApprovedBy() {
				t.Row("  approved by", output.Principal(approver))
			}
		}
		t.AppendText("\n")
		for line := range strings.Lines(r.GetContent()) {
			t.Row(strings.TrimSuffix(line, "\n"))
		}
	})
}

func newApproveCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "approve HASH", Short: "Show somebody else's request, and approve it",
		Example: "  warder approval approve " + exampleApprovalHash,
		RunE: sess.Call(func(c *session.Client) error {
			if !yes {
				if err := showApproval(c, c.Args[0]); err != nil {
					return err
				}
			}
			if err := c.Confirm(yes, "approve the request above"); err != nil {
				return err
			}
			reply, err := c.Approvals.Approve(c.Context(), &warderv1.ApproveRequest{Hash: c.Args[0]})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.ApprovalSummary(reply.GetApproval())) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newRejectCmd(sess *session.Session) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "reject HASH", Short: "Reject a request, or withdraw your own",
		Example: "  warder approval reject " + exampleApprovalHash + ` --reason "wrong namespace"`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Approvals.Reject(c.Context(), &warderv1.RejectRequest{Hash: c.Args[0], Reason: reason})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.ApprovalSummary(reply.GetApproval())) })
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why, for the requester and the audit log; at most 128 bytes")
	return cmd
}

func newBreakGlassCmd(sess *session.Session) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "break-glass HASH", Short: "Let your own request run without approvals, in an emergency",
		Long: `Let your own request run once without approvals. Then repeat the command that was refused.

You need a permit that names the action approval.break-glass. An alert fires, the status of every node shows a warning for a
day, and the audit log records your reason.`,
		Example: "  warder approval break-glass " + exampleApprovalHash + ` --reason "nobody answers"`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Approvals.BreakGlass(c.Context(), &warderv1.BreakGlassRequest{Hash: c.Args[0], Reason: reason})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.ApprovalSummary(reply.GetApproval())) })
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why the request cannot wait; at most 128 bytes")
	return sess.WithConfirmation(command.Require(cmd, "reason"), "skip the approvals of request %s and raise an alert")
}

// actionText returns a request's action, or its entry.
func actionText(r *warderv1.Approval) string {
	e := r.GetEntry()
	if e == nil {
		return r.GetAction()
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s for %s %s", cmp.Or(e.GetSide(), "trade"), e.GetSymbol(), e.GetValue(), e.GetCurrency()))
}

func demandText(demand *warderv1.ApprovalDemand) string {
	if demand.GetPolicy() == "" {
		return "approval by an operator with limit.write on the credential"
	}
	return fmt.Sprintf("approval by %d of the approvers for policy %s", demand.GetCount(), demand.GetPolicy())
}
