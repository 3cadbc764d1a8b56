package secrets

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newSecretHistoryCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "history NAME", Short: "Show who stored and who uses each version, and which can be restored",
		Long: `List a secret's versions, newest first, including the retained versions of deleted secrets with this name. No values are shown.

A retired version is still readable. A kept or deleted one is not, but "warder secret restore" brings it back. It also has an ID.`,
		Example: "  warder secret history shop/db",
		RunE: func(_ *cobra.Command, args []string) error {
			return sess.WithScopedToken(args[0], "credential.read", "credential", showHistory)
		},
	}
}

func showHistory(c *session.Client, namespace, name string) error {
	reply, err := secretService(c).GetSecretHistory(c.Context(), &warderv1.GetSecretHistoryRequest{Namespace: namespace, Name: name})
	if err != nil {
		return err
	}
	result := map[string]any{"versions": output.MessageListJSON(reply.GetVersions()), "credential": nil, "consumers": nil}
	var lines string
	if reply.GetCredential() != nil {
		var consumers *warderv1.ListConsumersResponse
		consumers, lines = consumerLines(c, namespace, name)
		result["credential"] = output.MessageJSON(reply.GetCredential())
		if consumers != nil {
			result["consumers"] = output.MessageJSON(consumers)
		}
	}
	return c.Show(result, func(t *output.Table) {
		t.Row("VERSION", "STATE", "STORED", "BY", "FIELDS", "RESTORABLE UNTIL", "ID")
		for _, past := range reply.GetVersions() {
			v, state := past.GetVersion(), output.Enum(past.GetVersion().GetState())
			if past.GetDeleted() {
				state = "deleted"
			} else if past.GetKeptId() != "" {
				state = "kept"
			}
			t.Row(v.GetNumber(), state, output.Time(v.GetCreatedAt()), past.GetStoredBy(), strings.Join(v.GetFieldNames(), " "),
				output.Time(past.GetRestorableUntil()), past.GetKeptId())
		}
		t.AppendText(lines)
	})
}

// consumerLines returns who uses a secret, and lines that say so. A failure is only a line, because it must not prevent a change.
func consumerLines(c *session.Client, namespace, name string) (*warderv1.ListConsumersResponse, string) {
	const most = 20
	reply, err := listConsumers(c, namespace, name)
	if err != nil {
		return nil, "its consumers are unknown: " + output.Safe(failure.Summary(err)) + "\n"
	}
	var lines strings.Builder
	shown := reply.GetConsumers()[:min(len(reply.GetConsumers()), most)]
	for _, consumer := range shown {
		fmt.Fprintf(&lines, "consumer of version %d: %s\n", consumer.GetVersion(), output.Safe(describeConsumer(consumer)))
	}
	if more := int(reply.GetTotal()) - len(shown); more > 0 {
		fmt.Fprintf(&lines, "%d more consumers; see warder rotation status %s\n", more, output.FullName(namespace, name))
	}
	for _, doubt := range reply.GetDoubts() {
		fmt.Fprintf(&lines, "there may be more consumers: %s\n", output.Safe(doubt))
	}
	return reply, lines.String()
}

// logConsumers names the consumers of a secret to a person who is about to be asked.
func logConsumers(c *session.Client, namespace, name string) {
	_, lines := consumerLines(c, namespace, name)
	for line := range strings.Lines(lines) {
		c.Logf("  %s", strings.TrimSpace(line))
	}
}
