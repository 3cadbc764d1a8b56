package alerts

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

func notificationsOf(c *session.Client) warderv1connect.NotificationServiceClient {
	return client.Service(c.Client, warderv1connect.NewNotificationServiceClient)
}

func newNotifyCmd(sess *session.Session) *cobra.Command {
	cmd := command.Parent("notify", "Get messages about alerts, halts, loss limits and pending approvals",
		newNotifyAddCmd(sess),
		newNotifyTestCmd(sess),
		newNotifyListCmd(sess),
		newNotifyRemoveCmd(sess),
	)
	cmd.Example = "  warder notify add system/phone --type telegram\n  warder notify test system/phone"
	return cmd
}

func newNotifyAddCmd(sess *session.Session) *cobra.Command {
	var kind, credential string
	var eventLists []string
	var takesCommands bool
	types := []string{"webhook", "slack", "discord", "ntfy", "telegram", "email", "heartbeat"}
	cmd := &cobra.Command{
		Use: "add NAME", Short: "Add or replace a receiver",
		Long: `Add or replace a receiver. It gets the events of its namespace; in "system", those of all.
To replace a receiver, repeat its flags: the command refuses to reset a setting that you leave out.
Its address and secrets are the fields of a static credential, which you must be allowed to reveal:

  webhook    url, secret (at least 24 bytes in Base64)
  slack      url (of an incoming webhook)
  discord    url (of a webhook)
  ntfy       url (of the topic); token, or username and password, if needed
  telegram   token, chat_id; command_users (IDs with commas between them) for --commands
  email      server (smtp://HOST:587 or smtps://HOST:465), from, to; username and password if needed
  heartbeat  url; it gets no events, but a ping every 30 seconds while the cluster can pass orders

The field ca can hold a private authority. A private address needs notify.private_networks in the
configuration of each node.

With --commands, the listed Telegram users can send /status@BOT, /ack@BOT and /halt@BOT, with your rights. BOT is the name of the
Telegram bot; in a group, a command without it may not arrive. Nothing
that raises risk works from a chat. Use a bot of its own: polling takes the commands away from any other
program that uses the bot.`,
		Example: `  warder credential put system/phone --profile static --field token=- --field chat_id=@chat.txt
  warder notify add system/phone --type telegram
  warder notify add trading/desk --type slack --credential slack-hook --events halt,loss-limit`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			events, hasEmpty := input.SplitLists(eventLists)
			if hasEmpty {
				return failure.New("name the events, or leave the flag out for all", "--events has an empty value")
			}
			if takesCommands {
				events = append(events, "command")
			}
			if err := input.CheckOneOf("--type", kind, types...); err != nil {
				return err
			}
			ofCredential, credential := input.SplitName(cmp.Or(credential, name), namespace)
			if ofCredential != namespace {
				return failure.New("name the receiver as "+ofCredential+"/"+name, "the receiver and its credential must be in one namespace")
			}
			if err := checkReceiverResets(c, namespace, name); err != nil {
				return err
			}
			reply, err := notificationsOf(c).PutReceiver(c.Context(), &warderv1.PutReceiverRequest{
				Namespace: namespace, Name: name, Type: kind, Credential: credential, Events: events,
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				of := "only the namespace " + namespace
				if namespace == "system" {
					of = "all namespaces"
				}
				gets := "these events of " + of + ": " + strings.Join(reply.GetReceiver().GetEvents(), ", ")
				if kind == "heartbeat" {
					gets = "a ping every 30 seconds while the cluster can pass orders"
				}
				t.Row(output.FullName(namespace, name) + " gets " + gets)
				if takesCommands {
					t.Row("the listed users can now send /status@BOT, /ack@BOT and /halt@BOT in the chat, with your rights; BOT is the Telegram bot's name")
				}
				t.Row("try it: warder notify test " + output.FullName(namespace, name))
			})
		}),
	}
	cmd.Flags().StringVar(&kind, "type", "", "one of "+strings.Join(types, ", "))
	cmd.Flags().StringVar(&credential, "credential", "", "credential with the address and the secrets; by default the one named like the receiver")
	cmd.Flags().StringArrayVar(&eventLists, "events", nil, "some of alert, halt, loss-limit, approval and change; by default all")
	cmd.Flags().BoolVar(&takesCommands, "commands", false, "take commands from the Telegram users in the field command_users")
	command.CompleteFlagValues(cmd, "type", types...)
	return command.Require(cmd, "type")
}

// checkReceiverResets is [command.CheckResets] for "notify add".
func checkReceiverResets(c *session.Client, namespace, name string) error {
	all, err := notificationsOf(c).ListReceivers(client.Linearizable(c.Context()), &warderv1.ListReceiversRequest{Namespace: namespace})
	if errors.Is(err, client.ErrPermissionDenied) { // storing one needs no right to read
		return nil
	}
	stored := slicesx.First(all.GetReceivers(), func(r *warderv1.Receiver) bool { return r.GetName() == name })
	if stored == nil {
		return err
	}
	allEvents := []string{"alert", "halt", "loss-limit", "approval", "change"}
	events := slices.DeleteFunc(slices.Clone(allEvents), func(event string) bool { return !slices.Contains(stored.GetEvents(), event) })
	if stored.GetType() == "heartbeat" { // it gets none
		events = allEvents
	}
	return command.CheckResets(c.Cmd,
		command.Setting{Flag: "credential", Stored: stored.GetCredential(), Default: name},
		command.Setting{Flag: "events", Stored: strings.Join(events, ","), Default: strings.Join(allEvents, ",")},
		command.Setting{Flag: "commands", Stored: strconv.FormatBool(slices.Contains(stored.GetEvents(), "command")), Default: "false"},
	)
}

func newNotifyTestCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "test NAME", Short: "Send one message, and fail unless the receiver accepts it",
		Example: "  warder notify test system/phone",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := notificationsOf(c).TestReceiver(c.Context(), &warderv1.TestReceiverRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.FullName(namespace, name) + " has accepted a test message") })
		}),
	}
}

func newNotifyListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the receivers, and whether they work",
		Long:    "List the receivers, and whether they work. Without --namespace, it lists all that you may read.",
		Example: "  warder notify list\n  warder notify list --namespace trading",
		RunE: sess.Call(func(c *session.Client) error {
			request := &warderv1.ListReceiversRequest{Namespace: c.Settings.Namespace, AllNamespaces: !c.Cmd.Flags().Changed("namespace")}
			reply, err := notificationsOf(c).ListReceivers(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("NAME", "TYPE", "CREDENTIAL", "EVENTS", "LAST SENT", "WAITING", "FAILURE")
				for _, r := range reply.GetReceivers() {
					problem := r.GetFailure()
					if problem == "" && r.GetLastFailure() != "" {
						problem = "none since " + output.Time(r.GetLastFailedAt()) + " (" + r.GetLastFailure() + ")"
					}
					t.Row(output.FullName(r.GetNamespace(), r.GetName()), r.GetType(), r.GetCredential(), strings.Join(r.GetEvents(), ","),
						output.Time(r.GetLastSentAt()), r.GetWaiting(), problem)
				}
			})
		}),
	}
}

func newNotifyRemoveCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove a receiver and its unsent messages; its credential stays",
		Example: "  warder notify remove system/phone",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := notificationsOf(c).DeleteReceiver(c.Context(), &warderv1.DeleteReceiverRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(output.FullName(namespace, name) + " is removed") })
		}),
	}
}
