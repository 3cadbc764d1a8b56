package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/remedy"
)

func allowedDuringHalt(h *warderv1.Halt) string {
	allowed := "cancel"
	if h.GetReduceOnly() {
		allowed = "cancel, reduce positions"
	}
	if h.GetOnlyThisNode() {
		allowed += " (halted only on this node)"
	}
	return allowed
}

func newHaltCmd(sess *session.Session) *cobra.Command {
	var flags haltScopeFlags
	var reason string
	var cancelOpen, reduceOnly bool
	cmd := &cobra.Command{
		Use:   "halt [BOT]",
		Short: "Stop trading immediately, everywhere or for a bot, credentials, exchanges or symbols",
		Long: `Stop trading on every node. Without a bot or flags, this stops all trading; with --namespace, that of one namespace.
BOT is short for --identity workload:BOT, and
needs no --reason. With several flags, the command stops the requests that match all of them. Each flag takes a list, and each combination becomes one halt. The command prints what it has matched. If a combination matches
nothing, the others are still halted, and the exit code is 2.

Bots can still read and cancel orders. All other requests are refused: orders, transfers, withdrawals, and new API keys and tokens.
A bot could not replace the stop of an open position, so Warder refuses a cancellation that names it. If the stop ends otherwise, as by
"cancel all" or a timer, you get the alert lost-stop. With --reduce-only, Warder accepts orders that only reduce a position: those with the
exchange's flag for it, such as reduceOnly, and sales of a bot's own coins.

Orders that are already at the exchange stay there. With --cancel-open, a node then cancels all orders that the credentials in the halt's
scope have at the exchange, also those that reduce a position. The command prints a line for each credential. The exit code is 2 if that
fails; trading is halted in any case. You also need the action credential.use, for requests of the classes read and cancel.

With --format json, each halt and each result of --cancel-open is one JSON value. To end the halt, give "warder resume" the same bot, --credential, --identity, --exchange and --symbol.`,
		Example: `  warder halt --reason "flash crash"
  warder halt trading/grid --reduce-only
  warder halt --credential trading/main --cancel-open --reason "wrong positions"
  warder halt --symbol BTC/USDT,ETH/USDT --reduce-only --reason "news"`,
		PreRunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case cmd.Flags().Changed("reason"):
			case len(args) == 0: // a bare "warder halt" must not stop all trading
				return failure.New("add --reason TEXT, or name a bot", `required flag "reason" not set`)
			default:
				reason = "halted by hand"
			}
			return nil
		},
		RunE: sess.Call(func(c *session.Client) error {
			bot, err := flags.addBot(c)
			if err != nil {
				return err
			}
			selection, err := flags.parse(c)
			failures := []error{err}
			for _, empty := range selection.empty {
				c.LogWarnings([]string{empty + "; it is ignored, so check below what is halted"})
			}
			reason = strings.ToValidUTF8(reason[:min(len(reason), maxSentReason)], "?")
			var halted []*warderv1.HaltScope
			for _, h := range haltAll(c.Context(), c, selection, &warderv1.HaltTradingRequest{ReduceOnly: reduceOnly, Reason: cmp.Or(reason, " ")}) {
				failures = append(failures, showHalt(c, h))
				if h.err == nil || h.isStored(c.Context(), c) {
					halted = append(halted, h.scope)
				}
			}
			switch {
			case !cancelOpen:
			case bot.name != "":
				credential, _ := bot.findCredential(c) // it only completes the hint
				failures = append(failures, failure.Refusal(
					fmt.Sprintf(`for all orders of the account, run "warder halt --credential %s --cancel-open --reason TEXT"; for the bot's orders and positions, "warder close %s"`,
						output.FullName(bot.namespace, cmp.Or(credential, bot.name)), bot),
					"open orders were not cancelled, because the exchange does not know which bot has sent them"))
			case len(selection.empty) > 0: // it could cancel the stop-losses of accounts that were not meant
				failures = append(failures, failure.New("repeat the command without the empty value", "open orders were not cancelled, because %s", selection.empty[0]))
			default:
				for _, scope := range halted {
					failures = append(failures, cancelOpenOrders(c, scope))
				}
			}
			return reportAll(c, failures)
		}),
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&cancelOpen, "cancel-open", false, "also cancel the orders that are open at the exchange")
	cmd.MarkFlagsMutuallyExclusive("cancel-open", "identity") // brokers do not know which identity has sent an order
	cmd.Flags().BoolVar(&reduceOnly, "reduce-only", false, "allow orders that can only reduce a position")
	cmd.Flags().StringVar(&reason, "reason", "", "why trading is halted, required without BOT; everybody whose orders are refused sees its first 500 bytes")
	cmd.AddCommand(command.Uses(session.ClusterFlags, newHaltListCmd(sess)))
	addHaltSocketFlag(cmd)
	return cmd
}

const (
	maxSentReason  = 4096 // bytes; the node keeps fewer
	maxHaltsAtOnce = 64
)

// haltAttempt is the result of halting one scope.
type haltAttempt struct {
	scope *warderv1.HaltScope
	reply *warderv1.HaltTradingResponse
	err   error
}

// haltAll halts the selected scopes at the same time, because a node can take seconds to check a symbol.
func haltAll(ctx context.Context, c *session.Client, selection haltSelection, template *warderv1.HaltTradingRequest) []haltAttempt {
	halt := func(scope *warderv1.HaltScope) haltAttempt {
		reply, err := c.Risk.HaltTrading(ctx, &warderv1.HaltTradingRequest{Scope: scope, ReduceOnly: template.GetReduceOnly(), Reason: template.GetReason()})
		return haltAttempt{scope, reply, err}
	}
	attempts := make([]haltAttempt, len(selection.scopes))
	var halting errgroup.Group
	halting.SetLimit(maxHaltsAtOnce)
	for i, scope := range selection.scopes {
		halting.Go(func() error {
			attempts[i] = halt(scope)
			if narrower := selection.afterDenial(scope, attempts[i].err); narrower != nil {
				if attempts[i] = halt(narrower); attempts[i].err == nil {
					attempts[i].reply.Warnings = append(attempts[i].reply.Warnings, "you may not halt other namespaces, so * stands for "+narrower.GetNamespace()+"/*")
				}
			}
			return nil
		})
	}
	_ = halting.Wait() // the errors are in attempts
	return attempts
}

// isStored reports whether a scope is halted although its request has failed: its symbol is unknown, or it has a stronger halt.
func (h haltAttempt) isStored(ctx context.Context, c *session.Client) bool {
	if !errors.Is(h.err, client.ErrNotFound) {
		return errors.Is(h.err, client.ReasonError(warderv1.Reason_REASON_ALREADY_EXISTS))
	}
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	return slices.ContainsFunc(reply.GetHalts(), func(stored *warderv1.Halt) bool { return proto.Equal(stored.GetScope(), h.scope) })
}

func showHalt(c *session.Client, h haltAttempt) error {
	if h.err != nil {
		err := failure.WithHint(h.err, client.ReasonError(warderv1.Reason_REASON_ALREADY_EXISTS), "to allow exits, run: "+remedy.AllowExits(selectorOf(h.scope)))
		return fmt.Errorf("%s: %w", output.Safe(halts.ScopeText(h.scope)), withSocketHint(err))
	}
	defer c.LogWarnings(h.reply.GetWarnings())
	return c.Show(h.reply, func(t *output.Table) {
		t.Row("halted", halts.ScopeText(h.reply.GetHalt().GetScope()))
		credentials := strings.Join(h.reply.GetCredentials(), " ")
		if h.scope.GetIdentity() != nil && h.scope.GetCredential() == "" && len(h.reply.GetCredentials()) > 1 {
			credentials = "" // the node also lists those that only other bots use
		}
		t.RowIfSet("credentials", credentials)
		t.RowIfSet("symbols", strings.Join(h.reply.GetSymbols(), " "))
		t.Row("still allowed", allowedDuringHalt(h.reply.GetHalt()))
		if !h.reply.GetHalt().GetReduceOnly() {
			t.Row("stops", `stay where Warder reads orders, unless "cancel all", a timer or a request that it cannot match ends them; `+
				"that raises lost-stop")
			t.Row("note", "bots can neither move their stops nor close positions; --reduce-only allows both")
		}
	})
}

// reportAll prints all errors but the last, and returns the last. It skips nil.
func reportAll(c *session.Client, failures []error) (last error) {
	for _, err := range failures {
		if err == nil {
			continue
		}
		if last != nil {
			c.Fail(c.Cmd.CommandPath(), last)
		}
		last = err
	}
	return last
}

func newHaltListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the halts that are in force",
		Example: "  warder halt list",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Risk.ListHalts(c.Context(), &warderv1.ListHaltsRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("HALTED", "STILL ALLOWED", "SINCE", "BY", "REASON")
				for _, h := range reply.GetHalts() {
					t.Row(halts.ScopeText(h.GetScope()), allowedDuringHalt(h), output.Time(h.GetHaltedAt()), halts.Author(h), h.GetReason())
				}
			})
		}),
	}
}

// withSocketHint tells a caller whom a node without quorum has refused how root can still run the command.
func withSocketHint(err error) error {
	const hint = "use another node; if there is no quorum, run the command as root on a node, with --socket <data directory>/warder.sock"
	if refused, ok := errors.AsType[*client.Error](err); ok && refused.Hint != reason.Lookup(refused.Reason).Advice {
		return err // the node knows a better step
	}
	for _, cause := range []warderv1.Reason{warderv1.Reason_REASON_STALE, warderv1.Reason_REASON_NO_LEADER} {
		err = failure.WithHint(err, client.ReasonError(cause), hint)
	}
	return err
}

// addHaltSocketFlag adds the flag --socket to a command and its subcommands.
func addHaltSocketFlag(cmd *cobra.Command) {
	cmd.PersistentFlags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock; as root, this works without a certificate")
}
