// Package audit is the group of commands that reads, searches and verifies the nodes' audit logs.
package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Audit", "find out who did what, and verify the logs",
		command.Named("audit", newAuditCmd, sess).Uses(session.ClusterFlags),
	)
}

func newAuditCmd(sess *session.Session) *cobra.Command {
	return command.Parent("audit", "Read, search and verify the audit logs",
		newAuditTailCmd(sess),
		command.Uses(session.AllFlags, newAuditSearchCmd(sess)),
		newAuditVerifyCmd(sess),
		newAuditAcknowledgeCmd(sess),
	)
}

func newAuditTailCmd(sess *session.Session) *cobra.Command {
	var from, limit uint64
	var follow bool
	var at string
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Print the audit log of one node; -f follows it",
		Long: "Print the audit log of one node. Each node keeps its own log. Without --at, the command reads the log of the first endpoint's node.\n\n" +
			"With -f, the command ends with an error if the node stops, or if you may no longer read the log.",
		Example: `  warder audit tail -f
  warder audit tail --at node-2 --from 1000 --limit 50`,
		RunE: sess.Call(func(first *session.Client) error {
			c, endpoint, err := dialNodeToTail(first, at)
			if err != nil {
				return err
			}
			defer c.Close()
			ctx := client.At(c.Context(), endpoint)
			stream, err := c.Audit.TailAudit(ctx, &warderv1.TailAuditRequest{FromIndex: from, Follow: follow, Limit: limit})
			if err != nil {
				return err
			}
			defer func() { _ = stream.Close() }()
			printed, next := uint64(0), from
			record, err := stream.Receive()
			for ; err == nil; record, err = stream.Receive() {
				if err := RecordPrinter(c.Session)(record); err != nil {
					return err
				}
				printed, next = printed+1, record.GetIndex()+1
			}
			if c.Context().Err() != nil {
				return nil // Ctrl-C is the normal way to end a tail
			}
			isComplete := !follow || (limit > 0 && printed == limit)
			if isComplete && errors.Is(err, io.EOF) {
				return nil
			}
			if isComplete || IsFinalRefusal(err) {
				return err
			}
			return failure.New("check the node with warder diagnose", "the node has stopped sending its log; to continue without a gap, add --from %d: %w",
				next, err)
		}),
	}
	cmd.Flags().Uint64Var(&from, "from", 0, "index of the first record to print")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "stop after this many records (default: no limit)")
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new records")
	cmd.Flags().StringVar(&at, "at", "", "node whose log to print: its name, or its endpoint in the context file (default: the first endpoint)")
	return cmd
}

// dialNodeToTail returns a new client, and its endpoint for the value of --at.
func dialNodeToTail(first *session.Client, at string) (*session.Client, string, error) {
	if at = cmp.Or(at, first.Endpoints()[0]); strings.Contains(at, ":") {
		if err := input.CheckOneOf("--at", at, first.Endpoints()...); err != nil {
			return nil, "", err
		}
		c, err := first.NewClient(first.Settings, first.Config)
		return c, at, err
	}
	c, nodes, err := first.DialNodes(first.Context())
	if err != nil {
		return nil, "", err
	}
	var names []string
	for _, node := range nodes {
		if names = append(names, node.ID); node.ID == at {
			return c, node.Endpoint, nil
		}
	}
	c.Close()
	return nil, "", input.CheckOneOf("--at", at, append(names, first.Endpoints()...)...)
}

// RecordPrinter returns a function that prints an audit record as one line.
func RecordPrinter(sess *session.Session) func(*warderv1.TailAuditResponse) error {
	return func(entry *warderv1.TailAuditResponse) error {
		if sess.JSON() {
			return sess.PrintJSON(entry, "")
		}
		r := entry.GetRecord()
		parts := []string{
			output.Time(r.GetTime()), r.GetNodeId(), output.Enum(r.GetDecision()), cmp.Or(r.GetAction(), r.GetMethod()),
			cmp.Or(output.Resource(r.GetResource()), "-"),
		}
		if r.GetBrokerPath() != "" {
			parts = append(parts, r.GetBrokerMethod()+" "+r.GetBrokerPath())
		}
		if step := ClosingStepText(r); step != "" {
			if parts = append(parts, step); Attribute(r, "outcome") != "" {
				parts = append(parts, AnswerText(r))
			}
		}
		if Attribute(r, verify.NoteDryRun) != "" {
			parts = append(parts, "dry run")
		}
		parts = append(parts, "by "+cmp.Or(output.Principal(r.GetPrincipal()), "unknown"))
		parts = append(parts, RecordedSubject(r)...)
		if run := Attribute(r, verify.NoteSignInRun); run != "" {
			parts = append(parts, "run="+run)
		}
		if r.GetReason() != 0 {
			parts = append(parts, output.Enum(r.GetReason()))
		}
		if r.GetCount() > 0 {
			parts = append(parts, fmt.Sprintf("%d times since %s from %s", r.GetCount(), output.Time(r.GetFirstTime()), cmp.Or(r.GetRemoteAddress(), "several addresses")))
		}
		if rule := Attribute(r, verify.NoteRetention); rule != "" {
			parts = append(parts, fmt.Sprintf("entries %s to %s (%s)", Attribute(r, verify.NoteDeletedFrom), Attribute(r, verify.NoteDeletedTo), rule))
		}
		if digest, profile := Attribute(r, verify.NoteDigest), Attribute(r, verify.NoteProfile); profile != "" {
			parts = append(parts, strings.TrimSuffix("profile "+profile+" sha256 "+digest, " sha256 "))
		} else if digest != "" {
			kind := fmt.Sprint("sha", 4*len(digest))
			if strings.HasPrefix(Attribute(r, "algorithm"), "ml-dsa") {
				kind = "mu"
			}
			parts = append(parts, kind+" "+digest, "version "+cmp.Or(Attribute(r, verify.NoteKeyVersion), "none"))
		}
		if alert := Attribute(r, verify.NoteAlert); alert != "" {
			about := strings.TrimSuffix(" about "+Attribute(r, verify.NoteAlertIdentity), " about ")
			parts = append(parts, fmt.Sprintf("alert %s (%s%s)", alert, Attribute(r, verify.NoteAlertKind), about), "response "+Attribute(r, verify.NoteAlertResponse))
		}
		for _, name := range []string{"level", "dns", "wildcard", "ip", verify.NoteSerial, verify.NoteVersion} {
			if value := Attribute(r, name); value != "" {
				parts = append(parts, strings.TrimPrefix(name, verify.NotePrefix)+" "+value)
			}
		}
		if len(r.GetPolicies()) > 0 {
			parts = append(parts, "policies "+strings.Join(r.GetPolicies(), " "))
		}
		for _, note := range []string{verify.NoteApproval, verify.NoteRejection, verify.NoteBreakGlass, verify.NoteReason, verify.NoteNewLimit} {
			if text := FreeText(r, note); text != "" {
				parts = append(parts, fmt.Sprintf("%s %q", strings.TrimPrefix(note, verify.NotePrefix), text))
			}
		}
		if change := verify.DecodeChange(func(name string) string { return Attribute(r, name) }); strings.HasSuffix(r.GetMethod(), verify.ChangeSuffix) {
			parts = append(parts, "change, continued: "+change)
		} else if change != "" {
			parts = append(parts, "change: "+change)
		}
		parts = append(parts, "request "+r.GetRequestId())
		sess.PrintText("%d  %s", entry.GetIndex(), output.Safe(strings.Join(parts, "  ")))
		return nil
	}
}
