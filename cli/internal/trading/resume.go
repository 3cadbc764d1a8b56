package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/remedy"
)

func newResumeCmd(sess *session.Session) *cobra.Command {
	var flags haltScopeFlags
	var exitsOnly, resetPeak bool
	cmd := &cobra.Command{
		Use:   "resume [BOT]",
		Short: "End a halt of trading",
		Long: `End the halt that has exactly these flags. With lists, the command ends the halt of each combination.
With BOT, it ends the halts of "warder halt BOT" and "warder close BOT".
With --namespace alone, it ends the halt of that namespace.

"warder halt list" shows all halts. If several halts apply to an order, all of them must end before the order can pass. The command
names those that still apply. After a halt by the daily loss limit or the drawdown, the day's loss is counted from 0 again.

The drawdown goes on counting, so a credential at its --max-drawdown is halted again. --reset-peak makes its present result the peak from
which the drawdown counts, and ends its halt. The flag needs one credential or BOT, and also the action limit.write.

With --exits-only, a full halt becomes reduce-only instead, without a moment in which entries pass.`,
		Example: `  warder resume trading/grid
  warder resume --credential trading/main
  warder resume --credential trading/main --reset-peak
  warder resume --symbol BTC/USDT,ETH/USDT`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("reduce-only") {
				return failure.New("leave out --reduce-only to end a halt of either kind; --exits-only makes a full halt reduce-only", "nothing was resumed, because resume ends a halt completely")
			}
			return sess.WithClient(func(c *session.Client) error {
				addArgument := flags.addBot
				if resetPeak {
					addArgument = flags.addCredentialOfBot
				}
				bot, err := addArgument(c)
				if err != nil {
					return err
				}
				selection, err := flags.parse(c)
				if err != nil {
					return err
				}
				if len(selection.empty) > 0 {
					return failure.New("name what to resume; warder halt list shows the halts", "nothing was resumed, because %s", selection.empty[0])
				}
				if bot.name != "" && len(flags.credentials) == 0 {
					selection.scopes = withAnyCredential(c.Context(), c, selection.scopes)
				}
				var failures []error
				var replies []*warderv1.ResumeTradingResponse
				for _, scope := range withOldLists(c.Context(), c, selection.scopes, flags.symbols) {
					request := &warderv1.ResumeTradingRequest{Scope: scope, ExitsOnly: exitsOnly, ResetPeak: resetPeak}
					reply, err := c.Risk.ResumeTrading(c.Context(), request)
					if narrower := selection.afterDenial(scope, err); narrower != nil {
						scope, request.Scope = narrower, narrower
						reply, err = c.Risk.ResumeTrading(c.Context(), request)
					}
					if err != nil {
						failures = append(failures, withSocketHint(withBotHint(c, bot, exitsOnly, err)))
						continue
					}
					if reply.GetHalt() == nil && !resetPeak { // the node had not seen the halt yet when it listed them
						reply.Halt = &warderv1.Halt{Scope: scope}
					}
					replies = append(replies, reply)
				}
				return reportAll(c, append(failures, showResumed(c, replies, exitsOnly)))
			})
		},
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&exitsOnly, "exits-only", false, "keep the halt for entries, and allow orders that can only reduce a position")
	cmd.Flags().BoolVar(&resetPeak, "reset-peak", false, "count the credential's drawdown from its present result")
	cmd.MarkFlagsMutuallyExclusive("exits-only", "reset-peak")
	cmd.Flags().Bool("reduce-only", false, "refused with an explanation")
	_ = cmd.Flags().MarkHidden("reduce-only") // the flag exists
	addHaltSocketFlag(cmd)
	return cmd
}

// resumeCommand returns the command that ends a halt for good.
func resumeCommand(h *warderv1.Halt) string {
	if h.GetByDrawdown() {
		return remedy.ResetPeak(output.FullName(h.GetScope().GetNamespace(), h.GetScope().GetCredential()))
	}
	return remedy.Resume(selectorOf(h.GetScope()))
}

// withBotHint tells a user who has named a bot without a halt of its own how to end the halts that stop it. These stop other bots too, or
// come from a loss limit, so the command does not end them unasked.
func withBotHint(c *session.Client, bot tradingBot, exitsOnly bool, err error) error {
	if bot.name == "" || !errors.Is(err, client.ErrNotFound) {
		return err
	}
	credential, _ := bot.findCredential(c) // these two only complete the hint
	all, _ := c.Risk.ListHalts(c.Context(), &warderv1.ListHaltsRequest{})
	var hints []string
	for _, h := range all.GetHalts() {
		_, overlaps := compareScopes(h.GetScope(), &warderv1.HaltScope{Namespace: bot.namespace, Credential: credential, Identity: bot.principal()})
		what := fmt.Sprintf("the halt of %s by %s", halts.ScopeText(h.GetScope()), halts.Author(h))
		switch {
		case !overlaps || exitsOnly && h.GetReduceOnly():
		case exitsOnly:
			hints = append(hints, fmt.Sprintf(`to let exits pass %s, run "%s"`, what, remedy.AllowExits(selectorOf(h.GetScope()))))
		default:
			hints = append(hints, fmt.Sprintf(`to end %s, run "%s"`, what, resumeCommand(h)))
		}
	}
	if len(hints) == 0 {
		return err
	}
	return failure.WithHint(err, client.ErrNotFound, strings.Join(hints, "; "))
}

// addCredentialOfBot adds the credential of the bot that the command's argument names, if there is one. A peak belongs to a credential.
func (f *haltScopeFlags) addCredentialOfBot(c *session.Client) (b tradingBot, err error) {
	if len(c.Args) == 0 {
		return b, nil
	}
	b, _, err = findBot(c.Context(), c, input.NormalizeName(c.Args[0]))
	f.credentials = append(f.credentials, b.fullCredential())
	return b, err
}

// withAnyCredential replaces each scope by those of the stored halts that differ from it at most in the credential, if there are any.
func withAnyCredential(ctx context.Context, c *session.Client, scopes []*warderv1.HaltScope) (found []*warderv1.HaltScope) {
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{}) // without the list, the scopes stay as they are
	for _, scope := range scopes {
		before := len(found)
		for _, h := range reply.GetHalts() {
			if stored := h.GetScope(); proto.Equal(scope, &warderv1.HaltScope{Broker: stored.GetBroker(), Symbol: stored.GetSymbol(), Identity: stored.GetIdentity()}) {
				found = append(found, stored)
			}
		}
		if len(found) == before {
			found = append(found, scope)
		}
	}
	return found
}

// withOldLists returns the scopes to resume. Release 0.1.0 stored a list of symbols as one symbol. If such a halt has exactly the text
// of --symbol, the scopes get that text.
func withOldLists(ctx context.Context, c *session.Client, scopes []*warderv1.HaltScope, symbolFlags []string) []*warderv1.HaltScope {
	if len(symbolFlags) != 1 || !strings.ContainsAny(symbolFlags[0], ",; ") {
		return scopes
	}
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	if !slices.ContainsFunc(reply.GetHalts(), func(h *warderv1.Halt) bool { return h.GetScope().GetSymbol() == symbolFlags[0] }) {
		return scopes
	}
	for _, scope := range scopes {
		scope.Symbol = symbolFlags[0]
	}
	return slices.CompactFunc(scopes, func(a, b *warderv1.HaltScope) bool { return halts.ScopeText(a) == halts.ScopeText(b) })
}

// remainingHalts returns the halts that still apply after a resume. The halt of a bot overlaps those of all credentials, so it leaves out
// the credentials that this bot does not trade with. If the nodes name none for the bot, it leaves out nothing.
func remainingHalts(c *session.Client, reply *warderv1.ResumeTradingResponse) []*warderv1.Halt {
	resumed := reply.GetHalt().GetScope()
	if resumed.GetIdentity() == nil || resumed.GetCredential() != "" || len(reply.GetRemaining()) == 0 {
		return reply.GetRemaining()
	}
	statuses, _ := client.Service(c.Client, warderv1connect.NewBotStatusServiceClient).
		ListBotStatuses(c.Context(), &warderv1.ListBotStatusesRequest{Namespace: resumed.GetIdentity().GetNamespace()})
	var used []string
	for _, bot := range statuses.GetBots() {
		if proto.Equal(bot.GetIdentity(), resumed.GetIdentity()) {
			used = append(used, bot.GetCredential())
		}
	}
	return slices.DeleteFunc(slices.Clone(reply.GetRemaining()), func(h *warderv1.Halt) bool {
		scope := h.GetScope()
		isOfCredential := scope.GetCredential() != "" && scope.GetIdentity() == nil
		return isOfCredential && len(used) > 0 && !slices.Contains(used, output.FullName(scope.GetNamespace(), scope.GetCredential()))
	})
}

// showResumed prints the halts that have ended. It names each halt that still applies once, and none that the same command has ended.
func showResumed(c *session.Client, replies []*warderv1.ResumeTradingResponse, exitsOnly bool) error {
	isEnded, isNamed := map[string]bool{}, map[string]bool{}
	for _, reply := range replies {
		if reply.GetHalt() != nil {
			isEnded[halts.ScopeText(reply.GetHalt().GetScope())] = true
		}
	}
	for _, reply := range replies {
		reply.Remaining = slices.DeleteFunc(reply.Remaining, func(h *warderv1.Halt) bool { return isEnded[halts.ScopeText(h.GetScope())] })
		err := c.Show(reply, func(t *output.Table) {
			if exitsOnly {
				t.Row("reduce-only", halts.ScopeText(reply.GetHalt().GetScope()))
			} else if reply.GetHalt() != nil {
				t.Row("resumed", halts.ScopeText(reply.GetHalt().GetScope()))
			}
			if reply.GetPeakReset() {
				t.Row("drawdown", "is counted from the present result, so the bots can lose the whole limit again")
			}
			if reply.GetHalt().GetByLossLimit() && !exitsOnly {
				t.Row("daily loss", "is counted anew, so the bots can lose the whole limit again today")
			}
			for _, h := range remainingHalts(c, reply) {
				if text := halts.Text(h); !isNamed[text] {
					isNamed[text] = true
					t.Row("still halted", text)
					t.Row("to end that", resumeCommand(h))
				}
			}
		})
		if err != nil {
			return err
		}
		c.LogWarnings(reply.GetWarnings())
	}
	return nil
}
