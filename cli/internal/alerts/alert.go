package alerts

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

const exampleID = "3f9a01c47be2"

func alertsOf(c *session.Client) warderv1connect.AlertServiceClient {
	return client.Service(c.Client, warderv1connect.NewAlertServiceClient)
}

func newAlertCmd(sess *session.Session) *cobra.Command {
	cmd := command.Parent("alert", "Read and acknowledge alerts, and set what the cluster does about them",
		newListCmd(sess),
		newShowCmd(sess),
		newAckCmd(sess),
		newMuteCmd(sess),
		newUnmuteCmd(sess),
		newRespondCmd(sess),
		newDecoyCmd(sess),
		newSettingsCmd(sess),
	)
	cmd.Long = `The cluster learns what is usual for each identity in its first three days. From then on, it raises
an alert for what is allowed but far from usual. "warder notify" sends alerts to your phone.`
	cmd.Example = "  warder alert list\n  warder alert ack " + exampleID + "\n  warder alert respond order-rate halt --namespace trading"
	return cmd
}

func newListCmd(sess *session.Session) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "list", Short: "List the open alerts, the newest first",
		Long:    "List the open alerts, the newest first. Without --namespace, it lists all that you may read.",
		Example: "  warder alert list\n  warder alert list --all --namespace trading",
		RunE: sess.Call(func(c *session.Client) error {
			request := &warderv1.ListAlertsRequest{Namespace: c.Settings.Namespace, AllNamespaces: !c.Cmd.Flags().Changed("namespace")}
			if !all {
				request.State = warderv1.AlertState_ALERT_STATE_OPEN
			}
			reply, err := pages.FetchAll(c.Context(), alertsOf(c).ListAlerts, request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("ALERT", "RAISED", "KIND", "STATE", "SUMMARY")
				for _, a := range reply.GetAlerts() {
					t.Row(output.FullName(a.GetNamespace(), a.GetId()), output.Time(a.GetRaisedAt()), a.GetKind(), output.Enum(a.GetState()), a.GetSummary())
				}
			})
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "also list acknowledged and muted alerts")
	return cmd
}

// findNamespace returns the namespace of the alert that the first argument names. An ID alone can be of any namespace.
func findNamespace(c *session.Client) (namespace, id string) {
	given, id := input.SplitName(input.NormalizeName(c.Args[0]), "")
	if given != "" || c.Cmd.Flags().Changed("namespace") {
		return cmp.Or(given, c.Settings.Namespace), id
	}
	// After an error, the request for the alert itself says what is wrong.
	request := &warderv1.ListAlertsRequest{Namespace: c.Settings.Namespace, AllNamespaces: true}
	reply, _ := pages.FetchAll(c.Context(), alertsOf(c).ListAlerts, request)
	if at := slices.IndexFunc(reply.GetAlerts(), func(a *warderv1.Alert) bool { return a.GetId() == id }); at >= 0 {
		return reply.GetAlerts()[at].GetNamespace(), id
	}
	return c.Settings.Namespace, id
}

func newShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show ID", Short: "Show an alert, with its response and its audit records",
		Example: "  warder alert show " + exampleID,
		RunE: sess.Call(func(c *session.Client) error {
			namespace, id := findNamespace(c)
			reply, err := alertsOf(c).GetAlert(c.Context(), &warderv1.GetAlertRequest{Namespace: namespace, Id: id})
			return c.ShowResponse(reply, err, func(t *output.Table) { describe(t, reply.GetAlert()) })
		}),
	}
}

func describe(t *output.Table, a *warderv1.Alert) {
	t.Row("alert", output.FullName(a.GetNamespace(), a.GetId()))
	t.Row("kind", a.GetKind())
	t.Row("state", output.Enum(a.GetState()))
	t.Row("summary", a.GetSummary())
	t.RowIfSet("identity", output.Principal(a.GetIdentity()))
	t.RowIfSet("credential", a.GetCredential())
	t.RowIfSet("symbol", a.GetSymbol())
	t.Row("raised", output.Time(a.GetRaisedAt()))
	t.Row("last seen", output.Time(a.GetLastSeenAt()))
	t.Row("reports", a.GetCount())
	t.Row("response", output.Enum(a.GetResponse()))
	t.RowIfSet("outcome", a.GetOutcome())
	if a.GetAcknowledgedAt() != nil {
		t.Row("acknowledged", output.Time(a.GetAcknowledgedAt())+" by "+output.Principal(a.GetAcknowledgedBy()))
	}
	t.RowIfSet("note", a.GetNote())
	t.Row("audit", "warder audit search --incident "+a.GetId())
	for _, e := range a.GetEvidence() {
		t.Row("evidence", output.Time(e.GetTime())+" on "+e.GetNodeId()+": warder audit search --incident "+e.GetRequestId())
	}
}

func newAckCmd(sess *session.Session) *cobra.Command {
	var note string
	cmd := &cobra.Command{
		Use: "ack ID", Short: "Acknowledge an alert",
		Long: `Close an alert, and end its throttle. If its cause lasts, a new alert follows.
A halt stays until "warder resume", and a disabled identity until "warder identity enable".`,
		Example: "  warder alert ack " + exampleID + ` --note "new strategy"`,
		RunE: sess.Call(func(c *session.Client) error {
			namespace, id := findNamespace(c)
			reply, err := alertsOf(c).AcknowledgeAlert(c.Context(), &warderv1.AcknowledgeAlertRequest{Namespace: namespace, Id: id, Note: note})
			if err == nil && note != "" && reply.GetAlert().GetNote() != note {
				return failure.Refusal("see it with: warder alert show "+output.FullName(namespace, id), "the alert was acknowledged before, so the note is not stored")
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				a := reply.GetAlert()
				t.Row("alert " + output.FullName(namespace, id) + " is acknowledged by " + output.Principal(a.GetAcknowledgedBy()))
				if a.GetResponse() >= warderv1.AlertResponse_ALERT_RESPONSE_HALT && a.GetOutcome() != "" {
					t.Row("this undoes no halt and enables no identity; the response was: " + a.GetOutcome())
				}
			})
		}),
	}
	cmd.Flags().StringVar(&note, "note", "", "what you have found out; at most 256 characters")
	return cmd
}
