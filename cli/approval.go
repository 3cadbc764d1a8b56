package cli

import (
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newApprovalCmd() *cobra.Command {
	cmd := newGroupCmd("approval", "Approve or reject requests that need approval by others",
		a.newApprovalListCmd(), a.newApprovalShowCmd(), a.newApproveCmd(), a.newRejectCmd(), a.newBreakGlassCmd())
	cmd.Long = `A policy can demand that other operators approve a request:

  @approvals("2")
  forbid (principal, action == Action::"policy.write", resource);

The command then fails and prints the request's hash. When enough operators have approved that hash, repeat the command.
With --wait-for-approval, the command waits and then finishes by itself. The request runs once, within four hours.`
	cmd.Example = `  warder resume --wait-for-approval
  warder approval list
  warder approval approve ` + exampleApprovalHash
	return cmd
}

const exampleApprovalHash = "5b1f0c7e92d4a6381c0e7f45ab92d310"

func (a *app) newApprovalListCmd() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List your own requests, and those that you may approve",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := fetchAllPages(func(token string) (*warderv1.ListApprovalsResponse, error) {
					return c.Approvals.ListApprovals(cmd.Context(), &warderv1.ListApprovalsRequest{PageToken: token})
				})
				return a.showResponse(reply, err, func(t *table) {
					t.row("HASH", "REQUESTER", "ACTION", "RESOURCE", "EXPIRES", "STATE")
					for _, r := range reply.GetApprovals() {
						t.row(r.GetHash(), principalText(r.GetRequester()), r.GetAction(), resourceText(r.GetResource()), formatTime(r.GetExpiresAt()), approvalStateText(r))
					}
				})
			})
		},
	}
}

func (a *app) newApprovalShowCmd() *cobra.Command {
	return &cobra.Command{
		Use: "show HASH", Short: "Show what a request would do, and who has approved it",
		Example: "  warder approval show " + exampleApprovalHash,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error { return a.showApproval(cmd, c, args[0]) })
		},
	}
}

func (a *app) showApproval(cmd *cobra.Command, c *client.Client, hash string) error {
	reply, err := c.Approvals.GetApproval(cmd.Context(), &warderv1.GetApprovalRequest{Hash: hash})
	return a.showResponse(reply, err, func(t *table) {
		r := reply.GetApproval()
		t.row("hash", r.GetHash())
		t.row("state", approvalStateText(r))
		t.row("requester", principalText(r.GetRequester()))
		t.row("method", r.GetMethod())
		t.row("resource", resourceText(r.GetResource()))
		t.row("expires", formatTime(r.GetExpiresAt()))
		for _, demand := range r.GetDemands() {
			t.row("requires", demandText(demand))
			for _, approver := range demand.GetApprovedBy() {
				t.row("  approved by", principalText(approver))
			}
		}
		t.appendText("\n")
		for line := range strings.Lines(r.GetContent()) {
			t.row(strings.TrimSuffix(line, "\n"))
		}
	})
}

func (a *app) newApproveCmd() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "approve HASH", Short: "Show somebody else's request, and approve it",
		Example: "  warder approval approve " + exampleApprovalHash,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				if !yes {
					if err := a.showApproval(cmd, c, args[0]); err != nil {
						return err
					}
				}
				if err := a.confirm(yes, "approve the request above"); err != nil {
					return err
				}
				reply, err := c.Approvals.Approve(cmd.Context(), &warderv1.ApproveRequest{Hash: args[0]})
				return a.showResponse(reply, err, func(t *table) { t.row(approvalSummary(reply.GetApproval())) })
			})
		},
	}
	addYesFlag(cmd, &yes)
	return cmd
}

func (a *app) newRejectCmd() *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "reject HASH", Short: "Reject a request, or withdraw your own",
		Example: "  warder approval reject " + exampleApprovalHash + ` --reason "wrong namespace"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Approvals.Reject(cmd.Context(), &warderv1.RejectRequest{Hash: args[0], Reason: reason})
				return a.showResponse(reply, err, func(t *table) { t.row(approvalSummary(reply.GetApproval())) })
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why, for the requester and the audit log; at most 128 ASCII characters")
	return cmd
}

func (a *app) newBreakGlassCmd() *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "break-glass HASH", Short: "Let your own request run without approvals, in an emergency",
		Long: `Let your own request run once without approvals. Then repeat the command that was refused.

You need a permit that names the action approval.break-glass. An alert fires, the status of every node shows a warning for a
day, and the audit log records your reason.`,
		Example: "  warder approval break-glass " + exampleApprovalHash + ` --reason "incident 4711, nobody answers"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Approvals.BreakGlass(cmd.Context(), &warderv1.BreakGlassRequest{Hash: args[0], Reason: reason})
				return a.showResponse(reply, err, func(t *table) { t.row(approvalSummary(reply.GetApproval())) })
			})
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why the request cannot wait; at most 128 ASCII characters")
	_ = cmd.MarkFlagRequired("reason") // the flag exists
	return a.withConfirmation(cmd, "skip the approvals of request %s and raise an alert")
}

// approvalProgress returns the function that prints the progress of a command with --wait-for-approval. Without the flag, it returns nil.
func (a *app) approvalProgress() func(*warderv1.Approval) {
	if !a.flags.waitForApproval {
		return nil
	}
	var mu sync.Mutex // some commands call several nodes at once
	var last string
	return func(r *warderv1.Approval) {
		line := approvalSummary(r)
		if r.GetState() == warderv1.ApprovalState_APPROVAL_STATE_PENDING {
			line += "; ask an approver to run: warder approval approve " + r.GetHash()
		}
		mu.Lock()
		defer mu.Unlock()
		if line != last {
			a.logf("%s", terminalSafe(line))
		}
		last = line
	}
}

func approvalSummary(r *warderv1.Approval) string { return "the request is " + approvalStateText(r) }

// approvalStateText returns a text such as "pending, 1 of 2 approvals".
func approvalStateText(r *warderv1.Approval) string {
	text := enumDisplayName(r.GetState(), "APPROVAL_STATE_")
	if r.GetRejectedBy() != nil {
		text += strings.TrimSuffix(" by "+principalText(r.GetRejectedBy())+": "+r.GetRejectionReason(), ": ")
	}
	if r.GetState() == warderv1.ApprovalState_APPROVAL_STATE_PENDING {
		for _, demand := range r.GetDemands() {
			text += fmt.Sprintf(", %d of %d approvals", len(demand.GetApprovedBy()), demand.GetCount())
		}
	}
	if r.GetBreakGlassReason() != "" {
		text += ", BREAK-GLASS: " + r.GetBreakGlassReason()
	}
	return text
}

func demandText(demand *warderv1.ApprovalDemand) string {
	return fmt.Sprintf("approval by %d of the approvers for policy %s", demand.GetCount(), demand.GetPolicy())
}
