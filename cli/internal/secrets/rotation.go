package secrets

import (
	"cmp"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newRotationCmd(sess *session.Session) *cobra.Command {
	return command.Parent("rotation", "Rotate secrets at their source, and see who still uses an old version",
		sess.CompleteArg(newRotationSourceCmd(sess), "credential.read", CredentialNames),
		newRotationStartCmd(sess), newRotationFinishCmd(sess), newRotationCancelCmd(sess), newRotationConfirmCmd(sess),
		sess.CompleteArg(newRotationStatusCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newRotationWaitCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newRotationForgetCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newRotationCheckCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newRotationScheduleCmd(sess), "key.read", keyNames),
	)
}

func rotationService(c *session.Client) warderv1connect.RotationServiceClient {
	return client.Service(c.Client, warderv1connect.NewRotationServiceClient)
}

func newRotationStatusCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "status [SECRET]",
		Short: "Show what is due, what has failed, and which program uses which version",
		Long: `Show the keys of exchanges, secrets that expire within 14 days, rotations, schedules, and the programs that use each secret.

A program is in one of these states:

  current  it uses the active version
  old      it uses an earlier version
  silent   it has not reported for two minutes; its last reported version counts
  unknown  it was given an earlier version, and Warder cannot see whether that is still used
  failed   it has not worked with the active version, so its replicas keep the old one
  down     it does not work, and nothing shows that the active version is the cause

Bots with a lease always use the active version. The command covers all namespaces that you may read, unless you give --namespace.
With SECRET, it shows only that secret's rotation and consumers.`,
		Example: "  warder rotation status\n  warder rotation status shop/db\n  warder rotation status --namespace trading --format json",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return sess.WithScopedToken(args[0], "credential.read", "credential", showConsumers)
			}
			return sess.WithClient(showRotationStatus)
		},
	}
}

func showRotationStatus(c *session.Client) error {
	reply, err := rotationService(c).GetRotationStatus(c.Context(), &warderv1.GetRotationStatusRequest{Namespace: c.Flags.Namespace})
	if omitted := reply.GetOmitted() + reply.GetOmittedConsumers(); omitted > 0 {
		c.Noticef("%d more entries are not shown; --namespace shows fewer", omitted)
	}
	if namespace := c.Flags.Namespace; err == nil && namespace != "" && isEmpty(reply) {
		c.Noticef("namespace %s has nothing to show; without --namespace, the command covers all", namespace)
	}
	c.LogWarnings(reply.GetDoubts())
	return c.ShowResponse(reply, err, func(t *output.Table) { addRotationRows(t, reply) })
}

func isEmpty(status *warderv1.GetRotationStatusResponse) bool {
	return len(status.GetExchangeKeys())+len(status.GetSchedules())+len(status.GetConsumers())+
		len(status.GetSources())+len(status.GetDatabaseSchedules())+len(status.GetExpiringSecrets()) == 0
}

func addRotationRows(t *output.Table, status *warderv1.GetRotationStatusResponse) {
	if isEmpty(status) && len(status.GetDoubts()) == 0 {
		t.Row("no key that an exchange could check, no schedule, and no reader of an old version")
		return
	}
	t.Row("STATE", "NAME", "VERSION", "DETAILS")
	for _, key := range status.GetExchangeKeys() {
		row := func(state, details string) {
			t.Row(state, "credential "+output.FullName(key.GetNamespace(), key.GetName()), key.GetVersion(), details)
		}
		switch {
		case key.GetDue():
			row("due", describeExchangeKey(key))
		case key.GetMayWithdraw():
			row("unsafe", describeExchangeKey(key))
		case key.GetFailure() == nil && key.GetAcceptedAt() != nil:
			row("ok", describeExchangeKey(key))
		case key.GetFailure() == nil:
			row("new", "not checked yet; see warder rotation check")
		}
		if key.GetFailure() != nil {
			row("failed", "the check "+describeFailure(key.GetFailure()))
		}
		if key.GetRefusedRotation() != nil {
			row("failed", "the rotation "+describeFailure(key.GetRefusedRotation()))
		}
	}
	for _, s := range status.GetExpiringSecrets() {
		name := "credential " + output.FullName(s.GetNamespace(), s.GetName())
		t.Row("due", name, s.GetVersion(), "expiry date "+output.Time(s.GetExpiresAt()))
	}
	addScheduleRows(t, "key", status.GetSchedules())
	addScheduleRows(t, "database", status.GetDatabaseSchedules())
	for _, s := range status.GetSources() {
		state, details := describeSource(s)
		t.Row(state, "source "+output.FullName(s.GetNamespace(), s.GetName()), "", details)
	}
	for _, c := range status.GetConsumers() {
		t.Row(output.Enum(c.GetState()), "credential "+output.FullName(c.GetNamespace(), c.GetName()), c.GetVersion(), describeConsumer(c))
	}
}

func describeExchangeKey(key *warderv1.ExchangeKey) string {
	text := "accepted at " + output.Time(key.GetAcceptedAt())
	if key.GetMayWithdraw() {
		text = "may withdraw; " + text
	}
	if key.GetExpiresAt() != nil {
		text = "ends at " + output.Time(key.GetExpiresAt()) + "; " + text
	}
	return text
}

func describeFailure(f *warderv1.RotationFailure) string {
	return "at " + output.Time(f.GetTime()) + ": " + f.GetMessage()
}

func newRotationCheckCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "check CREDENTIAL",
		Short: "Ask the exchange now about a key's permissions, addresses and end",
		Long: `Send a harmless request with the active version of a credential, and show what the exchange says about the key. The cluster
does this by itself once a day. The command needs the action credential.rotate.`,
		Example: "  warder rotation check trading/main",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := rotationService(c).CheckCredential(c.Context(), &warderv1.CheckCredentialRequest{Namespace: namespace, Name: name})
			key := reply.GetKey()
			if key.GetFailure().GetUnclear() {
				return failure.New("examine the node's connection to the exchange, and try again",
					"the exchange has given no clear answer about the key: %s", key.GetFailure().GetMessage())
			} else if key.GetFailure() != nil {
				return failure.New("examine the key, and the node's connection to the exchange", "the key has failed its check: %s", key.GetFailure().GetMessage())
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				const unknown = "the exchange does not say"
				mayWithdraw, expires := unknown, "the exchange names no end"
				if key.MayWithdraw != nil {
					mayWithdraw = output.YesNo(key.GetMayWithdraw())
				}
				if key.GetExpiresAt() != nil {
					expires = output.Time(key.GetExpiresAt())
				}
				t.Row("credential", output.FullName(namespace, name))
				t.Row("version", key.GetVersion())
				t.RowIfSet("accepted in", key.GetEnvironment())
				t.Row("may withdraw", mayWithdraw)
				t.Row("permissions", cmp.Or(key.GetPermissions(), unknown))
				t.Row("addresses", cmp.Or(key.GetAddresses(), unknown))
				t.Row("expires", expires)
			})
		}),
	}
}
