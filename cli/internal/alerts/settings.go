package alerts

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// selector is a kind of alert, about one identity or about all of a namespace.
type selector struct {
	namespace, kind string
	identity        *warderv1.Principal
}

func (s selector) String() string {
	if s.identity != nil {
		return "alerts of the kind " + s.kind + " about " + output.Principal(s.identity)
	}
	return "alerts of the kind " + s.kind + " in the namespace " + s.namespace
}

// withSelector makes a command whose first argument is a kind, and adds the flag --identity.
func withSelector(sess *session.Session, cmd *cobra.Command, run func(*session.Client, selector) error) *cobra.Command {
	var who []string
	cmd.Flags().StringArrayVar(&who, "identity", nil, "only alerts about this identity, such as workload:trading/bot")
	cmd.RunE = sess.Call(func(c *session.Client) (err error) {
		s := selector{namespace: c.Settings.Namespace, kind: input.NormalizeName(c.Args[0])}
		if len(who) > 1 {
			return failure.New("run the command once for each", "--identity takes one identity")
		}
		if len(who) == 1 { // an empty value must not select every identity
			if s.identity, err = input.ParsePrincipal(who[0], s.namespace); err != nil {
				return err
			}
			s.namespace = s.identity.GetNamespace()
		}
		return run(c, s)
	})
	return cmd
}

func newMuteCmd(sess *session.Session) *cobra.Command {
	var duration time.Duration
	cmd := &cobra.Command{
		Use: "mute KIND", Short: "Only record new alerts of a kind for some time",
		Long:    `For some time, new alerts of a kind get no response and no notification. Open alerts stay open.`,
		Example: "  warder alert mute order-rate --identity workload:trading/grid --for 2h",
	}
	command.DurationVar(cmd.Flags(), &duration, "for", time.Hour, "how long, at most 30d")
	return withSelector(sess, cmd, func(c *session.Client, s selector) error {
		if duration <= 0 {
			return failure.New(`to end a mute, run "warder alert unmute"`, "--for must be longer than 0")
		}
		reply, err := alertsOf(c).MuteAlerts(c.Context(), &warderv1.MuteAlertsRequest{Namespace: s.namespace, Kind: s.kind, Identity: s.identity, Duration: durationpb.New(duration)})
		return c.ShowResponse(reply, err, func(t *output.Table) {
			t.Row(fmt.Sprintf("%s are muted until %s", s, output.Time(reply.GetMute().GetUntil())))
		})
	})
}

func newUnmuteCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{Use: "unmute KIND", Short: "End a mute", Example: "  warder alert unmute order-rate --identity workload:trading/grid"}
	return withSelector(sess, cmd, func(c *session.Client, s selector) error {
		reply, err := alertsOf(c).MuteAlerts(c.Context(), &warderv1.MuteAlertsRequest{Namespace: s.namespace, Kind: s.kind, Identity: s.identity})
		return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(fmt.Sprintf("the mute of %s has ended", s)) })
	})
}

func newRespondCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use: "respond KIND RESPONSE", Short: "Set what the cluster does about new alerts of a kind",
		Long: `Set what the cluster does about new alerts of a kind. "warder alert settings" lists the kinds.

  record     store the alert
  notify     also send a notification, as the following ones do; this is the default
  throttle   admit one entry or reading of a secret in 10 seconds on each node, for an hour
  halt       halt the identity or account as reduce-only, until "warder resume"
  suspend    disable the identity; halt and throttle it if it may trade, or is an operator of system
  default    delete the rule

Cancellations and exits always pass.`,
		Example: "  warder alert respond decoy suspend --namespace trading\n  warder alert respond order-rate halt --identity workload:trading/grid",
	}
	return withSelector(sess, cmd, func(c *session.Client, s selector) error {
		name := input.NormalizeName(c.Args[1])
		if err := input.CheckOneOf("RESPONSE", name, "record", "notify", "throttle", "halt", "suspend", "default"); err != nil {
			return err
		}
		response, _ := input.ParseEnum[warderv1.AlertResponse]("RESPONSE", name) // "default" is the zero value
		reply, err := alertsOf(c).SetAlertResponse(c.Context(), &warderv1.SetAlertResponseRequest{Namespace: s.namespace, Kind: s.kind, Identity: s.identity, Response: response})
		return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(fmt.Sprintf("the response to %s is: %s", s, name)) })
	})
}

func newDecoyCmd(sess *session.Session) *cobra.Command {
	var remove bool
	cmd := &cobra.Command{
		Use: "decoy CREDENTIAL", Short: "Raise an alert whenever somebody tries to use a credential",
		Long: `Make a credential a decoy. Each attempt to reveal it or to sign with it raises an alert, even if
a policy refuses it. Give it a tempting name and a made-up value. It looks like any other.
Do not choose one that your programs use: they would raise the alert, and get its response.`,
		Example: "  openssl rand -hex 16 | warder credential put trading/vault --profile static --field password=-\n  warder alert decoy trading/vault",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := alertsOf(c).SetDecoy(c.Context(), &warderv1.SetDecoyRequest{Namespace: namespace, Name: name, Decoy: !remove})
			state := " is a decoy"
			if remove {
				state = " is no longer a decoy"
			}
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.FullName(namespace, name) + state) })
		}),
	}
	cmd.Flags().BoolVar(&remove, "remove", false, "make it an ordinary credential again")
	return cmd
}

func newSettingsCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "settings", Short: "List the kinds of alerts, with a namespace's responses, mutes and decoys",
		Example: "  warder alert settings --namespace trading",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := alertsOf(c).GetAlertSettings(c.Context(), &warderv1.GetAlertSettingsRequest{Namespace: c.Settings.Namespace})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("KIND", "RESPONSE", "FOR")
				for _, kind := range reply.GetKinds() {
					t.Row(kind.GetName(), output.Enum(kind.GetResponse()), kind.GetDescription())
					describeExceptions(t, reply, kind.GetName())
				}
				for _, name := range reply.GetDecoys() {
					t.Row("", "", "the decoy "+output.FullName(c.Settings.Namespace, name))
				}
			})
		}),
	}
}

func describeExceptions(t *output.Table, settings *warderv1.GetAlertSettingsResponse, kind string) {
	for _, rule := range settings.GetRules() {
		if rule.GetKind() == kind && rule.GetIdentity() != nil {
			t.Row("", output.Enum(rule.GetResponse()), output.Principal(rule.GetIdentity()))
		}
	}
	for _, mute := range settings.GetMutes() {
		if who := "every identity"; mute.GetKind() == kind {
			if mute.GetIdentity() != nil {
				who = output.Principal(mute.GetIdentity())
			}
			t.Row("", "muted", who+", until "+output.Time(mute.GetUntil()))
		}
	}
}
