package trading

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
)

func newExchangeCmd(sess *session.Session) *cobra.Command {
	return command.Parent("exchange", "List the exchanges that Warder knows, and test and store profiles",
		newExchangeListCmd(sess),
		sess.CompleteArg(newExchangeShowCmd(sess), "credential.read", exchangeNames),
		command.Uses("", newExchangeCheckCmd(sess)),
		newExchangePutCmd(sess),
		newExchangeVersionsCmd(sess),
		newExchangeDeleteCmd(sess),
	)
}

func newExchangeListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the exchanges that Warder knows; their names are the profiles of credentials",
		Example: "  warder exchange list",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Leases.ListBrokers(c.Context(), &warderv1.ListBrokersRequest{})
			if err == nil {
				reply.Brokers = append(reply.Brokers, ownProfiles(c)...)
			}
			var notes secrets.ExperimentalNotes
			defer notes.Log(c)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("EXCHANGE", "TITLE", "HOSTS")
				for _, broker := range reply.GetBrokers() {
					t.Row(secrets.Pin(broker.GetName(), broker.GetVersion()), notes.Mark(broker.GetTitle(), broker.GetExperimentalNote()), len(broker.GetHosts()))
				}
			})
		}),
	}
}

func newExchangeShowCmd(sess *session.Session) *cobra.Command {
	var asFile bool
	cmd := &cobra.Command{
		Use: "show EXCHANGE", Short: "Show an exchange's hosts and environments, or its profile",
		Example: "  warder exchange show EXCHANGE\n  warder exchange show inventory@2 --file",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Leases.ListBrokers(c.Context(), &warderv1.ListBrokersRequest{})
			if err != nil {
				return err
			}
			brokers := reply.GetBrokers()
			i := slices.IndexFunc(brokers, func(b *warderv1.Broker) bool { return b.GetName() == c.Args[0] })
			if i < 0 || asFile {
				return showProfile(c, asFile)
			}
			return c.Show(brokers[i], func(t *output.Table) { addExchangeRows(t, brokers[i]) })
		}),
	}
	cmd.Flags().BoolVar(&asFile, "file", false, "print the profile's YAML")
	return cmd
}

func addExchangeRows(t *output.Table, exchange *warderv1.Broker) {
	t.Row("exchange", secrets.Pin(exchange.GetName(), exchange.GetVersion()))
	t.Row("title", exchange.GetTitle())
	t.RowIfSet("experimental", exchange.GetExperimentalNote())
	t.Row("hosts", strings.Join(exchange.GetHosts(), " "))
	t.RowIfSet("WebSocket hosts", strings.Join(socketHosts(exchange), " "))
	t.RowIfSet("FIX gateways", strings.Join(exchange.GetFixGateways(), " "))
	for _, e := range exchange.GetEnvironments() {
		t.Row("environment "+e.GetName(), strings.Join(append([]string{strings.Join(e.GetHosts(), " ")}, e.GetHeaders()...), ", with the header "))
	}
}

// socketHosts returns the hosts of an exchange's WebSockets, without their paths.
func socketHosts(exchange *warderv1.Broker) (hosts []string) {
	for _, address := range exchange.GetWebsockets() {
		if host, _, _ := strings.Cut(address, "/"); !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

func exchangeNames(ctx context.Context, c *session.Client, _ string) ([]string, error) {
	reply, err := c.Leases.ListBrokers(ctx, &warderv1.ListBrokersRequest{})
	return session.NamesOf(reply.GetBrokers(), (*warderv1.Broker).GetName), err
}

func newExchangeCheckCmd(sess *session.Session) *cobra.Command {
	var requests []string
	var vectors string
	cmd := &cobra.Command{
		Use: "check FILE", Short: "Test a profile of your own, or the built-in profiles with recorded requests",
		Long: `Test a profile of your own, or the built-in profiles. Nothing is stored, and nothing is sent to an exchange or a node.

If FILE is YAML, the command checks it as "warder exchange put" does. --request shows what policies would see of a request, and
--vectors tests the signatures with recorded requests.

If FILE is JSON, it has recorded requests for the built-in profiles. A file of requests may have 64 MiB.

Recorded requests are a JSON array. Each element has a request that was signed with a lease (inbound) and the same request signed with the exchange's
credential (outbound). The profile must accept the first and produce exactly the second. If the element has the fields class and facts,
the profile must also read these from the request: symbol, side, qty, price and quote_qty.

  {"broker": "EXCHANGE", "now_ms": 1700000000123, "variant": "a name for messages",
   "lease": {"apiKey": "…", "secret": "…"}, "credential": {"apiKey": "…", "secret": "…"},
   "inbound": {"method": "POST", "url": "https://…", "headers": {}, "body": "…"}, "outbound": {…}}`,
		Example: `  warder exchange check inventory.yaml --request 'GET https://inventory.example.com/v1/items'
  warder exchange check requests.json`,
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := readProfileOrRequests(sess, "file", args[0])
			if err != nil {
				return err
			}
			if sess.Env.CheckBrokers == nil {
				return failure.New("use the complete program", "this build has no exchange profiles")
			}
			if isJSON := strings.HasSuffix(args[0], ".json") || json.Valid(text) || bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")); !isJSON {
				return checkProfileFile(sess, args[0], text, requests, vectors)
			}
			if len(requests) > 0 || vectors != "" {
				return failure.New("give a profile in YAML, or leave out the flag", "--request and --vectors need a profile, but %s is JSON", args[0])
			}
			total, failures, err := sess.Env.CheckBrokers(text)
			if err != nil {
				return failure.New("see warder exchange check --help", "%s: %w", args[0], err)
			}
			for _, err := range failures {
				sess.Logf("%s", err)
			}
			if len(failures) > 0 {
				return failure.New("the messages above say why", "%d of %d requests failed", len(failures), total)
			}
			sess.PrintText("all %d requests passed", total)
			return nil
		},
	}
	cmd.Flags().StringArrayVar(&requests, "request", nil, "an unsigned request to try, as 'METHOD URL' or 'METHOD URL BODY'; can be repeated")
	cmd.Flags().StringVar(&vectors, "vectors", "", "file with recorded requests to try")
	command.CheckFlag(cmd.Flags(), "vectors", func(name string) error {
		if name == "" {
			return errors.New("the file's name is empty")
		}
		return nil
	})
	return cmd
}
