package trading

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
)

func newLimitCmd(sess *session.Session) *cobra.Command {
	complete := func(cmd *cobra.Command) *cobra.Command {
		return sess.CompleteArg(cmd, "credential.read", secrets.CredentialNames)
	}
	return command.Parent("limit", "Limit the orders that are sent with a credential",
		complete(newLimitSetCmd(sess)),
		newLimitListCmd(sess),
		complete(newLimitShowCmd(sess)),
		complete(newLimitSuggestCmd(sess)),
		complete(newLimitAssignCmd(sess)),
		complete(newLimitDeleteCmd(sess)),
	)
}

func addIdentityFlag(cmd *cobra.Command, identities *[]string) {
	cmd.Flags().StringArrayVar(identities, "identity", nil,
		"limit for the orders of this identity, for example workload:trading/bot; may be a list (default: for those of all identities together)")
}

// withLimitScope calls fn with a client and the scope of a trading limit: a credential and, optionally, one identity. It calls fn once for each
// identity, until one call fails.
func withLimitScope(sess *session.Session, text string, identities []string, fn func(c *session.Client, owner *warderv1.GetLimitRequest) error) error {
	names, hasEmpty := input.SplitLists(identities)
	if hasEmpty {
		return failure.New("name an identity, or leave out the flag for the limit of all identities together", "--identity has an empty value")
	}
	return sess.WithClientAndName(input.NormalizeName(text), func(c *session.Client, namespace, name string) (err error) {
		principals := make([]*warderv1.Principal, max(len(names), 1))
		for i, identity := range names {
			if principals[i], err = input.ParsePrincipal(input.NormalizeName(identity), namespace); err != nil {
				return err
			}
		}
		for _, principal := range principals {
			if err := fn(c, &warderv1.GetLimitRequest{Namespace: namespace, Name: name, Identity: principal}); err != nil {
				return err
			}
		}
		halts.WarnForLimit(c.Context(), c, namespace, name)
		return nil
	})
}

func newLimitListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the trading limits of the namespace's credentials",
		Example: "  warder limit list --namespace trading",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Risk.ListLimits(c.Context(), &warderv1.ListLimitsRequest{Namespace: c.Settings.Namespace})
			if err == nil {
				halts.Warn(c.Context(), c)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("CREDENTIAL", "IDENTITY", "LIMIT", "VALUE", "USED")
				for _, l := range reply.GetLimits() {
					credential, identity := output.FullName(l.GetNamespace(), l.GetName()), output.Principal(l.GetIdentity())
					for _, part := range perOrderLimits(l) {
						t.Row(credential, identity, part[0], part[1], "")
					}
					for _, rate := range l.GetRates() {
						t.Row(credential, identity, strings.ReplaceAll(output.Enum(rate.GetKind()), "-", " "), rate.GetLimit(), rate.GetUsed())
					}
					if l.GetMaxCancelRatio() != "" {
						t.Row(credential, identity, "max cancel ratio", l.GetMaxCancelRatio()+"%", formatCancelCounts(l))
					}
				}
			})
		}),
	}
}

func newLimitAssignCmd(sess *session.Session) *cobra.Command {
	var identities, orders []string
	cmd := &cobra.Command{
		Use:   "assign CREDENTIAL [SYMBOL=QUANTITY…]",
		Short: "Set which coins and open spot orders are a bot's own",
		Long: `Set how many coins of a spot symbol are a bot's own. A bot may always sell its own coins. Under a limit on positions or losses, it
may sell no others.

Warder counts the coins that a bot buys and sells through it. Use this command for coins that the bot has bought in another way, or
that you have sold or withdrawn yourself. The quantity replaces the present one, which "warder limit show" prints. The command also
clears the symbol's unconfirmed value. It moves no coins. Warder cannot check the exact quantity: a bot can sell your coins if it is too
high, and loses its exit if it is too low.

With --orders, the bot gets open spot orders that Warder does not follow yet. Their further fills change its coins. It must have the coins
that these orders sell, unless the account is dedicated. Orders of other bots stay theirs. Beside a quantity, --orders selects only among
the orders of that symbol, and the bot also gets each one that Warder's records show as its own. If further orders are open, the
command lists them and refuses, unless --orders has the word "no-others" or "none".`,
		Example: `  warder limit assign trading/main --identity workload:trading/bot BTCUSDT=0.25 ETHUSDT=0
  warder limit assign trading/main --identity workload:trading/bot --orders all`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if names, _ := input.SplitLists(identities); len(names) > 1 {
				return failure.New("run the command once for each identity", "coins belong to one identity, but --identity names %d", len(names))
			}
			var requests []*warderv1.AssignCoinsRequest
			texts, _ := input.SplitLists(args[1:])
			for _, text := range texts {
				symbol, quantity, _ := strings.Cut(text, "=")
				if symbol == "" || quantity == "" {
					return failure.New("write it as in BTCUSDT=0.25", "%q is not SYMBOL=QUANTITY", text)
				}
				requests = append(requests, &warderv1.AssignCoinsRequest{Symbol: symbol, Quantity: quantity})
			}
			selected := splitWords(strings.Join(orders, ","))
			if cmd.Flags().Changed("orders") && len(selected) == 0 {
				return failure.New("write all, or symbols and IDs", "--orders is empty")
			}
			if len(requests)+len(selected) == 0 {
				return failure.New("write it as in BTCUSDT=0.25, or add --orders", "the argument SYMBOL=QUANTITY is missing or empty")
			}
			if len(requests) > 1 && len(selected) > 0 {
				return failure.New("run the command once for each symbol", "nothing was assigned, because --orders goes with at most one quantity")
			}
			return withLimitScope(sess, args[0], identities, func(c *session.Client, owner *warderv1.GetLimitRequest) error {
				for _, request := range requests {
					request.Namespace, request.Name, request.Identity = owner.GetNamespace(), owner.GetName(), owner.GetIdentity()
					request.Orders = selected
					reply, err := assignCoins(c, request)
					err = c.ShowResponse(reply, err, func(t *output.Table) {
						t.Row("own coins", ownCoinsRowText(reply.GetCoins())+" (before: "+reply.GetPreviousQuantity()+")")
						t.Rows("the bot's orders", firstOrders(orderTexts(reply.GetOrders())))
					})
					if err != nil {
						return err
					}
				}
				if len(requests) > 0 {
					return nil
				}
				reply, err := assignOrders(c.Context(), c, &warderv1.AssignOrdersRequest{
					Namespace: owner.GetNamespace(), Name: owner.GetName(), Identity: owner.GetIdentity(), Select: selected,
				})
				return c.ShowResponse(reply, err, func(t *output.Table) {
					if len(reply.GetOrders()) == 0 {
						t.Row("the bot's orders", "no open order was left to give")
					}
					t.Rows("the bot's orders", firstOrders(orderTexts(reply.GetOrders())))
					for _, coins := range reply.GetCoins() {
						t.Row("own coins", ownCoinsRowText(coins))
					}
				})
			})
		},
	}
	cmd.Flags().StringSliceVar(&orders, "orders", nil,
		"the open spot `ORDERS` in the bot's symbols that it gets: all, none, or symbols and IDs")
	cmd.Flags().StringArrayVar(&identities, "identity", nil, "the bot that owns the coins, for example workload:trading/bot")
	_ = cmd.MarkFlagRequired("identity") // the flag exists
	return cmd
}

func newLimitDeleteCmd(sess *session.Session) *cobra.Command {
	var identities []string
	cmd := sess.WithConfirmation(&cobra.Command{
		Use: "delete CREDENTIAL", Short: "Delete the trading limits of a credential",
		Long: `Delete the limit for the orders of all identities together, or with --identity the limit of that identity. The credential's other
limits stay, and the command names them. To remove one part of a limit, set it to none with "warder limit set".`,
		Example: "  warder limit delete trading/main --identity workload:trading/bot",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withLimitScope(sess, args[0], identities, func(c *session.Client, owner *warderv1.GetLimitRequest) error {
				reply, err := c.Risk.DeleteLimit(c.Context(), &warderv1.DeleteLimitRequest{Namespace: owner.GetNamespace(), Name: owner.GetName(), Identity: owner.GetIdentity()})
				return c.ShowResponse(reply, err, func(t *output.Table) {
					t.Row("the limits of credential " + output.FullName(owner.GetNamespace(), owner.GetName()) + " for " + limitedIdentityText(owner.GetIdentity()) + " are deleted")
					for _, l := range reply.GetRemaining() {
						t.Row("the limits for " + limitedIdentityText(l.GetIdentity()) + " still apply")
					}
					if len(reply.GetRemaining()) == 0 {
						t.Row("no limit applies to the orders of this credential any more")
					}
				})
			})
		},
	}, "remove trading limits of credential %s")
	addIdentityFlag(cmd, &identities)
	return cmd
}

// limitedIdentityText says whose orders a limit counts.
func limitedIdentityText(identity *warderv1.Principal) string {
	return cmp.Or(output.Principal(identity), "all identities together")
}
