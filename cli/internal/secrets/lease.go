package secrets

import (
	"errors"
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

func newLeaseCmd(sess *session.Session) *cobra.Command {
	return command.Parent("lease", "Get key pairs with which bots trade through Warder, instead of the real API key",
		sess.CompleteArg(newLeaseCreateCmd(sess), "credential.read", CredentialNames),
		command.Uses(session.ClusterFlags, newLeaseRevokeCmd(sess)),
	)
}

func newLeaseCreateCmd(sess *session.Session) *cobra.Command {
	var classes []string
	var ttl time.Duration
	var keyType string
	cmd := &cobra.Command{
		Use:   "create CREDENTIAL",
		Short: "Create a lease: a key pair for a bot that only Warder accepts",
		Long: `Create a lease for a credential of an exchange. A lease is a key pair in the exchange's own form. Enter it in the bot's configuration
instead of the real API key, and start "warder agent" beside the bot. The real API key stays in the cluster.

Only Warder accepts a lease, and only from you: use the bot's own context. The policies decide about each request that the bot
makes. The agent renews the lease while the bot uses it, so the bot's configuration stays the same.

The secret is shown only once. With --format json, values are encoded in base64.`,
		Example: `  warder lease create trading/main --ttl 12h --context bot/context.yaml
  warder lease create trading/main --class read
  warder lease create trading/main --key-type ed25519`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("class") && len(classes) == 0 { // a request without classes allows all of them
				return failure.New("name a class, or leave out the flag for all that the policies permit", "--class has an empty value")
			}
			request := &warderv1.CreateLeaseRequest{Ttl: durationpb.New(ttl), KeyType: keyType}
			for _, word := range classes {
				class, err := input.ParseEnum[warderv1.EndpointClass]("--class", word)
				if err != nil {
					return err
				}
				request.Classes = append(request.Classes, class)
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				request.Namespace, request.Name = namespace, name
				reply, err := c.Leases.CreateLease(c.Context(), request)
				return c.ShowResponse(reply, err, func(t *output.Table) {
					addLeaseRows(t, reply, describeExchange(c, reply.GetProfile(), reply.GetProfileVersion()))
				})
			})
		},
	}
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 12*time.Hour, "how long the lease is valid if the bot does not use it, 1m to 30d")
	cmd.Flags().StringSliceVar(&classes, "class", nil, "allow only these classes of requests: read, trade, cancel, transfer, withdraw, key-management, token (default: all that the policies permit)")
	command.CompleteFlagValues(cmd, "class", "read", "trade", "cancel", "transfer", "withdraw", "key-management", "token")
	AddKeyTypeFlag(cmd, &keyType)
	return cmd
}

// AddKeyTypeFlag adds the flag that chooses the type of a lease's key.
func AddKeyTypeFlag(cmd *cobra.Command, keyType *string) {
	cmd.Flags().StringVar(keyType, "key-type", "", "type of the lease's key, if the exchange has several: hmac, ed25519 or ecdsa; the real key can have another type")
	command.CompleteFlagValues(cmd, "key-type", "hmac", "ed25519", "ecdsa")
	command.CheckFlag(cmd.Flags(), "key-type", func(text string) error {
		if text == "" {
			return errors.New("write hmac, ed25519 or ecdsa, or leave out the flag")
		}
		return nil
	})
}

// describeExchange returns the exchange with this name, or nil. It ignores errors, because a new lease must be shown in any case.
func describeExchange(c *session.Client, name string, version uint32) *warderv1.Broker {
	reply, _ := c.Leases.ListBrokers(c.Context(), &warderv1.ListBrokersRequest{})
	for _, exchange := range append(reply.GetBrokers(), reply.GetPinned()...) {
		if exchange.GetName() == name && exchange.GetVersion() == version {
			return exchange
		}
	}
	return nil
}

func addLeaseRows(t *output.Table, reply *warderv1.CreateLeaseResponse, exchange *warderv1.Broker) {
	t.Row("lease", reply.GetId())
	t.Row("exchange", Pin(reply.GetProfile(), reply.GetProfileVersion()))
	t.RowIfSet("experimental", exchange.GetExperimentalNote())
	t.Row("expires", output.Time(reply.GetExpiresAt()))
	start := "warder agent run"
	for _, field := range reply.GetFields() {
		if isSingleTextLine(field.GetValue()) {
			t.Row(field.GetName(), string(field.GetValue()))
		}
		if field.GetName() == "api_key" && len(exchange.GetKeylessUrls()) > 0 { // the bot's requests do not contain the lease
			start += " --lease " + reply.GetProfile() + "=" + string(field.GetValue())
		}
	}
	t.Row("next", "enter these values in the bot's configuration, and start the bot with: "+start+" -- COMMAND")
	for _, field := range reply.GetFields() {
		if !isSingleTextLine(field.GetValue()) {
			t.AppendText(field.GetName() + ":\n" + string(field.GetValue()))
		}
	}
}

func newLeaseRevokeCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "revoke ID", Short: "Revoke a lease on every node, with all its renewals",
		Example: `  warder lease revoke "$LEASE_ID"`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Leases.RevokeLease(c.Context(), &warderv1.RevokeLeaseRequest{Id: c.Args[0]})
			return showRevocation(c, "lease "+c.Args[0], reply, err)
		}),
	}
}
